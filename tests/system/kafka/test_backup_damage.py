"""Seeded damages to the objects, entries and states of a backup. Each is restored, rescued and healed.

SLIPSTREAM_DAMAGES is their number.
"""

import gzip
import json
import os
import random
import shutil
import zlib

from tests.support.log_files import base_offset, batches, read_log
from tests.support.program_runs import EXIT_CANNOT_START, EXIT_DIVERGENCE, EXIT_DONE, EXIT_GAP, wait_until
from tests.system.kafka.backups import CONTROL, BackupTestCase, committed_values

DAMAGES = int(os.environ.get("SLIPSTREAM_DAMAGES", 40))
PARTITIONS = ("plain-0", "plain-1", "compacted-0", "transactions-0", "transactions-1")
ATTRIBUTES_AT = 22


def files(folder):
    return sorted(path for path in folder.rglob("*") if path.is_file())


def split(log):
    return {base: bytes(log[at:at + size]) for at, base, size in batches(log)}


def logs(log_dir):
    return {name: split(read_log(log_dir / name)) for name in PARTITIONS}


def is_marker(batch):
    return batch[ATTRIBUTES_AT] & CONTROL


def readable_catalog(location):
    entries = []
    for path in files(location / "log") + files(location / "state"):
        try:
            entries.append(json.loads(gzip.decompress(path.read_bytes())))
        except (OSError, EOFError, ValueError, zlib.error):
            continue
    return sorted(entries, key=lambda entry: entry["header"]["number"])


def damage(location, chance):
    """Damages one to four files. A state hides the loss of its entries, so one of them often goes with it. Returns how."""
    chosen = {chance.choice(files(location / chance.choice(("data", "log", "state")))) for _ in range(chance.randint(1, 2))}
    for state in sorted(path for path in chosen if path.parent.name == "state"):
        chosen.add(location / "log" / f"{int(state.name) - chance.randrange(5):020}")
    ways = {path: chance.choice(("lost", "cut", "changed")) for path in sorted(chosen)}
    for path, way in ways.items():
        content = path.read_bytes()
        at = chance.randrange(10, len(content))  # nothing checks the time in a gzip header
        path.unlink()
        if way != "lost":
            path.write_bytes(content[:at] + (b"" if way == "cut" else bytes([content[at] ^ 0x55]) + content[at + 1:]))
    return ways.values()


class BackupDamageTest(BackupTestCase):
    properties = ("offsets.topic.num.partitions=2", "transaction.state.log.num.partitions=2")

    def write_backup(self):
        """Three runs under load. The last one is killed, so no state sums up its entries."""
        self.driver.create_topic("plain", [[1]] * 2)
        self.driver.create_topic("compacted", [[1]], cleanup_policy="compact", min_compaction_lag_ms=3600000)
        self.driver.create_topic("transactions", [[1]] * 2)
        self.driver.start_transactions("transactions", "writer")
        wait_until(lambda: min(self.driver.end_offsets("transactions")) > 4, "the first transactions")
        for number in range(3):
            backup = self.start(*self.backup_args(self.whole, "--interval", "200ms"))
            for _ in range(6):
                self.driver.produce("plain", 20)
                self.driver.produce("compacted", 10, keys=5)
                entries = len(files(self.whole / "log"))
                self.wait_while_running(backup, lambda entries=entries: len(files(self.whole / "log")) > entries, "another entry")
            backup.kill() if number == 2 else backup.terminate()
        self.driver.stop_transactions("writer")
        wait_until(lambda: all(is_marker(list(log.values())[-1]) for name, log in logs(self.source).items() if "transactions" in name),
                   "the last markers")

    def named_and_whole(self, location):
        """The batches up to the newest marks, of the ranges that the catalog still names and whose bytes are unchanged."""
        ends, found = {}, {name: {} for name in PARTITIONS}
        for entry in readable_catalog(location):
            ends |= {name: mark["end"] for name, mark in entry["marks"].items()}
            for stored in entry["objects"]:
                whole, path = (self.whole / stored["name"]).read_bytes(), location / stored["name"]
                content = path.read_bytes() if path.exists() else b""
                for name, _, _, _, at, size, _ in stored["ranges"]:
                    if name in found and content[at:at + size] == whole[at:at + size]:
                        found[name] |= split(whole[at:at + size])
        return {name: {base: batch for base, batch in log.items() if base < ends[name]} for name, log in found.items()}

    def assert_exact_or_refused(self, location, home):
        run = self.start("restore", location, "--log-dir", home / "restored", "--format", "json")
        self.assertIn(run.wait(), (EXIT_DONE, EXIT_CANNOT_START, EXIT_DIVERGENCE, EXIT_GAP), str(run))
        if run.wait() == EXIT_DONE:
            self.restore(self.whole, home / "expected", "--at", self.lines(run, "end")[0]["moment"])
            self.assertEqual(logs(home / "restored"), logs(home / "expected"))
            shutil.rmtree(home / "restored")

    def assert_rescued(self, location, home, target):
        self.check(EXIT_DONE, "restore", location, "--log-dir", home / "restored", "--accept-gaps")  # resumes if the first try has begun
        self.check(EXIT_DONE, "restore", location, "--target", target, "--topic-prefix", f"{home.name}.", "--accept-gaps")
        restored, whole = logs(home / "restored"), self.named_and_whole(location)
        for name in PARTITIONS:
            records = {base: batch for base, batch in restored[name].items() if not is_marker(batch)}
            self.assertEqual(records, {base: batch for base, batch in whole[name].items() if not is_marker(batch)}, name)
            written = split(read_log(self.work / "target" / f"{home.name}.{name}"))
            count = sum(int.from_bytes(batch[57:61], "big") for batch in records.values())
            if "transactions" in name:
                committed, of_source = committed_values(home / "restored" / name), committed_values(self.source / name)
                # A transaction has one record here. The last two may have ended after the moment.
                uncut = [batch[67:-1].decode() for batch in records.values() if base_offset(batch) + 1 in whole[name]]
                self.assertLessEqual(set(uncut[:-2]) & set(of_source), set(committed), name)
                self.assertLessEqual(set(committed), set(of_source), name)
                count = len(committed)
            self.assertEqual(sum(int.from_bytes(batch[57:61], "big") for batch in written.values()), count, name)

    def test_damage_is_never_silent_and_heals(self):
        self.whole, self.source = self.work / "whole", self.cluster.data_dir(1)
        self.write_backup()
        target = self.lead("target").address
        for seed in range(DAMAGES):
            with self.subTest(seed=seed):
                home = self.work / f"seed{seed}"
                location = shutil.copytree(self.whole, home / "backup", copy_function=os.link)
                ways = damage(location, random.Random(seed))
                self.assert_exact_or_refused(location, home)
                self.assert_rescued(location, home, target)
                healing = self.start(*self.backup_args(location, "--until", "caught-up", *(["--recheck"] if "changed" in ways else [])))
                # Nothing shows that the newest entries or the newest state are lost.
                self.assertEqual(healing.wait(), EXIT_DIVERGENCE if "has found new damage" in healing.stderr else EXIT_DONE, str(healing))
                self.restore(location, home / "healed")
                self.assertEqual(logs(home / "healed"), logs(self.source))
                shutil.rmtree(home)
