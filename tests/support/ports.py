"""Ports for the servers that tests and benchmarks start."""

import random
import socket

_holders: list[socket.socket] = []


def free_port_range(count: int) -> int:
    """Reserves `count` neighbouring ports of 127.0.0.1 until this process ends, and returns the first.

    A server that binds with SO_REUSEADDR can listen on them, also after a restart. While none listens, connections are refused.
    The ports lie below the range from which the system draws ports for clients."""
    draw = random.SystemRandom()
    for _ in range(200):
        first = draw.randrange(20000, 32000 - count)
        holders = [socket.socket() for _ in range(count)]
        try:
            # Without SO_REUSEADDR, bind fails on a port that any other socket has, another test's holder included.
            for port, holder in enumerate(holders, first):
                holder.bind(("127.0.0.1", port))
        except OSError:
            for holder in holders:
                holder.close()
            continue
        # With it, and because a holder never listens, Linux lets the server share the port.
        for holder in holders:
            holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        _holders.extend(holders)
        return first
    raise RuntimeError(f"no {count} neighbouring free ports")
