"""Clients and tools get the same responses, whether broker 2 is Kafka's, a `join` or a link."""

import os
import struct
import subprocess

from tests.support.program_runs import EXIT_DONE, wait_until
from tests.system.kafka.harness import USUAL_SESSIONS, KafkaTestCase, write_config
from tests.system.kafka.joins import AUTHORIZER, allow_listed_rights, ask
from tests.system.kafka.kafka_cluster import compiled_classes, java_command, kafka_script

PLACE = 2
COORDINATOR = "only a coordinator gets it, and clients use the version that their coordinator has"
# docs/reference/join.md has a line for each reason.
DIFFERENT_CALLS = {"describeConfigs of loggers": "Slipstream has no Java loggers"}
DIFFERENT_WITH_ACLS = {"describeTopics with eligible leaders": "DescribeTopicPartitions is not offered, and Metadata lacks them"}
DIFFERENT_APIS = {  # by key
    8: COORDINATOR, 9: COORDINATOR, 11: COORDINATOR, 42: COORDINATOR,
    35: "version 5 of DescribeLogDirs only tells whether a log dir is cordoned, and those of Slipstream never are",
}
# A link keeps only its copies, so these have other partitions than with Kafka's broker.
NEEDS_PARTITIONS = ("describeTopics", "describeLogDirs", "describeReplicaLogDirs", "alterReplicaLogDirs", "describeProducers of a follower")


def api_versions(port):
    response = ask(port, 18, 0, b"")
    return {key: (lowest, highest) for key, lowest, highest in struct.iter_unpack(">hhh", response[10:])}


class SameResponsesTest(KafkaTestCase):
    properties = (USUAL_SESSIONS,)
    own_settings = {}  # of broker 2; {port} and {spare} stand for its ports
    slipstream_settings = {}  # in addition, if broker 2 is ours
    different_calls, different_apis = DIFFERENT_CALLS, DIFFERENT_APIS
    refused_either_way = ()  # calls that are forbidden and invalid: Kafka 4.1 checks the value first, and 4.4 the right

    @classmethod
    def set_up_topics(cls):
        # So that the coordinators' topics are on broker 1.
        cls.driver.create_topic("first", [[1]])
        cls.driver.produce_transactions("first", [(1, True)], "first")
        cls.driver.read_in_group("first", "first", 1)

        cls.port = cls.cluster.port + PLACE
        cls.settings = {name: value.format(port=cls.port, spare=cls.cluster.port + 4) for name, value in cls.own_settings.items()}
        cls.cluster.add_broker(*(f"{name}={value}" for name, value in cls.settings.items()))
        cls.calls_of_kafka, cls.scripts_of_kafka, cls.apis_of_kafka = cls.calls("kafka"), cls.scripts(), api_versions(cls.port)
        cls.cluster.stop_broker(PLACE)

    @classmethod
    def client_arguments(cls):
        return ()

    @classmethod
    def calls(cls, suffix, has_partitions=True):
        """{name: (it has reached broker 2, outcome)}"""
        classpath = kafka_script("classpath").strip()
        command = java_command(classpath, "AdminTable", cls.cluster.address(1), PLACE, suffix, "partitions" if has_partitions else "none",
                               *cls.client_arguments())
        command[command.index("-cp") + 1] += f":{compiled_classes(classpath, ['AdminTable'])}"
        done = subprocess.run(command, capture_output=True, text=True, timeout=400)
        assert done.returncode == 0, done.stdout + done.stderr
        rows = (line.split("\t") for line in done.stdout.splitlines() if "reached\t" in line)
        return {name: (reached == "reached", outcome) for name, reached, outcome in rows}

    @classmethod
    def scripts(cls):
        return {}

    def config(self, name):
        settings = {"listeners": f"PLAINTEXT://127.0.0.1:{self.port}", **self.settings,
                    **{key: value.format(second_controller=self.cluster.port + 5) for key, value in self.slipstream_settings.items()}}
        return write_config(self.work, name, f"127.0.0.1:{self.cluster.port}", PLACE, **settings)

    def compare(self, name, *arguments, has_partitions=True):
        run = self.start(*arguments)
        self.addCleanup(lambda: run.running and run.terminate())  # the next test wants its id
        run.wait_for_output(r"joined cluster \S+ as broker \d")
        wait_until(lambda: struct.pack(">i", self.port) in ask(self.cluster.port + 1, 3, 1, bytes(4)), "broker 1 lists ours")

        calls = self.calls(name, has_partitions)
        self.assertEqual([call for call, (_, outcome) in calls.items() if outcome == "no row"], [], "AdminTable.java lacks these")
        self.assertEqual(calls.keys(), self.calls_of_kafka.keys())
        for call, (is_reached, outcome) in calls.items():
            with self.subTest(call=call):
                of_kafka = self.calls_of_kafka[call][1]
                self.assertNotEqual(of_kafka, "error TimeoutException")
                if not has_partitions and call in NEEDS_PARTITIONS:
                    continue
                self.assertTrue(is_reached or not has_partitions and call.startswith(("listOffsets", "deleteRecords", "describeProducers", "abort")))
                if call in self.refused_either_way:
                    self.assertLessEqual({outcome, of_kafka}, {"error ClusterAuthorizationException", "error InvalidRequestException"})
                    continue
                (self.assertNotEqual if call in self.different_calls else self.assertEqual)(outcome, of_kafka)

        apis = api_versions(self.port)
        lacking = {key: (apis.get(key), theirs) for key, theirs in self.apis_of_kafka.items()
                   if key not in apis or apis[key][0] > theirs[0] or apis[key][1] < theirs[1]}
        self.assertEqual({key: versions for key, versions in lacking.items() if key not in self.different_apis}, {}, "ours, and Kafka's")
        self.assertEqual(self.scripts(), self.scripts_of_kafka)
        self.assertEqual(run.terminate(), EXIT_DONE, str(run))

    def test_a_member(self):
        self.compare("member", "join", "--config", self.config("member"), "--mode", "member")

    def test_a_standby(self):
        self.compare("standby", "join", "--config", self.config("standby"), "--mode", "standby")

    def test_a_link(self):
        source = self.lead("source")
        self.compare("link", "mirror", "--mode", "link", "--source", source.address, "--target-config", self.config("link"), "--topic", "none.*",
                     has_partitions=False)


