"""`verify --records` on compacted topics."""

import json
import subprocess
from unittest.mock import ANY

from tests.support.program_runs import EXIT_DIVERGENCE, EXIT_DONE, program, wait_until
from tests.support.two_leaders import TwoLeadersTestCase


class VerifyKeysTest(TwoLeadersTestCase):
    source_flags = ("--property", "log.cleaner.backoff.ms=50")

    def setUp(self):
        super().setUp()
        self.source.set("orders", "cleanup.policy", "compact")

    def write(self, cluster, *records, topic="orders"):
        """Each record is KEY:VALUE; the value null makes a tombstone."""
        subprocess.run([program(), "produce", "--bootstrap-server", cluster.address, "--topic", topic, "--property", "parse.key=true",
                        "--property", "key.separator=:", "--property", "null.marker=null"],
                       input="".join(f"{record}\n" for record in records), text=True, timeout=120, check=True)

    def verify(self, *flags, expected=EXIT_DONE):
        return self.check(expected, "verify", "--records", f"kafka://{self.source.address}/.*", f"kafka://{self.target.address}/.*", *flags)

    def clean_until_gone(self, offset):
        for name, value in (("segment.ms", 50), ("min.cleanable.dirty.ratio", 0), ("delete.retention.ms", 0)):
            self.source.set("orders", name, value)

        def is_gone():
            self.write(self.source, "filler:x")
            return offset not in self.source.read("orders", 0)

        wait_until(is_gone, f"the cleaner has removed offset {offset}")

    def test_missed_tombstones_are_named_with_their_remedy(self):
        self.write(self.source, *(f"user{number}:old" for number in range(8)))
        self.mirror("--rename", "orders=copy")
        self.write(self.source, "user7:new", *(f"user{number}:null" for number in range(5)))
        self.assertIn("by 6 offsets", self.verify("--rename", "orders=copy", "--max-lag", "6").stdout)
        self.verify("--rename", "orders=copy", "--max-lag", "5", expected=EXIT_DIVERGENCE)
        self.clean_until_gone(13)  # the last tombstone
        self.mirror("--rename", "orders=copy", "--accept-keys", "orders")
        run = self.verify("--rename", "orders=copy", expected=EXIT_DIVERGENCE)
        self.assertIn("orders-0: keys: B has 5 keys ('user0', 'user1', 'user2', ...) that A lacks", run.stderr)
        self.assertIn("mirror --repair-keys orders", run.stderr)
        self.write(self.target, *(f"user{number}:null" for number in range(5)), topic="copy")
        self.assertIn(": identical", self.verify("--rename", "orders=copy", "--max-lag", "0").stdout)

    def test_what_the_copy_lacks_or_has_changed_differs(self):
        self.write(self.source, "lost:1", "changed:1", "same:1")
        self.mirror()
        self.write(self.target, "lost:null", "changed:2")
        run = self.verify("--format", "json", expected=EXIT_DIVERGENCE)
        self.assertEqual(json.loads(run.stdout.splitlines()[0]),
                         {"type": "difference", "time": ANY, "partition": "orders-0", "field": "keys", "b": None,
                          "a": "has 1 key ('lost') that B lacks and another last value for 1 key ('changed')"})
        self.assertNotIn("--repair-keys", run.stderr)

    def test_keys_that_were_deleted_by_age_are_no_difference(self):
        self.source.set("orders", "cleanup.policy", "compact,delete")
        self.write(self.source, "a:1", "b:1", "c:1")
        self.mirror()
        self.source.delete_records("orders", 0, 1)
        self.assertIn(": identical", self.verify().stdout)
        self.target.delete_records("orders", 0, 2)
        self.assertRegex(self.verify().stdout, r"(?s) 1 records, .*: identical.*not compared: 1 key in 1 partition that only A still has")

    def test_keys_of_a_source_that_is_only_compacted_never_expire(self):
        self.write(self.source, *(f"user{number}:1" for number in range(10)))
        self.mirror()
        self.target.set("orders", "cleanup.policy", "compact,delete")
        for lost in (7, 10):
            self.target.delete_records("orders", 0, lost)
            run = self.verify(expected=EXIT_DIVERGENCE)
            self.assertIn(f"A has {lost} keys", run.stderr)
            self.assertIn(f" {10 - lost} records, ", run.stdout)

    def test_a_reverse_comparison_suggests_no_repair(self):
        self.write(self.source, "old:1")
        self.mirror("--start-at", "end")
        self.write(self.source, "new:1")
        self.mirror()
        run = self.check(EXIT_DIVERGENCE, "verify", "--records", f"kafka://{self.target.address}/.*", f"kafka://{self.source.address}/.*")
        self.assertIn("B has 1 key ('old') that A lacks", run.stderr)
        self.assertIn("name the source first", run.stderr)
        self.assertNotIn("--repair-keys", run.stderr)
