"""Makes a proxy behave like a hosted cluster, as far as its vendor describes that. None was compared with the service itself."""

import contextlib
import http.server
import itertools
import json
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any

from tests.support.api_keys import (
    ALTER_CONFIGS,
    CREATE_TOPICS,
    DESCRIBE_CONFIGS,
    FETCH,
    INCREMENTAL_ALTER_CONFIGS,
    INIT_PRODUCER_ID,
    LIST_GROUPS,
    OFFSET_FETCH,
    PRODUCE,
)
from tests.support.kafka_wire import crc32c
from tests.support.letter_logs import split
from tests.support.messages import Message, partitions_of
from tests.support.proxy import Call, Proxy, Rules
from tests.support.troubles import POLICY_VIOLATION, change_partitions, check_logins, rebuild_batches, refuse, refuse_writes
from tests.system.hosted.services import NO_CODEC, WARPSTREAM, Service

INVALID_CONFIG, INVALID_REQUEST, UNSUPPORTED_FOR_MESSAGE_FORMAT, UNSUPPORTED_COMPRESSION_TYPE = 40, 42, 43, 76
GROUP_ID_NOT_FOUND, THROTTLING_QUOTA_EXCEEDED = 69, 89
CRC_END, PRODUCER_AT, PRODUCER_BYTES = 21, 43, 14  # in a batch
ATTRIBUTES_AT = 22  # the low byte, in a batch
DEFAULT = 5  # where a setting's value comes from
WRITES_SETTINGS = (CREATE_TOPICS, INCREMENTAL_ALTER_CONFIGS, ALTER_CONFIGS)

Objection = Callable[[str, Message], str | None]  # gets a topic's name and one setting, and returns why it is refused
Refusal = tuple[int, str] | None  # an error code and its reason


def refuse_topics(call: Call, judge: Callable[[Message], Refusal]) -> Message:
    """Forwards the other topics of the request."""
    judged = [(topic, judge(topic)) for topic in call.request["topics"]]
    response = call.forward_changed(topics=[topic for topic, refusal in judged if not refusal])
    refused = [{"name": topic["name"], "type": 2, "error": refusal[0], "reason": refusal[1]} for topic, refusal in judged if refusal]
    return response | {"topics": response["topics"] + refused}


def refuse_settings(objection: Objection) -> Rules:
    """One refused setting fails its topic."""
    def judge(topic: Message) -> Refusal:
        return next(((POLICY_VIOLATION, reason) for setting in topic["settings"] if (reason := objection(topic["name"], setting))), None)

    return dict.fromkeys(WRITES_SETTINGS, lambda call: refuse_topics(call, judge))


def without_producer(batch: bytes) -> bytes:
    checked = batch[CRC_END:PRODUCER_AT] + b"\xff" * PRODUCER_BYTES + batch[PRODUCER_AT + PRODUCER_BYTES:]
    return batch[:CRC_END - 4] + crc32c(checked).to_bytes(4, "big") + checked


class StandIn:
    """Gives a cluster of two_leaders.py the traits of a service, except its broker settings and its own topics."""

    def __init__(self, cluster: Any, service: Service, throttled_writes: range = range(0)) -> None:
        self.closed = self.throttled = 0  # Produce requests
        self.codecs: set[int] = set()  # of the batches that it has taken
        self.changed: list[str] = []  # the names of the settings that clients have sent for existing topics
        self._cluster, self._service, self._throttled_writes, self._numbers = cluster, service, throttled_writes, itertools.count()

        rules: Rules = {PRODUCE: self._write, DESCRIBE_CONFIGS: self._describe, **dict.fromkeys(WRITES_SETTINGS, self._configure)}
        if service.fetch_bytes_max or not service.shows_producers:
            rules[FETCH] = self._fetch
        if not service.lists_idle_groups:
            rules[LIST_GROUPS] = lambda call: call.forward() | {"groups": []}  # no consumer runs in these tests
        if not service.has_idempotence:
            rules[INIT_PRODUCER_ID] = lambda _: {"throttle_ms": 0, "error": INVALID_REQUEST, "producer": -1, "epoch": -1}
        cluster.proxy.lacks, cluster.proxy.versions, cluster.proxy.rules = set(service.lacks), {INIT_PRODUCER_ID: 1, **service.versions}, rules

    def _write(self, call: Call) -> Message:
        service = self._service
        if service.request_bytes_max and call.request_bytes > service.request_bytes_max:
            self.closed += 1
            raise ConnectionResetError
        codecs = {partition["records"][ATTRIBUTES_AT] & 7 for partition in partitions_of(call.request)}
        if service.codecs and not codecs <= service.codecs:
            return refuse_writes(UNSUPPORTED_FOR_MESSAGE_FORMAT if service.codecs == {NO_CODEC} else UNSUPPORTED_COMPRESSION_TYPE)[PRODUCE](call)
        if next(self._numbers) in self._throttled_writes:
            self.throttled += 1
            return refuse_writes(POLICY_VIOLATION)[PRODUCE](call)

        self.codecs |= codecs
        return change_partitions(PRODUCE, lambda _: {} if service.shows_append_time else {"time": -1})[PRODUCE](call)

    def _fetch(self, call: Call) -> Message:
        if self._service.fetch_bytes_max and call.request["bytes_max"] > self._service.fetch_bytes_max:
            return refuse(INVALID_REQUEST, FETCH)[FETCH](call)
        response = call.forward()
        if not self._service.shows_producers:
            for partition in partitions_of(response):
                partition["records"] = b"".join(without_producer(batch) for _, batch in split(partition["records"] or b""))
        return response

    def _describe(self, call: Call) -> Message:
        response = call.forward()
        for topic in response["topics"]:
            topic["settings"] = [setting for setting in topic["settings"] if setting["name"] not in self._service.ignores]
            for setting in topic["settings"]:
                if setting["name"] in self._service.shown_defaults and setting["source"] == DEFAULT:
                    setting |= {"value": self._service.shown_defaults[setting["name"]], "synonyms": []}
        return response

    def _configure(self, call: Call) -> Message:
        for topic in call.request["topics"]:
            if call.api != CREATE_TOPICS:
                self.changed += [setting["name"] for setting in topic["settings"]]
            topic["settings"] = [setting for setting in topic["settings"] if setting["name"] not in self._service.ignores]
        return refuse_topics(call, lambda topic: self._judge(topic, is_new=call.api == CREATE_TOPICS))

    def _judge(self, topic: Message, is_new: bool) -> Refusal:
        service, settings = self._service, {setting["name"]: setting["value"] for setting in topic["settings"]}
        for name, value in settings.items():
            if not service.takes(name, value):
                return (POLICY_VIOLATION, f"{name} may not be {value} here") if service.takes_only is None else (INVALID_CONFIG, "not allowed")

        compacts = "compact" in (settings.get("cleanup.policy") or "")
        if not is_new and service.fixes_compaction and "cleanup.policy" in settings and compacts != self._is_compacted(topic["name"]):
            return INVALID_CONFIG, "cleanup.policy cannot be changed"
        if is_new and compacts and service.compacted_partitions_max is not None:
            used = sum(len(partitions) for name, partitions in self._cluster.topics().items() if self._is_compacted(name))
            if used + topic["partitions"] > service.compacted_partitions_max:
                return INVALID_REQUEST, "the quota of compacted partitions is used up"
        return None

    def _is_compacted(self, topic: str) -> bool:
        return "compact" in self._cluster.all_settings(topic)["cleanup.policy"]


