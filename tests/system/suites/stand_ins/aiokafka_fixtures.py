"""A plugin for pytest: gives aiokafka's tests the brokers of tests/system/suites instead of a container."""

from __future__ import annotations

import os
import pathlib
import types
from typing import Any


def run_in_container(command: str) -> tuple[int, bytes]:
    """Stands in for Kafka's tools. The SCRAM users exist already, and no ACLs can be added."""
    return (1, b"there are no ACLs") if "--add " in command else (0, b"")


FIXTURES = {
    "docker": None,
    "kafka_image": None,
    "kerberos_utils": None,
    "ssl_folder": pathlib.Path(os.environ["SLIPSTREAM_SUITE_BROKERS"]),
    "kafka_server": types.SimpleNamespace(host="localhost", port=9092, ssl_port=9093, sasl_plain_port=9094, sasl_ssl_port=None,
                                          hosts=["localhost:9092"], container=types.SimpleNamespace(exec_run=run_in_container)),
}


def pytest_fixture_setup(fixturedef: Any) -> None:
    """Replaces a fixture just before it runs: one that a plugin defines would lose against that of conftest.py."""
    if fixturedef.argname in FIXTURES:
        fixturedef.func = lambda **_: FIXTURES[fixturedef.argname]


def pytest_collection_modifyitems(items: list[Any]) -> None:
    items[:] = [item for item in items if "kafka_server" in item.fixturenames]
