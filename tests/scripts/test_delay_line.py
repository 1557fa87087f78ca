"""The delay line of tests/support. Only lower bounds of times are checked, which a busy machine cannot break."""

import os
import socket
import subprocess
import sys
import tempfile
import threading
import time
import unittest
from pathlib import Path

from tests.support.delay_line import ProcessTraffic, delay_line, far_address, small_buffers_environment, what_is_missing

HOST, ROUND_TRIP_SECONDS = 2, 0.02


@unittest.skipIf(what_is_missing(), what_is_missing())
class DelayLineTest(unittest.TestCase):
    def test_a_stream_moves_one_window_per_round_trip(self):
        buffer_bytes, stream_bytes = 32 << 10, 1 << 20
        directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        line = self.enterContext(delay_line(directory))
        line.set_round_trip(HOST, ROUND_TRIP_SECONDS * 1000)
        server = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        server.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, buffer_bytes)
        traffic = ProcessTraffic(line, os.getpid())
        self.assertEqual(traffic.received(), 0)

        began = time.monotonic()
        client = self.enterContext(socket.create_connection((far_address(HOST), server.getsockname()[1]), 60))
        self.assertGreaterEqual(time.monotonic() - began, ROUND_TRIP_SECONDS)
        sender = threading.Thread(target=client.sendall, args=(bytes(stream_bytes),))
        sender.start()
        with server.accept()[0] as accepted:
            self.assertEqual(len(accepted.recv(stream_bytes, socket.MSG_WAITALL)), stream_bytes)
        sender.join()

        round_trips_min = stream_bytes / (2 * buffer_bytes)  # the kernel doubles SO_RCVBUF
        self.assertGreaterEqual(time.monotonic() - began, round_trips_min * ROUND_TRIP_SECONDS)
        self.assertGreaterEqual(traffic.received(), stream_bytes)

    def test_a_host_can_be_silent_or_slow(self):
        rate, datagram = 100_000, bytes(1000)
        line = self.enterContext(delay_line(Path(self.enterContext(tempfile.TemporaryDirectory()))))
        server, client = (self.enterContext(socket.socket(type=socket.SOCK_DGRAM)) for _ in range(2))
        server.bind(("127.0.0.1", 0))
        server.settimeout(60)
        line.set_loss(HOST, 1)
        line.set_rate(HOST + 1, rate)

        began = time.monotonic()
        client.sendto(b"lost", (far_address(HOST), server.getsockname()[1]))
        for _ in range(10):
            client.sendto(datagram, (far_address(HOST + 1), server.getsockname()[1]))
        self.assertEqual([server.recv(2000) for _ in range(10)], [datagram] * 10)
        self.assertGreaterEqual(time.monotonic() - began, 10 * len(datagram) / rate)

    def test_small_buffers_limit_what_a_program_asks_for(self):
        code = ("from socket import *; s = socket(); s.setsockopt(SOL_SOCKET, SO_RCVBUF, 4 << 20);"
                "print(s.getsockopt(SOL_SOCKET, SO_RCVBUF))")
        granted = subprocess.check_output([sys.executable, "-c", code], env=os.environ | small_buffers_environment())
        self.assertLessEqual(int(granted), 2 * (208 << 10))
