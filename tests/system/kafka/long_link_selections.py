"""The table of tests/tools/mirror/test_selections.py for a link and `promote`, which need real Kafka: scripts/test --long notes."""

import re

from tests.support.client import Client
from tests.support.program_runs import EXIT_DONE, EXIT_RUNTIME, wait_until
from tests.support.spellings import CANARY, NAMES, ONLY_FOR_TOPICS, SPELLINGS, WARNINGS
from tests.system.kafka.links import TopicsTestCase


class LinkSelectionsTest(TopicsTestCase):
    leaders_per_test = True

    def setUp(self):
        super().setUp()
        self.addCleanup(self.target.driver.delete_all_topics)  # once the links have ended
        self.source, self.copy = self.lead("source").client, Client(self.target.bootstrap)
        for name in *NAMES, CANARY:
            self.source.create(name)
            self.source.produce(name, 0, range(5))

    def start_link(self, name, partitions, *flags):
        """Returns the file of a new link, and the link once it has caught up. The names of its copies begin with `name`."""
        self.target.driver.delete_all_topics()
        config = self.config(name)
        link = self.link(config, source=self.source.address, extra=("--topic-prefix", name, *flags))
        link.wait_for_output(f"{partitions}/{partitions} partitions caught up")
        return config, link

    def assert_warning(self, spelling, run):
        with self.subTest(spelling=spelling.text, command=run.args[1:]):
            if spelling.warning:
                self.assertIn(spelling.warning, run.output)
            else:
                self.assertNotRegex(run.output, f"{WARNINGS.pattern}|matches no topic")

    def copies(self, prefix):
        return {topic.removeprefix(prefix): partitions[0] for topic, partitions in self.copy.topics().items() if topic.startswith(prefix)}

    def test_each_spelling_of_topics_through_a_link(self):
        for row, spelling in enumerate(SPELLINGS + ONLY_FOR_TOPICS):
            name = f"topics{row}-"
            flags = ("--topic", spelling.text, *(("--exclude", spelling.exclude) if spelling.exclude else ()))
            config, link = self.start_link(name, len(spelling.selected), *flags)
            self.assertEqual(link.terminate(), EXIT_DONE, str(link))
            self.assert_warning(spelling, link)
            self.assertEqual(set(self.copies(name)), set(spelling.selected), flags)

            plan = self.check(EXIT_DONE, "mirror", "--mode", "link", "--source", self.source.address, "--target-config", config, "--dry-run", *flags)
            self.assert_warning(spelling, plan)
            self.assertEqual(set(re.findall(r"(?m)^(\S+) .* -> ", plan.stdout)), set(spelling.selected), flags)

    def test_each_spelling_of_groups_through_a_link(self):
        for group in NAMES:
            self.source.commit(group, "orders", 0, 4)
        for row, spelling in enumerate(SPELLINGS):
            name = f"groups{row}-"
            _, link = self.start_link(name, 1, "--topic", "orders", "--group", spelling.text)

            def copied(name=name):
                return {group for group in NAMES if self.copy.group_offsets(group).get((f"{name}orders", 0)) == 4}

            wait_until(lambda spelling=spelling: copied() >= set(spelling.selected), link.__str__)
            self.assertEqual(link.terminate(), EXIT_DONE, str(link))
            self.assert_warning(spelling, link)
            self.assertEqual(copied(), set(spelling.selected), spelling.text)

    def test_each_spelling_through_promote(self):
        for row, spelling in enumerate(SPELLINGS):
            name, fails = f"promote{row}-", "promote" in spelling.fails
            config, link = self.start_link(name, len(NAMES), "--topic", ".*")
            warning = re.sub("matches ('.*')", r"\1 matches no topic", spelling.warning)  # promote names the term first
            for flags in ("--dry-run",), ():
                run = self.promote(config, spelling.text, expected=EXIT_RUNTIME if fails else EXIT_DONE, extra=flags)
                self.assert_warning(spelling._replace(warning=warning), run)

            self.assertEqual(link.terminate(), EXIT_DONE, str(link))
            promoted = {topic for topic, partition in self.copies(name).items() if list(partition.replicas) == [1]}
            self.assertEqual(promoted, set(() if fails else spelling.selected), spelling.text)
