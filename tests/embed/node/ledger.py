"""Clients that transfer, read and append through a Service, and the check of all that they have seen."""

import itertools
import random
import time

from tests.embed.members.history import balances, verdict
from tests.embed.members.nodes import Client

NOT_STORED = "not-stored"
# The checker's memory grows with the square of a history, so each part has accounts or offsets of its own.
CALLS_PER_PART = 4000


class Ledger:
    def __init__(self, service, seed: int):
        self.service, self.draw = service, random.Random(seed)
        self.numbers = itertools.count()
        self.parts = {}  # calls as tests/embed/members/linearizable reads them
        self.transfers, self.appends = {}, {}  # each with its result, by name

    def client(self, node: int, pause=0.01) -> Client:
        def attempt(_):
            number = next(self.numbers)
            action = self.draw.choice((self.transfer, self.transfer, self.get, self.scan, self.append))
            result = action(self.service[node], f"n{number}", f"part{number // CALLS_PER_PART}-")
            return None if result == NOT_STORED else result

        return Client(attempt, pause)

    def transfer(self, node, name, part):
        (source, target), amount = self.draw.sample("abc", 2), self.draw.randrange(1, 100)
        call = {"begin": time.monotonic_ns(), "adds": {part + source: -amount, part + target: amount}}
        seen = node.ask("transfer", name, part + source, part + target, amount, timeout=12)
        self.transfers[name] = (part, call, seen)
        if seen not in (None, NOT_STORED):
            self.note(part, call, balances(seen))
        return seen

    def get(self, node, _, part):
        call, account = {"begin": time.monotonic_ns()}, part + self.draw.choice("abc")
        if (seen := node.ask("get", account, timeout=12)) is not None:
            self.note(part, call, {account: int(seen or 0)})
        return seen

    def scan(self, node, _, part):
        call = {"begin": time.monotonic_ns()}
        if (seen := node.ask("scan", part, timeout=12)) is not None:
            self.note(part, call, {part + account: 0 for account in "abc"} | balances(seen))
        return seen

    def append(self, node, name, _):
        begin = time.monotonic_ns()
        offset = node.ask("append", name, timeout=12)
        self.appends[name] = (begin, time.monotonic_ns(), offset)
        return offset

    def note(self, part, call, saw):
        self.parts.setdefault(part, []).append({**call, "end": time.monotonic_ns(), "saw": saw})

    def faults(self, node: int) -> list[str]:
        """Call it once the clients have stopped."""
        applied = balances(self.service.insist(node, "scan", "applied-"))
        found = [f"{name} has taken effect {count} times" for name, count in applied.items() if count != 1]
        for name, (part, call, seen) in self.transfers.items():
            is_applied = f"applied-{name}" in applied
            if seen is None and is_applied:
                self.note(part, call, {})
            elif seen is not None and is_applied == (seen == NOT_STORED):
                found.append(f"transfer {name} has returned '{seen}', but {'is' if is_applied else 'is not'} applied")
        found += self.check_appends(self.service.insist(node, "events").split())
        return found + [f"{part} is {result}" for part, calls in self.parts.items() if (result := verdict(calls)) != "Ok"]

    def check_appends(self, log: list[str]) -> list[str]:
        """For the checker an append counts the records, and its offset is the count that it saw."""
        offsets = {name: offset for offset, name in enumerate(log)}
        found = [] if len(offsets) == len(log) else ["a record is in the log twice"]
        for name, (begin, end, result) in self.appends.items():
            if result is not None and result != str(offsets.get(name, NOT_STORED)):
                found.append(f"append {name} has returned {result}, but its offset is {offsets.get(name)}")
            if name in offsets:
                part, count = divmod(offsets[name], CALLS_PER_PART)
                call = {"begin": begin, "end": end if result else time.monotonic_ns(), "saw": {"log": count}, "adds": {"log": 1}}
                self.parts.setdefault(f"log{part}", []).append(call)
        return found
