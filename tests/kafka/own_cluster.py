"""A test case with a cluster of three brokers of ours."""


from kafka_cluster import Driver, free_port_range
from program_runs import ProgramTestCase
from random_faults import fault_seconds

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
        settings = [word for setting in ("min.insync.replicas=2", *cls.timeouts) for word in ("--property", setting)]
        cls.brokers[broker] = cls.start("lead", "--log-dir", cls.work / f"broker{broker}", "--listen", cls.listen_address(broker),
                                        "--advertise", cls.address(broker), *role, *settings)
        cls.brokers[broker].wait_for_output("listening on")

    def isrs(self, topic):
        return [set(partition["isr"]) for partition in self.driver.describe(topic)]