class SameOutputOfScriptsTest(SameResponsesTest):
    """A script chooses its brokers itself, except for the bootstrap server. All its calls are rows of AdminTable.java too."""

    @classmethod
    def calls(cls, suffix, has_partitions=True):
        return {}

    @classmethod
    def scripts(cls):
        tools, nothing = "org.apache.kafka.tools", cls.work / "delete-nothing.json"
        nothing.write_text('{"version": 1, "partitions": [{"topic": "first", "partition": 0, "offset": 0}]}')
        scripts = {
            "kafka-topics": (f"{tools}.TopicCommand", "--describe", "--topic", "first"),
            "kafka-configs": (f"{tools}.ConfigCommand" if os.environ.get("SLIPSTREAM_KAFKA_VERSION", "4.4.0") == "4.4.0"
                              else "kafka.admin.ConfigCommand",
                              "--describe", "--all", "--topic", "first"),
            "kafka-features": (f"{tools}.FeatureCommand", "describe"),
            "kafka-get-offsets": (f"{tools}.GetOffsetShell", "--topic", "first"),
            "kafka-groups": (f"{tools}.GroupsCommand", "--list"),
            "kafka-consumer-groups": (f"{tools}.consumer.group.ConsumerGroupCommand", "--describe", "--group", "first"),
            "kafka-share-groups": (f"{tools}.consumer.group.ShareGroupCommand", "--list"),
            "kafka-streams-groups": (f"{tools}.streams.StreamsGroupCommand", "--list"),
            "kafka-transactions": (f"{tools}.TransactionsCommand", "find-hanging", "--broker-id", PLACE),
            "kafka-reassign-partitions": (f"{tools}.reassign.ReassignPartitionsCommand", "--list"),
            "kafka-leader-election": (f"{tools}.LeaderElectionCommand", "--election-type", "preferred", "--topic", "first", "--partition", 0),
            "kafka-client-metrics": (f"{tools}.ClientMetricsCommand", "--list"),
            "kafka-delete-records": (f"{tools}.DeleteRecordsCommand", "--offset-json-file", nothing),
            "kafka-console-consumer": (f"{tools}.consumer.ConsoleConsumer", "--topic", "first", "--partition", 0, "--offset", 0, "--max-messages", 1),
        }
        classpath = kafka_script("classpath").strip()

        def output(tool, *arguments, before=()):
            done = subprocess.run(java_command(classpath, tool, *before, "--bootstrap-server", f"127.0.0.1:{cls.port}", *arguments),
                                  capture_output=True, text=True, errors="replace", timeout=120)
            assert done.returncode == 0, done.stdout + done.stderr
            return [line.split("Epoch:")[0] for line in done.stdout.splitlines()]  # kafka-features shows the metadata offset

        return {name: output(*command) for name, command in scripts.items()} | {
            "kafka-cluster": output(f"{tools}.ClusterTool", before=["list-endpoints"]),
            "kafka-metadata-quorum": output(f"{tools}.MetadataQuorumCommand", "describe", "--status")[:2],  # offsets follow
            "kafka-log-dirs": output(f"{tools}.LogDirsCommand", "--describe", "--topic-list", "first")[:2],  # paths follow
        }


