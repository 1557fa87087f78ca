"""An object store without a JVM: that of the table of sabotage, which also takes writes here, behind a proxy that fails."""

import contextlib
import functools
import os
import pathlib
import tempfile
import threading
import urllib.parse
from collections.abc import Iterable
from typing import cast

from tests.support import sealed_backup
from tests.system.chaos.watch import Broken
from tests.system.sabotage import reader
from tests.system.sabotage.jobs import has_flag
from tests.system.sabotage.object_store import ObjectRequest, ObjectStore
from tests.system.situations.clusters import Workspace
from tests.tools.backup.faulty_proxy import FaultyProxy
from tests.tools.backup.s3_server import S3Server


def encrypts(seed: int) -> bool:
    return os.environ.get("SLIPSTREAM_CHAOS_ENCRYPTS", str(1 - seed % 2)) == "1" and has_flag("backup", "--key-file")


class WritingRequest(ObjectRequest):
    server: ObjectStore

    @property
    def _file(self) -> pathlib.Path:
        return self.server.directory / urllib.parse.unquote(self.path).removeprefix("/bucket/")

    def do_PUT(self) -> None:
        """Never replaces an object, since the program always sends If-None-Match."""
        self._file.parent.mkdir(parents=True, exist_ok=True)
        with tempfile.NamedTemporaryFile(dir=self.server.directory.parent) as upload:
            upload.write(self.rfile.read(int(self.headers["Content-Length"])))
            upload.flush()
            try:
                os.link(upload.name, self._file)
            except FileExistsError:
                return self._reply(412, b"<Error><Code>PreconditionFailed</Code></Error>")
        return self._reply(200, b"")

    def do_DELETE(self) -> None:
        self._file.unlink(missing_ok=True)
        self._reply(200, b"")


class Store:
    def __init__(self, workspace: Workspace, seed: int) -> None:
        bucket = workspace.directory / "bucket"
        bucket.mkdir()
        server = workspace.enter_context(contextlib.closing(ObjectStore(bucket)))
        server.RequestHandlerClass = WritingRequest
        self.port = server.server_port
        self.proxy = workspace.enter_context(FaultyProxy(cast(S3Server, self), seed))  # it needs only the port
        self.turn = threading.Lock()  # of faults
        self.directory = bucket / "backup"
        self._key_file = workspace.directory / "backup.key"
        self._key_file.write_text(f"the key of the backup of seed {seed}\n")
        self._key_file.chmod(0o600)
        self.key_flags = ("--key-file", str(self._key_file)) if encrypts(seed) else ()
        self.location = ("s3://bucket/backup", "--endpoint", self.proxy.endpoint, *self.key_flags)

    def read(self, topics: Iterable[str], group: str) -> reader.Contents:
        @functools.cache  # an object has many ranges
        def content_of(path: pathlib.Path) -> bytes:
            return sealed_backup.content_of(self.directory, self._key_file, path) if self.key_flags else path.read_bytes()

        try:
            return reader.read_backup(self.directory, topics, group, content_of)
        except sealed_backup.Unreadable as error:
            raise Broken("records", f"the backup: {error}") from None
