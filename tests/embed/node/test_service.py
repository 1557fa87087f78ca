"""Nodes on loopback with one etcd: crashes, certificates, logins, and the ways into etcd."""

import contextlib
import os
import shutil
import signal
import ssl
import subprocess
import time

from tests.embed.node.ledger import Ledger
from tests.embed.node.machines import Loopback
from tests.embed.node.service import Etcd, Service, encoded, tool
from tests.support.program_runs import ProgramTestCase, make_certificates, wait_until

QUIET_SECONDS = int(os.environ.get("SLIPSTREAM_NODE_QUIET_SECONDS", "12"))  # outlasts a connection of PortWatch
ALL_KEYS = {"key": encoded("/"), "range_end": encoded("0")}


class ServiceTest(ProgramTestCase):
    def setUp(self):
        self.home = self.work / self._testMethodName
        self.home.mkdir()

    def make_etcd(self, *flags, tls=None):
        etcd = self.enterContext(contextlib.closing(Etcd(self.home, [Loopback(self.home / "etcd")], *flags, tls=tls)))
        etcd.start_all()
        return etcd

    def make_service(self, *options):
        return self.enterContext(contextlib.closing(Service(self.home, [Loopback(self.home / f"node{n}") for n in range(4)], *options)))

    def install_certificate(self, name):
        """Returns the folder with the files that node_process.cc takes for TLS."""
        made, folder = self.home / "made", self.home / "tls"
        if not made.exists():
            make_certificates(made)
            folder.mkdir()
        (made / "chain").write_bytes((made / f"{name}.pem").read_bytes() + (made / "issuer.pem").read_bytes())
        for source, target in (("ca.pem", "ca.pem"), ("chain", "certificate.pem"), (f"{name}.key", "key.pem")):
            os.replace(shutil.copy(made / source, folder / "next"), folder / target)
        return folder

    def transfer(self, service, node, name):
        """Returns the balance of `b` that it saw."""
        seen = wait_until(lambda: (result := service[node].ask("transfer", name, "a", "b", 1)) != "not-stored" and [result], service.events)[0]
        self.assertIsNotNone(seen, service.events())
        return int(seen.rpartition("=")[2])

    def test_a_killed_node_is_replaced_without_any_timeout(self):
        service = self.make_service(f"etcd={self.make_etcd().urls[0]}", "session=3600", "replica.lag.time.max.ms=3600000")
        service.start_three()
        for count, role in enumerate(("follower", "leader", "controller")):
            controller = int(service.wait_until_calm()["controller"])
            leader, follower = {1, 2, 3} - {controller}
            service.let_lead(leader)
            victim = {"follower": follower, "leader": leader, "controller": controller}[role]
            service[victim].kill()
            self.assertEqual(self.transfer(service, victim % 3 + 1, role), count)
            service.start(victim)

    def test_a_dead_controller_is_replaced_by_a_fourth_node(self):
        service = self.make_service(f"etcd={self.make_etcd().urls[0]}")
        service.start_three()
        self.transfer(service, 1, "before")
        dead = int(service.describe(1)["controller"])
        service[dead].kill()
        service.start(4)
        service.insist(4, "replace", dead, 4)

        service.wait_until_calm()
        service[dead % 3 + 1].kill()
        self.assertEqual(self.transfer(service, 4, "after"), 1)

    def test_leaders_go_on_while_etcd_is_away(self):
        etcd = self.make_etcd()
        service = self.make_service(f"etcd={etcd.urls[0]}")
        service.start_three()
        etcd.processes[0].send_signal(signal.SIGSTOP)
        for node in (1, 2, 3):
            wait_until(lambda node=node: "no leader is replaced" in (problems := service[node].ask("problems")) and etcd.urls[0] in problems,
                       service.events)
            self.assertEqual(self.transfer(service, node, f"on{node}"), node - 1)

        etcd.processes[0].send_signal(signal.SIGCONT)
        service.wait_until_calm()
        metrics = service[1].ask("metrics").replace("\t", "\n") + "\n"
        subprocess.run([tool("promtool"), "check", "metrics"], input=metrics, text=True, check=True)

    def test_idle_connections_and_new_certificates_move_nothing(self):
        service = self.make_service(f"etcd={self.make_etcd().urls[0]}", f"tls={self.install_certificate('server')}", "session=30")
        service.start_three()
        before, ledger = service.wait_until_calm(), Ledger(service, seed=1)
        with ledger.client(1), ledger.client(2):  # node 3 stays idle
            for name in ("issued", "server", "issued"):
                time.sleep(QUIET_SECONDS / 4)
                self.install_certificate(name)
            time.sleep(QUIET_SECONDS / 4)

        self.assertEqual(ledger.faults(3), [])
        self.assertEqual(service.describe(3)["epochs"], before["epochs"], service.events())

    def test_a_certificate_for_another_host_is_refused_at_once(self):
        service = self.make_service(f"tls={self.install_certificate('elsewhere')}")
        service.options += (f"controller=1@{service.address(1)}",)
        ended = subprocess.run(service.command(1), input="", capture_output=True, text=True)
        self.assertEqual(ended.returncode, 1)
        self.assertIn("certificate does not name 127.0.0.1", ended.stderr)

    def test_etcd_with_tls_and_a_login(self):
        tls = self.install_certificate("server")
        etcd = self.make_etcd(f"--cert-file={tls}/certificate.pem", f"--key-file={tls}/key.pem", "--bcrypt-cost=4",
                              tls=ssl.create_default_context(cafile=tls / "ca.pem"))
        etcd.call("auth/user/add", {"name": "root", "password": "canary"})
        etcd.call("auth/role/add", {"name": "root"})
        etcd.call("auth/user/grant", {"user": "root", "role": "root"})
        etcd.call("auth/enable", {})
        login = (f"etcd={etcd.urls[0]}", f"etcd-tls={tls}", "etcd-user=root")

        service = self.make_service(*login, "etcd-password=wrong")
        service.start(1)
        wait_until(lambda: "invalid user ID or password" in service[1].ask("problems"), service.events)
        service.options = (*login, "etcd-password=canary")
        service.start_three()

        etcd.kill(0)  # which ends all tokens
        etcd.start(0)
        service.insist(2, "widen", 2)
        self.assertNotIn("canary", service.events())

    def test_the_state_moves_from_a_directory_into_etcd(self):
        etcd, service = self.make_etcd(), self.make_service()
        service.options = (f"controller=1@{service.address(1)}",)
        service.start_three()
        self.transfer(service, 2, "before")
        for partitions in range(2, 22):  # more pieces than a page has
            service.insist(1, "widen", partitions)
        for node in (3, 2, 1):
            service.insist(node, "close")
        folder = service.machines[1].home / "controller"
        pieces = {int(path.name.removeprefix("piece-")): path.read_bytes() for path in folder.iterdir()}

        def move():
            return subprocess.run([*service.command(1), "move-to-etcd"], capture_output=True, text=True, check=False)

        service.options = (f"etcd={etcd.urls[0]}",)
        etcd.call("kv/put", {"key": encoded(f"/slipstream/piece-{1:019}"), "value": encoded("of an early start")})
        self.assertIn("etcd has another state", move().stderr)
        etcd.call("kv/put", {"key": encoded("/slipstream/copying")})  # now that is the rest of an interrupted move
        self.assertEqual((done := move()).returncode, 0, done.stderr)
        self.assertEqual({entry["key"]: entry["value"] for entry in etcd.call("kv/range", ALL_KEYS)["kvs"]},
                         {encoded(f"/slipstream/piece-{number:019}"): encoded(piece) for number, piece in pieces.items()})

        service.start_three()
        service[1].kill()
        self.assertEqual(self.transfer(service, 2, "after"), 1)
