"""Measures how fast `slipstream follow` catches up with the embedded leader over links with a delay.

A TCP proxy holds back every byte for half of the delay in each direction, without a limit on the bytes in flight. Every copy is
verified against the leader.
"""

import argparse
import os
import pathlib
import queue
import re
import shutil
import socket
import subprocess
import tempfile
import threading
import time

from comparison import build_program, report, run_measured
from harness import program
from kafka_cluster import free_port_range, wait_until

HEAD = ["round trip", "MB/s", "CPU-s/GB", "seconds", "peak RSS MiB"]
CHUNK = 1 << 20


class DelayProxy:
    def __init__(self, port: int, target_port: int, seconds_each_way: float) -> None:
        self._target_port, self._delay = target_port, seconds_each_way
        self._listener = socket.create_server(("127.0.0.1", port))
        threading.Thread(target=self._accept, daemon=True).start()

    def _accept(self) -> None:
        while True:
            try:
                client, _ = self._listener.accept()
            except OSError:
                return
            server = socket.create_connection(("127.0.0.1", self._target_port))
            for source, sink in ((client, server), (server, client)):
                sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                in_flight: queue.SimpleQueue = queue.SimpleQueue()
                threading.Thread(target=self._take, args=(source, in_flight), daemon=True).start()
                threading.Thread(target=self._give, args=(sink, in_flight), daemon=True).start()

    def _take(self, source: socket.socket, in_flight: queue.SimpleQueue) -> None:
        try:
            while chunk := source.recv(CHUNK):
                in_flight.put((time.monotonic() + self._delay, chunk))
        except OSError:
            pass
        in_flight.put((0, b""))

    def _give(self, sink: socket.socket, in_flight: queue.SimpleQueue) -> None:
        try:
            while True:
                due, chunk = in_flight.get()
                if not chunk:
                    sink.shutdown(socket.SHUT_WR)
                    return
                time.sleep(max(0, due - time.monotonic()))
                sink.sendall(chunk)
        except OSError:
            pass

    def close(self) -> None:
        self._listener.shutdown(socket.SHUT_RDWR)
        self._listener.close()


def catch_up(milliseconds: int, directory: pathlib.Path, options: argparse.Namespace) -> list[str]:
    leader_port, link_port = (first := free_port_range(2)), first + 1
    copy, log = directory / "copy", directory / "leader.log"
    proxy = DelayProxy(link_port, leader_port, milliseconds / 2000)
    with open(log, "wb") as out:
        leader = subprocess.Popen([program(), "lead", "--log-dir", directory / "leader", "--listen", f"127.0.0.1:{leader_port}",
                                   "--advertise", f"127.0.0.1:{link_port}",
                                   *(() if (directory / "leader").exists() else ("--generate", f"link:{options.partitions}:{options.size}"))],
                                  stdin=subprocess.DEVNULL, stdout=out, stderr=out)
    try:
        wait_until(lambda: re.search("listening on", log.read_text()), "the leader", 300)
        output = directory / "follow.log"
        usage = run_measured([program(), "follow", "--bootstrap-server", f"127.0.0.1:{link_port}", "--topic", "link", "--log-dir", copy,
                              "--until", "caught-up", *(w for p in options.property for w in ("--property", p))], output)
        [seconds] = map(float, re.findall(r" in ([0-9.]+) s, ", output.read_text().splitlines()[-1]))
        subprocess.run([program(), "verify", f"kafka://127.0.0.1:{link_port}/link", copy], check=True, stdout=subprocess.DEVNULL)
    finally:
        leader.terminate()
        leader.wait()
        proxy.close()
    size = sum(path.stat().st_size for path in copy.glob("link-*/*.log"))
    shutil.rmtree(copy)
    cpu = usage.cpu_seconds
    return [f"{milliseconds} ms", f"{size / 1e6 / seconds:.0f}", f"{cpu / (size / 1e9):.2f}", f"{seconds:.2f}", str(usage.rss_mib)]


def add_arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--delay", type=int, action="append", metavar="MS", help="delay of a round trip; can be repeated (default: 0, 50)")
    parser.add_argument("--size", default="2G", help="how much data (default: %(default)s)")
    parser.add_argument("--partitions", type=int, default=8, help="number of partitions (default: %(default)s)")
    parser.add_argument("--property", action="append", default=[], metavar="KEY=VALUE", help="given to slipstream follow")


def main(options: argparse.Namespace) -> None:
    build_program("compare")
    with tempfile.TemporaryDirectory(prefix="slipstream-compare-") as directory:
        rows = [catch_up(delay, pathlib.Path(directory), options) for delay in options.delay or [0, 50]]
    report(f"{options.size} in {options.partitions} partitions, proxy, leader and follower on {os.cpu_count()} cores", HEAD, rows)
