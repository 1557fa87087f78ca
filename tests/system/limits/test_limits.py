"""One client costs the others nothing: what `lead` does with requests that are cheap to send and could be dear to answer."""

import contextlib
import os
import select
import signal
import socket
import ssl
import time

from tests.support.api_keys import API_VERSIONS, METADATA
from tests.support.costly_requests import USER, authenticate, handshake, refuses_the_login
from tests.support.kafka_wire import WireClient, array, request, string
from tests.support.limits_checks import MEMORY_MB, LimitsChecks, peak_memory_mb
from tests.support.program_runs import make_certificates
from tests.system.limits.brokers import LeadLimitsTestCase


class LimitsTest(LimitsChecks, LeadLimitsTestCase):
    def test_silent_connections_lock_nobody_out(self):
        few_files = ["prlimit", "--nofile=64"]
        for silent, settings, prefix in (4200, (), ()), (150, ("--property", "max.connections=100"), ()), (80, (), few_files):
            with self.subTest(silent=silent), contextlib.ExitStack() as stack:
                lead = self.lead(f"with-{silent}", *settings, prefix=prefix)
                address = lead.address
                for _ in range(silent):
                    stack.enter_context(WireClient(address))
                client = stack.enter_context(WireClient(address))
                self.assertIsNotNone(client.call(request(API_VERSIONS, 0)))
                self.assertLess(peak_memory_mb(lead.process), MEMORY_MB)

    def test_settings_bound_connections_and_requests(self):
        lead = self.lead("strict", "--property", "max.connections.per.ip=2", "--property", "socket.request.max.bytes=1000")
        address = lead.address
        with WireClient(address) as first, WireClient(address) as second, WireClient(address) as third:
            self.assertIsNotNone(first.call(request(API_VERSIONS, 0)))
            self.assertIsNone(third.call(request(API_VERSIONS, 0)))
            self.assertIsNone(second.call(request(API_VERSIONS, 0, bytes(1000))))
        lead.wait_for_output("request of .* bytes, 8 to 1000 allowed")

    def test_long_names_take_bounded_memory(self):
        lead = self.lead("names")
        address = lead.address
        for count, gets_response in (1000, True), (3000, False):  # 32 and 96 MB
            names = array([string(str(number).ljust(32_000, "x")) for number in range(count)])
            with self.subTest(count=count), WireClient(address) as client:
                self.assertEqual(client.call(request(METADATA, 1, names)) is not None, gets_response)
                self.assertLess(peak_memory_mb(lead.process), MEMORY_MB)
        lead.wait_for_output("Metadata request of .* bytes; at most 33554432")

    def test_wrong_passwords_are_refused_after_a_while(self):
        with WireClient(self.address(True)) as client:
            client.call(handshake("PLAIN"))
            begin = time.monotonic()
            refuses_the_login(client.call(authenticate(f"\0{USER}\0wrong".encode())))
            self.assertGreaterEqual(time.monotonic() - begin, 0.1)
            self.assertIsNone(client.receive())

    def test_new_tls_clients_take_turns_with_requests(self):
        files = make_certificates(self.work / "certificates")
        lead = self.lead("tls", "--property", f"ssl.keystore.location={files / 'server.pem'}", "--property",
                         f"ssl.key.location={files / 'server.key'}", listen="SSL://127.0.0.1:0")
        address = lead.address
        context = ssl.create_default_context(cafile=files / "ca.pem")
        with contextlib.ExitStack() as stack:
            client = stack.enter_context(WireClient(address))
            client.socket = context.wrap_socket(client.socket, server_hostname="localhost")
            self.assertIsNotNone(client.call(request(API_VERSIONS, 0)))
            new = [stack.enter_context(WireClient(address)) for _ in range(300)]  # a busy machine must greet all within 30 seconds
            hello = first_message(context)
            # The broker finds all of it at once, the request last. epoll lists sockets in the order in which their responses came.
            responses = stack.enter_context(select.epoll())
            lead.process.send_signal(signal.SIGSTOP)
            os.waitid(os.P_PID, lead.process.pid, os.WSTOPPED)
            for each in new:
                each.send(hello)
            client.send(request(API_VERSIONS, 0))
            for each in (*new, client):
                responses.register(each.socket, select.EPOLLIN)
            lead.process.send_signal(signal.SIGCONT)
            for each in (*new, client):
                self.assertTrue(socket.socket.recv(each.socket, 1, socket.MSG_PEEK))  # below TLS
            order = [descriptor for descriptor, _ in responses.poll(0, len(new) + 1)]
            self.assertLess(order.index(client.socket.fileno()), len(new) / 4, "handshakes before the response")
            self.assertIsNotNone(client.receive())


def first_message(context):
    """What a client sends to begin a TLS connection."""
    received, sent = ssl.MemoryBIO(), ssl.MemoryBIO()
    with contextlib.suppress(ssl.SSLWantReadError):
        context.wrap_bio(received, sent, server_hostname="localhost").do_handshake()
    return sent.read()
