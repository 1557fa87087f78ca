"""What `slipstream doctor` finds on its way to a cluster, with embedded leaders and nodes that offer other requests."""

import json
import socket
import struct
import subprocess
import threading

from tests.support.api_keys import API_VERSIONS, FETCH, LIST_OFFSETS, METADATA
from tests.support.log_files import BATCH_HEADER, batches
from tests.support.program_runs import EXIT_AUTHENTICATION, EXIT_CANNOT_START, EXIT_DONE, EXIT_RUNTIME, EXIT_USAGE, ProgramTestCase

MAX_TIMESTAMP_AT = 35  # in the header of a batch
HOUR_MS = 3_600_000
PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule required"
CONTROLLER_REGISTRATION = 70
OLD_BROKER = ((FETCH, 0, 3), (LIST_OFFSETS, 0, 1), (METADATA, 0, 2), (API_VERSIONS, 0, 3))
CONTROLLER = ((FETCH, 0, 17), (API_VERSIONS, 0, 4), (CONTROLLER_REGISTRATION, 0, 0))


def serve_versions(server, versions):
    """Answers ApiVersions (version 3) as a node with these versions."""
    while True:
        try:
            client, _ = server.accept()
        except OSError:  # closed
            return
        with client, client.makefile("rb") as requests:
            while len(size := requests.read(4)) == 4:
                request = requests.read(int.from_bytes(size, "big"))
                response = request[4:8] + struct.pack(">hB", 0, len(versions) + 1)
                response += b"".join(struct.pack(">hhhB", *version, 0) for version in versions) + struct.pack(">iB", 0, 0)
                client.sendall(struct.pack(">i", len(response)) + response)


