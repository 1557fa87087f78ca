"""What systemd hears from a service of Type=notify. `join` needs a controller of Kafka: tests/system/kafka/test_join.py."""

import socket

from tests.support.notify_socket import NotifySocket
from tests.support.program_runs import EXIT_CANNOT_START, EXIT_DONE, ProgramTestCase


class ServiceTest(ProgramTestCase):
    def start_service(self, name, *arguments):
        """The run, and systemd's end of its socket."""
        systemd = NotifySocket(self.work / f"{name}.notify")
        self.addCleanup(systemd.close)
        return self.start(*arguments, prefix=systemd.prefix), systemd

    def end(self, run, systemd):
        self.assertEqual(run.terminate(), EXIT_DONE, str(run))
        systemd.read_up_to("STOPPING=1")

    def test_each_service_says_when_it_is_ready_and_when_it_stops(self):
        source, source_systemd = self.start_service("source", "lead", "--log-dir", self.work / "source", "--listen", "127.0.0.1:0",
                                                    "--generate", "orders:2:100KB")
        self.assertEqual(source_systemd.read_up_to("READY=1"), [])
        source_address = source.wait_for_output(r"listening on (\S+)")[1]
        target, target_systemd = self.start_service("target", "lead", "--log-dir", self.work / "target", "--listen", "127.0.0.1:0")
        target_address = target.wait_for_output(r"listening on (\S+)")[1]
        self.assertEqual(target_systemd.read_up_to("READY=1"), [])
        for name, *arguments in (
                ("follow", "--bootstrap-server", source_address, "--topic", "orders", "--log-dir", self.work / "copy"),
                ("mirror", "--source", source_address, "--target", target_address, "--topic", "orders")):
            run, systemd = self.start_service(name, name, *arguments)
            systemd.read_up_to("READY=1")
            self.assertRegex(systemd.read(), r"^STATUS=.*/2 partitions caught up, lag ")
            self.end(run, systemd)
        self.end(source, source_systemd)
        self.end(target, target_systemd)

    def test_a_service_without_topics_reports_its_start(self):
        source, target = self.lead("east").address, self.lead("west").address
        services = [self.start_service(f"idle-{name}", name, "-b", source, "--topic", "later.*", *flags) for name, *flags in (
            ("follow", "--log-dir", self.work / "idle"), ("backup", "--to", self.work / "backup"), ("mirror", "--target", target))]
        for run, systemd in services:
            systemd.read_up_to("READY=1")
            self.assertTrue(run.running, run)

    def test_it_is_not_ready_without_its_cluster(self):
        with socket.socket() as silent:  # bound, but nobody listens
            silent.bind(("127.0.0.1", 0))
            run, systemd = self.start_service("waiting", "follow", "--bootstrap-server", f"127.0.0.1:{silent.getsockname()[1]}",
                                              "--topic", "orders", "--log-dir", self.work / "none", "--property", "bootstrap.timeout.ms=300")
            self.assertEqual(run.wait(), EXIT_CANNOT_START, str(run))
            self.assertTrue(systemd.is_empty())
