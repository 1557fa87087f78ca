"""A test case with a cluster of three brokers of ours."""


from tests.support.client import Client
from tests.support.ports import free_port_range
from tests.support.program_runs import ProgramTestCase, wait_until
from tests.system.kafka.kafka_cluster import Driver
from tests.system.kafka.random_faults import fault_seconds

ALL = {1, 2, 3}


class OwnClusterTestCase(ProgramTestCase):
    timeouts = ("broker.session.timeout.ms=1500", "replica.lag.time.max.ms=3000")  # for pauses that are to outlast them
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
        settings = [word for setting in ("min.insync.replicas=2", "num.network.threads=4", *cls.timeouts) for word in ("--property", setting)]
        cls.brokers[broker] = cls.lead(f"broker{broker}", "--advertise", cls.address(broker), *role, *settings, listen=cls.listen_address(broker))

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
