"""The clusters as one cell sees them, and the proxy where a cell holds a job."""

import contextlib
import functools
import io
import queue
import struct
import threading
import types

from tests.support import messages
from tests.support.api_keys import (
    DESCRIBE_CONFIGS,
    DESCRIBE_GROUPS,
    FETCH,
    FIND_COORDINATOR,
    LIST_GROUPS,
    LIST_OFFSETS,
    METADATA,
    OFFSET_COMMIT,
    OFFSET_FETCH,
    OFFSET_FOR_LEADER_EPOCH,
    PRODUCE,
    SYNC_GROUP,
)
from tests.support.log_files import last_offset
from tests.support.messages import BYTES, TEXT, Codec, partitions_of
from tests.support.proxy import Proxy
from tests.support.retrying_client import RetryingClient
from tests.system.kafka.kafka_cluster import SHORT_LIVED_JVM, KafkaCluster
from tests.system.sabotage.hold import Hold
from tests.system.sabotage.reader import records_of, whole_batches

DESCRIBE_CLUSTER = 60
BROKER_SETTINGS = ("log.retention.check.interval.ms=200", "log.cleaner.backoff.ms=200", "log.cleaner.dedupe.buffer.size=2000000",
                   "group.initial.rebalance.delay.ms=100")
# Sessions outlast the pauses of a busy machine. But a link that was killed has to wait until its old one has expired.
KAFKA_SETTINGS = (*BROKER_SETTINGS, "log.initial.task.delay.ms=0", "broker.session.timeout.ms=10000", "zookeeper.session.timeout.ms=300000")

# The messages that only this table changes.
BROKER = [("node", "i"), ("host", TEXT), ("port", "i")]
messages.FLEXIBLE_FROM |= {FIND_COORDINATOR: 3, OFFSET_COMMIT: 8}
messages.VERSIONS_MAX |= {FIND_COORDINATOR: 4, OFFSET_COMMIT: 8, SYNC_GROUP: 3, DESCRIBE_GROUPS: 4}
messages.REQUESTS |= {
    OFFSET_COMMIT: [("group", TEXT), ("generation", "i"), ("member", TEXT), ("instance", TEXT, 7), ("retention_ms", "q", 2, 4),
                    ("topics", [("name", TEXT), ("partitions", [("index", "i"), ("offset", "q"), ("epoch", "i", 6), ("text", TEXT)])])],
    OFFSET_FETCH: [("group", TEXT, 0, 7)],  # only its beginning
}
messages.RESPONSES |= {
    FIND_COORDINATOR: [("throttle_ms", "i", 1), ("error", "h", 0, 3), ("reason", TEXT, 1, 3), *((*one, 0, 3) for one in BROKER),
                       ("coordinators", [("key", TEXT), *BROKER, ("error", "h"), ("reason", TEXT)], 4)],
    DESCRIBE_GROUPS: [("throttle_ms", "i", 1), ("groups", [
        ("error", "h"), ("name", TEXT), ("state", TEXT), ("type", TEXT), ("protocol", TEXT),
        ("members", [("id", TEXT), ("instance", TEXT, 4), ("client", TEXT), ("host", TEXT), ("metadata", BYTES), ("assignment", BYTES)]),
        ("rights", "i", 3)])],
    OFFSET_COMMIT: [("throttle_ms", "i", 3), ("topics", [("name", TEXT), ("partitions", [("index", "i"), ("error", "h")])])],
}
messages.VERSIONS_MAX[OFFSET_FETCH] = 5  # the last one without tagged fields, so that its beginning can be read alone
CHANGED_APIS = (METADATA, FIND_COORDINATOR, FETCH, LIST_OFFSETS, LIST_GROUPS, OFFSET_COMMIT, OFFSET_FETCH, OFFSET_FOR_LEADER_EPOCH,
                DESCRIBE_CONFIGS, DESCRIBE_GROUPS)


