"""Sends zeros over one TCP connection to itself, until it is killed. This is the limit of a connection in `scripts/compare far`.

usage: bare_stream.py ADDRESS SEND_BUFFER RECEIVE_BUFFER     ADDRESS leads to 127.0.0.1. The kernel tunes a buffer of -1.
"""

import socket
import sys
import threading

CHUNK_BYTES = 1 << 20


def with_buffer(option: int, size: int) -> socket.socket:
    result = socket.socket()
    if size >= 0:
        result.setsockopt(socket.SOL_SOCKET, option, size)
    return result


def drain(connection: socket.socket) -> None:
    room = bytearray(CHUNK_BYTES)
    while connection.recv_into(room):
        pass


def main(address: str, send_buffer: str, receive_buffer: str) -> None:
    server, sender = with_buffer(socket.SO_RCVBUF, int(receive_buffer)), with_buffer(socket.SO_SNDBUF, int(send_buffer))
    server.bind(("127.0.0.1", 0))
    server.listen()
    sender.connect((address, server.getsockname()[1]))
    threading.Thread(target=drain, args=(server.accept()[0],), daemon=True).start()
    zeros = bytes(CHUNK_BYTES)
    while True:
        sender.sendall(zeros)


if __name__ == "__main__":
    main(*sys.argv[1:])
