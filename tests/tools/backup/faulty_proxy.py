"""An HTTP proxy in front of an S3Server that fails as object stores and networks do."""

import collections
import contextlib
import http.client
import http.server
import pathlib
import random
import socket
import ssl
import threading

from tests.tools.backup.s3_server import S3Server, authorization

FAULTS = ("slow_down", "internal_error", "lost_response", "short_body")


class FaultyProxy:
    """Listens from its construction until close(), or the end of a `with` block. A test may change `rates` and `strips_condition` at any time.

    rates             for each fault, the share of requests that meet it; together at most 1
      slow_down         responds 503 SlowDown; the server sees no request
      internal_error    responds 500; the server sees no request
      lost_response     the server carries out the request, and the client's connection is closed
      short_body        the connection is closed in the middle of the response's body, if there is one
    strips_condition  removes If-None-Match, as a store that ignores it
    certificates      a folder from make_certificates: the proxy then speaks TLS
    counts            what it did: each fault, "requests", "connections", "stripped_condition" and "server_down"
    """

    def __init__(self, server: S3Server, seed: int = 1, strips_condition: bool = False, certificates: pathlib.Path | None = None,
                 **rates: float) -> None:
        assert set(rates) <= set(FAULTS), rates
        self.server = server
        self.rates = dict.fromkeys(FAULTS, 0.0) | rates
        self.strips_condition = strips_condition
        self.counts: collections.Counter[str] = collections.Counter()
        self._random = random.Random(seed)
        self._lock = threading.Lock()
        self._clients: set[socket.socket] = set()
        self._listener = _Listener(self)
        if certificates:
            tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            tls.load_cert_chain(certificates / "server.pem", certificates / "server.key")
            self._listener.socket = tls.wrap_socket(self._listener.socket, server_side=True, do_handshake_on_connect=False)
        self.endpoint = f"{'https' if certificates else 'http'}://127.0.0.1:{self._listener.server_port}"
        threading.Thread(target=self._listener.serve_forever, args=(0.05,), daemon=True).start()

    def __enter__(self) -> FaultyProxy:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def environment(self) -> dict[str, str]:
        return {**self.server.environment(), "AWS_ENDPOINT_URL": self.endpoint}

    def close(self) -> None:
        self._listener.shutdown()
        self._listener.server_close()
        for client in self._clients.copy():
            with contextlib.suppress(OSError):
                client.shutdown(socket.SHUT_RDWR)

    def _count(self, what: str) -> None:
        with self._lock:
            self.counts[what] += 1

    def _draw_fault(self) -> str | None:
        with self._lock:
            drawn = self._random.random()
        for fault in FAULTS:
            drawn -= self.rates.get(fault, 0)
            if drawn < 0:
                return fault
        return None


class _Listener(http.server.ThreadingHTTPServer):
    request_queue_size = 128

    def __init__(self, proxy: FaultyProxy) -> None:
        super().__init__(("127.0.0.1", 0), _Connection)
        self.proxy = proxy


class _Connection(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: _Listener

    def handle(self) -> None:
        self.server.proxy._count("connections")
        self.server.proxy._clients.add(self.connection)
        with contextlib.suppress(OSError):  # tests kill clients
            super().handle()
        self.server.proxy._clients.discard(self.connection)

    def log_message(self, *_: object) -> None:
        pass

    def _serve(self) -> None:
        proxy = self.server.proxy
        length = int(self.headers.get("Content-Length", 0))
        body = self.rfile.read(length)
        self.close_connection = True  # until a response is complete
        if len(body) < length:
            return
        proxy._count("requests")
        fault = proxy._draw_fault()
        if fault in ("slow_down", "internal_error"):
            proxy._count(fault)
            status, code = (503, "SlowDown") if fault == "slow_down" else (500, "InternalError")
            self._respond(status, [], f"<Error><Code>{code}</Code><Message>The proxy of a test says so.</Message></Error>".encode())
            return
        try:
            status, headers, content = self._forward(body)
        except (OSError, http.client.HTTPException):
            proxy._count("server_down")
            return
        if fault == "lost_response":
            proxy._count(fault)
        elif fault == "short_body" and content:
            proxy._count(fault)
            self._respond(status, headers, content, is_cut=True)
        else:
            self._respond(status, headers, content)

    do_GET = do_PUT = do_DELETE = _serve

    def _forward(self, body: bytes) -> tuple[int, list[tuple[str, str]], bytes]:
        """Keeps the Host header, which the client has signed."""
        proxy = self.server.proxy
        headers = {name.lower(): value for name, value in self.headers.items() if name.lower() != "expect"}
        if proxy.strips_condition and headers.pop("if-none-match", None):
            proxy._count("stripped_condition")
            headers["authorization"] = authorization(self.command, self.path, headers)  # the condition was signed too
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", proxy.server.port, timeout=120)) as connection:
            # The server may refuse a request and close the connection before it has the whole body.
            with contextlib.suppress(BrokenPipeError, ConnectionResetError):
                connection.request(self.command, self.path, body or None, headers)
            response = connection.getresponse()
            return response.status, response.getheaders(), response.read()

    def _respond(self, status: int, headers: list[tuple[str, str]], content: bytes, is_cut: bool = False) -> None:
        self.send_response_only(status)
        for name, value in headers:
            if name.lower() not in ("connection", "content-length", "transfer-encoding"):
                self.send_header(name, value)
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        self.wfile.write(content[:len(content) // 2] if is_cut else content)
        self.close_connection = is_cut
