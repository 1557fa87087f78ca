"""As much of S3 as a backup needs, in memory, with a latency for each request and a rate for each connection."""

import base64
import http.server
import statistics
import threading
import time
import urllib.parse
from typing import NamedTuple

from bench.compare.brokers import LOCAL
from bench.compare.json_batches import crc32c

BUCKET = "bucket"
SAMPLES = 200


class Transfer(NamedTuple):
    began: float
    ended: float
    size: int


class Reply(NamedTuple):
    status: int
    body: bytes = b""
    content_range: str = ""


def error(status: int, code: str) -> Reply:
    return Reply(status, f"<Error><Code>{code}</Code></Error>".encode())


def requests_at_once(transfers: list[Transfer]) -> float:
    """Returns the median over the time in which there is a request."""
    first, last = min(each.began for each in transfers), max(each.ended for each in transfers)
    moments = (first + (last - first) * number / SAMPLES for number in range(SAMPLES))
    return statistics.median(filter(None, (sum(each.began <= moment < each.ended for each in transfers) for moment in moments)))


class SlowStore(http.server.ThreadingHTTPServer):
    request_queue_size = 256

    def __init__(self, latency_seconds: float, bytes_per_second: float) -> None:
        super().__init__((LOCAL, 0), StoreRequest)
        self.latency_seconds, self.bytes_per_second = latency_seconds, bytes_per_second
        self.objects: dict[str, bytes] = {}
        self.transfers: list[Transfer] = []  # of records
        self.flags = ("--endpoint", f"http://{LOCAL}:{self.server_port}", "--region", "us-east-1")
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def handle_error(self, *_: object) -> None:
        """A client that is killed leaves broken connections."""

    def close(self) -> None:
        self.shutdown()
        self.server_close()


class StoreRequest(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: SlowStore

    def log_message(self, *_: object, **__: object) -> None:
        pass

    def do_GET(self) -> None:
        began, url = time.monotonic(), urllib.parse.urlsplit(self.path)
        name = urllib.parse.unquote(url.path).removeprefix(f"/{BUCKET}").lstrip("/")
        content = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if self.command == "PUT":
            reply = self._put(name, content)
        elif self.command == "DELETE":
            self.server.objects.pop(name, None)
            reply = Reply(204)
        else:
            reply = self._get(name) if name else self._list(dict(urllib.parse.parse_qsl(url.query)))
        size = len(content) + len(reply.body)
        time.sleep(max(0.0, began + self.server.latency_seconds + size / self.server.bytes_per_second - time.monotonic()))
        if "/data/" in name:
            self.server.transfers.append(Transfer(began, time.monotonic(), size))
        self.send_response(reply.status)
        self.send_header("Content-Length", str(len(reply.body)))
        if reply.content_range:
            self.send_header("Content-Range", reply.content_range)
        self.end_headers()
        self.wfile.write(reply.body)

    do_PUT = do_DELETE = do_GET

    def _put(self, name: str, content: bytes) -> Reply:
        if (checksum := self.headers.get("x-amz-checksum-crc32c")) and base64.b64decode(checksum) != crc32c(content).to_bytes(4, "big"):
            return error(400, "BadDigest")
        if name in self.server.objects and self.headers.get("If-None-Match"):
            return error(412, "PreconditionFailed")
        self.server.objects[name] = content
        return Reply(200)

    def _get(self, name: str) -> Reply:
        if (content := self.server.objects.get(name)) is None:
            return error(404, "NoSuchKey")
        if "Range" not in self.headers:
            return Reply(200, content)
        first, last = self.headers["Range"].removeprefix("bytes=").split("-")
        part = content[int(first):int(last or len(content)) + 1]
        return Reply(206, part, f"bytes {first}-{int(first) + len(part) - 1}/{len(content)}") if part else error(416, "InvalidRange")

    def _list(self, query: dict[str, str]) -> Reply:
        objects = self.server.objects.copy()
        listed = "".join(f"<Contents><Key>{name}</Key><Size>{len(objects[name])}</Size></Contents>" for name in sorted(objects)
                         if name.startswith(query.get("prefix", "")) and name > query.get("start-after", ""))
        return Reply(200, f"<ListBucketResult><IsTruncated>false</IsTruncated>{listed}</ListBucketResult>".encode())
