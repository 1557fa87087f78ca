"""Real Kafka for the tests: clusters by scripts/kafka, and one long-lived JVM for small acts on each."""

import atexit
import base64
import hashlib
import json
import os
import pathlib
import shlex
import shutil
import signal
import subprocess
import tempfile
import unittest

from tests.support.ports import free_port_range
from tests.support.program_runs import ROOT, wait_until
from tests.support.tcp_proxy import TcpProxy

KAFKA = ROOT / "scripts" / "kafka"
EXIT_NO_JARS = 3  # of scripts/kafka
PROXY_HOST = "127.0.0.2"  # so that a proxy has its broker's port
HERE = pathlib.Path(__file__).resolve().parent
# For JVMs that live a few minutes on a busy machine: the second compiler and G1's threads would only cost CPU time.
SHORT_LIVED_JVM = ("-XX:TieredStopAtLevel=1", "-XX:-UseG1GC", "-XX:+UseSerialGC", "-Xms256m")


def kafka_script(*args, **options):
    result = subprocess.run([KAFKA, *map(str, args)], stdin=subprocess.DEVNULL, capture_output=True, text=True, **options)
    if result.returncode == EXIT_NO_JARS:
        raise unittest.SkipTest(result.stderr.splitlines()[-1])
    if result.returncode:
        raise RuntimeError(f"scripts/kafka {' '.join(map(str, args))}: exit {result.returncode}\n{result.stdout}{result.stderr}")
    return result.stdout


def fetched_jars(name, version):
    """Fetches the jars that NAME-pom.xml names, once, and returns their class path."""
    home = pathlib.Path(os.environ.get("XDG_CACHE_HOME", pathlib.Path.home() / ".cache")) / "slipstream" / f"{name}-{version}"
    if not home.exists():
        part = home.with_name(f"{home.name}.{os.getpid()}")
        subprocess.run(["mvn", "-q", "-B", "-f", HERE / f"{name}-pom.xml", "dependency:copy-dependencies", f"-Djars.version={version}",
                        f"-DoutputDirectory={part}"], check=True, stdout=subprocess.DEVNULL)
        part.rename(home)
    return f"{home}/*"


def archive_options(classpath):
    """Returns the options with which a JVM maps Kafka's classes from the archive that scripts/kafka has written."""
    archive = pathlib.Path(classpath).parent.parent / "classes.jsa"
    return [f"-XX:SharedArchiveFile={archive}", "-Xlog:cds=off", "-Xlog:cds+dynamic=off"] if archive.exists() else []


def java_command(classpath, *arguments):
    """Returns the command that runs a class of Kafka's jars in a JVM that lives a few minutes."""
    return ["java", "-Xmx512m", *SHORT_LIVED_JVM, *archive_options(classpath),
            f"-Dlog4j2.configurationFile={ROOT}/scripts/kafka-log4j2.xml", "-cp", classpath, *map(str, arguments)]


def new_cluster_id():
    return base64.b64encode(os.urandom(16), altchars=b"ab").decode().rstrip("=")


