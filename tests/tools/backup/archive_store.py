"""An S3 store that keeps its objects in a directory, and has moved some of them to its archive."""

import urllib.parse

from tests.system.sabotage.object_store import ObjectRequest, ObjectStore


class ArchiveStore(ObjectStore):
    def __init__(self, directory):
        super().__init__(directory)
        self.RequestHandlerClass = ArchiveRequest
        self.archived = set()  # paths
        self.is_retrieved = False  # a retrieved object keeps its storage class


class ArchiveRequest(ObjectRequest):
    @property
    def file(self):
        return self.server.directory / urllib.parse.unquote(urllib.parse.urlsplit(self.path).path).removeprefix("/bucket").lstrip("/")

    def do_GET(self):
        if self.file in self.server.archived and not self.server.is_retrieved:
            return self._reply(403, b"<Error><Code>InvalidObjectState</Code></Error>")
        return super().do_GET()

    def do_PUT(self):
        content = self.rfile.read(int(self.headers["Content-Length"]))
        if self.file.exists() and "If-None-Match" in self.headers:
            return self._reply(412, b"<Error><Code>PreconditionFailed</Code></Error>")
        self.file.parent.mkdir(parents=True, exist_ok=True)
        (upload := self.server.directory.with_name(f"upload-{id(self)}")).write_bytes(content)
        upload.rename(self.file)
        return self._reply(200, b"")

    def do_DELETE(self):
        self.file.unlink(missing_ok=True)
        self.server.archived.discard(self.file)
        self._reply(204, b"")

    def _listing(self, query):
        listing = super()._listing(query)
        for path in self.server.archived:
            key = f"<Key>{path.relative_to(self.server.directory)}</Key>"
            listing = listing.replace(key, key + "<StorageClass>GLACIER</StorageClass>")
        return listing
