"""`slipstream join`: a broker of ours in a cluster of real Kafka brokers."""

import contextlib
import json
import os
import re
import shutil
import signal
import struct
import subprocess
import time

from tests.support.log_files import read_log
from tests.support.notify_socket import NotifySocket
from tests.support.program_runs import EXIT_CANNOT_START, EXIT_DONE, EXIT_USAGE, ProgramTestCase, program, wait_until
from tests.system.kafka.broker_files import CLEAN_MARK
from tests.system.kafka.harness import write_config
from tests.system.kafka.joins import AUTHORIZER, OURS, JoinTestCase, ask, listener_port, text
from tests.system.kafka.kafka_cluster import Driver, kafka_script
from tests.system.kafka.kafka_quorum import KafkaQuorum
from tests.system.kafka.random_faults import fault_chance, fault_seconds

SHORT_SESSIONS = ("broker.session.timeout.ms=4000", "replica.lag.time.max.ms=4000")  # for pauses that are to outlast them


class JoinTest(JoinTestCase):
    shares_clusters = True

    def test_is_in_the_isr_and_leaves_it(self):
        # A line of the file that Kafka ships.
        config = self.config("standby", log_retention_check_interval_ms=300000)
        member = self.join(config)
        self.driver.create_topic("orders", [[1, 3], [2, 3]] * 10, min_insync_replicas=2)
        self.driver.produce("orders", 2000, size=200)
        wait_until(lambda: self.isr("orders") == [[1, 3], [2, 3]] * 10, "broker 3 in every ISR")
        self.assertEqual(member.terminate(), EXIT_DONE, str(member))
        wait_until(lambda: self.isr("orders") == [[1], [2]] * 10, "broker 3 out of every ISR")
        again = self.join(config)
        wait_until(lambda: self.isr("orders") == [[1, 3], [2, 3]] * 10, "broker 3 in every ISR again")
        self.driver.produce("orders", 2000, size=200)
        self.assertEqual(again.terminate(), EXIT_DONE, str(again))
        self.assert_same_bytes("orders", self.work / "standby")

    def test_systemd_hears_when_it_has_joined_and_when_it_stops(self):
        systemd = NotifySocket(self.work / "service.notify")
        self.addCleanup(systemd.close)
        member = self.join(self.config("service"), prefix=systemd.prefix)
        self.assertEqual(systemd.read_up_to("READY=1"), [])  # the unit waits for it without a time limit
        self.assertTrue(systemd.is_empty())
        self.assertEqual(member.terminate(), EXIT_DONE, str(member))
        self.assertEqual(systemd.read(), "STOPPING=1")

    def test_passive_broker_copies_outside_the_isr(self):
        member = self.join(self.config("passive", node=4), "--mode", "passive")
        self.driver.create_topic("copied", [[1, 4]])
        self.driver.produce("copied", 1000, size=100)
        copy = self.work / "passive" / "copied-0"
        wait_until(lambda: copy.exists() and read_log(copy) == read_log(self.cluster.leader_dir("copied", 0)), "the copy is whole")
        self.assertEqual(self.isr("copied"), [[1]])
        self.assertEqual(member.terminate(), EXIT_DONE, str(member))

    def test_clients_look_elsewhere_until_it_is_registered(self):
        config = self.config("late")
        self.join(config).kill()
        late = self.start("join", "--config", config)

        def has_joined():
            with contextlib.suppress(OSError, struct.error):  # it does not listen yet, or ends the connection
                self.assertIn(text("127.0.0.1"), ask(listener_port(config), 3, 1, struct.pack(">i", -1)), "a cluster without brokers")
            return "joined cluster" in late.output

        wait_until(has_joined, "broker 3 has joined", step=0.01)
        self.assertEqual(late.terminate(), EXIT_DONE, str(late))

    def test_transactions_where_ours_leads(self):
        """The markers come from Kafka's coordinators, which ours also asks about the partitions."""
        member = self.join(self.config("exact"), "--mode", "member")
        self.driver.create_topic("exact", [[3, 1], [3, 2]], min_insync_replicas=1)
        self.assertEqual(self.driver.leaders("exact"), [3, 3])
        # __transaction_state is created now, also with partitions that the controller lets ours lead at first.
        self.driver.produce_transactions("exact", [(100, True), (50, False), (100, True)], "writer")
        self.assertEqual(sum(p["records"] for p in self.driver.consume("exact", isolation="read_committed")), 200)
        wait_until(lambda: OURS not in self.driver.leaders("__transaction_state"), "other brokers lead all of it")
        # This client adds the partitions itself, as all did before Kafka 4.
        subprocess.run([program(), "produce", "--bootstrap-server", self.cluster.bootstrap, "--topic", "exact",
                        "--producer-property", "transactional.id=older"], input="a\nb\nc\n", text=True, check=True, timeout=60)
        self.assertEqual(sum(p["records"] for p in self.driver.consume("exact", isolation="read_committed")), 203)
        # A group reads there too, although the controller may have placed its coordinator on ours.
        for group in range(6):
            self.assertGreaterEqual(len(self.driver.read_in_group("exact", f"group-{group}", 50)), 50)
        self.driver.wait_for_full_isr("exact")
        self.assertEqual(member.terminate(), EXIT_DONE, str(member))
        self.assertEqual(sum(p["records"] for p in self.driver.consume("exact", isolation="read_committed")), 203)
        self.assert_same_bytes("exact", self.work / "exact")

    def test_standby_hands_leadership_back(self):
        config = self.config("reserve")
        standby = self.join(config)
        self.driver.create_topic("kept", [[2, 3]], min_insync_replicas=1)
        self.driver.produce("kept", 1000)
        self.driver.wait_for_full_isr("kept")
        self.cluster.kill(2)
        self.driver.wait_for_leaders("kept", [3])
        self.driver.produce("kept", 1000, first=1000)
        self.cluster.start_broker(2)
        self.driver.wait_for_leaders("kept", [2])
        self.driver.wait_for_full_isr("kept")
        self.assertEqual(self.driver.end_offsets("kept"), [2000])
        self.assertEqual(standby.terminate(), EXIT_DONE, str(standby))
        self.assert_same_bytes("kept", self.work / "reserve")

    def test_takes_the_place_of_a_kafka_broker_and_gives_it_back(self):
        self.driver.create_topic("handed", [[1, 2], [2, 1]], min_insync_replicas=1)
        self.driver.produce("handed", 1000, size=100)
        self.cluster.stop_broker(2)
        config = self.config("borrowed", node=2, log_dirs=self.cluster.data_dir(2), listeners=f"PLAINTEXT://{self.cluster.address(2)}")
        ours = self.join(config)
        self.driver.wait_for_full_isr("handed")
        self.driver.produce("handed", 1000, size=100, first=1000)
        self.assertEqual(ours.terminate(), EXIT_DONE, str(ours))
        self.cluster.start_broker(2)
        self.driver.wait_for_full_isr("handed")
        self.assertEqual(sum(p["records"] for p in self.driver.consume("handed")), 2000)

    def test_goes_on_when_the_controller_restarts(self):
        ours = self.join(self.config("faithful"))
        self.driver.create_topic("faithful", [[2, 3]], min_insync_replicas=2)
        self.driver.produce("faithful", 1000)
        self.cluster.stop_broker(1)
        ours.wait_for_output("no controller responds")
        self.cluster.start_broker(1)
        ours.wait_for_output("the controller responds again")
        self.driver.produce("faithful", 1000, first=1000)
        self.driver.create_topic("later", [[3]])  # it still learns of new topics
        self.driver.produce("later", 10)
        self.assertEqual(ours.terminate(), EXIT_DONE, str(ours))

    def test_a_broker_that_may_not_join_says_why(self):
        self.join(self.config("first"))
        impatient = {"initial_broker_registration_timeout_ms": "5s"}
        self.assert_one_line(EXIT_CANNOT_START, ["another process is broker 3 of this cluster"], "join", "--config",
                             self.config("second", **impatient))
        stranger = self.lead("stranger", "--generate", "other:1:1000")
        self.assertEqual(stranger.terminate(), EXIT_DONE, str(stranger))
        config = self.config("foreign", node=1, log_dirs=self.work / "stranger")
        self.assert_one_line(EXIT_CANNOT_START, ["holds partitions of cluster"], "join", "--config", config)

    def test_a_new_log_dir_forgets_the_id_of_another_broker(self):
        config = self.config("mistaken", node=1, initial_broker_registration_timeout_ms="5s")
        self.assert_one_line(EXIT_CANNOT_START, ["another process is broker 1 of this cluster"], "join", "--config", config)
        member = self.join(self.config("mistaken"))
        self.assertEqual(member.terminate(), EXIT_DONE, str(member))
        self.assert_one_line(EXIT_CANNOT_START, ["meta.properties belongs to node 3, this is node 4"], "join", "--config",
                             self.config("mistaken", node=4))

    def test_a_clean_restart_keeps_its_place_among_the_eligible_leaders(self):
        config = self.config("eligible")
        member = self.join(config)
        self.driver.create_topic("eligible", [[1, 3]], min_insync_replicas=2)
        self.driver.produce("eligible", 100)
        self.driver.wait_for_full_isr("eligible")
        self.assertEqual(member.terminate(), EXIT_DONE, str(member))
        epoch = json.loads((self.work / "eligible" / CLEAN_MARK).read_text())["brokerEpoch"]
        self.assertGreater(epoch, 0)
        self.assertEqual(self.eligible("eligible"), "3")
        # A passive broker registers, and does not come back into the ISR.
        member = self.join(config, "--mode", "passive")
        self.assertEqual(self.eligible("eligible"), "3")
        member.kill()
        self.join(config, "--mode", "passive")
        self.assertEqual(self.eligible("eligible"), "", "after a kill its log may lack records")

    def eligible(self, topic):
        """The replicas outside the ISR that the controller would still elect."""
        described = kafka_script("topics", "--bootstrap-server", self.cluster.bootstrap, "--describe", "--topic", topic)
        return re.search(r"\tElr: ?(\S*)", described)[1]

    def test_kafkas_tools_reach_its_settings(self):
        self.join(self.config("managed"))
        self.driver.create_topic("managed", [[1, 2]])
        plan = self.work / "plan.json"
        plan.write_text(json.dumps({"version": 1, "partitions": [{"topic": "managed", "partition": 0, "replicas": [2, 3]}]}))
        server = ("--bootstrap-server", self.cluster.bootstrap)
        arguments = (*server, "--reassignment-json-file", plan)
        kafka_script("reassign", "--execute", "--throttle", "50000000", *arguments)
        wait_until(lambda: "partition managed-0 is completed" in kafka_script("reassign", "--verify", *arguments), "the move", step=1)
        self.assertEqual([p["isr"] for p in self.driver.describe("managed")], [[2, 3]])
        self.driver.produce("managed", 100)
        shown = kafka_script("run", "org.apache.kafka.tools.LogDirsCommand", *server, "--describe", "--topic-list", "managed")
        brokers = json.loads(shown.splitlines()[-1])["brokers"]
        sizes = {b["broker"]: [p["size"] for d in b["logDirs"] for p in d["partitions"]] for b in brokers}
        self.assertEqual(sizes[OURS], sizes[2])
        self.assertGreater(sizes[OURS][0], 0)

    def test_either_quota_holds_a_new_replica_back_until_it_is_raised(self):
        self.join(self.config("throttled"), "--mode", "member")
        for side, replicas, copies in (("leader", [OURS, 1], self.cluster.data_dir(1)), ("follower", [1, OURS], self.work / "throttled")):
            topic, rate = f"throttled-{side}", f"{side}.replication.throttled.rate"
            self.driver.call("alter_config", type="BROKER", name=str(OURS), configs={rate: "1000"})
            self.driver.create_topic(topic, [replicas[:1]], **{f"{side}_replication_throttled_replicas": f"0:{OURS}"})
            self.driver.produce(topic, 200, size=10_000)
            self.driver.reassign(topic, [replicas])
            wait_until(lambda: (copies / f"{topic}-0").exists() and read_log(copies / f"{topic}-0"), "the first batch")
            time.sleep(2)
            self.assertEqual(self.isr(topic), [replicas[:1]], side)
            self.driver.call("alter_config", type="BROKER", name=str(OURS), configs={rate: str(2**63 - 1)})
            wait_until(lambda: self.isr(topic) == [[1, OURS]], f"the rest of {topic}")

    def change_all_brokers(self, port, name, value):
        """Returns the error code."""
        all_brokers = b"\x04" + text("")
        response = ask(port, 44, 0, struct.pack(">i", 1) + all_brokers + struct.pack(">i", 1) + text(name) + b"\0" + text(value) + b"\0")
        return struct.unpack_from(">iiih", response)[-1]

    def test_settings_of_all_brokers_are_checked(self):
        config = self.config("checked")
        self.join(config)
        port = listener_port(config)
        self.assertNotEqual(self.change_all_brokers(port, "log.cleaner.threads", "many"), 0)
        self.assertEqual(self.change_all_brokers(port, "log.cleaner.threads", "2"), 0)
        self.addCleanup(self.change_all_brokers, port, "log.cleaner.threads", "1")  # the default, for the next class
        show = ("configs", "--bootstrap-server", self.cluster.bootstrap, "--describe", "--entity-type", "brokers", "--entity-default")
        wait_until(lambda: "log.cleaner.threads=2" in kafka_script(*show), "Kafka's brokers know the setting", step=0.5)

    def test_settings_that_cannot_work_are_named(self):
        for name, settings, told in (
                ("controller", {"process_roles": "broker,controller"}, "process.roles is 'broker,controller'"),
                ("nobody", {"node": -1}, "node.id"),
                ("lost", {"controller_quorum_bootstrap_servers": ""}, "controller.quorum.bootstrap.servers"),
                ("voter", {"controller_quorum_bootstrap_servers": "1@127.0.0.1:1"}, "controller.quorum.voters"),
                ("advertised", {"advertised_listeners": "PLAINTEXT://me:1,CLENT://me:2"}, "listeners has no CLENT"),
                ("commas", {"authorizer_class_name": AUTHORIZER, "super_users": "User:a,User:b"}, "separated by semicolons"),
                ("guarded", {"authorizer_class_name": "org.example.OtherAuthorizer"}, "--mode passive")):
            with self.subTest(name):
                run = self.check(EXIT_USAGE, "join", "--config", self.config(name, **settings))
                self.assertRegex(str(run), re.escape(told))
        # Kafka listens at PLAINTEXT://:9092 if the file does not say where.
        self.check(EXIT_DONE, "config", "join", "--config", self.config("default", listeners="", advertised_listeners="PLAINTEXT://me:1"))


