"""The parts that need a JVM: the link's column of the table, and each command with real old releases."""

import functools

from tests.support.api_keys import CREATE_TOPICS, DESCRIBE_CONFIGS
from tests.support.kafka_wire import WireClient, array, int8, int16, int32, request, string
from tests.support.letter_logs import letters_in, log
from tests.support.program_runs import EXIT_DONE, EXIT_RUNTIME, wait_until
from tests.support.troubles import TOPIC_AUTHORIZATION_FAILED
from tests.system.kafka.kafka_cluster import SHORT_LIVED_JVM, KafkaCluster
from tests.system.situations.clusters import PATIENCE_SECONDS, TOPIC, Cluster, Workspace, produce
from tests.system.situations.commands import UNTIL_CAUGHT_UP, Backup, Consume, Follow, Link, Mirror
from tests.system.situations.runner import TableTestCase

# Sessions outlast the pauses of a busy machine. But a link that starts again has to wait until its old one has expired.
PROPERTIES = ("broker.session.timeout.ms=15000", "zookeeper.session.timeout.ms=300000", "log.cleaner.dedupe.buffer.size=2000000")
TOPIC_ALREADY_EXISTS = 36


def create_topic(controller):
    """Returns True once the topic exists. Its only replica is on broker 1."""
    topic = string(TOPIC) + int32(-1) + int16(-1) + array([int32(0) + array([int32(1)])]) + array([])
    with WireClient(controller, PATIENCE_SECONDS) as client:
        response = client.call(request(CREATE_TOPICS, 2, array([topic]) + int32(60_000) + int8(0)))
    return response[8 + len(string(TOPIC)):][:2] in (int16(0), int16(TOPIC_ALREADY_EXISTS))


class WithKafkaTest(TableTestCase):
    @classmethod
    def set_up_class(cls):
        target = cls.target = KafkaCluster(cls.work / "target", 1, PROPERTIES, SHORT_LIVED_JVM)
        cls.addClassCleanup(target.close)
        target.start()
        cls.make_link = staticmethod(functools.partial(Link, controller=f"127.0.0.1:{target.port}"))

    def test_link_does_what_its_cells_say(self):
        self.check_columns({"link": self.make_link}, at_a_time=24)

    def test_link_audits_its_replicas_and_names_unread_settings(self):
        def refuse_settings(call):
            response = call.forward()
            return response | {"topics": [topic | {"error": TOPIC_AUTHORIZATION_FAILED, "settings": []} for topic in response["topics"]]}

        workspace = self.enterContext(Workspace(self.work / "audited"))
        source = Cluster(workspace, "source")
        source.serve(log("abc"))
        source.create_topic("other")  # whose copy keeps two replicas
        source.proxy.rules = {DESCRIBE_CONFIGS: refuse_settings}
        link = self.make_link(workspace, source.address)
        link.topics = "o.*"
        run = link.start()
        run.wait_for_output("2/2 partitions caught up", PATIENCE_SECONDS)
        rehearsal = link.rehearse_promote()
        self.assertEqual(rehearsal.wait(), EXIT_DONE, str(rehearsal))
        self.assertRegex(rehearsal.output, "not checked: .*settings.*TOPIC_AUTHORIZATION_FAILED")
        source.proxy.rules = {}
        self.assertNotIn("not checked", link.rehearse_promote().output)
        copy = link.partition_in_status().removesuffix("-0")
        own = self.target.driver.describe(copy)[0]["replicas"][:1]
        self.target.driver.reassign(copy, [own])
        wait_until(lambda: self.target.driver.describe(copy)[0]["replicas"] == own, "the reassignment", PATIENCE_SECONDS)
        rehearsal = link.rehearse_promote()
        self.assertEqual(rehearsal.wait(), EXIT_RUNTIME, str(rehearsal))
        self.assertRegex(rehearsal.stderr, f"topic {TOPIC}: .*fewer replicas.*1 instead of 2")

    def test_kafka_1_1(self):
        self.check_release("1.1.1", brokers=1)

    def test_kafka_2_4(self):
        self.check_release("2.4.1", brokers=1)

    def test_kafka_2_8(self):
        self.check_release("2.8.2", brokers=2)

    def check_release(self, version, brokers):
        kafka = KafkaCluster(self.work / version, brokers, PROPERTIES, SHORT_LIVED_JVM, version=version)
        self.addCleanup(kafka.close)
        kafka.start()
        wait_until(lambda: create_topic(kafka.address(1)), "the topic", PATIENCE_SECONDS)
        wait_until(lambda: produce(kafka.address(1), "abcde") == 0, "a leader", PATIENCE_SECONDS)
        wait_until(lambda: self.start("doctor", "--bootstrap-server", kafka.address(1), "--topic", TOPIC).wait(PATIENCE_SECONDS) == EXIT_DONE,
                   lambda: f"the topic in the metadata: {self.runs[-1]}", PATIENCE_SECONDS, step=1)
        with self.subTest("as a source"):
            self.check_source(kafka)
        with self.subTest("as a mirror's target"):
            self.check_target(kafka)

    def check_source(self, kafka):
        """Each command copies the topic, and then new records. Those with --until run twice."""
        source = kafka.address(1)
        makers = {"follow": Follow, "mirror": Mirror, "link": self.make_link, "backup": Backup, "consume": Consume}
        commands = {name: make(self.enterContext(Workspace(kafka.directory / name)), source) for name, make in makers.items()}
        self.copy_with(commands.values(), "abcde")
        self.assertEqual(produce(source, "fg"), 0)
        self.copy_with(commands.values(), "abcdefg")
        for other_side in ([commands["follow"].directory], [f"kafka://{commands['mirror'].target.address}/{TOPIC}", "--records"]):
            run = self.check(EXIT_DONE, "verify", f"kafka://{source}/{TOPIC}", *other_side)
            self.assertRegex(run.stdout, " 7 records.*identical")

    def copy_with(self, commands, letters):
        for command in commands:
            if command.until or not command.runs:
                command.start(*command.until)
        for command in commands:
            run = command.runs[-1]
            if command.until:
                self.assertEqual(run.wait(PATIENCE_SECONDS), EXIT_DONE, str(run))
            command.workspace.wait_for(run, lambda: command.copied() == letters, f"'{letters}' in {command.directory}")

    def check_target(self, kafka):
        """Only the controller, broker 1, creates topics. The mirror gets the address of the last broker."""
        source = Cluster(self.enterContext(Workspace(kafka.directory / "to-kafka")), "source")
        source.serve(log("abc"))
        for letters in ("de", "fg"):
            source.append(letters)
            self.check(EXIT_DONE, "mirror", "--source", source.address, "--target", kafka.address(kafka.brokers), "--topic", TOPIC,
                       "--topic-prefix", "copy.", *UNTIL_CAUGHT_UP, seconds=PATIENCE_SECONDS)
        self.assertEqual([letters_in(replica) for replica in kafka.directory.glob(f"data*/copy.{TOPIC}-0")], ["abcdefg"])
