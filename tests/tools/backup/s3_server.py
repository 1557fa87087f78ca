"""A real S3 server on loopback: s3proxy from Maven, with its objects in a directory. Running this module installs it.

Unlike S3, it lists an upload that still runs, as KEY-UUID.
"""

import fcntl
import hashlib
import hmac
import http.client
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import time
import urllib.parse

from tests.support.ports import free_port_range
from tests.support.program_runs import ROOT, wait_until

HERE = pathlib.Path(__file__).resolve().parent
KEY_ID, SECRET, REGION = "slipstream-test", "slipstream-test-secret", "us-east-1"
CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME", pathlib.Path.home() / ".cache")) / "slipstream"
UPLOAD = re.compile(r".+-[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")  # the server's name for a file that it still writes
STORE_TESTS = os.environ.get("SLIPSTREAM_BACKUP_TESTS", ROOT / "build" / "quick" / "backup_tests")


def install() -> pathlib.Path:
    """Returns the folder with the server's jars (57 MB). The first call fetches them; a second installer waits for the first."""
    pom = HERE / "s3-pom.xml"
    home = CACHE / f"s3proxy-{hashlib.sha256(pom.read_bytes()).hexdigest()[:8]}"
    CACHE.mkdir(parents=True, exist_ok=True)
    with open(CACHE / "s3proxy.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not home.exists():
            print(f"tests/tools/backup/s3_server.py: fetching s3proxy into {home}", file=sys.stderr)
            part = home.with_suffix(".part")
            shutil.rmtree(part, ignore_errors=True)
            subprocess.run(["mvn", "-q", "-B", "-f", pom, "dependency:copy-dependencies", f"-DoutputDirectory={part}"],
                           check=True, stdout=sys.stderr)
            part.rename(home)
    return home


def authorization(method: str, escaped_path: str, headers: dict[str, str], query: str = "") -> str:
    """Returns the header that signs a request. The names in `headers` are in lower case."""
    names = sorted(name for name in headers if name == "host" or name.startswith("x-amz-"))
    now = headers["x-amz-date"]
    scope = f"{now[:8]}/{REGION}/s3/aws4_request"
    lines = [method, escaped_path, query, *(f"{name}:{headers[name]}" for name in names), "", ";".join(names), headers["x-amz-content-sha256"]]
    signed = "\n".join(["AWS4-HMAC-SHA256", now, scope, hashlib.sha256("\n".join(lines).encode()).hexdigest()])
    key = f"AWS4{SECRET}".encode()
    for text in (*scope.split("/"), signed):
        key = hmac.digest(key, text.encode(), "sha256")
    return f"AWS4-HMAC-SHA256 Credential={KEY_ID}/{scope}, SignedHeaders={';'.join(names)}, Signature={key.hex()}"


class S3Server:
    """Runs inside a `with` block, or from start() to stop(). Without a directory it has a temporary one, which stop() removes."""

    def __init__(self, directory: pathlib.Path | None = None) -> None:
        self._is_temporary = directory is None
        self.directory = pathlib.Path(directory or tempfile.mkdtemp(prefix="slipstream-s3-"))
        self.data = self.directory / "buckets"  # an object is the file BUCKET/KEY
        self.log = self.directory / "s3proxy.log"
        self.port = free_port_range(1)
        self.endpoint = f"http://127.0.0.1:{self.port}"
        self.process: subprocess.Popen[bytes] | None = None

    def __enter__(self) -> S3Server:
        try:
            self.start()
        except BaseException:
            self.stop()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()

    def environment(self) -> dict[str, str]:
        """Returns what to add to a client's environment. It also hides the user's own settings for AWS."""
        return {"AWS_ACCESS_KEY_ID": KEY_ID, "AWS_SECRET_ACCESS_KEY": SECRET, "AWS_REGION": REGION, "AWS_ENDPOINT_URL": self.endpoint,
                "AWS_EC2_METADATA_DISABLED": "true", "AWS_CONFIG_FILE": os.devnull, "AWS_SHARED_CREDENTIALS_FILE": os.devnull,
                "no_proxy": "127.0.0.1",
                **{name: "" for name in ("AWS_SESSION_TOKEN", "AWS_ENDPOINT_URL_S3", "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS") if name in os.environ}}

    def start(self) -> None:
        """Returns when the server responds. After kill() it has the same port and objects. It ends with the calling thread."""
        assert self.process is None, "the server runs already"
        self.data.mkdir(parents=True, exist_ok=True)
        for path in list(self.data.rglob("*")):
            if UPLOAD.fullmatch(path.name) and path.is_file():  # kill() has interrupted it, and S3 would have nothing of it
                path.unlink()
        properties = self.directory / "s3proxy.properties"
        properties.write_text(f"s3proxy.endpoint={self.endpoint}\ns3proxy.authorization=aws-v4\ns3proxy.identity={KEY_ID}\n"
                              f"s3proxy.credential={SECRET}\njclouds.provider=filesystem\njclouds.filesystem.basedir={self.data}\n")
        logging = self.directory / "logback.xml"  # by default it logs every 8 KB that it receives
        logging.write_text('<configuration><appender name="out" class="ch.qos.logback.core.ConsoleAppender"><encoder><pattern>%d %m%n</pattern>'
                           '</encoder></appender><root level="WARN"><appender-ref ref="out"/></root></configuration>')
        java = ["java", "-Xmx768m", "-XX:+UseSerialGC", f"-Dlogback.configurationFile={logging}", "-cp", f"{install()}/*",
                "org.gaul.s3proxy.Main", "--properties", str(properties)]
        with open(self.log, "a") as log:
            self.process = subprocess.Popen(["setpriv", "--pdeathsig", "KILL", *java], stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                            env={**os.environ, "LC_ALL": "C.UTF-8"})  # keys become file names
        wait_until(self._responds, lambda: f"s3proxy to start: {self.log.read_text()}", seconds=120)

    def kill(self) -> None:
        """Ends the server with SIGKILL, and keeps its objects."""
        if self.process:
            self.process.kill()
            self.process.wait()
            self.process = None

    def stop(self) -> None:
        self.kill()
        if self._is_temporary:
            shutil.rmtree(self.directory, ignore_errors=True)

    def create_bucket(self, name: str) -> None:
        status, body = self.request("PUT", f"/{name}")
        assert status == 200, body

    def request(self, method: str, path: str, body: bytes = b"") -> tuple[int, bytes]:
        """Sends one signed request for "/BUCKET/KEY", and returns the response's status and body."""
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=60)
        try:
            connection.request(method, urllib.parse.quote(path), body, self.signed_headers(method, path))
            response = connection.getresponse()
            return response.status, response.read()
        finally:
            connection.close()

    def signed_headers(self, method: str, path: str, query: str = "", more: dict[str, str] | None = None) -> dict[str, str]:
        now = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
        headers = {"host": f"127.0.0.1:{self.port}", "x-amz-content-sha256": "UNSIGNED-PAYLOAD", "x-amz-date": now, **(more or {})}
        return {**headers, "authorization": authorization(method, urllib.parse.quote(path), headers, query)}

    def _responds(self) -> bool:
        assert self.process and self.process.poll() is None, f"s3proxy has ended: {self.log.read_text()}"
        try:
            return self.request("GET", "/")[0] == 200
        except (OSError, http.client.HTTPException):
            return False


if __name__ == "__main__":
    install()