class CellProxy(Proxy):
    """Stands for the only broker of a cluster, so each cell can have a proxy of its own in front of a shared Kafka."""

    def __init__(self):
        super().__init__()
        self.hold = Hold()
        self.layers = []  # rules as in support/troubles.py. Each layer gets the responses of those before it
        self.members = set()  # (group, member) of all that have joined through this proxy
        self.listings = 0  # Metadata requests so far
        self._names = {}  # of topics, by their ids
        self._reconnects = 0
        self.lacks = {DESCRIBE_CLUSTER}
        self.rules = dict.fromkeys(CHANGED_APIS, self._apply_layers)

    def name_of(self, topic):
        """Returns the name of a topic in a message, which may have only its id."""
        return topic.get("name") or self._names.get(topic.get("id"), "")

    def connect_to(self, broker_port):
        self._reconnects += 1
        super().connect_to(broker_port)

    def hold_writes(self, topic):
        """Returns a hold for the records that are written to the topic's first partition. A held request ends with its connection."""
        def produce(call):
            nonlocal written
            reconnects = self._reconnects
            logs = [partition["records"] for each in call.request["topics"] if each["name"] == topic
                    for partition in each["partitions"] if partition["index"] == 0]
            count = sum(len(list(records_of(batch))) for log in logs for batch in whole_batches(log))
            while count and hold.holds(written + count - 1, 0.1) and reconnects == self._reconnects:
                pass
            if reconnects != self._reconnects:
                raise ConnectionError("closed")
            written += count
            return call.forward()

        hold, written = Hold(), 0
        self.rules = self.rules | {PRODUCE: produce}
        return hold

    def _respond(self, frame, broker):
        api, _, client_bytes = struct.unpack_from(">hh4xh", frame)
        if api == SYNC_GROUP:
            head = Codec(api, 0).decode([("group", TEXT), ("generation", "i"), ("member", TEXT)], io.BytesIO(frame[10 + max(client_bytes, 0):]))
            self.members.add((head["group"], head["member"]))
        return super()._respond(frame, broker)

    def _apply_layers(self, call):
        own = {METADATA: self._list, FIND_COORDINATOR: self._find, FETCH: self._fetch}
        forward = call.forward
        for rules in (own, *self.layers):
            if call.api in rules:
                forward = functools.partial(rules[call.api], types.SimpleNamespace(api=call.api, request=call.request, forward=forward))
        return forward()

    def _list(self, call):
        response = call.forward()
        self.listings += 1
        self._names |= {topic["id"]: topic["name"] for topic in response["topics"] if topic.get("id") and not topic["error"]}
        return response | {"brokers": [broker | {"port": self.port} for broker in response["brokers"] if broker["id"] == 1]}

    def _find(self, call):
        response = call.forward()
        for coordinator in response.get("coordinators", [response]):
            coordinator["port"] = coordinator["port"] if coordinator["error"] else self.port
        return response

    def _fetch(self, call):
        response = call.forward()
        withheld = []
        for topic in response["topics"]:
            for partition in topic["partitions"] if not self.name_of(topic).startswith("__") else ():
                found, limit = whole_batches(partition["records"] or b""), self.hold.offset
                if found and limit is not None:
                    partition["records"] = b"".join(batch for batch in found if last_offset(batch) < limit)
                    withheld += [] if partition["records"] else [last_offset(found[0])]
        if withheld and not any(partition["records"] for partition in partitions_of(response)):
            self.hold.holds(min(withheld), 0.1)  # a broker waits too if it has nothing to send
        return response


class Site:
    """A cluster of one broker. The table uses `client`; jobs use `address` and the file `config`."""

    def __init__(self, workspace, broker, has_proxy=True):
        self.workspace = workspace
        self.client = workspace.enter_context(contextlib.closing(RetryingClient(broker)))
        self.config = workspace.new_path("client.properties")
        self.config.touch(0o600)
        self.config.write_text("client.id=sabotage\nbootstrap.timeout.ms=240s\n")  # a busy machine is no false alarm
        self.address, self.proxy = broker, None
        if has_proxy:
            self.proxy = workspace.enter_context(contextlib.closing(CellProxy()))
            workspace.proxies.append(self.proxy)
            self.address = self.proxy.address
            self.reconnect()

    def reconnect(self):
        """Closes the connections of jobs. So no response that is under way escapes a new rule."""
        if self.proxy:
            self.proxy.connect_to(int(self.client.address.rpartition(":")[2]))

    def expire_members(self):
        """Does at once what the coordinator does when the sessions of a job's processes have expired."""
        for group, member in list(self.proxy.members) if self.proxy else ():
            self.client.remove_member(group, member)


class LeadSite(Site):
    def __init__(self, workspace, name):
        self.workspace, self.log_dir = workspace, workspace.directory / name
        super().__init__(workspace, self._start())

    def _start(self):
        self._broker = self.workspace.start_lead(self.log_dir, *(f"--property={setting}" for setting in BROKER_SETTINGS))
        return self._broker.address

    @contextlib.contextmanager
    def killed(self):
        self._broker.kill()
        try:
            yield
        finally:
            self.client.address = self._start()
            self.reconnect()


class Kafkas(contextlib.ExitStack):
    """The real clusters that all cells share, by their names. Each starts when the first cell needs it."""

    def __init__(self, directory, link_targets=("target",)):
        super().__init__()
        self._directory = directory
        self._clusters = {}
        self._starts = {name: threading.Lock() for name in ("source", "target", *link_targets)}
        self._free_link_targets = queue.SimpleQueue()
        for name in link_targets:
            self._free_link_targets.put(name)

    @contextlib.contextmanager
    def link_target(self):
        """Lends the name of a cluster. Each has one link at a time."""
        name = self._free_link_targets.get()
        try:
            yield name
        finally:
            self._free_link_targets.put(name)

    def get(self, name, settings=(), version=None):
        with self._starts[name]:
            if name not in self._clusters:
                cluster = KafkaCluster(self._directory / name, 1, (*KAFKA_SETTINGS, *settings), SHORT_LIVED_JVM, version=version)
                self.callback(cluster.close)
                cluster.start()
                with contextlib.closing(RetryingClient(cluster.address(1))) as client:
                    client.await_coordinator("first")
                    client.await_coordinator("first", is_transaction=True)
                self._clusters[name] = cluster
            return self._clusters[name]
