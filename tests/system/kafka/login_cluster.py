"""A test case with real brokers that demand tokens and tickets, and with the servers that issue them."""

import os
import time

from tests.support.program_runs import EXIT_DONE, make_certificates
from tests.system.kafka.harness import KafkaTestCase
from tests.system.kafka.login_servers import KerberosRealm, OidcServer

TOPIC = "secured"
SECRET = "canary-of-the-client"
LIFETIME = 10  # seconds, of tokens and tickets
OAUTH = "org.apache.kafka.common.security.oauthbearer"
LONG_LIFETIME = 100  # of the tokens of the client "lasting": the second half outlasts what is left of an outage
LISTENERS = {"OIDC": "OAUTHBEARER", "KERBEROS": "GSSAPI"}


class LoginTestCase(KafkaTestCase):
    """A broker with one listener for OIDC and one for Kerberos, and the servers of both."""

    @classmethod
    def set_up_class(cls):
        cls.certificates = make_certificates(cls.work / "certificates")
        cls.realm = KerberosRealm(cls.work / "realm", LIFETIME)
        cls.oidc = OidcServer(cls.work / "oidc", cls.certificates, SECRET, {"copy": LIFETIME, "lasting": LONG_LIFETIME})
        for server in (cls.realm, cls.oidc):
            cls.addClassCleanup(server.stop)
            server.start()
        os.environ |= {"KRB5_CONFIG": str(cls.realm.config), "no_proxy": "127.0.0.1"}
        cls.java_options = (
            *cls.java_options,
            f"-Djava.security.krb5.conf={cls.realm.config}",
            f"-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls={cls.oidc.keys_url}",
        )
        cls.properties = cls.broker_properties()
        super().set_up_class()

    @classmethod
    def broker_properties(cls):
        def addresses(host):
            return ",".join(f"{name}://{host}:{{spare{i}}}" for i, name in enumerate(LISTENERS, 1))

        return [
            f"listeners=PLAINTEXT://127.0.0.1:{{broker1}},CONTROLLER://127.0.0.1:{{controller}},{addresses('127.0.0.1')}",
            f"advertised.listeners=PLAINTEXT://127.0.0.1:{{broker1}},{addresses('localhost')}",
            "listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT," + ",".join(f"{name}:SASL_PLAINTEXT" for name in LISTENERS),
            *(f"listener.name.{name.lower()}.sasl.enabled.mechanisms={mechanism}" for name, mechanism in LISTENERS.items()),
            "listener.name.kerberos.connections.max.reauth.ms=4000",
            "sasl.kerberos.service.name=kafka",
            "listener.name.kerberos.gssapi.sasl.jaas.config=com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true storeKey=true "
            f'isInitiator=false keyTab="{cls.realm.broker_keytab}" principal="kafka/localhost@SLIPSTREAM.TEST";',
            f"sasl.oauthbearer.jwks.endpoint.url={cls.oidc.keys_url}",
            f"sasl.oauthbearer.expected.issuer={cls.oidc.issuer}",
            "sasl.oauthbearer.expected.audience=kafka",
            "sasl.oauthbearer.clock.skew.seconds=1",
            f'listener.name.oidc.oauthbearer.sasl.jaas.config={OAUTH}.OAuthBearerLoginModule required unsecuredLoginStringClaim_sub="broker";',
            f"listener.name.oidc.oauthbearer.sasl.server.callback.handler.class={OAUTH}.OAuthBearerValidatorCallbackHandler",
        ]

    @classmethod
    def set_up_topics(cls):
        cls.driver.create_topic(TOPIC, [[1], [1]])
        cls.driver.produce(TOPIC, 200, size=100)

    def address(self, listener, cluster=None):
        return f"localhost:{(cluster or self.cluster).port + 2 + list(LISTENERS).index(listener)}"

    def config(self, *lines):
        path = self.work / f"client-{time.monotonic_ns()}.properties"
        path.write_text("".join(f"{line}\n" for line in ("security.protocol=SASL_PLAINTEXT", *lines)))
        return path

    def oauth(self, *lines, client="copy", secret=SECRET, ca="ca.pem"):
        """The file of a Java client, with its secret by reference."""
        secrets = self.work / f"secret-{time.monotonic_ns()}"
        secrets.write_text(f"client={secret}\n")
        return self.config(
            "sasl.mechanism=OAUTHBEARER",
            f"sasl.oauthbearer.token.endpoint.url={self.oidc.token_url}",
            f"sasl.login.callback.handler.class={OAUTH}.OAuthBearerLoginCallbackHandler",
            f'sasl.jaas.config={OAUTH}.OAuthBearerLoginModule required clientId="{client}" clientSecret="${{file:{secrets}:client}}" '
            f'scope="kafka" extension_logicalCluster="lkc-1" ssl.truststore.location="{self.certificates / ca}";',
            *lines,
        )

    def kerberos(self, *lines, options=None):
        options = options or f'useKeyTab=true keyTab="{self.realm.client_keytab}" principal="copy@SLIPSTREAM.TEST"'
        return self.config(
            "sasl.kerberos.service.name=kafka", f"sasl.jaas.config=com.sun.security.auth.module.Krb5LoginModule required {options};", *lines
        )

    def copy_once(self, listener, config, code=EXIT_DONE, **options):
        copy = self.work / f"copy-{time.monotonic_ns()}"
        run = self.check_secrets_stay_hidden(
            code, *self.follow_args(copy, TOPIC, bootstrap=self.address(listener)), "--until", "caught-up", "--config", config, **options
        )
        if code == EXIT_DONE:
            self.assert_same_bytes(TOPIC, copy)
        return copy if code == EXIT_DONE else run

    def doctor(self, listener, config, code=EXIT_DONE):
        run = self.check(code, "doctor", "--bootstrap-server", self.address(listener), "--topic", TOPIC, "--config", config)
        self.assertNotIn("canary", run.output)
        return " ".join(run.output.split())
