"""What applications do at the source of one cell."""

import contextlib
import itertools
import threading
import time
import traceback

from tests.support.client import LATEST
from tests.support.record_batches import encode_batch
from tests.support.retrying_client import Transaction
from tests.system.sabotage import reader

HOUR_MS = 3_600_000
DAY_MS = 24 * HOUR_MS
# The records of each partition come in three waves, which end at these offsets.
FIRST_WAVE, SECOND_WAVE, LAST_WAVE = 10, 18, 20
GROUP_OFFSETS = {FIRST_WAVE: 6, SECOND_WAVE: 7, LAST_WAVE: 8}  # after each wave


class Workload:
    """A job selects `orders` by a pattern, and names `users` and the group."""

    def __init__(self, client, prefix):
        self.client, self.prefix = client, prefix
        self.orders, self.users, self.group = f"{prefix}orders", f"{prefix}users", f"{prefix}readers"
        self.pattern = f"{prefix}o.*"
        self.topics = {}  # (partitions, settings)
        self._numbers = itertools.count()
        self._written = 0
        self._worked_at = time.monotonic()
        self.add_topic(self.orders, 2, {"retention.ms": 30 * DAY_MS})
        self.add_topic(self.users, 1, {"cleanup.policy": "compact", "segment.ms": 1000, "min.cleanable.dirty.ratio": 0.01})

    def add_topic(self, topic, partitions, settings):
        self.topics[topic] = (partitions, settings)
        self.create_topic(self.client, topic)

    def create_topic(self, client, topic, partitions=None):
        client.create_topic(topic, partitions or self.topics[topic][0], self.topics[topic][1])

    def read(self):
        return reader.read_cluster(self.client, self.topics, self.group)

    def new_records(self, count, key=None, size=0):
        values = [b"%09d" % next(self._numbers) for _ in range(count)]
        return [(key or value, value.ljust(size, b".")) for value in values]

    def write(self, topic, index, count=2, age_seconds=60, **options):
        self.client.put_batch(topic, index, encode_batch(self.new_records(count, **options), age_seconds))

    def write_wave(self, end, last_size=0):
        """Writes batches of two records. Those of the last batch of the first partition have `last_size` bytes."""
        for offset in range(self._written, end, 2):
            self.write(self.orders, 0, size=last_size if offset + 2 == end else 0)
            self.write(self.orders, 1)
            self.write(self.users, 0)
        self._written = end
        self.client.commit(self.group, self.orders, 0, GROUP_OFFSETS[end])

    def advance_group(self):
        self.client.commit(self.group, self.orders, 0, GROUP_OFFSETS[self._written] + 1)

    def begin_transaction(self):
        transaction = Transaction(self.client, f"{self.prefix}writer")
        for index in range(2):
            transaction.write(self.orders, index, self.new_records(2))
        return transaction

    def work(self, number, has_transactions):
        """One round of all applications: records, new values of old keys, a tombstone, a commit, and a transaction."""
        transaction = self.begin_transaction() if has_transactions and number % 3 == 0 else None
        # A topic with retention.bytes grows by 24 KB/s, also where load makes the rounds slow.
        before, self._worked_at = self._worked_at, time.monotonic()
        size = round(12_000 * min(self._worked_at - before, 10))
        for topic, (partitions, settings) in self.topics.items():
            key = b"user%d" % (number % 5) if topic == self.users else None
            self.write(topic, number % partitions, age_seconds=0, key=key, size=size if "retention.bytes" in settings else 0)
        if number % 10 == 0:
            (key, value), = self.new_records(1)
            self.client.put_batch(self.users, 0, encode_batch([(key, value), (key, None)], 0))
        if transaction:
            transaction.end(commits=number % 2 == 0)
        self.client.commit(self.group, self.orders, 0, self.client.offset(self.orders, 0, LATEST) - 1)

    @contextlib.contextmanager
    def working(self, has_transactions, pause_seconds=0.05):
        """The applications work during the `with` block. They have done some rounds before it begins."""
        def keep_working():
            try:
                while not ends.wait(pause_seconds):
                    self.work(next(rounds), has_transactions)
            except Exception:
                mistakes.append(traceback.format_exc())

        rounds, ends, mistakes = itertools.count(), threading.Event(), []
        for number in itertools.islice(rounds, 7):
            self.work(number, has_transactions)
        thread = threading.Thread(target=keep_working)
        thread.start()
        try:
            yield
        finally:
            ends.set()
            thread.join()
        assert not mistakes, f"the applications have failed: {mistakes[0]}"
