"""Logins whose tokens and tickets expire, with real brokers that demand them, a real OIDC server and a Kerberos realm."""

import base64
import pathlib
import time

from tests.support.ports import free_port_range
from tests.support.program_runs import EXIT_AUTHENTICATION, EXIT_CANNOT_START, EXIT_DONE, wait_until
from tests.system.kafka.harness import write_config
from tests.system.kafka.kafka_cluster import KafkaCluster
from tests.system.kafka.login_cluster import LIFETIME, SECRET, TOPIC, LoginTestCase
from tests.system.kafka.login_servers import ConnectProxy
from tests.system.kafka.secrets_in_memory import memory_for_core_files


def copied_bytes(log_dir):
    return sum(path.stat().st_size for path in log_dir.glob("*/*.log"))


class LoginsTest(LoginTestCase):
    def test_every_command_logs_in(self):
        for listener, config, got in (
            ("OIDC", self.oauth(), "got the token of client 'copy'"),
            ("KERBEROS", self.kerberos(), "got the Kerberos ticket of copy@"),
        ):
            with self.subTest(listener):
                address = self.address(listener)
                self.check(
                    EXIT_DONE,
                    "produce",
                    "--bootstrap-server",
                    address,
                    "--topic",
                    TOPIC,
                    "--config",
                    config,
                    prefix=("sh", "-c", 'echo record | "$@"', "-"),
                )
                copy = self.copy_once(listener, config)
                self.check(EXIT_DONE, "verify", "--config", config, f"kafka://{address}/{TOPIC}", copy)
                self.assertIn(got, self.doctor(listener, config))
                shown = self.check(EXIT_DONE, "config", "follow", "--config", config).output
                self.assertRegex(shown, rf"sasl\.jaas\.config.*{config.name}:")
                self.assertNotIn("canary", shown)

    def test_the_files_of_librdkafka_work(self):
        proxy = ConnectProxy()
        self.addCleanup(proxy.close)
        config = self.config(
            "sasl.mechanisms=OAUTHBEARER",
            "sasl.oauthbearer.method=oidc",
            f"sasl.oauthbearer.token.endpoint.url={self.oidc.token_url}",
            "sasl.oauthbearer.client.id=copy",
            "sasl.oauthbearer.client.secret=${env:CLIENT_SECRET}",
            "sasl.oauthbearer.scope=kafka",
            f"https.ca.location={self.certificates / 'ca.pem'}",
            f"sasl.oauthbearer.token.endpoint.proxy=http://{proxy.address}",
        )
        self.copy_once("OIDC", config, prefix=("env", f"CLIENT_SECRET={SECRET}"))
        self.assertEqual(set(proxy.asked), {self.oidc.issuer.removeprefix("https://")})
        self.copy_once(
            "KERBEROS", self.config("sasl.mechanisms=GSSAPI", f"sasl.kerberos.keytab={self.realm.client_keytab}", "sasl.kerberos.principal=copy")
        )

    def test_a_ticket_of_kinit_is_used(self):
        cache = self.work / "ticket-cache"
        config = self.kerberos(options=f'useTicketCache=true ticketCache="{cache}"')
        self.assert_line_of_error(self.copy_once("KERBEROS", config, EXIT_AUTHENTICATION), ["ticket cache", "run kinit"])
        self.realm.run("kinit", "-k", "-t", self.realm.client_keytab, "-c", cache, "copy")
        self.copy_once("KERBEROS", config)

    def test_each_mistake_names_its_step_and_remedy(self):
        stranger = f'useKeyTab=true keyTab="{self.realm.client_keytab}" principal="stranger"'
        for listener, config, words in (
            ("OIDC", self.oauth(secret="canary-wrong"), ["invalid_client", "check the client's id and secret"]),
            ("OIDC", self.oauth(ca="foreign.pem"), ["is not trusted", "https.ca.location"]),
            ("KERBEROS", self.oauth(), ["does not offer sasl.mechanism OAUTHBEARER; it offers GSSAPI"]),
            ("KERBEROS", self.kerberos(options=stranger), ["cannot get a Kerberos ticket with the keytab", "stranger@"]),
            ("KERBEROS", self.kerberos("sasl.kerberos.service.name=other"), ["other/localhost", "check sasl.kerberos.service.name"]),
        ):
            with self.subTest(words[0]):
                self.assert_line_of_error(self.copy_once(listener, config, EXIT_AUTHENTICATION), words)
                self.assertIn(words[-1], self.doctor(listener, config, EXIT_AUTHENTICATION))
        nowhere = self.oauth(f"sasl.oauthbearer.token.endpoint.url=https://127.0.0.1:{free_port_range(1)}/token")
        self.assertIn("/token cannot be reached", self.doctor("OIDC", nowhere, EXIT_CANNOT_START))

    def test_copies_go_on_through_three_lifetimes(self):
        target = KafkaCluster(self.work / "target", 1, self.properties, self.java_options)
        self.addCleanup(target.close)
        target.start()
        self.driver.create_topic("busy", [[1]] * 2)
        configs = {"OIDC": self.oauth(), "KERBEROS": self.kerberos()}
        runs = []
        for source, other in (("OIDC", "KERBEROS"), ("KERBEROS", "OIDC")):
            runs.append(self.start(*self.follow_args(self.work / source, "busy", bootstrap=self.address(source)), "--config", configs[source]))
            runs.append(
                self.start(
                    "mirror",
                    "--source",
                    self.address(source),
                    "--source-config",
                    configs[source],
                    "--topic",
                    "busy",
                    "--target",
                    self.address(other, target),
                    "--target-config",
                    configs[other],
                    "--topic-prefix",
                    f"{source}.",
                )
            )
        given = self.oidc.tokens_given(), self.realm.tickets_given()
        self.driver.start_load("busy", 500, size=200)
        time.sleep(3.5 * LIFETIME)  # what is tested is that this time passes
        wait_until(lambda: min(self.oidc.tokens_given() - given[0], self.realm.tickets_given() - given[1]) >= 3 * 3, "nine renewals of each kind")
        self.driver.stop_load("busy")
        ends = self.driver.end_offsets("busy")
        for source in configs:
            wait_until(lambda source=source: target.driver.end_offsets(f"{source}.busy") == ends, f"all records of {source} at the target")
            wait_until(lambda source=source: copied_bytes(self.work / source) == self.bytes_of("busy"), "the copy")
        for run in runs:
            self.assert_keeps_the_secret(run)
            self.assertEqual(run.terminate(), EXIT_DONE, run)
            self.assertEqual([line for line in run.stderr.splitlines() if "no response yet" not in line and "respond again" not in line], [], run)
        for source in configs:
            self.assert_same_bytes("busy", self.work / source)
            self.assertTrue(sorted(target.driver.read(f"{source}.busy")) == sorted(self.driver.read("busy")), "each record once, at its offset")

    def test_an_endpoint_that_is_down_for_a_minute_harms_no_connection(self):
        self.driver.create_topic("steady", [[1]])
        self.driver.start_load("steady", 20, size=100)
        copies = {client: self.work / f"steady-{client}" for client in ("lasting", "copy")}
        runs = {
            client: self.start(*self.follow_args(copy, "steady", bootstrap=self.address("OIDC")), "--config", self.oauth(client=client))
            for client, copy in copies.items()
        }
        wait_until(lambda: all(copied_bytes(copy) for copy in copies.values()), "the first records")
        self.oidc.stop()
        try:
            for _ in range(12):
                before = copied_bytes(copies["lasting"])
                time.sleep(5)
                wait_until(lambda: copied_bytes(copies["lasting"]) > before, lambda: f"more records by {runs['lasting']}")
        finally:
            self.oidc.start()
            self.driver.stop_load("steady")
        for client, run in runs.items():  # the broker has ended the sessions of the other one with its token, and that copy goes on now
            run.wait_for_output(f"renewed the token of client '{client}'")
            wait_until(lambda client=client: copied_bytes(copies[client]) == self.bytes_of("steady"), "the copy")
            self.assertEqual(run.terminate(), EXIT_DONE, run)
            self.assertEqual(run.output.count("cannot renew the login's token"), 1, run)
            self.assert_same_bytes("steady", copies[client])
        self.assertNotIn("is lost", runs["lasting"].output)

    def bytes_of(self, topic):
        return sum(path.stat().st_size for path in self.cluster.data_dir(1).glob(f"{topic}-*/*.log"))

    def test_join_logs_in_at_the_controller(self):
        controller = "listener.name.controller"
        properties = [line.replace("CONTROLLER:PLAINTEXT", "CONTROLLER:SASL_PLAINTEXT") for line in self.properties]
        properties += [
            line.replace("listener.name.oidc", controller)
            for line in properties
            if line.startswith("listener.name.oidc.") and "mechanisms" not in line
        ]
        properties += [
            f"{controller}.sasl.enabled.mechanisms=PLAIN,OAUTHBEARER",
            "sasl.mechanism.controller.protocol=PLAIN",
            f"{controller}.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required "
            'username="a" password="b" user_a="b";',
        ]
        cluster = KafkaCluster(self.work / "guarded", 1, properties, self.java_options)
        self.addCleanup(cluster.close)
        cluster.start()
        config = write_config(
            self.work,
            "joined",
            f"127.0.0.1:{cluster.port}",
            9,
            sasl_mechanism_controller_protocol="OAUTHBEARER",
            listener_security_protocol_map="CONTROLLER:SASL_PLAINTEXT,PLAINTEXT:PLAINTEXT",
        )
        login = [
            f"{controller}.oauthbearer.{line}" for line in self.oauth().read_text().splitlines() if line.startswith(("sasl.oauthbearer", "sasl.jaas"))
        ]
        config.write_text(config.read_text() + "\n".join(login) + "\n")
        run = self.start("join", "--config", config)
        wait_until(lambda: self.can_create(cluster, "replicated", [[1, 9]]), lambda: f"the broker to register: {run}", step=0.5)
        cluster.driver.produce("replicated", 100)
        wait_until(lambda: any(path.stat().st_size for path in (self.work / "joined").glob("replicated-0/*.log")), "its replica")
        self.assertEqual(run.terminate(60), EXIT_DONE, run)

    @staticmethod
    def can_create(cluster, topic, assignment):
        try:
            cluster.driver.create_topic(topic, assignment)
        except RuntimeError:
            return False
        return True

    def assert_keeps_the_secret(self, run):
        """A copy that the program makes while it fetches a token is gone a moment later."""
        forms = (SECRET.encode(), base64.b64encode(f"copy:{SECRET}".encode()))
        wait_until(
            lambda: not any(form in memory for memory in [memory_for_core_files(run.process.pid)] for form in forms),
            f"no secret in the memory of {run.args}",
            4,
            0.5,
        )
        self.assertNotIn("canary", run.output + pathlib.Path(f"/proc/{run.process.pid}/cmdline").read_text())