class Driver:
    """A KafkaDriver JVM. Each method is one command of it; record options of produce and start_load: size, keys, text,
    headers, nulls, partition, seed, first (sequence number), first_timestamp (of sequence number 0), properties (of the producer)."""

    sources = ("KafkaDriver", "DriverClients")  # the first has main()

    def __init__(self, bootstrap, log, java_options=SHORT_LIVED_JVM, classpath=None):
        classpath = classpath or kafka_script("classpath").strip()
        self._log = open(log, "ab")
        self._process = subprocess.Popen(
            ["java", "-Xmx512m", "-XX:+UseSerialGC", *java_options, *archive_options(classpath),
             f"-Dlog4j2.configurationFile={ROOT}/scripts/kafka-log4j2.xml", "-Dkafka.log.level=ERROR",
             "-cp", f"{classpath}:{compiled_classes(classpath, self.sources)}", self.sources[0], bootstrap],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=self._log, text=True, bufsize=1)

    def call(self, command, **arguments):
        self._process.stdin.write(json.dumps({"do": command, **arguments}) + "\n")
        line = self._process.stdout.readline()
        if not line:
            raise RuntimeError(f"the driver JVM ended during {command}; log: {self._log.name}")
        answer = json.loads(line)
        if "error" in answer:
            raise RuntimeError(f"{command} {arguments}: {answer['error']}")
        return answer["ok"]

    def create_topic(self, topic, assignment, **configs):
        """assignment: a list of broker ids a partition, the preferred leader first; empty: the controller chooses.
        segment_bytes=1 means segment.bytes=1."""
        self.call("create_topic", topic=topic, assignment=assignment, configs=_dotted(configs))

    def delete_topic(self, topic):
        self.call("delete_topic", topic=topic)

    def delete_all_topics(self):
        """Spares the internal ones. Kafka deletes the offsets of groups with their topics."""
        for topic in self.topics():
            try:
                self.delete_topic(topic)
            except RuntimeError as error:  # the broker that listed it may not have heard of an earlier deletion yet
                if "UnknownTopicOrPartition" not in str(error):
                    raise

    def describe(self, topic):
        return self.call("describe", topic=topic)

    def leaders(self, topic):
        return [p["leader"] for p in self.describe(topic)]

    def start_offsets(self, topic):
        return self.call("offsets", topic=topic)["start"]

    def end_offsets(self, topic):
        return self.call("offsets", topic=topic)["end"]

    def produce(self, topic, records=0, properties=None, **options):
        self.call("produce", topic=topic, records=records, properties={"acks": "all", **(properties or {})}, **options)

    def produce_transactions(self, topic, transactions, transactional_id, properties=None, **options):
        """transactions: (records, commit) pairs."""
        self.call("produce", topic=topic, transactions=[{"records": n, "commit": c} for n, c in transactions],
                  properties={"transactional.id": transactional_id, **(properties or {})}, **options)

    def start_load(self, topic, rate, properties=None, **options):
        self.call("start_load", topic=topic, rate=rate, properties={"acks": "all", **(properties or {})}, **options)

    def stop_load(self, topic):
        """Ends the load and returns how many records were acknowledged; raises if one was refused."""
        return self.call("stop_load", topic=topic)

    def start_transactions(self, topic, transactional_id):
        """Transaction N writes "ID N" to each partition, and commits the metadata N for the group ID. Every fifth is aborted."""
        self.call("start_transactions", topic=topic, id=transactional_id, properties={"transactional.id": transactional_id, "linger.ms": "0"})

    def stop_transactions(self, transactional_id):
        self.call("stop_transactions", id=transactional_id)

    def topic_settings(self, topic):
        """Those that the topic has of its own."""
        return self.call("topic_settings", topic=topic)

    def delete_records(self, topic, partition, before):
        self.call("delete_records", topic=topic, partition=partition, before=before)

    def elect_unclean(self, topic, partition):
        self.call("elect", topic=topic, partition=partition, type="UNCLEAN")

    def elect_preferred(self, topic, partition):
        self.call("elect", topic=topic, partition=partition, type="PREFERRED")

    def reassign(self, topic, replicas):
        self.call("reassign", topic=topic, replicas=replicas)

    def alter_topic(self, topic, **configs):
        self.call("alter_config", type="TOPIC", name=topic, configs=_dotted(configs))

    def topics(self):
        return self.call("topics")

    def allow(self, topic, principal, operation, pattern="LITERAL", kind="TOPIC"):
        self.call("create_acl", topic=topic, principal=principal, operation=operation, pattern=pattern, kind=kind)

    def revoke_read(self, topic, principal):
        self.call("delete_acls", topic=topic, principal=principal)
        wait_until(lambda: (topic, principal, "READ") not in self.acls(), "the broker has dropped the ACL")

    def acls(self):
        """(topic, principal, operation) of each."""
        return sorted(tuple(acl) for acl in self.call("acls"))

    def consume(self, topic, isolation="read_uncommitted", offsets=True):
        """One {"records", "digest"} a partition over all that a consumer sees of it, times and (unless False) offsets included."""
        return self.call("consume", topic=topic, isolation=isolation, offsets=offsets)

    def read_in_group(self, topic, group, records):
        """A member that reads at least this many records, commits and leaves. Returns "partition:value" of each."""
        return self.call("read_in_group", topic=topic, group=group, records=records)

    def commit_offset(self, topic, group, offset):
        """Of partition 0, for a group without members."""
        self.call("commit_offset", topic=topic, group=group, offset=offset)

    def committed_offset(self, topic, group):
        """Of partition 0; None: there is none."""
        return self.call("committed_offset", topic=topic, group=group)

    def committed_offsets(self, group):
        """{"TOPIC-PARTITION": offset}"""
        return self.call("committed_offsets", group=group)

    def records_before(self, topic, offsets):
        """How many committed records lie before an offset of each partition."""
        return self.call("records_before", topic=topic, offsets=offsets)

    def start_reader(self, group, topics, records):
        """A member that reads and commits a few records ten times a second, until stop_reader()."""
        self.call("start_reader", group=group, topics=topics, records=records)

    def stop_reader(self, group):
        self.call("stop_reader", group=group)

    def read(self, topic, isolation="read_uncommitted"):
        """Every record as (partition, offset, key, value, headers); headers alternate between key and value."""
        return [tuple(record) for record in self.call("read", topic=topic, isolation=isolation)]

    def wait_for_leaders(self, topic, leaders, seconds=60):
        wait_until(lambda: self.leaders(topic) == leaders, f"{topic} led by {leaders}", seconds)

    def wait_for_full_isr(self, topic, seconds=90):
        wait_until(lambda: all(sorted(p["isr"]) == sorted(p["replicas"]) for p in self.describe(topic)), f"full ISR of {topic}", seconds)

    def close(self):
        """Whether it still runs or not."""
        try:
            self._process.stdin.close()
            self._process.wait(20)
        except (BrokenPipeError, subprocess.TimeoutExpired):
            self._process.kill()
            self._process.wait()
        self._process.stdout.close()
        self._log.close()


