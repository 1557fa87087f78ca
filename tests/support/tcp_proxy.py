"""A proxy in front of a server, whose connections a test can cut, slow down or stall."""

import contextlib
import socket
import threading
import time


class TcpProxy:
    """Passes on what comes to HOST:PORT, until close(). The server's port may be set later. With port 0 the proxy chooses one."""

    def __init__(self, port, server_port=None, host="127.0.0.1"):
        self.server_port = server_port
        self.delay = 0  # seconds that each request on a new connection waits
        self.delays_first = True  # False: a busy server, not a far one, since a client sees one quick response
        self.passes_requests, self.passes_responses = threading.Event(), threading.Event()  # cleared: the bytes wait here
        self.passes_requests.set()
        self.passes_responses.set()
        self._pairs = set()
        self._lock = threading.Lock()
        self._listener = socket.create_server((host, port), backlog=128)
        self.port = self._listener.getsockname()[1]
        threading.Thread(target=self._accept, daemon=True).start()

    def _accept(self):
        while True:
            try:
                client, _ = self._listener.accept()
            except OSError:  # closed
                return
            try:
                pair = (client, socket.create_connection(("127.0.0.1", self.server_port), 5))
                for end in pair:
                    end.settimeout(None)  # that of connecting would stay
                    end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            except OSError:  # the server is down: so is this connection
                client.close()
                continue
            with self._lock:
                self._pairs.add(pair)
            threading.Thread(target=self._serve, args=(pair, self.delay), daemon=True).start()

    def _serve(self, pair, delay):
        """Closes the sockets only when neither thread reads them: else one could read from a new connection with the same number."""
        client, server = pair
        back = threading.Thread(target=self._pass_on, args=(server, client, 0, self.passes_responses), daemon=True)
        back.start()
        self._pass_on(client, server, delay, self.passes_requests)
        back.join()
        with self._lock:
            self._pairs.discard(pair)
            for end in pair:
                end.close()

    def _pass_on(self, source, target, delay, passes):
        is_delayed = self.delays_first
        try:
            while data := source.recv(1 << 16):
                if delay and is_delayed:
                    time.sleep(delay)
                is_delayed = True
                passes.wait()
                target.sendall(data)
        except OSError:
            pass
        self._end((source, target))

    def _end(self, pair):
        """Wakes the threads that read the sockets."""
        for end in pair:
            with contextlib.suppress(OSError):
                end.shutdown(socket.SHUT_RDWR)

    def cut(self):
        """Ends all connections at once; new ones work."""
        with self._lock:
            for pair in self._pairs:
                self._end(pair)

    def close(self):
        self._listener.close()
        self.cut()
