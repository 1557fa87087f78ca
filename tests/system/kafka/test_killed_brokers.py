"""A mirror, a link and a backup keep copying while a Kafka broker of each cluster is killed. In tests/system/chaos those brokers are `join`."""

import concurrent.futures

from tests.support.log_files import copied_end_offsets
from tests.support.program_runs import EXIT_DONE, wait_until
from tests.system.kafka.backups import BackupTestCase
from tests.system.kafka.links import LinkTestCase

VICTIM = 2  # broker 1 is the controller too
REPLICAS = [[VICTIM, 1], [1, VICTIM]]  # one partition loses its leader, and the other its follower
MIRRORED, LINKED = "mirrored", "linked"
PATIENCE_SECONDS = 180  # only ends a hang


class KilledBrokersTest(LinkTestCase, BackupTestCase):
    brokers = 2
    properties = target_properties = ("offsets.topic.replication.factor=2",)
    shares_clusters = False

    def wait_until_copies_catch_up(self, jobs):
        """Waits until each job has copied the records that the source has now."""
        ends = {topic: self.driver.end_offsets(topic) for topic in (MIRRORED, LINKED)}

        def is_at_target(topic):
            copied = copied_end_offsets(self.target.data_dir(1), topic)
            return len(copied) == len(REPLICAS) and all(ours >= theirs for ours, theirs in zip(copied, ends[topic]))

        def have_caught_up():
            for job in jobs.values():
                self.assertTrue(job.running, str(job))
            return all(map(is_at_target, ends)) and self.last_progress(jobs["backup"], "records") >= sum(ends[MIRRORED])

        wait_until(have_caught_up, lambda: "\n".join(map(str, [ends, *jobs.values()])), PATIENCE_SECONDS, step=0.3)

    def wait_for_new_records(self):
        for topic in (MIRRORED, LINKED):
            before = self.driver.end_offsets(topic)

            def have_all_grown(topic=topic, before=before):
                return all(new > old for new, old in zip(self.driver.end_offsets(topic), before))

            wait_until(have_all_grown, f"new records in {topic}", PATIENCE_SECONDS)

    def test_no_record_is_lost_or_duplicated(self):
        clusters, location, restored = (self.cluster, self.target), self.work / "backup", self.work / "restored"
        self.target.driver.create_topic(MIRRORED, REPLICAS)
        for topic in (MIRRORED, LINKED):
            self.driver.create_topic(topic, REPLICAS)
            self.driver.start_load(topic, 200, size=200, properties={"delivery.timeout.ms": "600000", "linger.ms": "20"})
        self.wait_for_new_records()

        self.mirror(MIRRORED)  # before the link joins, so that the mirror's positions are on Kafka's brokers
        jobs = {"mirror": self.start(*self.mirror_args(MIRRORED)),
                "backup": self.start(*self.backup_args(location, "--topic", MIRRORED, "--interval", "1s", "--format", "json")),
                "link": self.link(self.config("link"), LINKED)}
        self.wait_until_copies_catch_up(jobs)

        for cluster in clusters:
            cluster.driver.wait_for_full_isr(MIRRORED, PATIENCE_SECONDS)
        self.driver.wait_for_full_isr(LINKED, PATIENCE_SECONDS)
        self.target.kill(VICTIM)  # first, while records still arrive there
        self.cluster.kill(VICTIM)
        for topic in (MIRRORED, LINKED):
            self.driver.wait_for_leaders(topic, [1, 1], PATIENCE_SECONDS)
        self.wait_for_new_records()
        self.wait_until_copies_catch_up(jobs)

        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(lambda cluster: cluster.start_broker(VICTIM), clusters))
        written = {topic: self.driver.stop_load(topic) for topic in (MIRRORED, LINKED)}
        self.wait_until_copies_catch_up(jobs)

        self.assert_copied(LINKED)
        wait_until(lambda: sum(self.target.driver.end_offsets(MIRRORED)) >= written[MIRRORED], "the copy's high watermarks", PATIENCE_SECONDS)
        self.assert_same_records(MIRRORED)
        for job in jobs.values():
            self.assertEqual(job.terminate(PATIENCE_SECONDS), EXIT_DONE, str(job))
            self.assertNotRegex(job.output, "not mirrored|lost records|other records|deleted records")

        self.back_up(location, "--topic", MIRRORED)  # the last records may have had no restore point yet
        self.restore(location, restored)
        self.assertEqual(sum(copied_end_offsets(restored, MIRRORED)), written[MIRRORED])
        self.assert_same_bytes(MIRRORED, restored)
