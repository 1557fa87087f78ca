"""A proxy in front of a broker that notes each request, and when its response came."""

import collections
import contextlib
import socket
import struct
import time
from collections.abc import Iterable
from dataclasses import dataclass

from tests.support.tcp_proxy import TcpProxy


@dataclass
class NotedRequest:
    api: int
    client: str
    connection: object  # tells connections apart
    began: float  # by time.time()
    ended: float = float("inf")


class CountingProxy(TcpProxy):
    """For plaintext, and for clients that get a response to each request."""

    def __init__(self, server_port=None):
        self.requests = []
        self._open = {}  # the requests without a response, by the client's socket
        super().__init__(0, server_port)

    def set_buffers(self, size):
        """Applies to new connections, as socket.send.buffer.bytes and socket.receive.buffer.bytes do."""
        for option in (socket.SO_SNDBUF, socket.SO_RCVBUF):
            self._listener.setsockopt(socket.SOL_SOCKET, option, size)

    def _serve(self, pair, delay):
        self._open[pair[0]] = collections.deque()
        super()._serve(pair, delay)

    def _pass_on(self, source, target, _, passes):
        with contextlib.suppress(OSError), source.makefile("rb") as frames:
            while len(size := frames.read(4)) == 4:
                frame = frames.read(int.from_bytes(size, "big"))
                if source in self._open:
                    api, client_bytes = struct.unpack_from(">h6xh", frame)
                    self.requests.append(request := NotedRequest(api, frame[10:10 + client_bytes].decode(), source, time.time()))
                    self._open[source].append(request)
                else:
                    self._open[target].popleft().ended = time.time()
                passes.wait()
                target.sendall(size + frame)
        self._end((source, target))


def round_trips_in_sequence(requests: Iterable[NotedRequest], round_trip_seconds: float) -> int:
    """Returns the length of the longest chain in which each request was sent after the response to the one before had arrived."""
    length, free_from = 0, 0.0
    for request in sorted(requests, key=lambda each: each.ended):
        if request.began >= free_from:
            length, free_from = length + 1, request.ended + round_trip_seconds
    return length
