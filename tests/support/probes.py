"""Asks the port of --http as Kubernetes and Prometheus do."""

import contextlib
import http.client


def probe(address: str, path: str, host: str = "copy.kafka.svc:8080") -> int | None:
    """Returns the status of a request under this name, by default that of a Service; None: nobody listens."""
    try:
        with contextlib.closing(http.client.HTTPConnection(address, timeout=30)) as connection:
            connection.request("GET", path, headers={"Host": host})
            return connection.getresponse().status
    except ConnectionError:
        return None
