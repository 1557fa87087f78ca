"""Makes a proxy behave like a hosted cluster, as far as its vendor describes that. None was compared with the service itself."""

import contextlib
import http.server
import itertools
import json
import threading
import time
from collections.abc import Callable, Iterator

from tests.support.api_keys import (
    ALTER_CONFIGS,
    CREATE_TOPICS,
    DESCRIBE_CONFIGS,
    DESCRIBE_LOG_DIRS,
    INCREMENTAL_ALTER_CONFIGS,
    OFFSET_FETCH,
    OFFSET_FOR_LEADER_EPOCH,
    PRODUCE,
)
from tests.support.messages import Message, partitions_of
from tests.support.proxy import Call, Proxy, Rules
from tests.support.troubles import POLICY_VIOLATION, check_logins, rebuild_batches, refuse_writes

INVALID_CONFIG, UNSUPPORTED_FOR_MESSAGE_FORMAT, UNSUPPORTED_COMPRESSION_TYPE = 40, 43, 76
GROUP_ID_NOT_FOUND, THROTTLING_QUOTA_EXCEEDED = 69, 89
NO_CODEC, GZIP = 0, 1
ATTRIBUTES_AT = 22  # the low byte, in a batch
DEFAULT = 5  # where a setting's value comes from
HUB_REQUEST_BYTES_MAX = 1_046_528
WRITES_SETTINGS = (CREATE_TOPICS, INCREMENTAL_ALTER_CONFIGS, ALTER_CONFIGS)

Objection = Callable[[str, Message], str | None]  # gets a topic's name and one setting, and returns why it is refused


def refuse_settings(objection: Objection, error: int = POLICY_VIOLATION, apis: tuple[int, ...] = WRITES_SETTINGS) -> Rules:
    """One refused setting fails its topic. The other topics of the request pass."""
    def rule(call: Call) -> Message:
        passed, refused = [], []
        for topic in call.request["topics"]:
            reason = next(filter(None, (objection(topic["name"], setting) for setting in topic["settings"])), None)
            if reason:
                refused.append({"name": topic["name"], "type": 2, "error": error, "reason": reason})
            else:
                passed.append(topic)
        response = call.forward_changed(topics=passed)
        return response | {"topics": response["topics"] + refused}

    return dict.fromkeys(apis, rule)


def fix_cleanup_policy(policy_of: Callable[[str], str]) -> Rules:
    """Refuses another cleanup.policy than the one that a topic was created with."""
    def objection(topic: str, setting: Message) -> str | None:
        return "cleanup.policy cannot be changed" if setting["name"] == "cleanup.policy" and setting["value"] != policy_of(topic) else None

    return refuse_settings(objection, INVALID_CONFIG, (INCREMENTAL_ALTER_CONFIGS, ALTER_CONFIGS))


class EventHubs:
    """The attributes count what it has done to writers. Its broker needs message.timestamp.type=LogAppendTime."""

    def __init__(self, proxy: Proxy, is_premium: bool = False, throttled_writes: range = range(0)) -> None:
        self.closed = self.throttled = 0
        self.codecs: set[int] = set()  # of the batches that it has taken
        self._is_premium, self._throttled_writes, self._numbers = is_premium, throttled_writes, itertools.count()
        proxy.lacks = {INCREMENTAL_ALTER_CONFIGS, OFFSET_FOR_LEADER_EPOCH, DESCRIBE_LOG_DIRS}
        proxy.rules = {PRODUCE: self._write}

    def _write(self, call: Call) -> Message:
        if call.request_bytes > HUB_REQUEST_BYTES_MAX:
            self.closed += 1
            raise ConnectionResetError
        codecs = {partition["records"][ATTRIBUTES_AT] & 7 for partition in partitions_of(call.request)}
        if not codecs <= ({NO_CODEC, GZIP} if self._is_premium else {NO_CODEC}):
            return refuse_writes(UNSUPPORTED_COMPRESSION_TYPE if self._is_premium else UNSUPPORTED_FOR_MESSAGE_FORMAT)[PRODUCE](call)
        if next(self._numbers) in self._throttled_writes:
            self.throttled += 1
            return refuse_writes(POLICY_VIOLATION)[PRODUCE](call)
        self.codecs |= codecs
        return call.forward()


def act_as_warpstream(proxy: Proxy, policy_of: Callable[[str], str]) -> None:
    proxy.lacks = {INCREMENTAL_ALTER_CONFIGS, OFFSET_FOR_LEADER_EPOCH, DESCRIBE_LOG_DIRS}
    proxy.rules = fix_cleanup_policy(policy_of)


def act_as_warpstream_source(proxy: Proxy) -> None:
    """Its records must be those of support/letter_logs.py."""
    proxy.lacks = {INCREMENTAL_ALTER_CONFIGS, OFFSET_FOR_LEADER_EPOCH, DESCRIBE_LOG_DIRS}
    proxy.rules = rebuild_batches()


def act_as_msk_serverless(proxy: Proxy, policy_of: Callable[[str], str]) -> None:
    allowed = {"cleanup.policy", "compression.type", "max.message.bytes", "message.timestamp.type", "retention.bytes", "retention.ms"}
    creation = refuse_settings(lambda _, setting: None if setting["name"] in allowed else "not allowed", INVALID_CONFIG, (CREATE_TOPICS,))
    changes = refuse_settings(lambda topic, setting: "not allowed" if setting["name"] not in allowed or (
        setting["name"] == "cleanup.policy" and setting["value"] != policy_of(topic)) else None, INVALID_CONFIG)
    proxy.lacks = {DESCRIBE_LOG_DIRS}
    proxy.rules = changes | creation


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


def act_as_redpanda(proxy: Proxy) -> list[str]:
    """Keeps tombstones for ever, and never shows segment.index.bytes. As `lead` does, it calls the brokers' values defaults.
    Returns the names of the settings that clients change."""
    changed: list[str] = []

    def describe(call: Call) -> Message:
        response = call.forward()
        for topic in response["topics"]:
            topic["settings"] = [setting for setting in topic["settings"] if setting["name"] != "segment.index.bytes"]
            for setting in topic["settings"]:
                if setting["name"] == "delete.retention.ms" and setting["source"] == DEFAULT:
                    setting |= {"value": "-1", "synonyms": []}
        return response

    def change(call: Call) -> Message:
        changed.extend(setting["name"] for topic in call.request["topics"] for setting in topic["settings"])
        return call.forward()

    proxy.rules = {DESCRIBE_CONFIGS: describe, INCREMENTAL_ALTER_CONFIGS: change}
    return changed


def act_as_confluent_cloud(proxy: Proxy) -> None:
    def objection(_: str, setting: Message) -> str | None:
        name, value = setting["name"], setting["value"]
        is_refused = name == "flush.ms" or (name == "segment.ms" and int(value) < 600_000) or (name == "max.message.bytes" and int(value) > 8 << 20)
        return f"{name} may not be {value} here" if is_refused else None

    proxy.lacks = {DESCRIBE_LOG_DIRS}
    proxy.rules = refuse_settings(objection)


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
