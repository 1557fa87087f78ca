"""/healthz and /readyz of the commands that copy, while their source comes and goes."""

import urllib.request

from tests.support.ports import free_port_range
from tests.support.probes import probe
from tests.support.program_runs import EXIT_DONE, ProgramTestCase, wait_until


class ProbeTest(ProgramTestCase):
    def test_a_cluster_that_is_down_fails_no_liveness_probe(self):
        source, target, *addresses = (f"127.0.0.1:{free_port_range(1)}" for _ in range(5))
        self.lead("target", listen=target)
        flow = self.work / "flow.properties"
        flow.write_text(f"clusters=a,b\na.bootstrap.servers={source}\nb.bootstrap.servers={target}\na->b.enabled=true\nbootstrap.timeout.ms=none\n")
        reading = ("--bootstrap-server", source, "--topic", "orders", "--property", "bootstrap.timeout.ms=none")
        commands = [("follow", *reading, "--log-dir", self.work / "copy"), ("backup", *reading, "--to", self.work / "backup"),
                    ("mirror", "--config", flow)]
        runs = [self.start(*command, "--http", address) for command, address in zip(commands, addresses, strict=True)]

        def probes():
            return {(probe(address, "/healthz"), probe(address, "/readyz")) for address in addresses}

        def count_metric(line):
            count = 0
            for address in addresses:
                with urllib.request.urlopen(f"http://{address}/metrics", timeout=30) as response:
                    count += response.read().decode().splitlines().count(line)
            return count

        for run in runs:
            run.wait_for_output("trying again")
        self.assertEqual(probes(), {(200, 503)})
        self.assertEqual(count_metric("slipstream_starting 1"), len(runs))
        self.assertIn("still starting", self.check(EXIT_DONE, "status", "--http", addresses[-1]).stdout)
        leader = self.lead("source", "--generate", "orders:2:100kB", listen=source)
        wait_until(lambda: probes() == {(200, 200)}, lambda: "\n".join(map(str, runs)))
        before = [run.stderr for run in runs]
        leader.kill()
        wait_until(lambda: all(source in run.stderr[len(text):] for run, text in zip(runs, before, strict=True)), lambda: "\n".join(map(str, runs)))
        self.assertEqual(probes(), {(200, 200)})
        self.assertEqual(count_metric("slipstream_starting 0"), len(runs))
        self.assertEqual({probe(address, "/status") for address in addresses}, {200})
        for path, status in ("/healthz", 200), ("/readyz", 200), ("/status", 403):
            self.assertEqual({probe(address, path, "other.example") for address in addresses}, {status})
        for run in runs:
            self.assertEqual(run.terminate(), EXIT_DONE, run)

    def test_a_follower_that_waits_for_its_cluster_ends_at_a_signal(self):
        source, address = (f"127.0.0.1:{free_port_range(1)}" for _ in range(2))
        run = self.start("follow", "--bootstrap-server", source, "--topic", "orders", "--log-dir", self.work / "none", "--http", address,
                         "--property", "bootstrap.timeout.ms=none")
        run.wait_for_output("trying again")
        self.assertEqual(probe(address, "/status"), 503)
        self.assertEqual(run.terminate(), EXIT_DONE, run)