def act_as_warpstream_source(proxy: Proxy) -> None:
    """Its records must be those of support/letter_logs.py."""
    proxy.lacks = set(WARPSTREAM.lacks)
    proxy.rules = rebuild_batches()


def act_as_msk(proxy: Proxy) -> list[float]:
    """Takes four logins a second, as the smallest brokers do, and refuses the very first too. Returns the times of the refusals."""
    logins: list[float] = []
    refusals: list[float] = []

    def objection(_: bytes) -> str | None:
        now = time.monotonic()
        if not refusals or sum(now - then < 1 for then in logins) >= 4:
            refusals.append(now)
            return "[1]: Too many connects"
        logins.append(now)
        return None

    proxy.rules = check_logins(objection)
    return refusals


def act_as_kfake(proxy: Proxy) -> None:
    """franz-go's kfake sends an error for a group without offsets."""
    def checked(group: Message) -> Message:
        return group if group["topics"] else group | {"error": GROUP_ID_NOT_FOUND}

    def fetch(call: Call) -> Message:
        response = call.forward()
        return response | {"groups": list(map(checked, response["groups"]))} if "groups" in response else checked(response)

    proxy.rules = {OFFSET_FETCH: fetch}


def act_as_tansu(proxy: Proxy) -> None:
    """Ignores validate_only."""
    proxy.rules = {CREATE_TOPICS: lambda call: call.forward_changed(only_checks=False)}


class MutationQuota:
    """Kafka's controller_mutation_rate: a topic passes unless the client is in debt, and a check costs as much as a creation."""

    def __init__(self, proxy: Proxy, partitions_per_second: int) -> None:
        self.checked = self.created = 0  # partitions
        self.early_creations = 0  # requests before the end of the throttle time
        self._rate, self._paid_at, self._throttled_until = partitions_per_second, 0.0, 0.0
        proxy.rules = {CREATE_TOPICS: self._create}

    def _create(self, call: Call) -> Message:
        now, passed, refused = time.monotonic(), [], []
        self.early_creations += now < self._throttled_until and not call.request["only_checks"]
        for topic in call.request["topics"]:
            if now < self._paid_at:
                refused.append({"name": topic["name"], "error": THROTTLING_QUOTA_EXCEEDED, "reason": None})
                self._throttled_until = self._paid_at
                continue
            passed.append(topic)
            partitions = max(topic["partitions"], len(topic["assigned"]))
            self._paid_at = max(self._paid_at, now - 0.5) + partitions / self._rate  # half a second's worth is free
            if call.request["only_checks"]:
                self.checked += partitions
            else:
                self.created += partitions
        response = call.forward_changed(topics=passed)
        return {"throttle_ms": int((self._paid_at - now) * 1000) + 1 if refused else 0, "topics": response["topics"] + refused}


@contextlib.contextmanager
def token_server(proxy: Proxy, field: str) -> Iterator[int]:
    """Serves a token in this field of its response, and makes the proxy ask for that token. Yields its port."""
    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            self.rfile.read(int(self.headers["Content-Length"]))
            body = json.dumps({field: "letmein", "token_type": "Bearer", "expires_in": 3599.5}).encode()
            self.send_response(200)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        def log_message(self, *_: object) -> None:
            pass

    proxy.rules = check_logins(lambda token: None if b"auth=Bearer letmein\1" in token else "unknown token")
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        try:
            yield server.server_port
        finally:
            server.shutdown()
