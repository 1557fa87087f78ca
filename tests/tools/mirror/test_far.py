"""Copies over a network with a long round trip and small socket buffers. They count connections and batches, and no time."""

import json
import os
import pathlib
import random
import struct
import subprocess
import unittest

from tests.support.delay_line import delay_line, far_address, what_is_missing
from tests.support.ports import free_port_range
from tests.support.program_runs import EXIT_DONE, ProgramTestCase, program, wait_until

FAR, NEAR = far_address(2), "127.0.0.1"
ESTABLISHED = "01"
PARTITIONS = 6


def connections(run, address):
    """Returns how many open connections the process has to the port."""
    process, port = pathlib.Path(f"/proc/{run.process.pid}"), int(address.rpartition(":")[2])
    try:
        sockets = {os.readlink(descriptor) for descriptor in (process / "fd").iterdir()}
        rows = map(str.split, (process / "net" / "tcp").read_text().splitlines()[1:])
    except OSError:
        return connections(run, address) if run.running else 0  # a descriptor was closed meanwhile
    return sum(row[2].endswith(f":{port:04X}") and row[3] == ESTABLISHED and f"socket:[{row[9]}]" in sockets for row in rows)


def batch_contents(partition_dir):
    """Returns the records of each batch as they are stored."""
    log, contents = (partition_dir / f"{0:020}.log").read_bytes(), []
    while len(log) >= 12 and (size := struct.unpack_from(">i", log, 8)[0]) > 0:
        contents.append(log[61:12 + size])
        log = log[12 + size:]
    return contents


class CopyTestCase(ProgramTestCase):
    @classmethod
    def lead_at(cls, name, host, *flags):
        """Returns the address of a broker that clients reach by this host."""
        port = free_port_range(1)
        cls.lead(name, "--advertise", f"{host}:{port}", *flags, listen=f"{NEAR}:{port}")
        return f"{host}:{port}"

    def mirror(self, source, target, topic, *flags):
        return self.start("mirror", "--source", source, "--target", target, "--topic", topic, *flags)

    def assert_same_records(self, source, target, topic):
        self.check(EXIT_DONE, "verify", "--records", f"kafka://{source}/{topic}", f"kafka://{target}/{topic}")


class RequestSizeTest(CopyTestCase):
    """The target closes connections at requests that are smaller than the source's batches."""

    def copy(self, name, *flags):
        source = self.lead_at(f"{name}-source", NEAR, "--generate", "orders:4:8MB", "--generate-batch-bytes", 400_000)
        target = self.lead_at(f"{name}-target", NEAR, "--property", "socket.request.max.bytes=300000")
        broker = self.runs[-1]
        run = self.mirror(source, target, "orders", "--until", "caught-up", *flags)
        self.assertEqual(run.wait(), EXIT_DONE, str(run))
        self.assert_same_records(source, target, "orders")
        return run, broker

    def test_max_request_size_is_obeyed(self):
        (settings := self.work / "target.properties").write_text("max.request.size=300000\n")
        run, broker = self.copy("obeyed", "--target-config", settings)
        self.assertNotIn("max.request.size", run.output)
        self.assertNotIn("300000", broker.stderr)

    def test_the_limit_is_found_out(self):
        run, broker = self.copy("found")
        self.assertIn("the target closes the connection on large requests", run.output)
        self.assertIn("300000", broker.stderr)


@unittest.skipIf(what_is_missing(), what_is_missing())
class FarTest(CopyTestCase):
    @classmethod
    def set_up_class(cls):
        cls.line = cls.enterClassContext(delay_line(cls.work))
        pathlib.Path("/proc/sys/net/ipv4/tcp_wmem").write_text("4096 16384 131072")  # of the line's namespace
        cls.source = cls.lead_at("source", FAR, "--generate", f"orders:{PARTITIONS}:60MB")

    def setUp(self):
        self.line.set_round_trip(2, milliseconds=40)

    def wait_for_connections(self, run, address, count=PARTITIONS):
        self.wait_while_running(run, lambda: connections(run, address) >= count, f"{count} connections to {address}", step=0.05)

    def finish(self, run):
        self.assertEqual(run.wait(), EXIT_DONE, str(run))
        self.line.set_round_trip(2, milliseconds=0)

    def test_follow_adds_connections(self):
        copy = self.work / "followed"
        run = self.start("follow", "--bootstrap-server", self.source, "--topic", "orders", "--log-dir", copy, "--until", "caught-up")
        self.wait_for_connections(run, self.source, PARTITIONS + 2)  # one for metadata, one of the first thread's idle lane
        self.finish(run)
        self.assertEqual(run.complaints, [])
        self.check(EXIT_DONE, "verify", f"kafka://{self.source}/orders", copy)

    def test_backup_adds_connections(self):
        store, copy = self.work / "store", self.work / "restored"
        run = self.start("backup", "--bootstrap-server", self.source, "--topic", "orders", "--to", store, "--until", "caught-up")
        self.wait_for_connections(run, self.source)
        self.finish(run)
        self.check(EXIT_DONE, "restore", store, "--log-dir", copy)
        self.check(EXIT_DONE, "verify", f"kafka://{self.source}/orders", copy)

    def test_a_mirror_adds_connections_on_both_sides_and_closes_them_later(self):
        target = self.lead_at("both", FAR)
        run = self.mirror(self.source, target, "orders")
        self.wait_for_connections(run, self.source, PARTITIONS + 2)
        run.wait_for_output(f"{PARTITIONS}/{PARTITIONS} partitions caught up")
        widened = {address: connections(run, address) for address in (self.source, target)}
        wait_until(lambda: all(connections(run, address) <= count - 3 for address, count in widened.items()), "fewer connections")
        self.assertEqual(run.terminate(), EXIT_DONE)
        self.finish(run)
        self.assert_same_records(self.source, target, "orders")

    def test_a_mirror_continues_with_the_connections_that_brokers_allow(self):
        source = self.lead_at("few-source", FAR, "--generate", "orders:16:40MB", "--property", "max.connections.per.ip=10")
        target = self.lead_at("few-target", FAR, "--property", "max.connections.per.ip=14")
        self.finish(self.mirror(source, target, "orders", "--until", "caught-up"))
        self.assert_same_records(source, target, "orders")

    def test_compressed_batches_are_joined_only_for_a_far_target(self):
        source, numbers = self.lead_at("small", NEAR, "--auto-create"), random.Random(1)
        lines = "".join(json.dumps({"id": numbers.getrandbits(64), "page": f"/items/{line % 100}"}) + "\n" for line in range(20_000))
        settings = [word for each in ("compression.type=zstd", "batch.size=2000") for word in ("--producer-property", each)]
        subprocess.run([program(), "produce", "--bootstrap-server", source, "--topic", "events", *settings], input=lines, text=True, check=True)
        produced = batch_contents(self.work / "small" / "events-0")
        far, near = self.lead_at("joined", FAR), self.lead_at("closed", NEAR)
        self.finish(self.mirror(source, far, "events", "--until", "caught-up"))
        self.assert_same_records(source, far, "events")
        self.assertLess(len(batch_contents(self.work / "joined" / "events-0")), len(produced) / 2)
        self.finish(self.mirror(source, near, "events", "--until", "caught-up", "--throttle", "100KB/s"))  # a steady rate
        self.assertTrue(batch_contents(self.work / "closed" / "events-0") == produced)
