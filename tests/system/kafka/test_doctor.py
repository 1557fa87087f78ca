"""What `slipstream doctor` says about topics that a user may not read, with a real broker and its ACLs."""

import json
import re
import shlex
from unittest import mock

from tests.support.program_runs import EXIT_DONE, EXIT_RUNTIME
from tests.system.kafka.harness import KafkaTestCase
from tests.system.kafka.kafka_cluster import kafka_script

PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule required"


class DoctorTest(KafkaTestCase):
    properties = (
        "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:ANONYMOUS;User:admin",
        "listeners=PLAINTEXT://127.0.0.1:{broker1},CONTROLLER://127.0.0.1:{controller},SASL://127.0.0.1:{spare1}",
        "advertised.listeners=PLAINTEXT://127.0.0.1:{broker1},SASL://127.0.0.1:{spare1}",
        "listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SASL:SASL_PLAINTEXT",
        "sasl.enabled.mechanisms=PLAIN",
        f'listener.name.sasl.plain.sasl.jaas.config={PLAIN} user_alice="secret" user_bob="secret" user_admin="secret";')

    @classmethod
    def set_up_topics(cls):
        for topic in ("free", "named", "hidden"):
            cls.driver.create_topic(topic, [[1]])
            cls.driver.produce(topic, 10)
        cls.driver.allow("free", "User:alice", "READ")
        cls.driver.allow("named", "User:alice", "DESCRIBE")
        cls.config = cls.work / "alice.properties"
        for user in ("alice", "admin"):
            (cls.work / f"{user}.properties").write_text(
                f'security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config={PLAIN} username="{user}" password="secret";\n')

    def examine(self, code, *topics):
        arguments = [word for topic in topics for word in ("--topic", topic)]
        address = self.cluster.address(self.cluster.brokers + 1)
        return self.check(code, "doctor", "--bootstrap-server", address, "--config", self.config, *arguments).stdout

    def test_rights(self):
        found = self.examine(EXIT_DONE, "free")
        for check in ("authentication: .*'alice'", "topics: to copy: 1, partitions: 1", "brokers: all respond", "read: allowed", "clock: "):
            self.assertRegex(found, f"(?m)^ok       {check}")
        found = self.examine(EXIT_RUNTIME, "free", "named")
        self.assertRegex(found, "(?m)^failed   read: this client may not read named: allow it with kafka-acls .*"
                                "'User:alice' --operation Read --topic 'named'$")
        found = self.examine(EXIT_DONE, "hid.*")
        self.assertRegex(found, "(?m)^warning  topics: no topic .* 'hid.*'.* topics that this client may not describe are invisible")
        found = self.examine(EXIT_RUNTIME, "free", "hidden")
        self.assertRegex(found, "(?m)^failed   describe: this client may not describe hidden: allow it with kafka-acls")
        self.assertRegex(found, "(?m)^ok       read: allowed")

    def test_the_list_has_topics_and_groups_with_their_sizes(self):
        self.driver.commit_offset("free", "billing", 4)
        lines = self.check(EXIT_DONE, "doctor", "--list", "-b", self.cluster.bootstrap, "-t", "free", "--format", "json").stdout.splitlines()
        size = sum(log.stat().st_size for log in self.cluster.data_dir(1).glob("free-0/*.log"))
        self.assertEqual(list(map(json.loads, lines)),
                         [{"type": "topic", "time": mock.ANY, "topic": "free", "partitions": 1, "offsets": 10, "bytes": size},
                          {"type": "group", "time": mock.ANY, "group": "billing", "partitions": 1, "lag": 6}])
        self.assertRegex(self.check(EXIT_DONE, "doctor", "-L", "-b", self.cluster.bootstrap).stdout,
                         r"(?s)topic +1 +10 [^\n]* free\n.* named\n.*group +1 +6 +billing\n")
        for pattern, groups in {"bill.*": ["billing"], "shipping": []}.items():
            listed = self.check(EXIT_DONE, "doctor", "--list", "-b", self.cluster.bootstrap, "--group", pattern).stdout
            self.assertEqual(re.findall(r"(?m)^group .* (\S+)$", listed), groups)

    def test_the_advice_on_a_forbidden_group_works(self):
        self.driver.commit_offset("named", "unseen", 4)
        address = self.cluster.address(self.cluster.brokers + 1)
        command = "doctor", "--list", "-b", address, "--config", self.config, "-t", "named", "--group", "unseen"
        self.follow_advice(self.check(EXIT_RUNTIME, *command).stderr)
        self.assertRegex(self.check(EXIT_DONE, *command).stdout, r"(?m)^group +1 +6 +unseen$")

    def follow_advice(self, found):
        for advice in re.findall("allow it with kafka-acls (.*)", found):
            arguments = shlex.split(advice.replace("ADMIN.properties", str(self.work / "admin.properties")))
            kafka_script("run", "org.apache.kafka.tools.AclCommand", *arguments)

    def test_the_advice_on_rights_works(self):
        self.driver.create_topic("advised", [[1]])
        self.follow_advice(self.examine(EXIT_RUNTIME, "advised"))
        self.assertRegex(self.examine(EXIT_DONE, "advised"), "(?m)^ok       read: allowed")

    def test_a_mirror_that_may_not_use_groups_copies_alone(self):
        for operation in ("CREATE", "READ", "WRITE", "ALTER", "ALTER_CONFIGS"):
            self.driver.allow("lone.", "User:bob", operation, pattern="PREFIXED")
        lead = self.lead("lone", "--generate", "few:2:100KB")
        config = self.work / "lone.properties"
        config.write_text("\n".join([
            "clusters = lone, west", "lone->west.enabled = true", f"lone.bootstrap.servers = {lead.address}",
            f"west.bootstrap.servers = {self.cluster.address(self.cluster.brokers + 1)}", "west.security.protocol = SASL_PLAINTEXT",
            "west.sasl.mechanism = PLAIN", f'west.sasl.jaas.config = {PLAIN} username="bob" password="secret";']))
        run = self.check(EXIT_DONE, "mirror", "--config", config, "--until", "caught-up")
        self.assertRegex(run.stderr, "this mirror copies everything itself.*GROUP_AUTHORIZATION_FAILED.*READ group slipstream-mirror-copiers")
        self.assertGreater(min(self.driver.end_offsets("lone.few")), 0)

    def test_the_rights_of_a_mirror(self):
        self.driver.create_topic("east.free", [[1]])
        self.driver.allow("east.free", "User:alice", "READ")
        secrets, config = self.work / "secret.properties", self.work / "mm2.properties"
        secrets.write_text("pw=secret\n")
        east = self.lead("east", "--generate", "free:1:10KB", "--generate", "named:1:10KB").address
        config.write_text("\n".join([
            "clusters = east, west", "east->west.enabled = true", "topics = free, named", f"east.bootstrap.servers = {east}",
            f"west.bootstrap.servers = {self.cluster.address(self.cluster.brokers + 1)}", "west.security.protocol = SASL_PLAINTEXT",
            "west.sasl.mechanism = PLAIN", f'west.sasl.jaas.config = {PLAIN} username="alice" password="${{file:{secrets}:pw}}";']))
        found = self.check(EXIT_RUNTIME, "doctor", "--config", config).stdout
        self.assertNotRegex(found, "(?m)^(failed|warning) .*, east: ")
        self.assertRegex(found, "(?m)^ok       east->west, west: read: allowed")
        self.assertRegex(found, "(?m)^failed   east->west, west: describe: this client may not describe east.named: allow it with .*"
                                "--operation Create .*--resource-pattern-type prefixed --topic 'east.'$")
        self.assertRegex(found, "(?m)^failed   east->west, west: write: this client may not write to east.free: ")
        self.assertRegex(found, "(?m)^warning  east->west, west: groups: .*slipstream-mirror-positions.*--group 'slipstream-mirror-'$")
        self.follow_advice(found)
        found = self.check(EXIT_DONE, "doctor", "--config", config).stdout
        self.assertNotRegex(found, "(?m)^warning")
        self.assertRegex(found, "(?m)^ok       east->west, west: create: the mirror can create the missing copies: 1$")
        self.assertNotIn("east.named", self.driver.topics())

    def test_kafka_as_the_source_of_a_plan(self):
        west = self.lead("west").address
        found = self.check(EXIT_DONE, "doctor", "--source", self.cluster.bootstrap, "--target", west, "--topic", "free,named").stdout
        self.assertNotRegex(found, "(?m)^warning")
        self.assertRegex(found, "(?m)^ok       source: size: .* in 20 offsets; each replica at the target needs that room$")

    def test_kafka_names_a_setting_that_it_would_refuse(self):
        source = self.lead("planned", "--generate", "planned:1:10KB").address
        found = self.check(EXIT_DONE, "doctor", "--source", source, "--target", self.cluster.bootstrap, "--topic-config", "segment.bytes=1000").stdout
        self.assertRegex(found, "(?m)^warning  target: topic settings: planned: the copy will not get segment.bytes .*INVALID_CONFIG")
        self.assertNotIn("planned", self.driver.topics())

    def test_a_topic_that_does_not_exist_is_not_created(self):
        self.assertIn("warning  topics: no topic of the cluster matches 'fre'", self.check(
            EXIT_DONE, "doctor", "--bootstrap-server", self.cluster.bootstrap, "--topic", "fre").stdout)
        self.assertNotIn("fre", self.driver.topics())
