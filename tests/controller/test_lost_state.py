"""A cluster of `lead` processes keeps what it confirmed when disks, processes or the controller's state are replaced."""

import shutil
import signal
from pathlib import Path

from tests.released.program import ProgramTest
from tests.support.api_keys import CREATE_TOPICS, DELETE_TOPICS, ELECT_LEADERS, PRODUCE
from tests.support.client import Client, KafkaError, numbered
from tests.support.exchange import errors_in, exchange, one_partition
from tests.support.kafka_wire import WireClient, array, data, int8, int16, int32, request, string
from tests.support.log_files import read_log
from tests.support.ports import free_port_range
from tests.support.program_runs import EXPIRING_SESSIONS, LONG_SESSIONS, wait_until
from tests.support.record_batches import record_batch

RECORDS = range(100)


class LostStateTest(ProgramTest):
    """Broker 1 is the controller. Topic t is on brokers 2, 3 and 4."""

    def begin(self, min_isr=2, replicas=(2, 3, 4), sessions=EXPIRING_SESSIONS):
        self.port, self.min_isr, self.sessions, self.brokers = free_port_range(5), min_isr, sessions, {}
        self.start_brokers(1, *replicas)
        self.create("t", replicas)
        wait_until(lambda: self.succeeds(lambda: self.client(2).produce("t", 0, RECORDS)), "broker 2 takes records")
        self.wait_for(lambda state: state.isr == list(replicas))

    def client(self, broker):
        return Client(f"127.0.0.1:{self.port + broker}")

    def start_brokers(self, *brokers, place=None):
        for broker in brokers:
            role = ("--controller",) if broker == 1 else ("--join", self.client(1).address, "--broker-id", broker)
            at = broker if place is None else place
            known = self.brokers[1].output.count(f"broker {broker} is alive") if broker != 1 else 0
            self.brokers[broker] = self.start("lead", "--log-dir", self.dir / str(at), "--listen", self.client(at).address, *role, "--property",
                                              f"min.insync.replicas={self.min_isr}", *self.sessions)
            self.addCleanup(self.brokers[broker].kill)
            wait_until(lambda broker=broker, known=known: self.brokers[1].output.count(f"broker {broker} is alive") > known
                       or "refuses" in self.brokers[broker].output, f"broker {broker} has asked the controller")

    def ask_controller(self, api, version, body):
        with WireClient(self.client(1).address) as connection:
            connection.call(request(api, version, body))

    def create(self, topic, replicas):
        assignment = array([int32(0) + array([int32(broker) for broker in replicas])])
        self.ask_controller(CREATE_TOPICS, 2, array([string(topic) + int32(-1) + int16(-1) + assignment + array([])]) + int32(30_000) + int8(0))

    def elect_unclean(self):
        self.ask_controller(ELECT_LEADERS, 1, int8(1) + array([string("t") + array([int32(0)])]) + int32(30_000))

    @staticmethod
    def succeeds(call):
        try:
            call()
        except (KafkaError, ConnectionResetError):
            return False
        return True

    def state(self):
        return self.client(1).topics()["t"][0]

    def wait_for(self, condition):
        return wait_until(lambda: condition(state := self.state()) and state, lambda: f"another state than {self.state()}")

    def stop_followers_and_kill_leader(self):
        self.stop(self.brokers[4], self.brokers[3])
        self.wait_for(lambda state: state.isr == [2])
        self.brokers[2].kill()
        self.wait_for(lambda state: state.leader < 0)

    def assert_all_are_kept(self, isr=(2, 3, 4)):
        leader = self.client(self.wait_for(lambda state: state.isr == list(isr) and state.leader in isr).leader)
        wait_until(lambda: self.succeeds(lambda: leader.offset("t", 0)) and leader.offset("t", 0) == len(RECORDS), "all records can be read")
        self.assertEqual(leader.read("t", 0), numbered("t", 0, RECORDS))

    def check_that_the_last_member_returns_without(self, folder):
        self.stop_followers_and_kill_leader()
        shutil.rmtree(self.dir / folder)
        self.start_brokers(2)
        self.brokers[1].wait_for_output("broker 2 may have lost records")
        self.assertEqual(self.state().leader, -1)
        self.start_brokers(4, 3)
        self.assert_all_are_kept()

    # EL-02: It must not lead, or the two complete replicas would truncate their logs to nothing.
    def test_the_last_member_returns_with_an_empty_disk(self):
        self.begin()
        self.check_that_the_last_member_returns_without("2")

    # EL-11: The leader has committed alone, so only its disk is known to have all records.
    def test_with_a_minimum_isr_of_one_the_operator_decides(self):
        self.begin(min_isr=1)
        self.stop_followers_and_kill_leader()
        shutil.rmtree(self.dir / "2")
        self.start_brokers(2, 4, 3)
        self.brokers[1].wait_for_output("broker 2 had all acknowledged records, but now has other log dirs")
        self.assertEqual(self.state().leader, -1)
        self.elect_unclean()
        self.assert_all_are_kept()

    # EL-11
    def test_all_start_on_empty_log_dirs(self):
        self.begin(sessions=LONG_SESSIONS)
        for broker in (2, 3, 4):
            self.brokers[broker].kill()
            (self.dir / str(broker)).rename(self.dir / f"own-{broker}")
        self.brokers[1].kill()
        self.start_brokers(1, 2, 3, 4)
        self.brokers[1].wait_for_output("but now has other log dirs")
        self.brokers[1].kill()
        self.start_brokers(1)
        for broker in (4, 3, 2):
            self.brokers[broker].kill()
            shutil.rmtree(self.dir / str(broker))
            (self.dir / f"own-{broker}").rename(self.dir / str(broker))
            self.start_brokers(broker)
        self.assert_all_are_kept()

    def test_a_log_is_removed_after_a_clean_stop(self):
        self.begin()
        self.stop(self.brokers[4], self.brokers[3], self.brokers[2], self.brokers[1])
        shutil.rmtree(self.dir / "2" / "t-0")
        self.start_brokers(1, 2, 4, 3)
        self.assert_all_are_kept()

    # EL-04
    def test_all_are_killed_and_one_disk_is_left(self):
        self.begin(sessions=LONG_SESSIONS)
        for broker in self.brokers.values():
            broker.kill()
        for broker in ("2", "3"):
            shutil.rmtree(self.dir / broker)
        self.start_brokers(1, 2, 3, 4)
        self.assert_all_are_kept()

    def test_a_killed_broker_is_replaced_long_before_its_session_ends(self):
        self.begin(sessions=LONG_SESSIONS)
        self.brokers[2].kill()
        self.assert_all_are_kept(isr=(3, 4))
        self.assertIn("broker 2 refuses connections", self.brokers[1].output)

    # EL-05
    def test_a_killed_leader_goes_on_without_a_follower_that_has_less(self):
        self.begin(min_isr=1, replicas=(2, 3))
        self.brokers[3].kill()
        self.wait_for(lambda state: state.isr == [2])
        self.create("later", [2])  # returns once broker 2 has responded to all before
        self.brokers[2].kill()
        self.start_brokers(2)
        self.assert_all_are_kept(isr=[2])

    def test_an_operator_gives_up_on_the_eligible_replica(self):
        self.begin()
        self.stop_followers_and_kill_leader()
        self.start_brokers(2)
        self.brokers[1].wait_for_output("it waits for broker 3, which has all acknowledged records")
        self.elect_unclean()
        self.start_brokers(4)
        self.assert_all_are_kept(isr=[2, 4])

    # EL-06
    def test_a_replaced_process_confirms_nothing(self):
        self.begin(min_isr=1, replicas=(2,))
        old = self.brokers[2]
        with WireClient(self.client(2).address) as connection:
            old.process.send_signal(signal.SIGSTOP)
            self.wait_for(lambda state: state.leader < 0)
            self.start_brokers(2, place=0)
            self.wait_for(lambda state: state.leader == 2)
            self.create("later", [2])  # so that the old process has stood still for clearly more than its session
            old.process.send_signal(signal.SIGCONT)
            produce = int16(-1) + int16(-1) + int32(5000) + one_partition("t", 0, data(record_batch([("k", "v")])))
            self.assertTrue(errors_in(exchange(connection, PRODUCE, produce)))
            old.wait_for_output("a newer process has taken this broker's id")
            old.wait_for_output("leads and follows nothing")
            self.assertTrue(errors_in(exchange(connection, PRODUCE, produce)))

    def restart_controller_from(self, name):
        self.brokers[1].kill()
        shutil.rmtree(self.dir / "1")
        if name:
            shutil.copytree(self.dir / name, self.dir / "1")
        self.start_brokers(1)

    def check_that_brokers_stop_with(self, copy, reason):
        self.create("later", [2, 3])
        shutil.copytree(self.dir / "1", self.dir / "newest")
        log = read_log(self.dir / "2" / "t-0")
        self.brokers[1].kill()  # first, or it would store the next broker's end
        self.brokers[3].kill()
        self.restart_controller_from(copy)
        self.brokers[2].wait_for_output(reason)
        self.brokers[2].wait_for_output("leads and follows nothing")
        self.assertRaises(KafkaError, self.client(2).produce, "t", 0, range(100, 101))
        if copy:
            self.start_brokers(3)
            self.brokers[3].wait_for_output(reason)
        self.assertEqual(read_log(self.dir / "2" / "t-0"), log)
        self.assertTrue((self.dir / "2" / "later-0").exists())
        self.restart_controller_from("newest")
        if not copy:
            self.start_brokers(3)
        self.assert_all_are_kept()

    # EL-07
    def test_the_controller_starts_from_an_older_copy(self):
        self.begin(sessions=LONG_SESSIONS)
        shutil.copytree(self.dir / "1", self.dir / "older")
        self.check_that_brokers_stop_with("older", "the controller's state is older than a state that this broker has seen")

    def test_the_controller_starts_with_an_empty_disk(self):
        self.begin(sessions=LONG_SESSIONS)
        self.check_that_brokers_stop_with(None, "the controller now runs a different cluster")

    # EL-08
    def test_a_deletion_spares_another_topic_of_that_name(self):
        self.begin(min_isr=1, replicas=(2,), sessions=LONG_SESSIONS)
        self.stop(self.brokers[2], self.brokers[1])
        log = read_log(self.dir / "2" / "t-0")
        for name in ("1/slipstream-cluster", "1/slipstream-cluster-seen", "2/slipstream-cluster-seen"):
            (self.dir / name).unlink()
        self.start_brokers(1, 2)
        self.create("t", [2])
        self.ask_controller(DELETE_TOPICS, 1, array([string("t")]) + int32(30_000))
        kept = self.brokers[2].wait_for_output(r"it is set aside in (\S+)")[1]
        self.assertEqual(read_log(Path(kept) / "t-0"), log)
