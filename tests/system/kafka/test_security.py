"""TLS and SASL with real brokers: every way to connect, every mistake as one clear line, and no secret in any output."""

import base64
import json
import time

from tests.support.program_runs import EXIT_AUTHENTICATION, EXIT_CANNOT_START, EXIT_DONE, EXIT_USAGE, make_certificates, wait_until
from tests.system.kafka.harness import KafkaTestCase
from tests.system.kafka.kafka_cluster import kafka_script
from tests.system.kafka.secrets_in_memory import memory_for_core_files

TOPIC = "secured"
PASSWORD = "canary-of-alice"
MODULE = "org.apache.kafka.common.security"
LISTENERS = {"TLS": "SSL", "MTLS": "SSL", "ELSEWHERE": "SSL", "SASL": "SASL_SSL"}


def jaas(module, **options):
    return f"{MODULE}.{module} required {' '.join(f'{name}={chr(34)}{value}{chr(34)}' for name, value in options.items())};"


class SecurityTest(KafkaTestCase):
    @classmethod
    def set_up_class(cls):
        cls.files = make_certificates(cls.work / "certificates")
        key_password = (cls.files / "password").read_text()
        names = ",".join(f"{name}://127.0.0.1:{{spare{i}}}" for i, name in enumerate(LISTENERS, 1))
        cls.properties = (
            f"listeners=PLAINTEXT://127.0.0.1:{{broker1}},CONTROLLER://127.0.0.1:{{controller}},{names}",
            f"advertised.listeners=PLAINTEXT://127.0.0.1:{{broker1}},{names}",
            "listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT," +
            ",".join(f"{name}:{protocol}" for name, protocol in LISTENERS.items()),
            f"ssl.keystore.location={cls.files}/server.p12",
            f"ssl.keystore.password={key_password}",
            f"ssl.truststore.location={cls.files}/ca.pem",
            "ssl.truststore.type=PEM",
            "listener.name.mtls.ssl.client.auth=required",
            f"listener.name.elsewhere.ssl.keystore.location={cls.files}/elsewhere.p12",
            "sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER",
            "listener.name.sasl.connections.max.reauth.ms=3000",
            "listener.name.sasl.plain.sasl.jaas.config=" + jaas("plain.PlainLoginModule", user_alice=PASSWORD),
            "listener.name.sasl.scram-sha-256.sasl.jaas.config=" + jaas("scram.ScramLoginModule"),
            "listener.name.sasl.scram-sha-512.sasl.jaas.config=" + jaas("scram.ScramLoginModule"),
            "listener.name.sasl.oauthbearer.sasl.jaas.config=" +
            jaas("oauthbearer.OAuthBearerLoginModule", unsecuredLoginStringClaim_sub="broker"),
        )
        super().set_up_class()

    @classmethod
    def set_up_topics(cls):
        for bits in (256, 512):  # Kafka refuses both in one request
            kafka_script("configs", "--bootstrap-server", cls.cluster.bootstrap, "--alter", "--entity-type", "users", "--entity-name",
                         "alice", "--add-config", f"SCRAM-SHA-{bits}=[password={PASSWORD}]")
        cls.driver.create_topic(TOPIC, [[1], [1]])
        cls.driver.produce(TOPIC, 2000, size=1000)

    def config(self, **settings):
        """A properties file; security_protocol=SSL means security.protocol=SSL."""
        path = self.work / f"client-{time.monotonic_ns()}.properties"
        path.write_text("".join(f"{name.replace('_', '.')}={value}\n" for name, value in settings.items()))
        return path

    def tls(self, protocol="SSL", **settings):
        return self.config(security_protocol=protocol, ssl_ca_location=self.files / "ca.pem", **settings)

    def sasl(self, mechanism, password=PASSWORD, username="alice"):
        return self.tls("SASL_SSL", sasl_mechanism=mechanism, sasl_username=username, sasl_password=password)

    def address(self, listener):
        return self.cluster.address(self.cluster.brokers + 1 + list(LISTENERS).index(listener))

    def run_follow(self, listener, config, code=EXIT_DONE):
        copy = self.work / f"copy-{time.monotonic_ns()}"
        run = self.check_secrets_stay_hidden(code, *self.follow_args(copy, TOPIC, bootstrap=self.address(listener)), "--until", "caught-up",
                                             "--config", config)
        if code == EXIT_DONE:
            self.assert_same_bytes(TOPIC, copy)
            self.assertNotIn("canary", self.check(EXIT_DONE, "verify", "--config", config, f"kafka://{self.address(listener)}/{TOPIC}", copy).output)
        else:
            self.assert_line_of_error(run, [self.address(listener)])
        return run.stderr

    def test_tls_copies_and_verifies(self):
        self.run_follow("TLS", self.tls())

    def test_mutual_tls_takes_pem_and_pkcs12(self):
        password = (self.files / "password").read_text()
        for key in ({"ssl_certificate_location": self.files / "client.pem", "ssl_key_location": self.files / "client-locked.key"},
                    {"ssl_keystore_location": self.files / "client.p12"}):
            self.run_follow("MTLS", self.tls(ssl_key_password=password, **key))

    def test_each_sasl_mechanism(self):
        for mechanism in ("PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"):
            with self.subTest(mechanism):
                self.run_follow("SASL", self.sasl(mechanism))

    def test_oauthbearer_with_a_token_file(self):
        def part(**claims):
            return base64.urlsafe_b64encode(json.dumps(claims).encode()).decode().rstrip("=")

        token = self.work / "token"
        now = int(time.time())
        token.write_text(f"{part(alg='none')}.{part(sub='alice', iat=now, exp=now + 3600)}.")
        config = self.tls("SASL_SSL", sasl_mechanism="OAUTHBEARER")
        with open(config, "a") as file:
            file.write(f"sasl.oauthbearer.token.endpoint.url=file://{token}\n")
        self.run_follow("SASL", config)
        token.write_text("canary.no.token")
        self.assertIn("refuses the token", self.run_follow("SASL", config, EXIT_AUTHENTICATION))

    def test_mistakes_are_one_clear_line_with_exit_code_6(self):
        foreign = self.config(security_protocol="SSL", ssl_ca_location=self.files / "foreign.pem")
        self.assertIn("CA that is not trusted", self.run_follow("TLS", foreign, EXIT_AUTHENTICATION))
        self.assertIn("for elsewhere.example, not for 127.0.0.1", self.run_follow("ELSEWHERE", self.tls(), EXIT_AUTHENTICATION))
        self.assertIn("requires a client certificate", self.run_follow("MTLS", self.tls(), EXIT_AUTHENTICATION))
        stranger = self.tls(ssl_certificate_location=self.files / "foreign.pem", ssl_key_location=self.files / "foreign.key")
        self.assertIn("refuses our certificate", self.run_follow("MTLS", stranger, EXIT_AUTHENTICATION))
        for mechanism in ("PLAIN", "SCRAM-SHA-512"):
            wrong = self.run_follow("SASL", self.sasl(mechanism, password="canary-wrong"), EXIT_AUTHENTICATION)
            self.assertIn("refuses user 'alice'", wrong)

    def test_the_wrong_protocol_is_named(self):
        self.assertIn("this port speaks TLS: set security.protocol", self.run_follow("TLS", self.config(client_id="c"), EXIT_CANNOT_START))
        args = self.follow_args(self.work / "never", TOPIC, bootstrap=f"SSL://{self.address('TLS')}")
        self.assertIn("write security.protocol=SSL into a --config file", self.check(EXIT_USAGE, *args).stderr)

    def test_no_secret_is_taken_from_the_command_line(self):
        run = self.check(EXIT_USAGE, *self.follow_args(self.work / "never", TOPIC), "--property", "sasl.password=canary")
        self.assertIn("write this setting into a --config file", run.stderr)
        self.assertNotIn("canary", run.output)

    def test_a_mirror_connects_to_each_cluster_in_its_own_way(self):
        identity = self.work / "lead.pem"
        identity.write_text((self.files / "server.pem").read_text() + (self.files / "server.key").read_text())
        lead = self.config(ssl_keystore_location=identity, sasl_enabled_mechanisms="SCRAM-SHA-512",
                           sasl_jaas_config=jaas("plain.PlainLoginModule", user_alice=PASSWORD))
        leader = self.lead("led", "--config", lead, listen="SASL_SSL://127.0.0.1:0")
        target = leader.address
        args = ["mirror", "--source", self.address("MTLS"), "--target", target, "--topic", TOPIC, "--until", "caught-up"]
        source_config = self.tls(ssl_certificate_location=self.files / "client.pem", ssl_key_location=self.files / "client.key")
        target_config = self.sasl("SCRAM-SHA-512")
        run = self.check(EXIT_DONE, *args, "--source-config", source_config, "--target-config", target_config)
        self.assertNotIn("canary", run.output)
        self.check(EXIT_DONE, "verify", "--records", "--config", target_config, f"kafka://{self.address('SASL')}/{TOPIC}",
                   f"kafka://{target}/{TOPIC}")
        wrong = self.check(EXIT_AUTHENTICATION, *args, "--source-config", source_config,
                           "--target-config", self.sasl("SCRAM-SHA-512", username="carol"))
        self.assertEqual(len(wrong.complaints), 1, wrong)
        self.assertIn("refuses user 'carol'", wrong.stderr)

    def test_a_running_copy_authenticates_again_and_keeps_its_password_out_of_core_files(self):
        copy = self.work / "running"
        run = self.start(*self.follow_args(copy, TOPIC, bootstrap=self.address("SASL")), "--config", self.sasl("PLAIN"), "--format", "json")
        # 8 seconds long; the broker closes connections that do not authenticate again within 3.
        self.driver.start_load(TOPIC, 50, size=1000)
        try:
            wait_until(lambda: sum(path.stat().st_size for path in copy.glob("*/*.log")) > 2_600_000, "the load in the copy")
        finally:
            self.driver.stop_load(TOPIC)
        self.assertEqual(run.complaints, [])
        self.assertIn(b"slipstream", memory_for_core_files(run.process.pid))
        # A login that is under way has the password in its request.
        wait_until(lambda: PASSWORD.encode() not in memory_for_core_files(run.process.pid), "no password in the memory", 4, 0.3)
        self.assertEqual(run.terminate(), EXIT_DONE, run)
        self.assertNotIn("canary", run.output)
        self.catch_up(copy, TOPIC)
        self.assert_same_bytes(TOPIC, copy)
