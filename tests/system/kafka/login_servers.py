"""The servers that logins need, on loopback: a Kerberos realm, an OIDC server, and stand-ins for Amazon MSK and for AWS's key services."""

import contextlib
import datetime
import functools
import http.server
import json
import os
import pathlib
import socket
import socketserver
import struct
import subprocess
import threading
import time

from tests.support.api_keys import SASL_AUTHENTICATE, SASL_HANDSHAKE
from tests.support.ports import free_port_range
from tests.support.program_runs import wait_until

HERE = pathlib.Path(__file__).resolve().parent / "logins"
SASL_AUTHENTICATION_FAILED = 58


@functools.cache
def installed():
    return pathlib.Path(subprocess.run([HERE / "install"], check=True, stdout=subprocess.PIPE, text=True).stdout.strip())


def signed_by_aws(jobs):
    """Returns what AWS's libraries make of each job: see logins/aws_signer.py."""
    signer = subprocess.run(
        [installed() / "bin" / "python", "-B", HERE / "aws_signer.py"], input=json.dumps(jobs), check=True, stdout=subprocess.PIPE, text=True
    )
    return json.loads(signer.stdout)


class ServerProcess:
    """A program that is ready once its log has the word `ready`."""

    def __init__(self, command, log, ready, environment=None):
        self._command, self.log, self._ready, self._environment = command, log, ready, environment
        self._process = None

    def start(self):
        with open(self.log, "w") as log:
            self._process = subprocess.Popen(
                ["setpriv", "--pdeathsig", "KILL", *self._command], stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=self._environment
            )
        wait_until(lambda: self._ready in self.log.read_text(), lambda: f"{self._command[0]} to start: {self.log.read_text()}")

    def stop(self):
        if self._process:
            self._process.kill()
            self._process.wait()


class KerberosRealm(ServerProcess):
    """Has the principals kafka/localhost and copy, each with a keytab."""

    def __init__(self, directory, ticket_seconds):
        directory.mkdir()
        self.config, self.broker_keytab, self.client_keytab = directory / "krb5.conf", directory / "kafka.keytab", directory / "copy.keytab"
        address = f"127.0.0.1:{free_port_range(1)}"
        self.config.write_text(f"""[libdefaults]
  default_realm = SLIPSTREAM.TEST
  dns_lookup_kdc = false
  dns_lookup_realm = false
  dns_canonicalize_hostname = false
  qualify_shortname = ""
  clockskew = 3
  default_ccache_name = FILE:{directory}/no-cache
[realms]
  SLIPSTREAM.TEST = {{
    kdc = {address}
    kdc_listen = {address}
    kdc_tcp_listen = {address}
    database_name = {directory}/principals
    key_stash_file = {directory}/stash
    max_life = {ticket_seconds}s
  }}
[logging]
  kdc = STDERR
""")
        self.environment = {
            **os.environ,
            "KRB5_CONFIG": str(self.config),
            "KRB5_KDC_PROFILE": str(self.config),
            "PATH": os.environ["PATH"] + ":/usr/sbin",
        }
        super().__init__(["krb5kdc", "-n"], directory / "kdc.log", "commencing operation", self.environment)
        self.run("kdb5_util", "create", "-s", "-P", "master")
        for principal, keytab in (("kafka/localhost", self.broker_keytab), ("copy", self.client_keytab)):
            self.run("kadmin.local", "addprinc", "-randkey", principal)
            self.run("kadmin.local", "ktadd", "-k", keytab, principal)

    def run(self, *command):
        subprocess.run(command, env=self.environment, check=True, stdout=subprocess.DEVNULL)

    def tickets_given(self):
        return sum("AS_REQ" in line and "ISSUE" in line for line in self.log.read_text().splitlines())


class OidcServer(ServerProcess):
    """`certificates`: a folder of tests/support/make_certificates. `token_seconds`: by the id of the client."""

    def __init__(self, directory, certificates, client_secret, token_seconds):
        directory.mkdir()
        port = free_port_range(2)
        self.issuer = f"https://127.0.0.1:{port}"
        self.token_url, self.keys_url = f"{self.issuer}/token", f"http://127.0.0.1:{port + 1}/jwks"
        settings = {
            "modules": installed(),
            "issuer": self.issuer,
            "port": port,
            "signingKey": directory / "signing.json",
            "certificate": certificates / "server.pem",
            "key": certificates / "server.key",
            "clientSecret": client_secret,
            "tokenSeconds": token_seconds,
        }
        (directory / "settings.json").write_text(json.dumps(settings, default=str))
        super().__init__(["node", HERE / "oidc_server.mjs", directory / "settings.json"], directory / "oidc.log", "listening")

    def tokens_given(self):
        return self.log.read_text().splitlines().count("token")


