"""Which topics of a target a link writes to. tests/tools/mirror/test_target_topics.py has the same table for `mirror` and `restore`."""

import re

from tests.support.program_runs import EXIT_DONE, wait_until
from tests.support.retrying_client import RetryingClient
from tests.support.target_topics import KINDS, TargetTopics, pattern_of, topics_of
from tests.system.kafka.links import TopicsTestCase


class KafkaClient(RetryingClient):
    def create(self, topic, partitions=1):
        """Waits for the broker, which learns of a topic after the controller."""
        self.create_topic(topic, partitions, {})


class LinkTargetsTest(TopicsTestCase):
    def assert_mistakes_are_foretold(self, config, source):
        """`config` is the file of a link that has copies."""
        with_other_id = config.with_name("other-id.properties")
        with_other_id.write_text(re.sub(r"node\.id=\d+", "node.id=1", config.read_text()))
        for address, file, findings in ((source, with_other_id, ["this is node 1", "1 is the id of a"]),
                                        (self.target.bootstrap, config, ["are the same cluster", "is not the topic that"])):
            flags = "--mode", "link", "--source", address, "--target-config", file, "--topic", pattern_of("ours")
            for run in self.check(EXIT_DONE, "doctor", *flags), self.check(EXIT_DONE, "mirror", *flags, "--dry-run"):
                for finding in findings:
                    self.assertIn(finding, run.output)

    def test_a_link_takes_only_empty_topics_and_its_own(self):
        written = ("absent", "empty", "ours")
        refused = [kind for kind in KINDS if kind not in written]
        self.addCleanup(self.target.driver.delete_all_topics)  # once the link has ended
        target = KafkaClient(self.target.bootstrap)
        self.addCleanup(target.close)
        table = TargetTopics(self, target)
        config = self.config("targets")
        link = self.link(config, pattern_of("ours"), source=table.source_address)
        self.wait_until_caught_up(link, len(topics_of("ours")))
        self.assertEqual(link.terminate(), EXIT_DONE, str(link))
        table.add_later_records()
        untouched, empty = table.snapshot(*refused), table.snapshot("absent", "empty")

        plan = self.check(EXIT_DONE, "mirror", "--mode", "link", "--source", table.source_address, "--target-config", config, "--topic", ".*",
                          "--dry-run")
        self.assertCountEqual(re.findall(r"topic (\S+) would not be copied", plan.stderr), topics_of(*refused), str(plan))
        doctor = self.check(EXIT_DONE, "doctor", *plan.args[2:-1], "--format", "json")
        (copies,) = [line for line in self.lines(doctor, "check") if line["check"] == "copies"]
        self.assertCountEqual(copies["topics"], topics_of(*refused), str(doctor))
        self.assertEqual(table.snapshot("absent", "empty"), empty)
        self.assert_mistakes_are_foretold(config, table.source_address)

        link = self.link(config, ".*", source=table.source_address, extra=("--http", "127.0.0.1:0"))
        states = dict.fromkeys(topics_of(*written), "leading") | dict.fromkeys(topics_of(*refused), "failed")
        wait_until(lambda: self.states_of(link) == states, lambda: f"{self.states_of(link)} {link}")
        self.promote(config, extra=[word for topic in topics_of(*refused) for word in ("--excuse", f"topic:{topic}")])
        self.assertEqual(link.wait(), EXIT_DONE, str(link))
        table.assert_complete(*written)
        self.assertEqual(table.snapshot(*refused), untouched)
