"""Copies from real Kafka brokers for an hour while everything fails, and checks that nothing is lost.

  python3 -m tests.system.soak [--minutes N] [--seed N] [--dir DIR]

Two followers copy one topic of three brokers. One is killed and paused, and its disk fills up and loses power; brokers are
killed and paused too. Nobody touches the other follower: its memory and descriptors must not grow. What a follower said to
have copied must still be there after each kill and power cut, before it fetches again. At the end both copies must have every
acknowledged record, byte for byte. Ends with 1 otherwise. Needs root, for the disk, and `scripts/build`.
"""
import argparse
import json
import os
import pathlib
import random
import signal
import statistics
import sys
import tempfile
import time

from tests.support.clean_end import end_cleanly_on_signals
from tests.support.disks import Disk, what_is_missing
from tests.support.log_files import copied_end_offset
from tests.support.program_runs import EXIT_DONE, Slipstream, wait_until
from tests.system.kafka.kafka_cluster import KafkaCluster

TOPIC, PARTITIONS, RATE, RECORD_BYTES = "soak", 6, 1000, 500
SAMPLE_EVERY = 5  # seconds
NO_SPACE = "No space left"


def last_progress(run):
    """The last whole line of progress, or None."""
    for line in reversed(run.stdout.split("\n")[:-1]):
        if (said := json.loads(line))["type"] == "progress":
            return said
    return None


def claims(run):
    """The end of each partition that the run has said to have copied: with log.flush.mode=durable it is on the disk."""
    progress = wait_until(lambda: last_progress(run), lambda: f"progress of {run}")
    return {state["partition"]: state["log_end_offset"] for state in progress["partition_states"]}