class ThreadedServer(socketserver.ThreadingTCPServer):
    daemon_threads = True

    def __init__(self, handler):
        super().__init__(("127.0.0.1", 0), handler)
        self.address = f"127.0.0.1:{self.server_address[1]}"
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def close(self):
        self.shutdown()
        self.server_close()


def copy_bytes(source, target):
    with contextlib.suppress(OSError):
        while data := source.recv(65536):
            target.sendall(data)
        target.shutdown(socket.SHUT_WR)


class ConnectProxy(ThreadedServer):
    """A proxy for HTTPS that reaches ports of loopback only. `asked`: the addresses that clients have named."""

    def __init__(self):
        self.asked = asked = []

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_CONNECT(self):
                asked.append(self.path)
                with socket.create_connection(("127.0.0.1", int(self.path.rpartition(":")[2]))) as server:
                    self.wfile.write(b"HTTP/1.1 200 OK\r\n\r\n")
                    threading.Thread(target=copy_bytes, args=(server, self.connection), daemon=True).start()
                    copy_bytes(self.connection, server)

        super().__init__(Handler)


def read_frame(stream):
    size = stream.read(4)
    return size + stream.read(struct.unpack(">i", size)[0]) if len(size) == 4 else None


def read_compact_bytes(data):
    size = shift = 0
    for at, byte in enumerate(data):
        size |= (byte & 0x7F) << shift
        shift += 7
        if byte < 0x80:
            return data[at + 1 : at + size]
    raise ValueError("the length does not end")


class MskGate(ThreadedServer):
    """Stands before a broker without SASL, at `behind`, and responds to the SASL requests itself. `logins`: what clients have shown."""

    def __init__(self, session_seconds):
        self.behind, self.logins, self.refuses, self._session_ms = None, [], False, session_seconds * 1000
        self.throttled = ()  # the numbers of the logins that come too soon, from 1
        gate = self

        class Handler(socketserver.StreamRequestHandler):
            def handle(self):
                host, port = gate.behind.split(":")
                with contextlib.suppress(OSError), socket.create_connection((host, int(port))) as broker, broker.makefile("rb") as responses:
                    while request := read_frame(self.rfile):
                        if (response := gate.respond(request)) is None:
                            broker.sendall(request)
                            response = read_frame(responses)
                        self.wfile.write(response or b"")

        super().__init__(Handler)

    def respond(self, request):
        api, _, correlation, id_size = struct.unpack(">hh4sh", request[4:14])
        if api == SASL_HANDSHAKE:
            body = struct.pack(">hi", 0, 0)
        elif api == SASL_AUTHENTICATE:  # version 2
            shown = read_compact_bytes(request[14 + id_size + 1 :]).decode()
            self.logins.append(shown)
            error, why = (SASL_AUTHENTICATION_FAILED, b"Access denied") if self.refuses else (0, b"")
            if len(self.logins) in self.throttled:
                error, why = SASL_AUTHENTICATION_FAILED, b"[1]: Too many connects"
            reply = b'{"version": "2020_10_22", "request-id": "1"}' if shown.startswith("{") else b""
            body = struct.pack(">bhb", 0, error, len(why) + 1) + why + bytes([len(reply) + 1]) + reply + struct.pack(">qb", self._session_ms, 0)
        else:
            return None
        return struct.pack(">i", 4 + len(body)) + correlation + body


class AwsKeyServer(ThreadedServer):
    """Gives new keys each time: for GET as a container's service, for POST as STS. `keys`: by id; `assumed`: headers and body of each POST."""

    def __init__(self, key_seconds):
        self.keys, self.assumed = {}, []
        server = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def give(self, form):
                key_id = f"ASIA{time.monotonic_ns()}"
                keys = server.keys[key_id] = (key_id, f"canary/{key_id[::-1]}", f"session+{key_id}=")
                expiration = datetime.datetime.now(datetime.UTC) + datetime.timedelta(seconds=key_seconds)
                body = form(*keys, expiration.strftime("%Y-%m-%dT%H:%M:%SZ")).encode()
                self.wfile.write(f"HTTP/1.0 200 OK\r\nContent-Length: {len(body)}\r\n\r\n".encode() + body)

            def do_GET(self):
                self.give(lambda *values: json.dumps(dict(zip(("AccessKeyId", "SecretAccessKey", "Token", "Expiration"), values))))

            def do_POST(self):
                server.assumed.append((self.headers, self.rfile.read(int(self.headers["Content-Length"])).decode()))
                names = ("AccessKeyId", "SecretAccessKey", "SessionToken", "Expiration")
                self.give(lambda *values: "".join(f"<{name}>{value}</{name}>" for name, value in zip(names, values)))

        super().__init__(Handler)
