"""Beyond loopback `lead` listens only with a login or client certificates, unless the user writes that everybody may come in."""

from tests.support.client import Client
from tests.support.ports import free_port_range
from tests.support.program_runs import EXIT_DONE, EXIT_USAGE, ProgramTestCase, make_certificates

ANY, LOOPBACK = "0.0.0.0", "127.0.0.1"
USERS = 'org.apache.kafka.common.security.plain.PlainLoginModule required user_ann="secret";'


class ListenerTest(ProgramTestCase):
    @classmethod
    def set_up_class(cls):
        files = make_certificates(cls.work / "certificates")
        cls.keys = {"ssl.keystore.location": files / "server.pem", "ssl.key.location": files / "server.key"}
        cls.authority = {"ssl.truststore.location": files / "ca.pem"}
        cls.login = {"sasl.enabled.mechanisms": "PLAIN", "sasl.jaas.config": USERS}

    def arguments(self, hosts, settings):
        """Each of `hosts` is a listener without its port. Clients are sent to loopback."""
        self.port = free_port_range(len(hosts))
        ports = range(self.port, self.port + len(hosts))
        self.log_dir, config = self.work / f"log-{self.port}", self.work / f"{self.port}.properties"
        config.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
        return ("lead", "--log-dir", self.log_dir, "--config", config, "--listen", ",".join(f"{host}:{port}" for host, port in zip(hosts, ports)),
                "--advertise", ",".join(f"{LOOPBACK}:{port}" for port in ports))

    def assert_refused(self, advice, hosts, settings, *flags):
        self.assert_one_line(EXIT_USAGE, ["could read and write all topics", advice], *self.arguments(hosts, settings), *flags)
        self.assertFalse(self.log_dir.exists())

    def assert_accepted(self, hosts, settings, *flags, is_open=False):
        run = self.start(*self.arguments(hosts, settings), *flags)
        run.wait_for_output("listening on")
        if is_open:
            Client(f"{LOOPBACK}:{self.port}").create("t")
        self.assertEqual(run.terminate(), EXIT_DONE, str(run))

    def test_a_bare_address_needs_the_word_plaintext(self):
        self.assert_refused(f"Write PLAINTEXT://{ANY}:", [ANY], {})
        self.assert_accepted([f"PLAINTEXT://{ANY}"], {}, is_open=True)

    def test_brokers_of_a_cluster_need_it_too(self):
        for role in ("--controller",), ("--join", f"{LOOPBACK}:{free_port_range(1)}", "--broker-id", 2):
            self.assert_refused("Write PLAINTEXT://", [ANY], {}, *role)
        self.assert_accepted([f"PLAINTEXT://{ANY}"], {}, "--controller")

    def test_a_named_listener_needs_it_in_the_map(self):
        self.assert_refused("listener.security.protocol.map=INSIDE:PLAINTEXT", [f"INSIDE://{ANY}"], {})
        self.assert_refused("INSIDE:PLAINTEXT", [f"INSIDE://{ANY}"], {"listener.security.protocol.map": "OUTSIDE:PLAINTEXT"})
        self.assert_accepted([f"INSIDE://{ANY}"], {"listener.security.protocol.map": "INSIDE:PLAINTEXT"}, is_open=True)

    def test_tls_needs_a_choice_about_client_certificates(self):
        self.assert_refused("Set ssl.client.auth=required", [f"SSL://{ANY}"], self.keys)
        self.assert_accepted([f"SSL://{ANY}"], self.keys | self.authority | {"ssl.client.auth": "required"})
        self.assert_accepted([f"SSL://{ANY}"], self.keys | {"ssl.client.auth": "none"})

    def test_a_login_is_enough(self):
        self.assert_accepted([f"SASL_PLAINTEXT://{ANY}"], self.login)
        self.assert_accepted([f"SASL_SSL://{ANY}"], self.keys | self.login)

    def test_each_of_several_listeners_is_checked(self):
        self.assert_refused("Write PLAINTEXT://", [f"SASL_PLAINTEXT://{ANY}", ANY], self.login)
        self.assert_accepted([LOOPBACK, f"SASL_PLAINTEXT://{ANY}"], self.login, is_open=True)

    def test_loopback_needs_nothing(self):
        self.assert_accepted([LOOPBACK], {}, is_open=True)
        self.assert_accepted([f"SSL://{LOOPBACK}"], self.keys)
