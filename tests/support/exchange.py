"""Sends one request and decodes its response. The versions are old ones, which `lead` and Kafka 2.4 to 4 all have."""

import io

from tests.support import api_keys
from tests.support.kafka_wire import WireClient, array, int32, request, string
from tests.support.messages import BYTES, RESPONSES, TEXT, Codec, Layout, Message

THROTTLE, ERROR = ("throttle_ms", "i"), ("error", "h")
PARTITION_ERRORS = ("topics", [("name", TEXT), ("partitions", [("index", "i"), ERROR])])
NAMED_ERRORS: Layout = [THROTTLE, ("items", [("name", TEXT), ERROR])]
# The version that is sent, and the layout of the response. None: messages.py has it.
APIS: dict[int, tuple[int, Layout | None]] = {
    api_keys.PRODUCE: (7, None),
    api_keys.FETCH: (6, None),
    api_keys.LIST_OFFSETS: (2, None),
    api_keys.METADATA: (4, None),
    api_keys.OFFSET_FETCH: (3, None),
    api_keys.LIST_GROUPS: (0, None),
    api_keys.CREATE_TOPICS: (2, None),
    api_keys.DESCRIBE_CONFIGS: (1, None),
    api_keys.CREATE_PARTITIONS: (0, None),
    api_keys.INCREMENTAL_ALTER_CONFIGS: (0, None),
    api_keys.OFFSET_COMMIT: (2, [PARTITION_ERRORS]),
    api_keys.FIND_COORDINATOR: (1, [THROTTLE, ERROR]),
    api_keys.JOIN_GROUP: (2, [THROTTLE, ERROR, ("generation", "i"), ("protocol", TEXT), ("leader", TEXT), ("member", TEXT),
                              ("members", [("id", TEXT), ("metadata", BYTES)])]),
    api_keys.LEAVE_GROUP: (0, [ERROR]),
    api_keys.SYNC_GROUP: (0, [ERROR, ("assignment", BYTES)]),
    api_keys.DESCRIBE_GROUPS: (0, [("groups", [ERROR, ("name", TEXT), ("state", TEXT), ("type", TEXT), ("protocol", TEXT), (
        "members", [("id", TEXT), ("client", TEXT), ("host", TEXT), ("metadata", BYTES), ("assignment", BYTES)])])]),
    api_keys.DELETE_TOPICS: (1, NAMED_ERRORS),
    api_keys.DELETE_RECORDS: (0, [THROTTLE, ("topics", [("name", TEXT), ("partitions", [("index", "i"), ("start", "q"), ERROR])])]),
    api_keys.INIT_PRODUCER_ID: (0, None),
    api_keys.ADD_PARTITIONS_TO_TXN: (0, [THROTTLE, PARTITION_ERRORS]),
    api_keys.END_TXN: (0, [THROTTLE, ERROR]),
    api_keys.CREATE_ACLS: (1, [THROTTLE, ("items", [ERROR, ("reason", TEXT)])]),
    api_keys.DELETE_GROUPS: (0, NAMED_ERRORS),
}


def one_partition(topic: str, index: int, fields: bytes = b"") -> bytes:
    return array([string(topic) + array([int32(index) + fields])])


def exchange(connection: WireClient, api: int, body: bytes, version: int | None = None) -> Message:
    """Returns the response, also one with error codes. Raises ConnectionResetError if the broker closes the connection."""
    usual_version, layout = APIS[api]
    version = usual_version if version is None else version
    response = connection.call(request(api, version, body))
    if response is None:
        raise ConnectionResetError(f"the broker closed the connection at a request with API key {api}")
    return Codec(api, version).decode(layout or RESPONSES[api], io.BytesIO(response))


def errors_in(message: Message) -> set[int]:
    nested = [item for value in message.values() if isinstance(value, list) for item in value if isinstance(item, dict)]
    return ({message.get("error", 0)} | {error for item in nested for error in errors_in(item)}) - {0}
