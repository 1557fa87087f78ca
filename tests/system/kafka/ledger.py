"""A client that notes every record that a broker has confirmed, and finds out later which of them are gone.

It sends each request once, to the broker that the test wants: Kafka's clients would retry, and hide who confirmed."""

import contextlib
import itertools
import struct
import time

from tests.support.api_keys import CREATE_TOPICS, ELECT_LEADERS, FETCH, METADATA, PRODUCE
from tests.support.exchange import errors_in, exchange, one_partition
from tests.support.kafka_wire import WireClient, array, data, int8, int16, int32, int64, request, string
from tests.support.log_files import batches
from tests.support.messages import partitions_of
from tests.support.program_runs import wait_until
from tests.support.record_batches import encode_batch

NO_RESPONSE = (OSError, struct.error)


def call(address, api, version, body):
    with WireClient(address, seconds=30) as connection:
        return exchange(connection, api, body, version)


def one_record(value, producer=None):
    return encode_batch([(None, value)], age_seconds=0, epoch=-1, producer=producer)


class Ledger:
    def __init__(self, bootstrap):
        self.bootstrap = bootstrap
        self.confirmed = {}  # by topic and partition: a list of (offset, value)
        self._numbers = itertools.count()

    def create(self, topic, assignment, **settings):
        """Returns once each partition has a leader, and all replicas in sync."""
        replicas = array([int32(number) + array([int32(broker) for broker in brokers]) for number, brokers in enumerate(assignment)])
        configs = array([string(name.replace("_", ".")) + string(str(value)) for name, value in settings.items()])
        response = call(self.bootstrap, CREATE_TOPICS, 4, array([string(topic) + int32(-1) + int16(-1) + replicas + configs]) + int32(30_000) + b"\0")
        if errors_in(response):
            raise AssertionError(f"{topic} is not created: {response['topics'][0]['reason']}")
        self.wait_for_full_isr(topic)

    def describe(self, topic):
        """Returns for each partition its leader, the leader's address, its replicas and its ISR."""
        response = call(self.bootstrap, METADATA, 1, array([string(topic)]))
        addresses = {broker["id"]: f"{broker['host']}:{broker['port']}" for broker in response["brokers"]}
        return [{"leader": each["leader"], "address": addresses.get(each["leader"]), "replicas": each["replicas"], "isr": sorted(each["isr"])}
                for each in sorted(partitions_of(response), key=lambda each: each["index"])]

    def wait_for_full_isr(self, topic):
        def is_full():
            partitions = self.describe(topic)
            return partitions and all(one["address"] and one["isr"] == sorted(one["replicas"]) for one in partitions)

        wait_until(is_full, lambda: f"all replicas of {topic} in sync: {self.describe(topic)}", 90)

    def elect_preferred(self, topic, partition=0):
        with WireClient(self.bootstrap, seconds=30) as connection:
            connection.call(request(ELECT_LEADERS, 1, int8(0) + one_partition(topic, partition) + int32(30_000)))

    def write(self, topic, partition=0, at=None, size=100, timeout_ms=1000):
        """Sends one record with acks=all to the leader, or to the address `at`. Returns True if it is confirmed."""
        value = f"record {next(self._numbers)} ".encode().ljust(size, b".")
        body = int16(-1) + int16(-1) + int32(timeout_ms) + array([string(topic) + array([int32(partition) + data(one_record(value))])])
        with contextlib.suppress(*NO_RESPONSE):
            if address := at or self.describe(topic)[partition]["address"]:
                [result] = partitions_of(call(address, PRODUCE, 3, body))
                if result["error"] == 0:
                    self.confirmed.setdefault((topic, partition), []).append((result["offset"], value))
                    return True
        return False

    def writable(self, topic, seconds, enough=None):
        """Writes until `enough` partitions, or all, have confirmed a record. Returns how many have within the time."""
        left, end = set(range(count := len(self.describe(topic)))), time.monotonic() + seconds
        while True:
            left = {partition for partition in left if not self.write(topic, partition)}
            if count - len(left) >= (enough or count) or time.monotonic() > end:
                return count - len(left)
            time.sleep(0.1)

    def missing_in(self, log, topic, partition=0):
        """Returns the offsets of the confirmed records that these batches lack, or have another record at."""
        found = {offset: log[at:at + size] for at, offset, size in batches(log)}
        return [offset for offset, value in self.confirmed.get((topic, partition), []) if value not in found.get(offset, b"")]

    def lost(self):
        """Returns the partitions whose leaders lack confirmed records."""
        return {name for name in self.confirmed if self.missing_in(wait_until(lambda name=name: self._read(*name), f"a read of {name}")[0], *name)}

    def _read(self, topic, partition):
        """Returns a list with the log up to the high watermark, which must be one segment. None: it cannot be read now."""
        wanted = array([string(topic) + array([int32(partition) + int64(0) + int32(50 << 20)])])
        with contextlib.suppress(*NO_RESPONSE):
            if address := self.describe(topic)[partition]["address"]:
                [result] = partitions_of(call(address, FETCH, 4, int32(-1) + int32(0) + int32(0) + int32(50 << 20) + int8(0) + wanted))
                if result["error"] == 0:
                    return [result["records"] or b""]
        return None
