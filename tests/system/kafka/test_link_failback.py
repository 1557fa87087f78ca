"""From the target of a link back to its source: one wave by the commands of its guide, and transactions that `promote` has aborted."""

import re
import shlex

from tests.support.client import Client
from tests.support.ports import free_port_range
from tests.support.program_runs import EXIT_DONE, EXIT_RUNTIME, wait_until
from tests.system.kafka.guides import commands_of, files_of, shell_line, with_places
from tests.system.kafka.harness import write_config
from tests.system.kafka.links import DAY_MS, OURS, TopicsTestCase

GUIDE = "roll-back-a-wave.md"
PROPERTIES = files_of(GUIDE)[0]
# A guide with one more command fails here, until the test runs that too.
LINK_BACK, PROMOTE, VERIFY, DELETE = commands_of(GUIDE)


class FailbackTest(TopicsTestCase):
    def begin(self, command):
        return self.start("-c", shell_line(command, self.places, self.work), command="sh")

    def do(self, command):
        run = self.begin(command)
        self.assertEqual(run.wait(), EXIT_DONE, str(run))
        return run

    def wait_for_commit(self, cluster, offset, metadata):
        wait_until(lambda: Client(cluster.bootstrap).committed("billing-app").get(("billing", 0)) == (offset, metadata),
                   f"offset {offset} with metadata '{metadata}'")

    def test_one_wave_rolls_back_and_the_others_go_on(self):
        """`shop` has moved and stays in the west. `stock` has not moved."""
        self.produce_without_ids()
        east, west = self.cluster, self.target
        self.places = {"east1:9092": east.bootstrap, "east1:9093": f"127.0.0.1:{east.port}", "west1:9092": west.bootstrap,
                       "link2:9092": f"127.0.0.1:{free_port_range(1)}", "/data/back": self.work / "back"}
        for topic in "billing", "shop", "stock":
            east.driver.create_topic(topic, [[1]], retention_ms=90 * DAY_MS)
        east.driver.produce("billing", 100)
        east.driver.start_load("stock", 50)
        east.driver.commit_offset("billing", "billing-app", 10)
        config = self.config("forth")
        forth = self.link(config, "billing", "shop", "stock", extra=("--group", ".*"))
        wait_until(lambda: west.driver.committed_offsets("billing-app"), "the group in the west")
        for metadata in "first", "second, at the same offset":
            Client(east.bootstrap).commit("billing-app", "billing", 0, 40, metadata)
            self.wait_for_commit(west, 40, metadata)
        self.promote(config, "billing", "shop")
        west.driver.start_load("shop", 50)
        west.driver.produce("billing", 20, first=100)
        Client(west.bootstrap).commit("billing-app", "billing", 0, 110, "from the west")

        (self.work / "east.properties").write_text(with_places(PROPERTIES, self.places))
        dry_run = self.do(f"{LINK_BACK} --topic 'sho[p],stock' --dry-run")
        self.assertEqual(len(dry_run.complaints), 1, str(dry_run))
        self.assertIn("leaves topic stock alone, because a link still copies it", dry_run.stderr)
        back = self.begin(LINK_BACK)
        back.wait_for_output("1/1 partitions caught up")
        self.do(PROMOTE)
        self.assertEqual(back.wait(), EXIT_DONE, str(back))
        self.do(VERIFY)
        self.wait_for_commit(east, 110, "from the west")
        self.assertEqual(east.driver.topic_settings("billing"), {"retention.ms": str(90 * DAY_MS)})
        east.driver.produce("billing", 5, first=120)
        self.do(DELETE)
        wait_until(lambda: forth.output.count("created topic billing") == 2, lambda: f"a new copy by {forth}")
        self.assert_copied("billing")
        self.wait_for_commit(west, 110, "from the west")

        for cluster, topic in (west, "shop"), (east, "stock"):
            self.assertEqual([cluster.driver.stop_load(topic)], cluster.driver.end_offsets(topic))
        self.promote(config, "billing")
        self.assertNotIn("since the topic was promoted", forth.output)
        east.driver.produce("billing", 3, first=125)  # the note of the first rollback must not excuse these
        forth.wait_for_output(r"billing-0: the source has received \d records since the topic was promoted")
        self.assertIn("the target has all records of the topics that are promoted now\n", self.promote(config).stdout)
        self.assertEqual(west.driver.end_offsets("billing"), [125])
        self.assertEqual(west.driver.consume("stock"), east.driver.consume("stock"))
        self.assertEqual(forth.wait(), EXIT_DONE, str(forth))

    def test_a_commit_after_promote_is_saved_and_stops_a_link(self):
        producer = self.begin_transaction("till")
        config = self.config("standby")
        link = self.link(config, "till")
        self.assert_copied("till")
        self.promote(config, extra=("--without-source",))
        self.assertEqual(link.wait(), EXIT_DONE, str(link))
        self.target.driver.produce("till", 5)
        back = self.link(write_config(self.work, "refusing", f"127.0.0.1:{self.cluster.port}", OURS), "till",
                         source=self.target.bootstrap, extra=("--failback", "--http", "127.0.0.1:0"))
        wait_until(lambda: "a transaction is still open in the target's till-0" in str(self.status_of(back)), lambda: f"the wait of {back}")
        producer.stdin.close()
        self.assertEqual(producer.wait(60), EXIT_DONE)
        back.wait_for_output(r"is not a copy of the source's topic: only the target has committed the transaction "
                             r"of producer \d+ at offset 10 of till-0")
        self.assertEqual(back.terminate(), EXIT_DONE, str(back))
        self.assertIn("is not a copy of the source's topic: only the target has committed", self.check(EXIT_DONE, *back.args[1:], "--dry-run").stderr)

        mirror = ("mirror", "--source", self.target.bootstrap, "--target", self.cluster.bootstrap, "--topic", "till", "--until", "caught-up",
                  "--uncopied-dir", self.work / "uncopied")
        self.assertIn("1 transaction that only the target has committed", self.check(EXIT_RUNTIME, *mirror).stderr)
        saved = self.check(EXIT_DONE, *mirror, "--start-at", "common-end")
        self.check(EXIT_DONE, *shlex.split(re.search("to the source too.*: slipstream (.*)", saved.stderr)[1]))
        for cluster in self.cluster, self.target:
            self.assertEqual(cluster.driver.consume("till", isolation="read_committed")[0]["records"], 15)
