"""Schema registries for tests, and a Python that has Confluent's Avro and Protobuf clients. tests/tools/mirror/schemas/install fetches them."""

import functools
import http.client
import json
import pathlib
import socket
import ssl
import subprocess
import urllib.parse

from tests.support.ports import free_port_range
from tests.support.program_runs import ROOT, wait_until


@functools.cache
def installed():
    return pathlib.Path(subprocess.check_output([ROOT / "tests/tools/mirror/schemas/install"], text=True).strip())


def clients_python():
    return installed() / "bin" / "python"


def avro(name, *fields, **typed_fields):
    """Returns the text of a record's schema. `fields` are of type int."""
    types = dict.fromkeys(fields, "int") | typed_fields
    return json.dumps({"type": "record", "name": name, "fields": [{"name": field, "type": kind} for field, kind in types.items()]})


def subject_path(subject):
    return "/subjects/" + urllib.parse.quote(subject, safe="")


class Registry:
    """A client of a registry that `run` serves at `url`. The run ends with the test's class, or at close()."""

    def __init__(self, run, url, tls=None):
        self.run, self.url = run, url
        parts = urllib.parse.urlsplit(url)
        self._root = parts.path
        self._connection = http.client.HTTPSConnection(parts.netloc, context=tls) if tls else http.client.HTTPConnection(parts.netloc)

        def listens():
            assert run.running, str(run)
            with socket.socket() as probe:
                return probe.connect_ex((parts.hostname, parts.port)) == 0

        wait_until(listens, lambda: f"the start of {run}", 180, 0.01)

    def close(self):
        self._connection.close()
        self.run.kill()

    def call(self, method, path, body=None):
        """Returns the JSON of a response, which must have status 200."""
        text = None if body is None else json.dumps(body).encode()
        self._connection.request(method, self._root + path, text, {"Content-Type": "application/vnd.schemaregistry.v1+json"})
        response = self._connection.getresponse()
        content = response.read()
        assert response.status == 200, f"{method} {path}: {response.status} {content!r}"
        return json.loads(content)

    def register(self, subject, schema, **fields):
        """Returns the schema's id."""
        return self.call("POST", subject_path(subject) + "/versions", {"schema": schema, **fields})["id"]

    def delete(self, subject, version):
        self.call("DELETE", f"{subject_path(subject)}/versions/{version}")

    def set_mode(self, mode):
        self.call("PUT", "/mode?force=true", {"mode": mode})


class Srfake(Registry):
    """franz-go's model of Confluent's registry. `test` is a ProgramTestCase, or such a class."""

    def __init__(self, test, mode=None, certificates=None):
        address, tls = f"127.0.0.1:{free_port_range(1)}", None
        if certificates:
            tls = ssl.create_default_context(cafile=certificates / "ca.pem")
            tls.load_cert_chain(certificates / "client.pem", certificates / "client.key")

        run = test.start(address, *([certificates] if tls else []), command=installed() / "srfake")
        super().__init__(run, f"{'https' if tls else 'http'}://{address}", tls)
        if mode:
            self.set_mode(mode)

    def set_faults(self, **faults):
        """Replaces all faults. tests/tools/mirror/schemas/srfake/main.go lists them."""
        self.call("PUT", "/test/faults", faults)

    def count(self, what):
        """Returns the number of "requests", "writes" or "busy" responses so far."""
        return self.call("GET", "/test/counts")[what]

    def versions(self, deleted=True):
        """Returns the versions of all subjects in all contexts."""
        found = []
        while page := self.call("GET", f"/schemas?subjectPrefix=:*:&deleted={json.dumps(deleted)}&offset={len(found)}"):
            found += page
        return found


class Apicurio(Registry):
    """A real registry, in memory. It has no import mode."""

    def __init__(self, test):
        port = free_port_range(1)
        jar = next((installed() / "apicurio").glob("*-runner.jar"))
        run = test.start("-Xmx300m", "-XX:TieredStopAtLevel=1", "-Dquarkus.http.host=127.0.0.1", f"-Dquarkus.http.port={port}", "-jar", jar,
                         command="java")
        super().__init__(run, f"http://127.0.0.1:{port}/apis/ccompat/v6")
