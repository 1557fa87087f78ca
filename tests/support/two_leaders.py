"""A source and a target for each test: embedded leaders, each behind a proxy that can play a hosted cluster."""


from tests.support.client import Client
from tests.support.program_runs import EXIT_DONE, ProgramTestCase
from tests.support.proxy import Proxy


class TwoLeadersTestCase(ProgramTestCase):
    source_flags = ()
    proxy_type = Proxy

    def setUp(self):
        self.source, self.target = self.lead("source", *self.source_flags), self.lead("target")
        self.source.create("orders")

    def lead(self, name, *flags):
        """Returns a client that bypasses the proxy. It also has `proxy`, `run` and `log_dir`."""
        proxy, log_dir = self.proxy_type(), self.work / self._testMethodName / name
        self.addCleanup(proxy.close)
        self.addCleanup(lambda: self.assertEqual(proxy.mistakes, []))
        run = self.start("lead", "--log-dir", log_dir, "--listen", "127.0.0.1:0", "--advertise", proxy.address, *flags)
        self.addCleanup(run.kill)
        port = int(run.wait_for_output(r"listening on 127.0.0.1:(\d+)")[1])
        proxy.connect_to(port)
        client = Client(f"127.0.0.1:{port}")
        client.proxy, client.run, client.log_dir = proxy, run, log_dir
        return client

    def lead_with_log(self, cluster, batches):
        """Returns the cluster after a restart, with these batches in orders-0."""
        cluster.run.terminate()
        (cluster.log_dir / ".kafka_cleanshutdown").unlink()
        (cluster.log_dir / "orders-0" / f"{0:020}.log").write_bytes(b"".join(batches))
        return self.lead(cluster.log_dir.name)

    def mirror_args(self, *extra):
        return ["mirror", "--source", self.source.proxy.address, "--target", self.target.proxy.address, "--topic", ".*", *extra]

    def mirror(self, *extra, expected=EXIT_DONE):
        return self.check(expected, *self.mirror_args("--until", "caught-up", *extra))

    def run_mirror(self, *extra):
        run = self.start(*self.mirror_args(*extra))
        self.addCleanup(run.kill)
        run.wait_for_output("1/1 partitions caught up")
        return run