class SameResponsesWithAclsTest(SameResponsesTest):
    """Alice may use some topics and groups, and describe the cluster. Kafka's brokers come without a login, and may do everything.
    Ours logs in at the broker and at the controller, and has exactly the rights that the manual demands."""

    login = ('org.apache.kafka.common.security.plain.PlainLoginModule required username="guest" password="canary-g" '
             'user_alice="canary" user_guest="canary-g";')
    rights = {"authorizer.class.name": AUTHORIZER, "super.users": "User:ANONYMOUS",
              "listener.security.protocol.map": "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,USERS:SASL_PLAINTEXT,GUESTS:SASL_PLAINTEXT",
              "listener.name.users.sasl.enabled.mechanisms": "PLAIN", "listener.name.users.plain.sasl.jaas.config": login,
              "listener.name.guests.sasl.enabled.mechanisms": "PLAIN", "listener.name.guests.plain.sasl.jaas.config": login}
    own_settings = {**rights, **dict.fromkeys(("listeners", "advertised.listeners"), "PLAINTEXT://127.0.0.1:{port},USERS://127.0.0.1:{spare}")}
    slipstream_settings = {"inter.broker.listener.name": "USERS", "sasl.mechanism.inter.broker.protocol": "PLAIN",
                           "controller.listener.names": "GUESTS", "sasl.mechanism.controller.protocol": "PLAIN",
                           "controller.quorum.bootstrap.servers": "127.0.0.1:{second_controller}"}
    properties = (USUAL_SESSIONS, *(f"{name}={value}" for name, value in rights.items()), "controller.listener.names=CONTROLLER,GUESTS",
                  "listeners=PLAINTEXT://127.0.0.1:{broker1},USERS://127.0.0.1:{spare2},CONTROLLER://127.0.0.1:{controller},GUESTS://127.0.0.1:{spare4}",
                  "advertised.listeners=PLAINTEXT://127.0.0.1:{broker1},USERS://127.0.0.1:{spare2}")
    different_calls = {**DIFFERENT_WITH_ACLS}
    different_apis = {**DIFFERENT_APIS, 28: "with ACLs this broker relays no version that it does not know", 75: "see DIFFERENT_WITH_ACLS"}
    refused_either_way = ("incrementalAlterConfigs of all brokers that is invalid",)
    test_a_standby = test_a_link = None

    @classmethod
    def set_up_topics(cls):
        for prefix in ("led", "followed", "made"):
            cls.driver.allow(prefix, "User:alice", "ALL", "PREFIXED")
        for prefix in ("readers", "new-", "pattern-"):
            cls.driver.allow(prefix, "User:alice", "ALL", "PREFIXED", kind="GROUP")
        cls.driver.allow("kafka-cluster", "User:alice", "DESCRIBE", kind="CLUSTER")
        allow_listed_rights(cls.driver, "User:guest")
        super().set_up_topics()

    @classmethod
    def client_arguments(cls):
        path = cls.work / "alice.properties"
        path.write_text(f"bootstrap.servers=127.0.0.1:{cls.cluster.port + 3}\nsecurity.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n"
                        'sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="alice" password="canary";\n')
        return (path,)


class SameResponsesToAnAdministratorTest(SameResponsesWithAclsTest):
    """Alice may do everything, which is more than ours may."""

    different_calls = {**DIFFERENT_CALLS, **DIFFERENT_WITH_ACLS}
    refused_either_way = ()

    @classmethod
    def set_up_topics(cls):
        cls.driver.allow("kafka-cluster", "User:alice", "ALL", kind="CLUSTER")
        for kind in ("TOPIC", "GROUP", "TRANSACTIONAL_ID"):
            cls.driver.allow("*", "User:alice", "ALL", kind=kind)
        super().set_up_topics()
