"""A proxy in front of `slipstream lead` that makes it look like another release of Kafka, and changes its responses."""

import io
import socket
import struct
import traceback
from collections.abc import Callable

from tests.support.api_keys import API_VERSIONS, FETCH, SASL_AUTHENTICATE, SASL_HANDSHAKE
from tests.support.kafka_wire import array, data, int16
from tests.support.messages import REQUESTS, RESPONSES, VERSIONS_MAX, Codec, Message
from tests.support.ports import free_port_range
from tests.support.tcp_proxy import TcpProxy, shut_down

UNSUPPORTED_VERSION = 35
# The highest version of each request that a release has. The position is the API key.
RELEASES = {
    "0.10": [2, 3, 1, 2, 0, 0, 3, 1, 2, 2, 0, 1, 0, 0, 0, 0, 0, 0, 0, 1, 0],
    "1.1": [5, 7, 2, 5, 1, 0, 4, 1, 3, 3, 1, 2, 1, 1, 1, 1, 1, 1, 1, 2, 1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0],
    "2.4": [8, 11, 5, 9, 4, 2, 6, 3, 8, 6, 3, 6, 4, 4, 4, 5, 3, 1, 3, 5, 4, 1, 2, 3, 1, 1, 1, 0, 2, 1, 1, 1, 2, 1, 1, 1, 1, 1],
}


def read_frame(peer: socket.socket) -> bytes:
    def read(size: int) -> bytes:
        content = b""
        while len(content) < size:
            if not (part := peer.recv(size - len(content))):
                raise ConnectionError("closed")
            content += part
        return content

    return read(int.from_bytes(read(4), "big"))


class Call:
    """One request on its way to the broker. `request` is empty if messages.py has no layout for it."""

    def __init__(self, frame: bytes, broker: socket.socket) -> None:
        self.api, version, self._number, name_bytes = struct.unpack_from(">hh4sh", frame)
        self._frame, self._broker, self._codec = frame, broker, Codec(self.api, version)
        self.request_bytes = len(frame)
        self.connection: object = broker  # the same for all requests of one connection
        self._header = frame[:10 + max(name_bytes, 0) + self._codec.is_flexible]
        self._response_header = self._number + bytes(self._codec.is_flexible and self.api != API_VERSIONS)
        self.request = self._codec.decode(REQUESTS[self.api], io.BytesIO(frame[len(self._header):])) if self.api in REQUESTS else {}

    def forward(self) -> Message:
        """Returns the broker's response. A fetch loses its session, so that each response has all partitions."""
        if self.api == FETCH:
            session = {"session_epoch": -1} if self.request.get("session_epoch", 0) <= 0 else {"session": -1}
            self._frame = self._header + self._codec.encode(REQUESTS[FETCH], self.request | session)
        self._broker.sendall(data(self._frame))
        return self._codec.decode(RESPONSES[self.api], io.BytesIO(read_frame(self._broker)[len(self._response_header):]))

    def forward_changed(self, **fields: object) -> Message:
        """Forwards the request with other values in these fields."""
        self._frame = self._header + self._codec.encode(REQUESTS[self.api], self.request | fields)
        return self.forward()

    def frame_of(self, response: Message) -> bytes:
        return self._response_header + self._codec.encode(RESPONSES[self.api], response)


Rules = dict[int, Callable[[Call], Message]]  # by API key


class Proxy(TcpProxy):
    """Requests without a rule pass unchanged and at once. Other threads may assign `release` and `rules` at any time."""

    def __init__(self) -> None:
        self.release: str | None = None  # of RELEASES; None: one with topic ids
        self.lacks: set[int] = set()  # API keys that new connections are not offered
        self.versions: dict[int, int] = {}  # the highest that they are offered, by API key
        self.rules: Rules = {}
        self.mistakes: list[str] = []  # exceptions of rules
        super().__init__(free_port_range(1))

    def _serve(self, pair: tuple[socket.socket, socket.socket], _delay: float) -> None:
        client, broker = pair
        try:
            while True:
                client.sendall(data(self._respond(read_frame(client), broker)))
        except OSError:
            pass  # one side has closed the connection
        except Exception:
            self.mistakes.append(traceback.format_exc())

    def _end(self, pair: tuple[socket.socket, socket.socket]) -> None:
        """Ends only the client's side, so a request that a rule holds can still reach the broker."""
        shut_down(pair[0])

    def _respond(self, frame: bytes, broker: socket.socket) -> bytes:
        api, version, number = struct.unpack_from(">hh4s", frame)
        if api == API_VERSIONS and version > (highest := self._highest_version(api, version)):
            return number + int16(UNSUPPORTED_VERSION) + array([int16(api) + int16(0) + int16(highest)])
        if rule := self._limit_versions if api == API_VERSIONS else self.rules.get(api):
            call = Call(frame, broker)
            return call.frame_of(rule(call))
        broker.sendall(data(frame))
        return read_frame(broker)

    def _limit_versions(self, call: Call) -> Message:
        response = call.forward()
        offered = {api["key"]: api["max"] for api in response["apis"]} | {SASL_HANDSHAKE: 1, SASL_AUTHENTICATE: 1}
        apis = [{"key": key, "min": 0, "max": self._highest_version(key, version)} for key, version in offered.items()]
        return response | {"apis": [api for api in apis if api["max"] >= 0]}

    def _highest_version(self, api: int, offered: int) -> int:
        """Returns -1 if the release lacks the request."""
        if api in self.lacks:
            return -1
        if release := self.release:
            offered = min(offered, dict(enumerate(RELEASES[release])).get(api, -1))
        return min(offered, self.versions.get(api, offered), VERSIONS_MAX.get(api, offered))
