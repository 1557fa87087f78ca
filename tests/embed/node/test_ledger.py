"""examples/ledger, built outside the checkout. SLIPSTREAM_BUILD names the build with the C library."""

import contextlib
import os
import shutil
import subprocess
import urllib.error
import urllib.request

from tests.embed.node.machines import Loopback
from tests.embed.node.service import Etcd
from tests.support.program_runs import ROOT, ProgramTestCase, make_certificates, wait_until


class LedgerTest(ProgramTestCase):
    def build(self):
        build, folder = os.path.abspath(os.environ["SLIPSTREAM_BUILD"]), shutil.copytree(ROOT / "examples" / "ledger", self.work / "ledger")
        subprocess.run(["go", "mod", "edit", "-replace", f"slipstream.example/slipstream={ROOT}/embed/go"], cwd=folder, check=True)
        # Go's cache does not see the headers change, but it sees flags.
        flags = {"PKG_CONFIG": "true", "CGO_CFLAGS": f"-I{ROOT}/include -DBUILT={int(os.stat(f'{build}/libslipstream.so').st_mtime)}",
                 "CGO_LDFLAGS": f"-L{build} -lslipstream -Wl,-rpath,{build}"}
        subprocess.run(["go", "build", "-buildvcs=false"], cwd=folder, env=os.environ | flags, check=True)
        return folder / "ledger"

    def ask(self, node, method, path):
        """Asks until the node decides, and returns the status and the text."""
        def attempt():
            request = urllib.request.Request(f"http://127.0.0.1:{self.machines[node].port + 1}{path}", method=method)
            try:
                with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=100) as response:
                    return response.status, response.read().decode()
            except urllib.error.HTTPError as refusal:
                with refusal:
                    return refusal.code == 409 and (refusal.code, refusal.read().decode())
            except OSError:
                return None

        return wait_until(attempt, lambda: str(self.runs), seconds=120)

    def test_it_survives_the_loss_and_replacement_of_a_node(self):
        ledger, tls = self.build(), make_certificates(self.work / "tls")
        shutil.copy(tls / "server.pem", tls / "certificate.pem")
        shutil.copy(tls / "server.key", tls / "key.pem")
        etcd = self.enterContext(contextlib.closing(Etcd(self.work, [Loopback(self.work / "etcd")])))
        etcd.start_all()
        self.machines = {node: Loopback(self.work / f"node{node}") for node in (1, 2, 3, 4)}

        def start(node):
            machine = self.machines[node]
            return self.start("-id", node, "-dir", machine.home, "-listen", f"127.0.0.1:{machine.port}", "-http", f"127.0.0.1:{machine.port + 1}",
                              "-etcd", etcd.urls[0], "-tls", tls, command=ledger)

        first, second, _ = map(start, (1, 2, 3))
        for node in (1, 2, 3):
            self.assertEqual(self.ask(node, "PUT", "/transfer/wage/bank/ada/100"), (200, "done\n"))
        self.assertEqual(self.ask(3, "PUT", "/transfer/car/ada/bob/101")[0], 409)

        first.kill()
        start(4)
        self.assertEqual(self.ask(2, "POST", "/replace/1/4"), (200, "done\n"))
        wait_until(lambda: "\nslipstream_node_may_restart 1\n" in self.ask(4, "GET", "/metrics")[1], "the new table")
        self.assertEqual(second.terminate(), 0, second)
        self.assertEqual(self.ask(4, "PUT", "/transfer/book/ada/bob/30"), (200, "done\n"))
        self.assertEqual(self.ask(3, "GET", "/balance/ada"), (200, "70\n"))
