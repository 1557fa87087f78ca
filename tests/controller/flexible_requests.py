"""Flexible requests about the partition t-0."""

from tests.support.api_keys import ALTER_PARTITION_REASSIGNMENTS
from tests.support.kafka_wire import int32, request
from tests.support.messages import unsigned

NO_TAGS = NULL = b"\0"


def for_the_partition(fields):
    """Returns the end of a request."""
    return unsigned(2) + unsigned(2) + b"t" + unsigned(2) + int32(0) + fields + 3 * NO_TAGS


def reassignment(replicas):
    order = unsigned(len(replicas) + 1) + b"".join(map(int32, replicas))
    return request(ALTER_PARTITION_REASSIGNMENTS, 0, NO_TAGS + int32(30_000) + for_the_partition(order))
