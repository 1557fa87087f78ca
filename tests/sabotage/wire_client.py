"""A small Kafka client for the acts and the reader. It uses old versions, which `lead` and Kafka 2.4 to 4 all have."""

import gzip
import io
import threading
import time

from tests.support.kafka_wire import WireClient, array, crc32c, data, int8, int16, int32, int64, request, string, varint
from tests.support.messages import (
    ADD_PARTITIONS,
    BYTES,
    CHANGE_SETTINGS,
    CREATE_TOPICS,
    DESCRIBE_SETTINGS,
    FETCH,
    LIST_OFFSETS,
    METADATA,
    OFFSET_FETCH,
    PRODUCE,
    REQUESTS,
    RESPONSES,
    TEXT,
    Codec,
    partitions_of,
)
from tests.support.program_runs import wait_until

OFFSET_COMMIT, FIND_COORDINATOR, JOIN_GROUP, LEAVE_GROUP, SYNC_GROUP, DESCRIBE_GROUPS = 8, 10, 11, 13, 14, 15
DELETE_TOPICS, DELETE_RECORDS, INIT_PRODUCER, ADD_TO_TRANSACTION, END_TRANSACTION, CREATE_ACLS = 20, 21, 22, 24, 26, 30
DELETE_GROUPS, UNREGISTER_BROKER = 42, 64
EARLIEST, LATEST = -2, -1
TOPIC_RESOURCE, GROUP_RESOURCE = 2, 3
UNKNOWN_TOPIC = 3
GZIP = 1  # in the attributes of a batch
# A leader or coordinator is not ready yet, or the last transaction is still ending.
PASSING_ERRORS = {UNKNOWN_TOPIC, 5, 6, 14, 15, 16, 51, 78}
RETRY_SECONDS = 30
RETRY_PAUSE_SECONDS_MAX = 0.5

THROTTLE, ERROR = ("throttle_ms", "i"), ("error", "h")
PARTITION_ERRORS = ("topics", [("name", TEXT), ("partitions", [("index", "i"), ERROR])])
NAMED_ERRORS = [THROTTLE, ("items", [("name", TEXT), ERROR])]
# The version that this client sends, and the layout of the response.
APIS = {api: (version, RESPONSES[api]) for api, version in {
    PRODUCE: 7, FETCH: 6, LIST_OFFSETS: 2, METADATA: 4, OFFSET_FETCH: 3, CREATE_TOPICS: 2, DESCRIBE_SETTINGS: 1, ADD_PARTITIONS: 0,
    CHANGE_SETTINGS: 0}.items()} | {
    OFFSET_COMMIT: (2, [PARTITION_ERRORS]),
    FIND_COORDINATOR: (1, [THROTTLE, ERROR]),
    JOIN_GROUP: (2, [THROTTLE, ERROR, ("generation", "i"), ("protocol", TEXT), ("leader", TEXT), ("member", TEXT)]),
    LEAVE_GROUP: (0, [ERROR]),
    SYNC_GROUP: (0, [ERROR]),
    DESCRIBE_GROUPS: (0, [("groups", [ERROR, ("name", TEXT), ("state", TEXT), ("type", TEXT), ("protocol", TEXT), (
        "members", [("id", TEXT), ("client", TEXT), ("host", TEXT), ("metadata", BYTES), ("assignment", BYTES)])])]),
    DELETE_TOPICS: (1, NAMED_ERRORS),
    DELETE_RECORDS: (0, [THROTTLE, ("topics", [("name", TEXT), ("partitions", [("index", "i"), ("start", "q"), ERROR])])]),
    INIT_PRODUCER: (0, [THROTTLE, ERROR, ("producer", "q"), ("epoch", "h")]),
    ADD_TO_TRANSACTION: (0, [THROTTLE, PARTITION_ERRORS]),
    END_TRANSACTION: (0, [THROTTLE, ERROR]),
    CREATE_ACLS: (1, [THROTTLE, ("items", [ERROR, ("reason", TEXT)])]),
    DELETE_GROUPS: (0, NAMED_ERRORS),
}
TIMEOUT = int32(60_000)


class Refused(Exception):
    """What was asked cannot be done: a cluster has responded with an error, or the thing is not there."""


def encode_batch(records, age_seconds=60, offset=0, epoch=0, producer=None, codec=0, is_transactional=True):
    """`records` are (key, value). `producer` is (id, epoch, sequence) of a transaction, or else of an idempotent producer."""
    def field(content):
        return varint(-1) if content is None else varint(len(content)) + content

    encoded = [int8(0) + varint(0) + varint(delta) + field(key) + field(value) + varint(0) for delta, (key, value) in enumerate(records)]
    producer_id, producer_epoch, sequence = producer or (-1, -1, -1)
    attributes = codec | (0x10 if producer and is_transactional else 0)
    content = int16(attributes) + int32(len(records) - 1) + 2 * int64(int((time.time() - age_seconds) * 1000))
    content += int64(producer_id) + int16(producer_epoch) + int32(sequence) + int32(len(records))
    content += (gzip.compress if codec == GZIP else bytes)(b"".join(map(field, encoded)))
    return int64(offset) + data(int32(epoch) + int8(2) + crc32c(content).to_bytes(4, "big") + content)


