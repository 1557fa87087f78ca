"""examples/key-value as an operator runs it. SLIPSTREAM names the program key_value."""

import contextlib
import pathlib
import re
import shutil
import socket
import subprocess

from tests.support.ports import free_port_range
from tests.support.program_runs import ProgramTestCase, program, wait_until

IDS = (1, 2, 3)
HAS_ROCKSDB = program().exists() and b"this program was built without RocksDB" not in program().read_bytes()


def receive_message(connection):
    """Returns one message with its length."""
    connection.settimeout(100)
    with connection.makefile("rb") as stream:
        length = stream.read(4)
        return length + stream.read(int.from_bytes(length, "big"))


class ServiceTest(ProgramTestCase):
    def setUp(self):
        first = free_port_range(8)
        self.addresses = {node: f"127.0.0.1:{first + 2 * (node - 1)}" for node in (*IDS, 4)}
        self.home = self.work / self._testMethodName
        self.home.mkdir()
        self.store = self.home / "4" / "controller"
        self.nodes = {}
        self.written = {}

    def serve(self, node, prefix=()):
        flags = ["--id", node, "--nodes", ",".join(self.addresses.values()), "--controller", 4, "--data", self.home / str(node),
                 "--table", "rocksdb" if node == 2 and HAS_ROCKSDB else "heap"]
        self.nodes[node] = self.start("serve", *flags, prefix=prefix)
        self.addCleanup(self.nodes[node].kill)
        self.nodes[node].wait_for_output("listens on")

    def ask(self, *words, code=0, node=None):
        run = self.start("--nodes", self.addresses[node] if node else ",".join(self.addresses.values()), "--timeout", 100, *words)
        self.assertEqual(run.wait(), code, run)
        return run.output

    def write(self):
        for _ in range(3):
            key = f"key-{len(self.written):03}"
            self.ask("put", key, f"value of {key}")
            self.written[key] = f"value of {key}"

    def wait_for_all_in_sync(self):
        """Returns the leader."""
        def status():
            return re.search(r"leader (\d), .* in sync \d,\d,\d\n", self.ask("status"))

        return int(wait_until(status, lambda: self.ask("status") + self.ask("nodes"))[1])

    def let_lead(self, replicas):
        self.ask("reassign", replicas)
        wait_until(lambda: f"replicas {replicas}" in self.ask("status"), "the reassignment")
        if self.wait_for_all_in_sync() != int(replicas[0]):
            self.ask("elect", "preferred")
        self.assertEqual(self.wait_for_all_in_sync(), int(replicas[0]))

    def assert_all_have_all(self):
        expected = "".join(f"{key}={value}\n" for key, value in sorted(self.written.items()))
        self.assertEqual(self.ask("scan"), expected)
        for node in IDS:
            wait_until(lambda node=node: self.ask("peek", node=node) == expected, lambda: self.ask("nodes"))

    def start_service(self, prefix_of=lambda _: ()):
        """Node 4 is the controller, and has no replica."""
        for node in (4, *IDS):
            self.serve(node, prefix_of(node))
        wait_until(lambda: self.ask("status").count("is alive") == 4, "all nodes")
        self.ask("create")
        self.let_lead("1,2,3")
        self.write()

    def test_it_survives_the_death_of_the_leader(self):
        self.start_service()
        self.assertEqual(self.ask("get", "key-001"), "value of key-001\n")
        self.ask("delete", "key-001")
        self.assertIn("there is no key 'key-001'", self.ask("get", "key-001", code=1))
        self.written["key-001"] = "again"
        self.ask("put", "key-001", "again")
        self.assertIn("already exists", self.ask("create", code=1))

        self.nodes[1].kill()
        self.write()

        shutil.rmtree(self.home / "1")
        self.serve(1)
        self.wait_for_all_in_sync()
        self.assert_all_have_all()

    def test_clients_that_compare_and_set_lose_no_increment(self):
        self.start_service()
        self.ask("compare-and-set", "counter", 0)
        self.assertIn("the value is '0'", self.ask("compare-and-set", "counter", 7, code=1))

        for old in range(5):
            runs = [self.start("--nodes", ",".join(self.addresses.values()), "compare-and-set", "counter", old, old + 1) for _ in range(4)]
            self.assertEqual(sorted(run.wait() for run in runs), [0, 1, 1, 1], runs)
        self.assertEqual(self.ask("get", "counter"), "5\n")

    def lose_the_response(self, relay, *words):
        """Starts a client whose only node is `relay`. The leader executes its first try, and the client never learns that."""
        leader = self.wait_for_all_in_sync()
        run = self.start("--nodes", f"127.0.0.1:{relay.getsockname()[1]}", "--timeout", 300, *words)
        relay.settimeout(100)
        response = b""
        while b"done" not in response:
            with relay.accept()[0] as client:
                response = self.forward(client, leader)
            self.assertNotIn(b"failed", response)
        return run

    def forward(self, client, node):
        """Passes a request on to a node, and returns its response."""
        host, port = self.addresses[node].split(":")
        with socket.create_connection((host, int(port)), timeout=100) as server:
            server.sendall(receive_message(client))
            return receive_message(server)

    def pass_retries_on(self, relay, run, node):
        relay.settimeout(0.1)

        def has_ended():
            with contextlib.suppress(TimeoutError, ConnectionError), relay.accept()[0] as client:
                client.sendall(self.forward(client, node))
            return run.process.poll() is not None

        wait_until(has_ended, "the end of the client")
        self.assertEqual(run.wait(), 0, run)

    def check_that_retries_are_applied_once(self, kills_leader):
        self.start_service()
        # The key, the command, and the value that another client writes before the retry.
        cases = [("put", ("put", "put", "first"), "second"),
                 ("delete", ("delete", "delete"), "second"),
                 ("differs", ("compare-and-set", "differs", "old", "first"), "second"),
                 ("matches", ("compare-and-set", "matches", "old", "first"), "old")]
        clients = []
        for key, words, later in cases:
            self.ask("put", key, "old")
            relay = self.enterContext(socket.create_server(("127.0.0.1", 0)))
            clients.append((relay, self.lose_the_response(relay, *words)))
            self.assertEqual(self.ask("scan", key), "" if key == "delete" else f"{key}=first\n")
            self.ask("put", key, later)

        leader = self.wait_for_all_in_sync()
        if kills_leader:
            self.nodes[leader].kill()
            leader = int(wait_until(lambda: re.search(rf"leader (?!{leader})(\d)", self.ask("status")), "another leader")[1])

        for (key, _, later), (relay, run) in zip(cases, clients, strict=True):
            self.pass_retries_on(relay, run, leader)
            self.assertEqual(self.ask("get", key), f"{later}\n")

    def test_a_retried_write_is_applied_once(self):
        self.check_that_retries_are_applied_once(kills_leader=False)

    def test_the_next_leader_knows_a_retried_write(self):
        self.check_that_retries_are_applied_once(kills_leader=True)

    def test_reads_and_refusals_append_nothing(self):
        self.start_service()
        leader = self.wait_for_all_in_sync()
        self.ask("get", "key-001")
        self.ask("scan")
        self.ask("compare-and-set", "key-001", "another value", "new", code=1)
        self.assertIn(f"log ends at {2 * len(self.written)},", self.ask("nodes", node=leader))  # each with its request's id

    def test_a_rolling_restart_builds_no_table_again(self):
        self.start_service()
        for node in IDS:
            self.wait_for_all_in_sync()
            self.assertEqual(self.nodes[node].terminate(), 0, self.nodes[node])
            self.write()
            self.serve(node)
        self.assert_all_have_all()
        for run in self.nodes.values():
            self.assertNotIn("built again", run.output)

    def test_the_controller_resigns_while_its_store_is_away(self):
        self.start_service()
        self.store.rename(self.home / "away")
        self.start("--nodes", self.addresses[1], "--timeout", 1, "reassign", "2,1,3").wait()
        self.nodes[4].wait_for_output("store cannot be used")
        self.write()

        (self.home / "away").rename(self.store)
        self.wait_for_all_in_sync()
        self.assert_all_have_all()

    def test_a_lost_store_is_rebuilt_from_the_logs(self):
        self.start_service()
        for node in (4, *IDS):
            self.nodes[node].kill()
        shutil.rmtree(self.store)

        for node in (4, 1, 2):
            self.serve(node)
        self.assertIn("replicas 1,2,4, set aside none", self.ask("show-adopt", "1,2,4"))  # the spare node fills the gap
        self.ask("adopt", "1,2,4")
        self.write()
        self.serve(3)
        wait_until(lambda: self.ask("status").count("is alive") == 4, "all nodes")
        self.let_lead("1,2,3")
        self.assert_all_have_all()

    def test_a_table_continues_after_its_disk_was_full(self):
        on_small_disk = ("unshare", "--mount", "sh", "-c", 'mount -t tmpfs -o size=40m none "$0" && exec "$@"')
        if subprocess.run([*on_small_disk, self.home, "true"], capture_output=True, check=False).returncode:
            self.skipTest("needs the right to mount")

        tables = {node: self.home / str(node) / "tables" for node in (4, *IDS)}
        for folder in tables.values():
            folder.mkdir(parents=True)
        self.start_service(lambda node: (*on_small_disk, tables[node]))
        fillers = [pathlib.Path(f"/proc/{self.nodes[node].process.pid}/root{tables[node]}/filler") for node in IDS]
        self.assert_all_have_all()

        for filler in fillers:
            with self.assertRaisesRegex(OSError, "No space left"):
                filler.write_bytes(bytes(40 << 20))

        def writes_have_stopped():
            run = self.start("--nodes", self.addresses[4], "--timeout", 1, "put", "large", "x" * 100_000)
            return run.wait() != 0 and re.search("table of values-0: .*No space left", run.output)

        wait_until(writes_have_stopped, "a full table", seconds=200, step=0)
        for filler in fillers:
            filler.unlink()
        self.ask("delete", "large")
        self.write()
        wait_until(lambda: self.ask("nodes").count("table at") == len(IDS), lambda: self.ask("nodes"))
        self.assert_all_have_all()

    def test_mistakes_on_the_command_line_are_named(self):
        self.assertIn("elect preferred|unclean", self.ask("--help"))
        self.assertIn("wrong number of arguments", self.ask("put", "key", code=2))
        self.assertIn("--id must be a node from 1 to 4", self.ask("serve", "--id", 5, "--data", self.home / "5", code=2))
        self.assertIn("needs --data", self.ask("serve", "--id", 1, code=2))
