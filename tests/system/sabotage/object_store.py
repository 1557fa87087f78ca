"""An S3 store without a JVM, for restores."""

import http.server
import re
import threading
import urllib.parse

from tests.system.sabotage.hold import Hold


class ObjectStore(http.server.ThreadingHTTPServer):
    """Serves a backup's directory as the bucket of an S3 store, for reading only. `first_offsets` says which objects `hold` holds."""

    request_queue_size = 128  # the program sends up to 32 requests at once, and a dropped connection waits for seconds

    def __init__(self, directory):
        super().__init__(("127.0.0.1", 0), ObjectRequest)
        self.directory, self.hold = directory, Hold()
        self.first_offsets = {}  # by the object's name
        self.mistakes = []  # requests that would have changed the backup
        self.flags = ("--endpoint", f"http://127.0.0.1:{self.server_port}")
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def handle_error(self, *_):
        """Clients that are killed leave broken connections."""

    def close(self):
        self.hold.move_to(None)
        self.shutdown()
        self.server_close()


class ObjectRequest(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def log_message(self, *_):
        pass

    def do_GET(self):
        url = urllib.parse.urlsplit(self.path)
        name = urllib.parse.unquote(url.path).removeprefix("/bucket").lstrip("/")
        if not name:
            return self._reply(200, self._listing(dict(urllib.parse.parse_qsl(url.query))).encode())
        if name in self.server.first_offsets and self.command == "GET":
            self.server.hold.holds(self.server.first_offsets[name], None)
        if not (path := self.server.directory / name).is_file():
            return self._reply(404, b"<Error><Code>NoSuchKey</Code></Error>")
        content = path.read_bytes()
        if not (wanted := re.fullmatch(r"bytes=(\d+)-(\d*)", self.headers.get("Range", ""))):
            return self._reply(200, content)
        first = int(wanted[1])
        if not (part := content[first:int(wanted[2] or len(content)) + 1]):
            return self._reply(416, b"<Error><Code>InvalidRange</Code></Error>")
        return self._reply(206, part, {"Content-Range": f"bytes {first}-{first + len(part) - 1}/{len(content)}"})

    def do_PUT(self):
        self.server.mistakes.append(f"a restore has sent {self.command} {self.path} to the backup")
        self.close_connection = True
        self._reply(403, b"<Error><Code>AccessDenied</Code></Error>")

    do_HEAD, do_DELETE, do_POST = do_GET, do_PUT, do_PUT

    def _listing(self, query):
        directory = self.server.directory
        sizes = {str(path.relative_to(directory)): path.stat().st_size for path in directory.rglob("*") if path.is_file()}
        listed = "".join(f"<Contents><Key>{name}</Key><Size>{sizes[name]}</Size></Contents>" for name in sorted(sizes)
                         if name.startswith(query.get("prefix", "")) and name > query.get("start-after", ""))
        return f"<ListBucketResult><IsTruncated>false</IsTruncated>{listed}</ListBucketResult>"

    def _reply(self, status, body, headers=None):
        self.send_response(status)
        for name, value in ({"Content-Length": len(body)} | (headers or {})).items():
            self.send_header(name, str(value))
        self.end_headers()
        self.wfile.write(body if self.command != "HEAD" else b"")