def errors_in(message):
    nested = [item for value in message.values() if isinstance(value, list) for item in value if isinstance(item, dict)]
    return ({message.get("error", 0)} | {error for item in nested for error in errors_in(item)}) - {0}


def one_partition(topic, index, fields=b""):
    return array([string(topic) + array([int32(index) + fields])])


class Client:
    """For any thread. The broker at `address` must coordinate all groups and transactions."""

    def __init__(self, address):
        self.address = address
        self._idle = {}  # connections by address
        self._lock = threading.Lock()

    def close(self):
        for connections in self._idle.values():
            for connection in connections:
                connection.socket.close()
        self._idle = {}

    def call_once(self, api, body, address=None):
        address = address or self.address
        with self._lock:
            idle = self._idle.setdefault(address, [])
            connection = idle.pop() if idle else None
        try:
            connection = connection or WireClient(address, 240)
        except ConnectionError:
            return {"error": 6}
        version, layout = APIS[api]
        if (response := connection.call(request(api, version, body))) is None:
            connection.socket.close()
            return {"error": 6}
        idle.append(connection)
        return Codec(api, version).decode(layout, io.BytesIO(response))

    def call(self, api, body, leader_of=None, seconds=RETRY_SECONDS):
        """Repeats the request for `seconds` after errors that pass. Raises Refused after others."""
        deadline, pause = time.monotonic() + seconds, 0.05
        while True:
            address = self._leader(*leader_of) if leader_of else self.address
            response = self.call_once(api, body, address) if address else {"error": 5}
            if not (errors := errors_in(response)):
                return response
            if errors - PASSING_ERRORS or time.monotonic() >= deadline:
                raise Refused(f"request {api} has got the errors {sorted(errors)}")
            time.sleep(pause)
            pause = min(2 * pause, RETRY_PAUSE_SECONDS_MAX)

    def _metadata(self, topic):
        for _ in range(2):  # an idle connection may have been closed
            if "topics" in (response := self.call_once(METADATA, array([string(topic)]) + int8(0))):
                return response
        raise Refused(f"{self.address} does not respond")

    def _leader(self, topic, index):
        metadata = self._metadata(topic)
        leaders = [partition["leader"] for partition in partitions_of(metadata) if partition["index"] == index]
        if not leaders:
            raise Refused(f"there is no {topic}-{index}")
        return next((f"{broker['host']}:{broker['port']}" for broker in metadata["brokers"] if broker["id"] == leaders[0]), None)

    def partitions(self, topic):
        """Returns 0 if there is no such topic."""
        return len(partitions_of(self._metadata(topic)))

    def _require(self, topic):
        if not self.partitions(topic):
            raise Refused(f"there is no topic {topic}")

    def create_topic(self, topic, partitions, settings, brokers=(1,)):
        """Its replicas are on these brokers, so never on a link. They take turns as leaders."""
        assigned = [{"index": index, "brokers": (brokers * partitions)[index:][:len(brokers)]} for index in range(partitions)]
        topics = [{"name": topic, "partitions": -1, "replicas": -1, "assigned": assigned,
                   "settings": [{"name": name, "value": str(value)} for name, value in settings.items()]}]
        body = {"topics": topics, "timeout_ms": 60_000, "only_checks": False}
        self.call(CREATE_TOPICS, Codec(CREATE_TOPICS, 2).encode(REQUESTS[CREATE_TOPICS], body))
        wait_until(lambda: self.partitions(topic), f"topic {topic}", step=0.02)

    def delete_topic(self, topic):
        """A job may create it again at once. So this waits for an unknown topic only briefly."""
        self._require(topic)
        self.call(DELETE_TOPICS, array([string(topic)]) + TIMEOUT)
        deadline = time.monotonic() + 2
        while self.partitions(topic) and time.monotonic() < deadline:
            time.sleep(0.02)

    def grow_topic(self, topic, partitions):
        """Broker 1 leads the new partitions. Kafka requires that they have as many replicas as the old ones."""
        self._require(topic)
        replicas = sorted(partitions_of(self._metadata(topic))[0]["replicas"])
        added = array([array([int32(broker) for broker in replicas])] * (partitions - self.partitions(topic)))
        self.call(ADD_PARTITIONS, array([string(topic) + int32(partitions) + added]) + TIMEOUT + int8(0))
        wait_until(lambda: self.partitions(topic) == partitions, f"the new partitions of {topic}", step=0.02)

    def settings(self, topic):
        response = self.call(DESCRIBE_SETTINGS, array([int8(TOPIC_RESOURCE) + string(topic) + int32(-1)]) + int8(0))
        return {setting["name"]: setting["value"] for setting in response["topics"][0]["settings"]}

    def change_setting(self, topic, name, value):
        """Returns once the broker has the value. A job may put its own back at once, so this waits only briefly."""
        self._require(topic)
        setting = string(name) + int8(0) + string(str(value))
        self.call(CHANGE_SETTINGS, array([int8(TOPIC_RESOURCE) + string(topic) + array([setting])]) + int8(0))
        deadline = time.monotonic() + 5
        while self.settings(topic)[name] != str(value) and time.monotonic() < deadline:
            time.sleep(0.02)

    def produce(self, topic, index, batch, transaction=None, seconds=RETRY_SECONDS):
        """Returns the offset of the batch."""
        body = (string(transaction) if transaction else int16(-1)) + int16(-1) + TIMEOUT + one_partition(topic, index, data(batch))
        return partitions_of(self.call(PRODUCE, body, (topic, index), seconds))[0]["offset"]

    def offset(self, topic, index, which, is_committed=False):
        response = self.call(LIST_OFFSETS, int32(-1) + int8(is_committed) + one_partition(topic, index, int64(which)), (topic, index))
        return partitions_of(response)[0]["offset"]

    def fetch(self, topic, index, offset):
        """Returns the batches from `offset` on, also those of aborted and open transactions."""
        limit = int32(8 << 20)
        body = int32(-1) + int32(0) + int32(0) + limit + int8(0) + one_partition(topic, index, int64(offset) + int64(-1) + limit)
        return partitions_of(self.call(FETCH, body, (topic, index)))[0]["records"] or b""

    def delete_records(self, topic, index, before):
        self.call(DELETE_RECORDS, one_partition(topic, index, int64(before)) + TIMEOUT, (topic, index))

    def await_coordinator(self, key, is_transaction=False):
        """Kafka creates its internal topic at the first such request."""
        self.call(FIND_COORDINATOR, string(key) + int8(is_transaction))

    def commit(self, group, topic, index, offset):
        self.call(OFFSET_COMMIT, string(group) + int32(-1) + string("") + int64(-1) + one_partition(topic, index, int64(offset) + string("")))

    def committed(self, group):
        response = self.call(OFFSET_FETCH, string(group) + int32(-1))
        return {(topic["name"], partition["index"]): partition["offset"]
                for topic in response["topics"] for partition in topic["partitions"] if partition["offset"] >= 0}

    def delete_group(self, group):
        self.call(DELETE_GROUPS, array([string(group)]))

    def members(self, group):
        return [member["id"] for member in self.call(DESCRIBE_GROUPS, array([string(group)]))["groups"][0]["members"]]

    def join(self, group, topic):
        """Becomes the group's only member for ten minutes, without heartbeats. Returns its id."""
        subscription = int16(0) + array([string(topic)]) + int32(-1)
        joined = self.call(JOIN_GROUP, string(group) + 2 * int32(600_000) + string("") + string("consumer")
                           + array([string("range") + data(subscription)]))
        member = string(joined["member"])
        assignment = int16(0) + array([string(topic) + array([int32(0)])]) + int32(-1)
        self.call(SYNC_GROUP, string(group) + int32(joined["generation"]) + member + array([member + data(assignment)]))
        return joined["member"]

    def remove_member(self, group, member):
        """Has no effect if it has left."""
        self.call_once(LEAVE_GROUP, string(group) + string(member))

    def allow(self, user, resource, name, operation):
        """For all resources whose names begin with `name`; "*": for all."""
        literal, prefixed, allow = 3, 4, 3
        acl = int8(resource) + string(name) + int8(literal if name == "*" else prefixed) + string(f"User:{user}") + string("*")
        self.call(CREATE_ACLS, array([acl + int8(operation) + int8(allow)]))

    def unregister_broker(self, broker):
        no_tags = b"\0"  # after the header, and after the body
        with WireClient(self.address, 240) as connection:
            connection.call(request(UNREGISTER_BROKER, 0, no_tags + int32(broker) + no_tags))


class Transaction:
    """One transaction. It is open until end(), or for ten minutes."""

    def __init__(self, client, name):
        self._client, self._name = client, name
        producer = client.call(INIT_PRODUCER, string(name) + int32(600_000))
        self._producer = (producer["producer"], producer["epoch"])
        self._head = string(name) + int64(producer["producer"]) + int16(producer["epoch"])

    def write(self, topic, index, records):
        """REQUIRES: it has not written to this partition yet."""
        self._client.call(ADD_TO_TRANSACTION, self._head + one_partition(topic, index))
        self._client.produce(topic, index, encode_batch(records, 0, producer=(*self._producer, 0)), self._name)

    def end(self, commits):
        """Returns once the partitions have the markers: only then does the coordinator accept the next producer."""
        self._client.call(END_TRANSACTION, self._head + int8(commits))
        self._client.call(INIT_PRODUCER, string(self._name) + int32(600_000))