def _dotted(configs):
    return {key.replace("_", "."): str(value) for key, value in configs.items()}


def compiled_classes(classpath, names):
    """Compiled once per version of the source; the directory gets its name when it is complete."""
    sources = [HERE / f"{name}.java" for name in names]
    digest = hashlib.sha256(b"".join(source.read_bytes() for source in sources)).hexdigest()[:16]
    home = pathlib.Path(classpath).parent.parent
    classes = home / f"driver-{digest}"
    if not classes.exists():
        building = tempfile.mkdtemp(prefix="driver-", dir=home)
        subprocess.run(["javac", "-d", building, "-cp", classpath, *map(str, sources)], check=True)
        try:
            os.rename(building, classes)
        except OSError:
            shutil.rmtree(building)
    return classes


class KafkaCluster:
    """Real brokers 1..n; broker 1 is the controller too, so tests that kill brokers spare it.
    In a property {controller} and {broker1} stand for their ports, {spare1} to {spare4} for free ones behind those of the brokers.
    `behind_proxies`: the brokers are reached through `proxies`, a TcpProxy each, which can cut connections."""

    def __init__(self, directory, brokers=3, properties=(), java_options=(), behind_proxies=False, version=None):
        self.directory = pathlib.Path(directory)
        self.brokers = brokers
        self.port = free_port_range(brokers + 5)
        ports = {"controller": self.port, "broker1": self.port + 1}
        ports |= {f"spare{i}": self.port + brokers + i for i in range(1, 5)}
        self._properties = [word for p in properties for word in ("--property", p.format(**ports))]
        self._java_options = [word for option in java_options for word in ("--java-option", option)]
        self._driver_options = [option for option in java_options if option in SHORT_LIVED_JVM]
        self._version = ("--version", version) if version else ()
        self._host = PROXY_HOST if behind_proxies else "127.0.0.1"
        self.proxies = []
        self._driver = None
        self._guard = None

    def start(self):
        atexit.register(self.close)  # the brokers live on when this process ends
        # ... also when it is killed, which no handler hears of.
        kill_brokers = shlex.join([str(KAFKA), "stop", str(self.directory), "--kill"])
        self._guard = subprocess.Popen(["sh", "-c", f"tail --pid={os.getpid()} -f /dev/null; {kill_brokers}"], start_new_session=True,
                                       stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        if self._host == PROXY_HOST:
            self.proxies = [TcpProxy(port, port, PROXY_HOST) for port in range(self.port + 1, self.port + self.brokers + 1)]
        kafka_script(*self._version, "start", self.directory, self.port, self.brokers, "--advertise", self._host,
                     *self._properties, *self._java_options)

    def add_broker(self, *properties):
        """REQUIRES: at most three more than at the start."""
        self.brokers = int(kafka_script("add", self.directory, *self._properties, *(word for one in properties for word in ("--property", one))))
        return self.brokers

    def kill(self, broker):
        kafka_script("stop", self.directory, broker, "--kill")

    def stop_broker(self, broker):
        kafka_script("stop", self.directory, broker)

    def start_broker(self, broker):
        kafka_script("restart", self.directory, broker)

    def start_those_down(self):
        for line in kafka_script("status", self.directory).splitlines():
            broker, state, _ = line.split()
            if state == "down":
                self.start_broker(int(broker))

    def pid(self, broker):
        return int((self.directory / f"{broker}.pid").read_text().split()[0])

    def address(self, broker):
        return f"{self._host}:{self.port + broker}"

    @property
    def bootstrap(self):
        return ",".join(self.address(broker) for broker in range(1, self.brokers + 1))

    @property
    def driver(self):
        if not self._driver:
            self._driver = Driver(self.bootstrap, self.directory / "driver.log", self._driver_options)
        return self._driver

    def data_dir(self, broker):
        return self.directory / f"data{broker}"

    def leader_dir(self, topic, partition):
        return self.data_dir(self.driver.leaders(topic)[partition]) / f"{topic}-{partition}"

    def close(self):
        """Ends everything at once: nobody needs these brokers' data any more."""
        atexit.unregister(self.close)
        driver, self._driver = self._driver, None
        try:
            if driver:
                driver.close()
        finally:
            if (self.directory / "port").exists():
                kafka_script("stop", self.directory, "--kill")
            for proxy in self.proxies:
                proxy.close()
            if self._guard:
                os.killpg(self._guard.pid, signal.SIGKILL)
                self._guard.wait()
                self._guard = None
