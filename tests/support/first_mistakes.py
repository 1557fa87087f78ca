"""Each usual first mistake gets the same words from every command, with a flag that this command takes."""

import itertools
import socket

from tests.support.api_keys import DESCRIBE_CONFIGS, FETCH
from tests.support.program_runs import EXIT_DONE, make_certificates, wait_until
from tests.support.proxy import Proxy
from tests.support.troubles import TOPIC_AUTHORIZATION_FAILED, hide_topics, refuse

# The flag for the file of the cluster WRONG, and the command. GOOD has the topic, and EMPTY has none.
COPIERS = (
    ("--config", "follow --bootstrap-server WRONG --log-dir NEW"),
    ("--config", "backup --bootstrap-server WRONG --to NEW"),
    ("--source-config", "mirror --source WRONG --target EMPTY"),
)
CHECKERS = (
    ("--source-config", "verify --source WRONG --target EMPTY"),
    ("--source-config", "verify --complete --source WRONG --target EMPTY"),
    ("--config", "doctor --bootstrap-server WRONG"),
)
CONSUMERS = (("--config", "consume --bootstrap-server WRONG"),)
WRITERS = (
    ("--config", "produce --bootstrap-server WRONG"),
    ("--target-config", "mirror --source GOOD --target WRONG"),
    ("--target-config", "restore BACKUP --target WRONG"),
)
WITH_ONE_LINE = ("bash", "-c", 'exec "$@" <<< record', "-")


def refuse_settings(call):
    response = call.forward()
    return response | {"topics": [topic | {"error": TOPIC_AUTHORIZATION_FAILED, "settings": []} for topic in response["topics"]]}


class FirstMistakes:
    """The cases that apply to a source, for a ProgramTestCase."""

    leaders_per_test = True
    numbers = itertools.count()

    @classmethod
    def set_up_class(cls):
        cls.places = {"GOOD": cls.lead("good", "--generate", "orders:1:10kB").address, "BACKUP": cls.work / "backup"}
        backup = cls.start("backup", "--bootstrap-server", cls.places["GOOD"], "--to", cls.places["BACKUP"], "--until", "caught-up")
        assert backup.wait() == EXIT_DONE, backup

    def file(self, *lines):
        path = self.work / f"{next(self.numbers)}.properties"
        path.write_text("\n".join(lines))
        return path

    def lead_with_tls(self):
        files = make_certificates(self.work / f"certificates-{next(self.numbers)}")
        config = self.file(f"ssl.keystore.location={files}/server.p12", "ssl.keystore.password=canary-key-password")
        return self.lead("tls", "--config", config, listen="SSL://127.0.0.1:0")

    def lead_with_a_login(self):
        config = self.file("sasl.enabled.mechanisms=PLAIN",
                           'sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required user_copy="right";')
        return self.lead("login", "--config", config, listen="SASL_PLAINTEXT://127.0.0.1:0")

    def assert_all_say(self, words, wrong, settings=(), commands=COPIERS + CHECKERS + CONSUMERS + WRITERS, topic="orders"):
        """FLAG in `words` stands for the command's flag. The message must not wait for a timeout, so these are an hour."""
        config = self.file(*settings, "request.timeout.ms=1h", "socket.connection.setup.timeout.ms=1h")
        empty = self.lead(f"empty-{next(self.numbers)}").address
        runs = []
        for flag, command in commands:
            places = self.places | {"WRONG": wrong, "EMPTY": empty, "NEW": self.work / str(next(self.numbers))}
            runs.append(self.start(*(places.get(word, word) for word in command.split()), "--topic", topic, flag, config, prefix=WITH_ONE_LINE))

        for (flag, command), run in zip(commands, runs, strict=True):
            with self.subTest(command):
                expected = words.replace("FLAG", flag).lower()
                wait_until(lambda run=run, expected=expected: not run.running or expected in run.output.lower(), run.__str__)
                self.assertIn(expected, " ".join(run.output.lower().split()))
            run.kill()

    def test_an_advertised_address_that_refuses_connections(self):
        closed = self.enterContext(socket.socket())
        closed.bind(("127.0.0.1", 0))
        advertised = f"127.0.0.1:{closed.getsockname()[1]}"
        broker = self.lead("led", "--advertise", advertised, "--generate", "orders:1:10kB")
        self.assert_all_say(f"advertises {advertised}, which cannot be reached from here: check the brokers' advertised.listeners", broker.address)

    def test_a_port_with_tls(self):
        broker = self.lead_with_tls()
        self.assert_all_say("in a FLAG file", broker.address)
        self.assert_all_say("ssl.truststore.location", broker.address, ["security.protocol=SSL"])

    def test_a_port_with_a_login(self):
        broker = self.lead_with_a_login()
        self.assert_all_say("does this port want TLS or SASL? Set security.protocol in a FLAG file", broker.address)
        self.assert_all_say("check sasl.username and sasl.password", broker.address,
                            ["security.protocol=SASL_PLAINTEXT", "sasl.mechanism=PLAIN", "sasl.username=copy", "sasl.password=wrong"])

    def test_a_topic_without_permission(self):
        proxy = Proxy()
        self.addCleanup(proxy.close)
        self.lead("led", "--generate", "orders:1:10kB", proxy=proxy)
        proxy.rules = refuse(TOPIC_AUTHORIZATION_FAILED, FETCH)
        self.assert_all_say("allow this client to READ", proxy.address, commands=COPIERS + CONSUMERS)
        proxy.rules = {DESCRIBE_CONFIGS: refuse_settings}
        self.assert_all_say("DESCRIBE_CONFIGS", proxy.address, commands=COPIERS[1:])
        proxy.rules = hide_topics(TOPIC_AUTHORIZATION_FAILED)
        self.assert_all_say("DESCRIBE", proxy.address, commands=COPIERS + CHECKERS + CONSUMERS)

    def test_a_pattern_that_matches_nothing(self):
        self.assert_all_say("no topic of the cluster matches", self.places["GOOD"], commands=COPIERS + CHECKERS, topic="order*")
