"""A proxy in front of a server, whose connections a test can cut, slow down or stall.

The proxies that know Kafka's protocol derive from it: proxy.py changes responses, and counting_proxy.py notes requests."""

import contextlib
import socket
import threading
import time


def shut_down(*sockets):
    """Wakes the threads that wait on these sockets. They may be closed already."""
    for each in sockets:
        with contextlib.suppress(OSError):
            each.shutdown(socket.SHUT_RDWR)


class TcpProxy:
    """Passes on what comes to HOST:PORT, until close(). The server's port may be set later. With port 0 the proxy chooses one."""

    def __init__(self, port=0, server_port=None, host="127.0.0.1"):
        self.server_port = server_port
        self.delay = 0  # seconds that each request on a new connection waits
        self.bytes_per_second = None  # of each connection and direction; None: no limit
        self.delays_first = True  # False: a busy server, not a far one, since a client sees one quick response
        self.passes_requests, self.passes_responses = threading.Event(), threading.Event()  # cleared: the bytes wait here
        self.passes_requests.set()
        self.passes_responses.set()
        self._pairs = set()
        self._lock = threading.RLock()
        self._listener = socket.create_server((host, port), backlog=128)
        self.port = self._listener.getsockname()[1]
        self.address = f"{host}:{self.port}"
        threading.Thread(target=self._accept, daemon=True).start()

    def connect_to(self, server_port):
        """Ends all connections. New ones lead to this port; None: they are closed too."""
        with self._lock:
            self.server_port = server_port
            self.cut()

    def cut(self):
        """Ends all connections at once; new ones work."""
        with self._lock:
            for pair in self._pairs:
                self._end(pair)

    def close(self):
        self.connect_to(None)
        shut_down(self._listener)

    def _accept(self):
        with self._listener, contextlib.suppress(OSError):  # closed
            while True:
                client, _ = self._listener.accept()
                port = self.server_port
                if not (pair := self._connect(client, port)):
                    client.close()
                    continue

                with self._lock:
                    self._pairs.add(pair)
                    if port != self.server_port:  # connect_to() came meanwhile
                        shut_down(*pair)
                threading.Thread(target=self._run, args=(pair, self.delay), daemon=True).start()

    def _connect(self, client, port):
        """Returns the sockets of client and server, or None if the server is down."""
        if not port:
            return None
        try:
            pair = (client, socket.create_connection(("127.0.0.1", port), 5))
            for end in pair:
                end.settimeout(None)  # that of connecting would stay
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        except OSError:
            return None
        return pair

    def _run(self, pair, delay):
        """Closes the sockets only when no thread reads them: else one could read from a new connection with the same number."""
        try:
            self._serve(pair, delay)
        finally:
            with self._lock:
                self._pairs.discard(pair)
                for end in pair:
                    end.close()

    def _serve(self, pair, delay):
        """Serves one connection on a thread of its own, and returns at its end."""
        client, server = pair
        back = threading.Thread(target=self._pass_on, args=(server, client, 0, self.passes_responses), daemon=True)
        back.start()
        self._pass_on(client, server, delay, self.passes_requests)
        back.join()

    def _pass_on(self, source, target, delay, passes):
        is_delayed = self.delays_first
        try:
            while data := source.recv(1 << 16):
                if delay and is_delayed:
                    time.sleep(delay)
                is_delayed = True
                passes.wait()
                target.sendall(data)
                if rate := self.bytes_per_second:
                    time.sleep(len(data) / rate)
        except OSError:
            pass
        self._end((source, target))

    def _end(self, pair):
        shut_down(*pair)
