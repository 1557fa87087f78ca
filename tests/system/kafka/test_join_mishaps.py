"""`join` beside Kafka's brokers when files differ, when there are several of it, and when its disks fail or fill up."""

import collections
import itertools
import shutil
import types

from tests.support.client import Client
from tests.support.disks import Disk, what_is_missing
from tests.support.program_runs import EXIT_DONE, wait_until
from tests.system.kafka.harness import LONG_SESSIONS
from tests.system.kafka.joins import OURS, JoinTestCase, listener_port
from tests.system.kafka.lasting_clients import LIBRARIES, LastingClients

MONTH_MS = 30 * 86_400_000


class MishapsTest(JoinTestCase):
    brokers = 1
    properties = (LONG_SESSIONS, "log.retention.hours=-1", "offsets.topic.num.partitions=4")

    def test_it_keeps_records_as_long_as_kafkas_brokers(self):
        config = self.config("keeper", node=4, log_retention_check_interval_ms=100)
        member = self.join(config, "--mode", "member")
        self.assertIn("has taken log.retention.ms=-1 from Kafka's brokers", member.stderr)

        client = Client(f"127.0.0.1:{listener_port(config)}")
        self.driver.create_topic("kept", [[4]])
        self.driver.create_topic("expiring", [[4]], retention_ms=1000)
        for topic in ("kept", "expiring", "expiring"):  # so a whole check of retention has seen the first topic
            end = client.put(topic, 0, [("key", "old")], age_ms=MONTH_MS) + 1
            wait_until(lambda topic=topic, end=end: topic == "kept" or self.driver.start_offsets(topic) == [end], "the deletion")
        self.assertEqual(self.driver.start_offsets("kept"), [0])

    def test_a_failed_disk_blocks_no_new_replica_of_the_same_name(self):
        first, second, away = (self.work / name for name in ("sound", "failing", "away"))
        config = self.config("sound", log_dirs=f"{first},{second}")
        member = self.join(config, "--mode", "member")
        self.driver.create_topic("again", [[1, OURS]] * 2)
        self.driver.produce("again", 10)
        second.rename(away)
        member.wait_for_output("is offline")

        self.driver.delete_topic("again")
        self.driver.create_topic("again", [[1, OURS]] * 2)
        self.driver.produce("again", 20)
        wait_until(lambda: len(list(first.glob("again-?"))) == 2, "both new logs on the sound disk")
        self.driver.wait_for_full_isr("again")
        member.terminate()
        self.assertRegex(member.stderr, r"\nslipstream: stopped with error: log-dir-offline for .*\n\Z")

        shutil.rmtree(second, ignore_errors=True)
        away.rename(second)
        member = self.join(config, "--mode", "member")
        self.assertIn(f"this broker uses the log in {first}, and keeps the other", member.stderr)
        self.driver.wait_for_full_isr("again")
        self.assertEqual(member.terminate(), EXIT_DONE, str(member))
        self.assert_same_bytes("again", first)

    def test_two_of_them_leave_the_coordinators_to_kafka(self):
        self.driver.create_topic("read", [[1]])
        self.driver.produce("read", 1)
        self.driver.read_in_group("read", "readers", 1)
        for node, mode in ((5, "member"), (6, "standby")):
            self.join(self.config(mode, node=node), "--mode", mode)

        def placement():
            return [(each["leader"], each["replicas"]) for each in self.driver.describe("__consumer_offsets")]

        self.driver.reassign("__consumer_offsets", [[5], [6], [5, 6], [6, 5, 1]])
        wait_until(lambda: [len(replicas) for _, replicas in placement()] == [1, 1, 2, 3], lambda: f"the reassignment: {placement()}")
        wait_until(lambda: all(leader == replicas[0] == 1 for leader, replicas in placement()), lambda: f"Kafka leads: {placement()}")
        self.assertEqual(self.driver.committed_offset("read", "readers"), 1)


class LostCoordinatorTest(JoinTestCase):
    def test_another_kafka_broker_takes_over(self):
        self.driver.create_topic("read", [[1]])
        self.driver.produce("read", 1)
        self.driver.read_in_group("read", "readers", 1)
        runs = [self.join(self.config(f"standby{node}", node=node)) for node in (3, 4)]
        self.driver.reassign("__consumer_offsets", [[2, 3, 4]])
        runs[0].wait_for_output("has only one replica on a Kafka broker")

        self.cluster.stop_broker(2)
        self.driver.wait_for_leaders("__consumer_offsets", [1], seconds=180)
        self.assertEqual(self.driver.committed_offset("read", "readers"), 1)
        self.assertIn("hands its replica to one of Kafka's brokers", runs[0].stderr)


class FullDisksTest(JoinTestCase):
    """Idempotent producers write to partitions that `join` leads and follows, while its disk is full again and again."""

    brokers = 1
    properties = (LONG_SESSIONS,)
    rounds = 50

    def test_each_record_is_stored_once(self):
        if missing := what_is_missing(self.work):
            self.skipTest(missing)
        disk = Disk(self.work, "disk", 256)
        disk.mount()
        self.addCleanup(disk.discard)
        self.join(self.config("full", log_dirs=disk.path / "log"), "--mode", "member")

        clients, sent, numbers = {}, [], itertools.count()
        for library in LIBRARIES:
            self.driver.create_topic(library, [[OURS], [OURS], [OURS], [1]], min_insync_replicas=1)
            self.driver.reassign(library, [[OURS], [OURS], [OURS, 1], [1, OURS]])
            wait_until(lambda topic=library: self.isr(topic)[2:] == [[1, OURS]] * 2, "the second replicas")
            clients[library] = LastingClients(library, types.SimpleNamespace(prefix=[]), self.work / f"{library}.log")
            self.addCleanup(clients[library].kill)
            clients[library].tell("writer", "idempotent", self.cluster.bootstrap, library, "default")

        def send(count):
            for value in (f"{next(numbers)}-{'x' * 3000}" for _ in range(count)):
                sent.append(value)
                for client in clients.values():
                    client.tell("writer", "send", value)

        def are_all_confirmed():
            return all(len(client.said("writer", "confirmed")) == len(sent) for client in clients.values())

        def is_refused():
            send(5)
            return any(each["leader"] == 1 for library in clients for each in self.driver.describe(library)[2:3])

        for _ in range(self.rounds):
            ballast = disk.fill_completely()
            wait_until(is_refused, "a leader that cannot write has stepped down")
            send(20)
            ballast.unlink()
            send(20)
            wait_until(are_all_confirmed, lambda: f"all confirmations: {[client.said('writer', 'error') for client in clients.values()]}", 120)
            for library in clients:
                self.driver.wait_for_full_isr(library)
                if self.driver.leaders(library)[2] != OURS:
                    self.driver.elect_preferred(library, 2)
                    self.driver.wait_for_leaders(library, [OURS, OURS, OURS, 1])

        for library, client in clients.items():
            with self.subTest(library):
                stored = collections.Counter(value.split("-")[0] for _, _, _, value, _ in self.driver.read(library))
                self.assertEqual(stored, collections.Counter(value.split("-")[0] for value in sent))
                self.assertEqual(client.said("writer", "error"), [])
