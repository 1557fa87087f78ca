"""Two mirrors of a group between two clusters while mirrors, brokers and connections fail at random."""

import sys
import time
import unittest

import storm
from harness import EXIT_DONE
from program_runs import wait_until
from random_faults import fault_chance, fault_seconds
from test_mirror import MirrorTestCase

SEED = 16  # its first 40 s have each kind of failure


class MirrorThroughKillsTest(MirrorTestCase):
    brokers = target_brokers = 2
    properties = target_properties = storm.BROKER_PROPERTIES
    java_options = (*MirrorTestCase.java_options, "-Xmx320m")
    behind_proxies = True
    seconds = fault_seconds(40)

    def act(self, what):
        self.acts.append(what)
        with open(self.work / "acts", "a") as acts:
            print(time.strftime("%H:%M:%S"), what, file=acts)

    def kill_a_mirror(self):
        victim = self.chance.randrange(2)
        self.act(f"kill mirror {victim}")
        self.mirrors[victim].kill()
        if self.chance.random() < 0.3:
            time.sleep(self.chance.uniform(0, 8))
        self.mirrors[victim] = self.start(*self.args)

    def kill_a_broker(self):
        cluster = self.chance.choice([self.cluster, self.target])
        self.act(f"kill broker 2 of the {'source' if cluster is self.cluster else 'target'}")
        cluster.kill(2)
        cluster.start_broker(2)

    def cut_connections(self):
        cluster = self.chance.choice([self.cluster, self.target])
        broker = self.chance.randrange(2)
        # Requests on slow connections reach the broker after their mirror was killed.
        cluster.proxies[broker].delay = self.chance.choice([0, 0, 0.1])
        self.act(f"cut the connections to broker {broker + 1} of the {'source' if cluster is self.cluster else 'target'}")
        cluster.proxies[broker].cut()

    def fail_at_random(self):
        end = time.monotonic() + self.seconds
        while time.monotonic() < end:
            time.sleep(min(20, self.chance.expovariate(1 / 5)))  # bursts, and pauses in which all recover
            self.chance.choice([self.kill_a_mirror, self.kill_a_mirror, self.kill_a_broker, self.cut_connections, self.cut_connections])()

    def test_nothing_is_lost_or_doubled_whatever_fails(self):
        self.chance, self.acts = fault_chance(SEED), []
        storm.create_topics(self.driver, self.target.driver)
        clients = storm.Clients(self.driver, self.seconds)
        options = ("--group", "reader-.*", "--on-gap", "continue")
        self.mirror("storm.*", extra=options)  # records that expire before a copy has begun are no gap, and nobody would name them
        clients.start()
        self.args = self.mirror_args("storm.*", extra=(*options, "--group-id", "copiers"))
        self.mirrors = [self.start(*self.args), self.start(*self.args)]
        self.fail_at_random()
        clients.finish()
        for run in self.mirrors:
            run.kill()
        self.mirror("storm.*", extra=options)
        output = "".join(run.output for run in self.runs)
        self.assertNotRegex(output, "not mirrored")
        for topic in storm.COPIED_WHOLE:
            self.assert_same_records(topic)
        offsets = {group: (self.driver.committed_offsets(group), self.target.driver.committed_offsets(group)) for group in clients.GROUPS}
        self.check_whole_groups(offsets)
        missing = sum(self.check_expiring(topic, output, offsets) for topic in storm.EXPIRING)
        self.check_compacted(offsets)
        counts = {act: self.acts.count(act) for act in sorted(set(self.acts))}
        print(f"{counts}; {sum(self.driver.end_offsets('storm'))} records in topic storm; {missing} expired before they were copied",
              file=sys.stderr, flush=True)

    def check_whole_groups(self, offsets):
        for topic in storm.COPIED_WHOLE:
            for group, (here, there) in offsets.items():
                names = [f"{topic}-{partition}" for partition in range(storm.PARTITIONS)]
                committed = [here.get(name, 0) for name in names]
                with self.subTest(group=group, topic=topic, committed=committed):
                    self.assertEqual([there.get(name, 0) for name in names], self.driver.records_before(topic, committed))

    def check_expiring(self, topic, output, offsets):
        copy = storm.ExpiringCopy(topic, self.driver.end_offsets(topic), output)
        self.assertEqual(self.target.driver.end_offsets(topic), list(map(len, copy.copied)), topic)
        records = [[] for _ in range(storm.PARTITIONS)]
        for record in self.target.driver.read(topic):
            records[record[0]].append(record)
        for partition, there in enumerate(records):
            start = there[0][1] if there else len(copy.copied[partition])  # before it the target has nothing for a group either
            self.assertEqual(list(map(storm.sequence, there)), copy.sequences(partition, start), f"{topic}-{partition}")
            name = f"{topic}-{partition}"
            for group, (of_source, of_target) in offsets.items():
                committed, carried = of_source.get(name, 0), of_target.get(name, 0)
                with self.subTest(group=group, partition=name, committed=committed):
                    # Nobody knows any more which of the expired records were copied: so the group may get some of them again.
                    compare = self.assertEqual if copy.is_whole_from(partition, committed) else self.assertLessEqual
                    compare(max(start, carried), max(start, copy.target_offset(partition, committed)))
        return copy.missing

    def check_compacted(self, offsets):
        topic = "storm-compacted"
        here = self.driver.read(topic, "read_committed")
        self.assertLess(len(here), sum(self.driver.end_offsets(topic)) / 2, "the cleaner has worked")
        here, there = storm.final_records(here), storm.final_records(self.target.driver.read(topic))
        for partition in range(storm.PARTITIONS):
            self.assertEqual(list(here[partition]), list(there[partition]), f"{topic}-{partition}")
            name = f"{topic}-{partition}"
            for group, (of_source, of_target) in offsets.items():
                unread = [[record for record, offset in log[partition].items() if offset >= committed.get(name, 0)]
                          for log, committed in ((here, of_source), (there, of_target))]
                with self.subTest(group=group, partition=name, committed=of_source.get(name), carried=of_target.get(name)):
                    self.assertEqual(*unread)

    def test_a_group_whose_coordinator_is_down_is_waited_for(self):
        for cluster in (self.cluster, self.target):
            cluster.driver.create_topic("waited", [[1]])
        self.driver.produce("waited", 10)
        self.driver.commit_offset("waited", "patient", 7)
        self.driver.reassign("__consumer_offsets", [[2]])
        self.driver.wait_for_leaders("__consumer_offsets", [2])
        self.cluster.stop_broker(2)
        run = self.start(*self.mirror_args("waited", extra=("--group", "patient", "--until", "caught-up")))
        run.wait_for_output("offsets of consumer groups are not up to date: __consumer_offsets-0 of the source has no leader")
        self.cluster.start_broker(2)
        self.assertEqual(run.wait(), EXIT_DONE, str(run))
        self.assertEqual(self.target.driver.committed_offsets("patient"), {"waited-0": 7})
        self.driver.reassign("__consumer_offsets", [[1, 2]])
        self.driver.wait_for_full_isr("__consumer_offsets")

    def test_a_topic_that_cannot_be_written_for_now_stops_no_other(self):
        for topic in ("stuck", "flowing"):
            self.driver.create_topic(topic, [[1]])
        self.target.driver.create_topic("stuck", [[1, 2]], min_insync_replicas=2)
        self.target.driver.create_topic("flowing", [[1]])
        self.target.kill(2)
        self.driver.produce("stuck", 100, size=1_000_000, text=False)  # twice the mirror's buffer
        run = self.start(*self.mirror_args("stuck", "flowing"))
        for count in range(1, 4):
            self.driver.produce("flowing", 40, size=1_000_000, text=False, first=count * 1000)
            wait_until(lambda n=count: self.target.driver.end_offsets("flowing") == [40 * n], lambda: str(run), 60)
        self.assertLess(self.target.driver.end_offsets("stuck")[0], 100)
        self.target.start_broker(2)
        wait_until(lambda: self.target.driver.end_offsets("stuck") == [100], lambda: str(run), 60)
        self.assertEqual(run.terminate(), EXIT_DONE, str(run))
        self.assert_same_records("stuck")


if __name__ == "__main__":
    unittest.main()
