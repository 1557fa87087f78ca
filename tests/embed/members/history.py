"""Notes the calls of clients with their times, and asks Porcupine whether they are linearizable."""

import json
import subprocess
import time
from pathlib import Path

from tests.embed.members.nodes import fields

ACCOUNTS = [f"account-{number}" for number in range(4)]


def balances(text):
    return {account: int(balance) for account, balance in fields(text).items()}


class History:
    """`ask` is a Node's, or finds the leader. Each call returns what `ask` did."""

    def __init__(self):
        self.calls = []  # as linearizable/main.go reads them
        self.peeks = []
        self.unanswered = {}  # transfers by their names; they may take effect at any later time

    def transfer(self, ask, name, source, target, amount):
        call = {"begin": time.monotonic_ns(), "adds": {source: -amount, target: amount}}
        if (seen := ask("transfer", name, source, target, amount)) is None:
            self.unanswered[name] = call
        else:
            self.calls.append({**call, "end": time.monotonic_ns(), "saw": balances(seen)})
        return seen

    def get(self, ask, account):
        begin = time.monotonic_ns()
        if (seen := ask("get", account)) is not None:
            self.calls.append({"begin": begin, "end": time.monotonic_ns(), "saw": {account: int(seen or 0)}})
        return seen

    def scan(self, ask, command="scan"):
        begin = time.monotonic_ns()
        if (seen := ask(command, "account-")) is not None:
            call = {"begin": begin, "end": time.monotonic_ns(), "saw": dict.fromkeys(ACCOUNTS, 0) | balances(seen)}
            (self.peeks if command == "peek" else self.calls).append(call)
        return seen

    def settle(self, applied):
        """Takes the names of all transfers that have taken effect."""
        self.calls += [{**call, "end": time.monotonic_ns()} for name, call in self.unanswered.items() if name in applied]


def verdict(calls):
    """Returns Ok, Illegal, or Unknown after too long a search."""
    return subprocess.run(["go", "run", "-mod=readonly", "-buildvcs=false", "."], cwd=Path(__file__).with_name("linearizable"),
                          input=json.dumps(calls), stdout=subprocess.PIPE, text=True, check=True).stdout.strip()