class Soak:
    def __init__(self, work, options):
        self.work, self.chance = work, random.Random(options.seed)
        self.end = time.monotonic() + 60 * options.minutes
        self.cluster = KafkaCluster(work / "kafka", 3, ("replica.lag.time.max.ms=4000",))
        megabytes = 1024 + int(options.minutes * 60 * RATE * RECORD_BYTES * 2 / 1e6)
        self.disk = Disk(work, "disk", megabytes)
        self.samples = []  # (memory in MiB, descriptors) of the follower that is left in peace
        self.acts = {}

    def follow(self, log_dir, *extra):
        return Slipstream(self.work, "follow", "--bootstrap-server", self.cluster.bootstrap, "--topic", TOPIC, "--log-dir", log_dir,
                          "--format", "json", "--property", "progress.interval.ms=500", *extra)

    def begin(self):
        self.cluster.start()
        self.disk.mount()
        self.cluster.driver.create_topic(TOPIC, [[2, 3, 1], [3, 1, 2], [1, 2, 3]] * (PARTITIONS // 3), min_insync_replicas=2)
        patient = {"delivery.timeout.ms": "300000", "request.timeout.ms": "5000", "max.block.ms": "300000", "compression.type": "lz4"}
        self.cluster.driver.start_load(TOPIC, RATE, size=RECORD_BYTES, properties=patient)
        self.steady = self.follow(self.work / "steady")
        self.start_victim()

    def start_victim(self):
        self.victim = self.follow(self.disk.path / "copy", "--property", "log.flush.mode=durable")

    # What goes wrong.

    def pause(self, pid):
        os.kill(pid, signal.SIGSTOP)
        time.sleep(self.chance.uniform(0.5, 10))
        os.kill(pid, signal.SIGCONT)

    def kill_broker(self):
        broker = self.chance.choice([2, 3])  # the controller is spared
        self.cluster.kill(broker)
        time.sleep(self.chance.uniform(0, 10))
        self.cluster.start_broker(broker)

    def pause_broker(self):
        self.pause(self.cluster.pid(self.chance.choice([2, 3])))

    def kill_follower(self):
        claimed = claims(self.victim)
        self.victim.kill()
        self.require(claimed, self.disk.path / "copy", "a kill")
        self.start_victim()

    def pause_follower(self):
        self.pause(self.victim.process.pid)

    def fill_disk(self):
        before = self.victim.output.count(NO_SPACE)
        ballast = self.disk.fill(leave=1 << 20)
        wait_until(lambda: self.victim.output.count(NO_SPACE) > before, lambda: f"'{NO_SPACE}' said by {self.victim}", 120)
        time.sleep(self.chance.uniform(0, 10))
        ballast.unlink()
        # Only then the next full disk is news again.
        wait_until(self.victim_is_well, lambda: f"an end of the trouble of {self.victim}", 180)

    def cut_power(self):
        claimed = claims(self.victim)  # before: an fsync during the cut may succeed for nothing
        self.disk.cut_power()
        self.victim.kill()
        self.disk.power_on()
        self.require(claimed, self.disk.path / "copy", "a power cut")
        self.start_victim()

    # What is checked.

    def victim_is_well(self):
        progress = last_progress(self.victim)
        return progress and progress["delayed"] + progress["failed"] == 0

    def require(self, claimed, log_dir, after):
        """The log dir has what was claimed. No follower runs on it, which would fetch again what is lost."""
        for partition, claim in claimed.items():
            if (end := copied_end_offset(log_dir / partition)) < claim:
                raise SystemExit(f"soak: {log_dir / partition} ends at offset {end} after {after}, but reached {claim} before")

    def sample(self):
        process = pathlib.Path(f"/proc/{self.steady.process.pid}")
        memory = int((process / "status").read_text().partition("VmRSS:")[2].split()[0]) / 1024
        self.samples.append((memory, len(os.listdir(process / "fd"))))

    def run(self):
        acts = (self.kill_broker, self.pause_broker, self.kill_follower, self.pause_follower, self.fill_disk, self.cut_power)
        minute = 0
        while time.monotonic() < self.end:
            pause_until = time.monotonic() + self.chance.uniform(1, 15)
            while time.monotonic() < pause_until:
                time.sleep(min(SAMPLE_EVERY, max(0, pause_until - time.monotonic())))
                self.sample()
            act = self.chance.choice(acts)
            self.check_followers(f"before {act.__name__}")
            self.acts[act.__name__] = self.acts.get(act.__name__, 0) + 1
            act()
            self.check_followers(f"after {act.__name__}")
            if (passed := int(time.monotonic() // 60)) != minute:
                minute = passed
                memory, descriptors = self.samples[-1]
                print(f"{max(0, self.end - time.monotonic()) / 60:.0f} minutes left; {memory:.0f} MiB, {descriptors} descriptors; {self.acts}",
                      flush=True)

    def check_followers(self, when):
        for name, run in (("the steady follower", self.steady), ("the other follower", self.victim)):
            if not run.running:
                raise SystemExit(f"soak: {name} ended {when}: {run}")

    def check(self):
        acknowledged = self.cluster.driver.stop_load(TOPIC)
        self.cluster.driver.wait_for_full_isr(TOPIC)
        in_cluster = sum(self.cluster.driver.end_offsets(TOPIC))
        print(f"{acknowledged} records acknowledged, {in_cluster} in the cluster")
        troubles = [] if acknowledged == in_cluster else ["the cluster itself lost or doubled records"]
        for run, log_dir in ((self.steady, self.work / "steady"), (self.victim, self.disk.path / "copy")):
            claimed = claims(run)
            if run.terminate(60) != EXIT_DONE:
                troubles.append(f"no clean end: {run}")
            self.require(claimed, log_dir, "a clean end")
            follow = self.follow(log_dir, "--until", "caught-up")
            if follow.wait(600) != EXIT_DONE:
                troubles.append(str(follow))
            verify = Slipstream(self.work, "verify", f"kafka://{self.cluster.bootstrap}/{TOPIC}", log_dir, "--max-lag", "0")
            if verify.wait(600) != EXIT_DONE:
                troubles.append(str(verify))
        quarter = len(self.samples) // 4
        if quarter > 0:
            before, after = ([statistics.median(sample[i] for sample in part) for i in (0, 1)]
                             for part in (self.samples[quarter:2 * quarter], self.samples[-quarter:]))
            print(f"memory {before[0]:.0f} -> {after[0]:.0f} MiB, descriptors {before[1]:.0f} -> {after[1]:.0f}")
            if after[0] > 1.1 * before[0] + 8 or after[1] > before[1] + 16:
                troubles.append("memory or descriptors have grown")
        return troubles

    def close(self):
        for run in (getattr(self, "steady", None), getattr(self, "victim", None)):
            if run is not None and run.running:
                run.kill()
        self.cluster.close()
        self.disk.discard()


def main():
    parser = argparse.ArgumentParser(prog="python3 -m tests.system.soak", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--minutes", type=float, default=60)
    parser.add_argument("--seed", type=int, default=1, help="of what goes wrong, and when")
    parser.add_argument("--dir", default=tempfile.gettempdir(), help="where the data goes: 10 GB an hour (default: %(default)s)")
    options = parser.parse_args()
    end_cleanly_on_signals()
    with tempfile.TemporaryDirectory(prefix=f"slipstream-soak-{os.getpid()}-", dir=options.dir) as directory:
        if missing := what_is_missing(directory):
            sys.exit(f"soak: {missing}")
        soak = Soak(pathlib.Path(directory), options)
        try:
            soak.begin()
            soak.run()
            troubles = soak.check()
        finally:
            soak.close()
    print("\n".join(troubles) or "nothing was lost")
    return 1 if troubles else 0


if __name__ == "__main__":
    sys.exit(main())