class LostLogDirTest(JoinTestCase):
    """One of the two log dirs of ours is empty when it comes back. It must not lead with the empty logs: others would truncate theirs."""

    shares_clusters = True
    partitions = 6  # half of them in each log dir
    records = 1200

    def setUp(self):
        self.log_dirs = [self.work / f"{self.id().rpartition('.')[2]}-{disk}" for disk in "ab"]
        self.file = self.config("two", log_dirs=",".join(map(str, self.log_dirs)))
        self.topic = self.log_dirs[0].name
        self.ours = self.join(self.file, "--mode", "member")
        self.driver.create_topic(self.topic, [[2, OURS]] * self.partitions, min_insync_replicas=1)
        self.driver.produce(self.topic, self.records)
        self.driver.wait_for_full_isr(self.topic)

    def replace_a_log_dir(self):
        """Returns the partitions that were there."""
        lost = sorted(int(path.name.rpartition("-")[2]) for path in self.log_dirs[1].glob(f"{self.topic}-*"))
        self.assertEqual(len(lost), self.partitions // 2)
        shutil.rmtree(self.log_dirs[1])
        return lost

    def assert_no_record_is_lost(self):
        self.driver.wait_for_full_isr(self.topic)
        self.assertEqual(sum(self.driver.end_offsets(self.topic)), self.records)
        self.assertEqual(sum(p["records"] for p in self.driver.consume(self.topic)), self.records)

    def test_other_replica_stopped_before(self):
        self.cluster.stop_broker(2)
        self.driver.wait_for_leaders(self.topic, [OURS] * self.partitions)
        self.assertEqual(self.ours.terminate(), EXIT_DONE, str(self.ours))
        lost = self.replace_a_log_dir()
        self.ours = self.join(self.file, "--mode", "member")
        kept = [partition for partition in range(self.partitions) if partition not in lost]
        wait_until(lambda: all(self.driver.leaders(self.topic)[partition] == OURS for partition in kept), "ours leads what it has")
        self.cluster.start_broker(2)
        for partition, leader in enumerate(self.driver.leaders(self.topic)):
            if leader == -1:  # ours was the last in the ISR, so the controller leaves the election to the user
                self.driver.elect_unclean(self.topic, partition)
        self.assert_no_record_is_lost()
        self.assertIn("is missing, and with it logs of this broker", str(self.ours))

    def test_other_replica_stops_afterwards(self):
        self.ours.kill()
        wait_until(lambda: self.isr(self.topic) == [[2]] * self.partitions, "ours out of every ISR")  # so that a full ISR is a new one
        self.replace_a_log_dir()
        self.ours = self.join(self.file, "--mode", "member")
        self.driver.wait_for_full_isr(self.topic)
        self.cluster.stop_broker(2)
        self.driver.wait_for_leaders(self.topic, [OURS] * self.partitions)  # the controller knows the new log dir
        self.cluster.start_broker(2)
        self.assert_no_record_is_lost()


class JoinThroughKillsTest(JoinTestCase):
    """Broker 2 of Kafka and ours are killed and paused at random; broker 1, which is the controller, is spared."""

    properties = (*JoinTestCase.properties, *SHORT_SESSIONS)
    shares_clusters = False
    seconds = fault_seconds(40)

    def test_nothing_acknowledged_is_lost_or_doubled(self):
        config = self.config("ours", num_network_threads=4)
        ours = self.join(config, "--mode", "member")
        self.driver.create_topic("storm", [[3, 2, 1], [2, 3, 1], [1, 3, 2], [3, 1, 2]], min_insync_replicas=2)
        patient = {"delivery.timeout.ms": "300000", "request.timeout.ms": "5000", "max.block.ms": "300000"}
        self.driver.start_load("storm", 2000, size=300, properties=patient)
        chance = fault_chance(27)
        end = time.monotonic() + self.seconds
        while time.monotonic() < end:
            time.sleep(chance.uniform(0.5, 6))  # any moment will do
            act = chance.choice(["kill ours", "pause ours", "stop ours", "kill 2", "pause 2"])
            pause = chance.uniform(0.5, 7)  # some outlast its session
            if act == "kill ours":
                ours.kill()
                ours = self.start("join", "--config", config, "--mode", "member")
            elif act == "stop ours":
                self.assertEqual(ours.terminate(60), EXIT_DONE, str(ours))
                ours = self.start("join", "--config", config, "--mode", "member")
            elif act == "kill 2":
                self.cluster.kill(2)
                self.cluster.start_broker(2)
            else:
                pid = ours.process.pid if act == "pause ours" else self.cluster.pid(2)
                os.kill(pid, signal.SIGSTOP)
                time.sleep(pause)
                os.kill(pid, signal.SIGCONT)
            self.assertTrue(ours.running, str(ours))
        ours.wait_for_output("joined cluster")  # until then the ISR may name its earlier process
        acknowledged = self.driver.stop_load("storm")
        self.driver.wait_for_full_isr("storm")
        self.assertEqual(sum(self.driver.end_offsets("storm")), acknowledged)
        self.assertEqual(sum(p["records"] for p in self.driver.consume("storm")), acknowledged)
        self.assertEqual(ours.terminate(), EXIT_DONE, str(ours))
        self.assert_same_bytes("storm", self.work / "ours")


class QuorumTest(ProgramTestCase):
    def test_goes_on_when_the_active_controller_dies(self):
        quorum = KafkaQuorum(self.work / "quorum")
        self.addCleanup(quorum.close)
        quorum.start()
        ours = self.start("join", "--config", write_config(self.work, "ours", ",".join(quorum.controllers.values()), 4))
        ours.wait_for_output("joined cluster")
        active = wait_until(quorum.active_controller, "an active controller")
        other = next(node for node in quorum.addresses if node != active)
        driver = Driver(quorum.bootstrap, self.work / "driver.log")
        self.addCleanup(driver.close)
        driver.create_topic("guarded", [[other, 4]], min_insync_replicas=2)
        driver.produce("guarded", 1000)
        quorum.kill(active)
        driver.produce("guarded", 1000, first=1000)
        wait_until(lambda: quorum.active_controller() not in (None, active), "the next active controller")
        driver.create_topic("later", [[4, other]], min_insync_replicas=2)
        driver.produce("later", 10)
        self.assertEqual(ours.terminate(), EXIT_DONE, str(ours))