class DoctorTest(ProgramTestCase):
    def write(self, name, *lines):
        path = self.work / name
        path.write_text("\n".join(lines))
        return path

    def examine(self, code, address, *arguments):
        """Returns (result, text) by check; all checks have different names."""
        run = self.check(code, "doctor", "--bootstrap-server", address, "--format", "json", *arguments)
        self.assertEqual(run.stderr, "")
        lines = [json.loads(line) for line in run.stdout.splitlines()]
        self.assertEqual(lines[-1]["type"], "end")
        self.assertEqual(lines[-1]["outcome"] == "failed", code != EXIT_DONE)
        return {line["check"]: (line["result"], line["text"]) for line in lines[:-1]}

    def assert_found(self, found, check, result, *words):
        self.assertEqual(found[check][0], result, found)
        for word in words:
            self.assertIn(word, found[check][1])

    def test_a_healthy_cluster(self):
        address = self.lead("healthy", "--generate", "orders:2:10KB", "--generate", "other:1:10KB").address
        found = self.examine(EXIT_DONE, address, "--topic", "orders", "--log-dir", self.work)
        for check in ("port", "versions", "cluster", "brokers", "read", "clock", "rate"):
            self.assert_found(found, check, "ok")
        self.assert_found(found, "topics", "ok", "to copy: 1, partitions: 2")
        self.assert_found(self.examine(EXIT_DONE, address, "--topic", "ordres"), "topics", "warning", "did you mean 'orders'?")

    def test_one_bootstrap_server_is_enough(self):
        address = self.lead("one").address
        deaf = socket.socket()  # bound, but it does not listen
        self.addCleanup(deaf.close)
        deaf.bind(("127.0.0.1", 0))
        closed = f"127.0.0.1:{deaf.getsockname()[1]}"
        self.assert_found(self.examine(EXIT_CANNOT_START, closed), "port", "failed", closed, "Connection refused")
        run = self.check(EXIT_DONE, "doctor", "--bootstrap-server", f"{address},{closed}")
        self.assertRegex(run.stdout, rf"(?m)^ok       port: {address} is open$")
        self.assertRegex(run.stdout, rf"(?m)^warning  port: cannot connect to {closed}: Connection refused: ")

    def test_a_wrong_password(self):
        address = self.lead("secured", "--config", self.write(
            "lead.properties", "sasl.enabled.mechanisms=PLAIN", f'sasl.jaas.config={PLAIN} user_alice="right";'),
            listen="SASL_PLAINTEXT://127.0.0.1:0").address
        for password, code, result in (("right", EXIT_DONE, "ok"), ("canary", EXIT_AUTHENTICATION, "failed")):
            config = self.write(f"{password}.properties", "security.protocol=SASL_PLAINTEXT", "sasl.mechanism=PLAIN",
                                "sasl.username=alice", f"sasl.password={password}")
            found = self.examine(code, address, "--config", config)
            self.assert_found(found, "authentication", result, "user 'alice'")
            self.assertNotIn("canary", str(found))
        self.assert_found(self.examine(EXIT_CANNOT_START, address), "cluster", "failed", "does this port want TLS or SASL?")

    def test_a_clock_that_is_behind_that_of_the_records(self):
        leader = self.lead("future", "--generate", "t:1:10KB")
        address = leader.address
        leader.terminate()
        log, = (self.work / "future").glob("t-0/*.log")
        content = bytearray(log.read_bytes())
        last = [at for at, _, _ in batches(content)][-1]
        self.assertGreater(len(content), last + BATCH_HEADER)
        field = slice(last + MAX_TIMESTAMP_AT, last + MAX_TIMESTAMP_AT + 8)
        # The CRC is wrong now. It matters only to those who read the records.
        content[field] = (int.from_bytes(content[field], "big") + 2 * HOUR_MS).to_bytes(8, "big")
        log.write_bytes(content)
        address = self.lead("future").address
        self.assert_found(self.examine(EXIT_DONE, address), "clock", "warning", "this machine is 1h59m", "behind", "t-0", "check both clocks")

    def test_a_certificate_that_is_not_valid_yet(self):
        files = self.work / "certificates"
        files.mkdir()
        self.write("certificates/ca.cnf", "[ca]", "default_ca=ca_default", "[ca_default]", "database=index", "serial=serial",
                   "new_certs_dir=.", "default_md=sha256", "policy=any", "x509_extensions=server", "[any]", "commonName=supplied",
                   "[server]", "subjectAltName=IP:127.0.0.1", "basicConstraints=critical,CA:TRUE")
        self.write("certificates/index")
        self.write("certificates/serial", "01", "")
        for command in ("req -new -newkey rsa:2048 -nodes -subj /CN=later -keyout key.pem -out later.csr",
                        "ca -batch -notext -config ca.cnf -selfsign -keyfile key.pem -in later.csr -out later.pem "
                        "-startdate 20980101000000Z -enddate 20990101000000Z"):
            subprocess.run(["openssl", *command.split()], cwd=files, check=True, capture_output=True)
        identity = self.write("identity.pem", (files / "later.pem").read_text(), (files / "key.pem").read_text())
        address = self.lead("later", "--config", self.write("tls.properties", f"ssl.keystore.location={identity}"),
                               listen="SSL://127.0.0.1:0").address
        config = self.write("later.properties", "security.protocol=SSL", f"ssl.truststore.location={files / 'later.pem'}")
        found = self.examine(EXIT_AUTHENTICATION, address, "--config", config)
        self.assert_found(found, "TLS", "failed", "not valid yet: is this machine's clock right?")

    def examine_versions(self, versions):
        with socket.create_server(("127.0.0.1", 0)) as server:
            threading.Thread(target=serve_versions, args=(server, versions), daemon=True).start()
            found = self.examine(EXIT_CANNOT_START, f"127.0.0.1:{server.getsockname()[1]}")
            server.shutdown(socket.SHUT_RDWR)  # wakes the thread
        return found

    def test_a_broker_that_is_too_old(self):
        found = self.examine_versions(OLD_BROKER)
        self.assert_found(found, "versions", "failed", "no common version of Fetch (it offers 0-3", "Kafka 0.11 or newer is needed")

    def test_the_port_of_a_controller(self):
        found = self.examine_versions(CONTROLLER)
        self.assert_found(found, "versions", "failed", "KRaft controller: use a broker's port")
        self.assertNotIn("0.11", found["versions"][1])

    def test_a_broker_that_hangs(self):
        with socket.create_server(("127.0.0.1", 0)) as server:
            address = f"127.0.0.1:{server.getsockname()[1]}"
            found = self.examine(EXIT_CANNOT_START, address, "--property", "socket.connection.setup.timeout.ms=200")
        self.assert_found(found, "port", "ok")
        self.assert_found(found, "versions", "failed", "no response within", "look at its log")

    def examine_mirror(self, code, *lines):
        """Returns (result, text) by cluster and check."""
        config = self.write("mm2.properties", "clusters = east, west", "east->west.enabled = true", *lines)
        run = self.check(code, "doctor", "--config", config, "--format", "json")
        checks = self.lines(run, "check")
        self.assertEqual({line["flow"] for line in checks}, {"east->west"})
        return {(line["cluster"], line["check"]): (line["result"], line["text"]) for line in checks}

    def test_both_clusters_of_a_mirror(self):
        east = self.lead("east", "--generate", "orders:2:10KB", "--generate", "other:1:10KB").address
        west = self.lead("west", "--generate", "east.orders:2:10KB").address
        clusters = f"east.bootstrap.servers = {east}", f"west.bootstrap.servers = {west}"
        self.examine_mirror(EXIT_DONE, *clusters, "topics = other")
        found = self.examine_mirror(EXIT_RUNTIME, *clusters, "topics = orders, other")
        self.assertEqual([check for check, (result, _) in found.items() if result == "failed"], [("west", "copies")])
        self.assert_found(found, ("west", "copies"), "failed", "east.orders: nothing will be written")
        self.assert_found(found, ("east", "topics"), "ok", "to copy: 2, partitions: 3")
        self.assert_found(found, ("east", "read"), "ok")
        self.assert_found(found, ("west", "write"), "ok")
        self.assert_found(found, ("west", "create"), "ok", "the missing copies: 1")
        for cluster in ("east", "west"):
            self.assert_found(found, (cluster, "groups"), "ok")
        found = self.examine_mirror(EXIT_RUNTIME, *clusters, "topics = other", "replication.factor = 3")
        self.assert_found(found, ("west", "create"), "failed", "would refuse to create east.other: INVALID_REPLICATION_FACTOR")
        run = self.check(EXIT_RUNTIME, "doctor", "--config", self.work / "mm2.properties")
        self.assertRegex(run.stdout, "(?m)^ok       east->west, east: topics: to copy: 1")
        self.assertEqual(len(list((self.work / "west").glob("*-[0-9]"))), 2)  # it has created nothing

    def test_a_mirror_whose_target_is_down(self):
        east = self.lead("alone", "--generate", "orders:1:10KB").address
        deaf = socket.socket()  # keeps the port from others, and does not listen
        self.addCleanup(deaf.close)
        deaf.bind(("127.0.0.1", 0))
        closed = f"127.0.0.1:{deaf.getsockname()[1]}"
        found = self.examine_mirror(EXIT_CANNOT_START, f"east.bootstrap.servers = {east}", f"west.bootstrap.servers = {closed}")
        self.assert_found(found, ("east", "read"), "ok")
        self.assert_found(found, ("west", "port"), "failed", closed, "Connection refused")

    def test_the_file_of_a_mirror_says_itself_what_to_check(self):
        config = self.write("mm2.properties", "clusters = east, west", "east->west.enabled = true")
        self.assertIn("--topic is for follow", self.check(EXIT_USAGE, "doctor", "--config", config, "--topic", "a").stderr)
        self.assertIn("east.bootstrap.servers is missing", self.check(EXIT_USAGE, "doctor", "--config", config).stderr)

    def test_settings_are_those_of_follow(self):
        run = self.check(EXIT_USAGE, "doctor", "--property", "segment.byts=1")
        self.assertIn("did you mean 'segment.bytes'?", run.stderr)
        run = self.check(EXIT_USAGE, "doctor", "--property", "sasl.password=canary")
        self.assertNotIn("canary", run.output)
