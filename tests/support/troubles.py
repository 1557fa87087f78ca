"""Rules for a Proxy. Each function returns those for one way in which a cluster can behave."""

import itertools
import time
from collections.abc import Callable

from tests.support.api_keys import FETCH, LIST_OFFSETS, METADATA, OFFSET_FOR_LEADER_EPOCH, PRODUCE, SASL_AUTHENTICATE, SASL_HANDSHAKE
from tests.support.letter_logs import batch, last_epoch, letters_of, old_message, split
from tests.support.messages import Message, partitions_of
from tests.support.proxy import Call, Rules

UNKNOWN_SERVER_ERROR, OFFSET_OUT_OF_RANGE, UNKNOWN_TOPIC, LEADER_NOT_AVAILABLE, NOT_LEADER = -1, 1, 3, 5, 6
COORDINATOR_LOADS = 14
TOPIC_AUTHORIZATION_FAILED, CLUSTER_AUTHORIZATION_FAILED, POLICY_VIOLATION, SASL_AUTHENTICATION_FAILED = 29, 31, 44, 58
READS = (FETCH, LIST_OFFSETS, OFFSET_FOR_LEADER_EPOCH)
NO_DATA = {"offset": -1, "epoch": -1, "time": -1, "high_watermark": -1, "last_stable": -1, "log_start": -1, "records": b""}
REPLICA = 77  # a broker id


def change_partitions(api: int, changes: Callable[[Message], Message]) -> Rules:
    def rule(call: Call) -> Message:
        response = call.forward()
        for partition in partitions_of(response):
            partition |= changes(partition)
        return response

    return {api: rule}


def for_requests(count: int, rules: Rules, on_end: Callable[[], None] = lambda: None) -> Rules:
    """Applies the rules to `count` requests. So the trouble ends by itself, however slow the test's own thread is."""
    numbers = itertools.count(1)

    def rule(call: Call) -> Message:
        if next(numbers) <= count:
            return rules[call.api](call)
        on_end()
        return call.forward()

    return dict.fromkeys(rules, rule)


def refuse(error: int, *apis: int) -> Rules:
    return {api: change_partitions(api, lambda _: NO_DATA | {"error": error})[api] for api in apis}


def refuse_writes(error: int) -> Rules:
    def rule(call: Call) -> Message:
        for partition in partitions_of(call.request):
            partition |= NO_DATA | {"error": error}
        return {"topics": call.request["topics"], "throttle_ms": 0}

    return {PRODUCE: rule}


def hide_topics(error: int) -> Rules:
    """The list of all topics is empty, and a request that names a topic gets the error."""
    def rule(call: Call) -> Message:
        response = call.forward()
        named = response["topics"] if call.request["topics"] else []
        assert not (named and call.request["creates"]), "this request would create the topic"
        return response | {"topics": [topic | {"error": error, "id": bytes(16), "partitions": []} for topic in named]}

    return {METADATA: rule} | refuse(error, *READS)


def have_no_leader() -> Rules:
    return change_partitions(METADATA, lambda _: {"error": LEADER_NOT_AVAILABLE, "leader": -1}) | refuse(NOT_LEADER, *READS)


def hold_high_watermark(end: int) -> Rules:
    def below_end(partition: Message) -> Message:
        records = b"".join(one for offset, one in split(partition["records"] or b"") if offset < end)
        return {"high_watermark": end, "last_stable": end, "records": records}

    return change_partitions(FETCH, below_end) | change_partitions(LIST_OFFSETS, lambda partition: {"offset": min(partition["offset"], end)})


def use_old_format(magic: int, end: int) -> Rules:
    """The records below `end` have this message format. Those at odd offsets are compressed."""
    def convert(offset: int, one: bytes) -> bytes:
        return old_message(offset, letters_of(one), magic, is_compressed=offset % 2 == 1) if offset < end else one

    return change_partitions(FETCH, lambda partition: {"records": b"".join(itertools.starmap(convert, split(partition["records"] or b"")))})


def rebuild_batches() -> Rules:
    """Each response has one batch, from the fetch offset on."""
    def join(partition: Message) -> Message:
        records = partition["records"]
        return {"records": batch(next(split(records))[0], letters_of(records), last_epoch(records))} if records else {}

    return change_partitions(FETCH, join)


def enforce_quota() -> Rules:
    """As since Kafka 2.0, the response to a client above its quota is empty."""
    return {FETCH: lambda call: call.forward() | {"throttle_ms": 3000, "topics": []}}


def withhold_records(above_bytes: int = 0) -> Rules:
    """As with tiered storage, a fetch for more than `above_bytes` gets no records, no error and no throttle time."""
    def rule(call: Call) -> Message:
        response = call.forward()
        asked = min(call.request["bytes_max"], sum(partition["bytes_max"] for partition in partitions_of(call.request)))
        for partition in partitions_of(response):
            if asked > above_bytes and partition["records"]:
                partition["records"] = b""
                time.sleep(0.1)  # Kafka waits too
        return response

    return {FETCH: rule}


def compact_away(offsets: range) -> Rules:
    def without(partition: Message) -> Message:
        return {"records": b"".join(one for offset, one in split(partition["records"] or b"") if offset not in offsets)}

    return change_partitions(FETCH, without)


def need_time_to_read() -> Rules:
    """As Tansu does, it leaves all partitions out of its response to a fetch that may not wait."""
    return {FETCH: lambda call: call.forward() | ({} if call.request["wait_ms"] else {"topics": []})}


def list_replica(port: int) -> Rules:
    def rule(call: Call) -> Message:
        response = call.forward()
        response["brokers"].append({"id": REPLICA, "host": "127.0.0.1", "port": port, "rack": "near"})
        for partition in partitions_of(response):
            partition["replicas"].append(REPLICA)
            partition["isr"].append(REPLICA)
        return response

    return {METADATA: rule}


def act_as_replica(port: int) -> Rules:
    return list_replica(port) | refuse(NOT_LEADER, LIST_OFFSETS, OFFSET_FOR_LEADER_EPOCH)


def prefer_replica() -> Rules:
    redirect = change_partitions(FETCH, lambda _: {"read_replica": REPLICA, "records": b""})[FETCH]
    return {FETCH: lambda call: redirect(call) if call.request["rack"] else call.forward()}


def check_logins(objection: Callable[[bytes], str | None]) -> Rules:
    """`objection` gets the client's token, and returns why it is refused."""
    def authenticate(call: Call) -> Message:
        reason = objection(call.request["token"])
        token = b"{}" if call.request["token"].startswith(b"{") else b""  # Amazon MSK exchanges JSON
        return {"error": SASL_AUTHENTICATION_FAILED if reason else 0, "reason": reason, "token": token, "lifetime_ms": 0}

    return {SASL_HANDSHAKE: lambda call: {"error": 0, "mechanisms": [call.request["mechanism"]]}, SASL_AUTHENTICATE: authenticate}


def require_password(password: str) -> Rules:
    return check_logins(lambda token: None if token.endswith(b"\0" + password.encode()) else "Invalid username or password")


def limit_connects() -> Rules:
    """Refuses three of the first five logins, as Amazon MSK does when they come too fast."""
    numbers = itertools.count()
    return check_logins(lambda _: "[1]: Too many connects" if next(numbers) in (0, 2, 4) else None)
