"""Topics that cannot be copied cost the others nothing: each is named once, and the exit code tells of them."""

import re
import struct
import time
import zlib

from tests.support.log_files import copied_end_offset
from tests.support.program_runs import EXIT_DONE, EXIT_GAP, EXIT_RUNTIME, wait_until
from tests.system.kafka.harness import KafkaTestCase

SEGMENT_BYTES = 1 << 20  # of our copies
BAD = ("gap", "again", "old", "damaged")


def old_message(value):
    """One record as brokers wrote it before Kafka 0.11 (magic 1), at offset 0."""
    body = struct.pack(">bbqii", 1, 0, int(time.time() * 1000), -1, len(value)) + value
    return struct.pack(">qiI", 0, 4 + len(body), zlib.crc32(body)) + body


class TroubleTest(KafkaTestCase):
    shares_clusters = True

    @classmethod
    def set_up_topics(cls):
        driver, copy = cls.driver, cls.work / "copy"
        driver.create_topic("whole", [[1]] * 3)
        driver.create_topic("gap", [[1]], segment_bytes=1 << 20)
        driver.create_topic("again", [[1]] * 2)
        for topic in ("whole", "gap", "again"):
            driver.produce(topic, 1000, size=500, text=False, properties={"batch.size": "4000"})
        follow = cls.start("follow", "--bootstrap-server", cls.cluster.bootstrap, "--topic", ".*", "--log-dir", copy, "--until", "caught-up")
        if follow.wait() != EXIT_DONE:
            raise AssertionError(str(follow))
        for topic in ("whole", "gap"):
            driver.produce(topic, 2000, size=500, text=False, properties={"batch.size": "4000"})
        driver.delete_records("gap", 0, 2500)
        driver.delete_topic("again")
        driver.create_topic("large", [[1]], max_message_bytes=3 << 20)
        driver.produce("large", 1, size=2 << 20, text=False, properties={"max.request.size": str(3 << 20), "buffer.memory": str(8 << 20)})
        driver.create_topic("damaged", [[1]])
        driver.produce("damaged", 10, size=500, text=False)
        driver.create_topic("old", [[1]])
        driver.create_topic("again", [[1]] * 3)
        driver.produce("again", 100, size=500, text=False)
        cls.cluster.stop_broker(1)
        data = cls.cluster.data_dir(1)
        (data / "old-0" / f"{0:020}.log").write_bytes(old_message(b"hello"))
        with open(data / "damaged-0" / f"{0:020}.log", "r+b") as log:
            log.seek(100)
            log.write(b"damage")
        cls.cluster.start_broker(1)
        driver.wait_for_leaders("whole", [1] * 3)
        cls.copy = copy

    def follow_all(self, *topics):
        return [*self.follow_args(self.copy, *(topics or (".*",))), "--property", f"segment.bytes={SEGMENT_BYTES}"]

    def assert_each_is_named_once(self, run, bad):
        for topic in bad:
            self.assertEqual(len(re.findall(rf"\b{topic}-0\b", run.stderr)), 1, f"{topic}: {run}")
        self.assertNotIn("whole", run.stderr)

    def test_a_run_that_has_an_end_copies_all_that_is_whole(self):
        for _ in range(2):  # each start says it again
            run = self.check(EXIT_GAP, *self.follow_all(), "--until", "caught-up")
            self.assert_each_is_named_once(run, BAD)
            self.verify(self.copy, "whole")
        self.assertRegex(run.stderr, r"gap-0: gap: .*offsets 1000 to 2499; .*gap\.policy=restart")
        self.assertRegex(run.stderr, r"3 partitions: gap: the topic was deleted and created again")
        self.assertFalse((self.copy / "again-2").exists())

    def test_without_a_gap_the_exit_code_is_that_of_a_failure(self):
        run = self.check(EXIT_RUNTIME, *self.follow_all("whole", "old", "large"), "--until", "caught-up")
        self.assert_each_is_named_once(run, ("old",))
        self.verify(self.copy, "large")  # a batch above segment.bytes is no trouble

    def test_a_run_without_an_end_follows_the_others(self):
        run = self.start(*self.follow_all())
        for topic in BAD:
            run.wait_for_output(rf"\b{topic}-0\b")
        self.driver.produce("whole", 300, size=500, text=False)
        ends = self.driver.end_offsets("whole")
        wait_until(lambda: [copied_end_offset(self.copy / f"whole-{p}") for p in range(3)] == ends, lambda: f"whole copied by {run}")
        self.assertTrue(run.running, str(run))
        self.assertEqual(run.terminate(), EXIT_GAP, str(run))
        self.assert_each_is_named_once(run, BAD)
