"""A mirror between two clusters that have a broker down. tests/system/chaos has the random faults."""


from tests.support.program_runs import EXIT_DONE, wait_until
from tests.system.kafka.mirrors import MirrorTestCase


class MirrorWithBrokerDownTest(MirrorTestCase):
    brokers = target_brokers = 2
    properties = target_properties = ("offsets.topic.replication.factor=2", "leader.imbalance.check.interval.seconds=5")
    java_options = (*MirrorTestCase.java_options, "-Xmx320m")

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
