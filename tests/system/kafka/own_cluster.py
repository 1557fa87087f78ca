"""A test case with a cluster of three brokers of ours."""

import random
import signal
import time

from tests.support.client import Client
from tests.support.log_files import read_log
from tests.support.ports import free_port_range
from tests.support.program_runs import ProgramTestCase, wait_until
from tests.system.kafka.kafka_cluster import Driver
from tests.system.kafka.random_faults import fault_seconds

ALL = {1, 2, 3}
SESSION_MS = 1500


class OwnClusterTestCase(ProgramTestCase):
    # Short, so that pauses outlast them. On a busy machine any broker may time out, and tests must tolerate that.
    timeouts = (f"broker.session.timeout.ms={SESSION_MS}", "replica.lag.time.max.ms=3000")
    seconds = fault_seconds(40)

    @classmethod
    def set_up_class(cls):
        cls.port = free_port_range(3)
        cls.start_cluster()

    @classmethod
    def start_cluster(cls):
        cls.brokers = {}
        for broker in sorted(ALL):
            cls.start_broker(broker)
        cls.bootstrap = ",".join(map(cls.address, sorted(ALL)))
        cls.driver = Driver(cls.bootstrap, cls.work / "driver.log")
        cls.addClassCleanup(cls.driver.close)

    @classmethod
    def listen_address(cls, broker):
        return f"127.0.0.1:{cls.port + broker - 1}"

    @classmethod
    def address(cls, broker):
        """Where clients and the other brokers reach it."""
        return cls.listen_address(broker)

    @classmethod
    def start_broker(cls, broker):
        role = ("--controller",) if broker == 1 else ("--join", cls.address(1), "--broker-id", broker)
        settings = [word for setting in ("num.network.threads=4", *cls.timeouts) for word in ("--property", setting)]
        cls.brokers[broker] = cls.lead(f"broker{broker}", "--advertise", cls.address(broker), *role, *settings, listen=cls.listen_address(broker),
                                       syncs=True)

    def wait_until_in_sync(self, topic, isr=None):
        """Waits until each partition has this ISR, or else all its replicas in it, and returns the leaders of that description.

        One broker may still describe the time before a restart, so all running brokers must agree. The restarted one
        describes nothing until it has registered."""
        def describe():
            try:
                return [Client(self.listen_address(broker)).topics().get(topic) for broker, run in self.brokers.items() if run.running]
            except ConnectionResetError:  # a broker has not heard from the controller yet
                return [None]

        def leaders():
            first, *others = describe()
            is_in_sync = first and all(each.leader in each.isr and each.isr == sorted(isr or each.replicas) for each in first)
            return is_in_sync and all(other == first for other in others) and [each.leader for each in first]

        return wait_until(leaders, lambda: f"{topic} in sync at all brokers: {describe()}")

    def pause(self, broker: int, chance: random.Random) -> None:
        """Stops the process for 0.5 to 4 s. A pause that is longer than the session lasts until the controller has ended it."""
        seconds = chance.uniform(0.5, 4)
        self.brokers[broker].process.send_signal(signal.SIGSTOP)
        time.sleep(seconds)
        if seconds * 1000 > SESSION_MS:
            wait_until(lambda: self.has_lost_its_session(broker), f"the session of broker {broker} has expired")
        self.brokers[broker].process.send_signal(signal.SIGCONT)

    def has_lost_its_session(self, broker: int) -> bool:
        notices = self.brokers[1].output
        return notices.rfind(f"broker {broker} has sent no heartbeat") > notices.rfind(f"broker {broker} is alive")

    def wait_until_replicated(self, topic: str) -> None:
        """Waits until each replica has every batch, and is in the ISR. REQUIRES: the producers have ended."""
        def lengths(partition: int) -> set[int]:
            return {len(read_log(self.brokers[broker].log_dir / f"{topic}-{partition}").rstrip(b"\0")) for broker in ALL}  # zeros: reserved space

        for partition in range(len(self.wait_until_in_sync(topic, ALL))):
            wait_until(lambda partition=partition: len(lengths(partition)) == 1, f"logs of one length in {topic}-{partition}")
