#!/usr/bin/env python3
"""Orders the machine code of an x86-64 program by a profile, with BOLT. scripts/release runs it.

usage: lay_out.py PROGRAM RESULT TOOLS

PROGRAM is a slipstream that was linked with --emit-relocs. RESULT has no symbols. TOOLS is the folder with llvm-bolt, merge-fdata and llvm-strip.

At each wake-up, a broker runs once through many scattered functions. It needs less CPU time if their hot parts lie together.
The profile is from a load with kcat as the client, so that the program is not fitted to the clients of the benchmarks.
"""

import contextlib
import random
import re
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

LAYOUT = ("-reorder-blocks=ext-tsp", "-reorder-functions=cdsort", "-split-functions", "-split-all-cold", "-split-eh")
TRAINING_SECONDS, CHECK_SECONDS, PATIENCE_SECONDS = 30, 5, 120
TICK_SECONDS = 0.004
# Small segments, so that the logs roll and are deleted.
BROKER_SETTINGS = ("num.partitions=10", "default.replication.factor=3", "min.insync.replicas=2", "log.segment.bytes=1100000",
                   "log.retention.bytes=2000000", "log.segment.delete.delay.ms=500")
BULK_RECORDS, BULK_RECORD_BYTES = 30_000, 500  # stays below the retention


class Stream(NamedTuple):
    topic: str
    record_bytes: int
    records_max: int  # in a tick
    settings: tuple[str, ...]


STREAMS = (Stream("orders", 300, 6, ("enable.idempotence=true", "linger.ms=2")),
           Stream("images", 6000, 3, ("acks=all", "linger.ms=0")),
           Stream("clicks", 120, 20, ("acks=1", "linger.ms=20", "compression.codec=lz4")),
           Stream("traces", 900, 4, ("acks=all", "linger.ms=10", "compression.codec=zstd")))


def run(*command: object, text: bytes = b"") -> None:
    """Shows the output only if the command fails."""
    done = subprocess.run(list(map(str, command)), input=text, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    if done.returncode:
        sys.exit(f"{done.stdout.decode(errors='replace')}\npackaging/lay_out.py: {' '.join(map(str, command))} ended with {done.returncode}")


def records(draw: random.Random, count: int, size: int) -> bytes:
    """Returns lines of KEY:VALUE."""
    return b"".join(b"%d:%s\n" % (draw.randrange(1000), draw.randbytes(draw.randint(size // 4, 3 * size // 4)).hex().encode()) for _ in range(count))


class Load:
    """Three brokers replicate a few streams, while consumers, `follow` and `mirror` read them. Then the last two catch up on a backlog."""

    def __init__(self, program: Path, folder: Path) -> None:
        self._program, self._folder = program, folder
        self._stack = contextlib.ExitStack()
        self._brokers: dict[str, subprocess.Popen[bytes]] = {}
        self._draw = random.Random(1)
        folder.mkdir()

    def run(self, seconds: float) -> None:
        with self._stack:
            settings = [word for setting in BROKER_SETTINGS for word in ("--property", setting)]
            source = self._lead("broker1", "--controller", "--auto-create", *settings)
            for broker in 2, 3:
                self._lead(f"broker{broker}", "--join", source, "--broker-id", broker, *settings)
            for broker in 1, 2, 3:  # a topic needs all three
                self._wait_for_output("broker1", f"broker {broker} is alive")
            target = self._lead("target", "--auto-create", "--property", "flush.messages=none")  # the others train the synced writes

            self._stream(source, target, seconds)
            self._catch_up(source, target)

    def _stream(self, source: str, target: str, seconds: float) -> None:
        topics = [stream.topic for stream in STREAMS]
        for topic in topics:
            run("kcat", "-P", "-b", source, "-t", topic, text=b"creates the topic\n")

        chosen = [word for topic in topics[::2] for word in ("--topic", topic)]
        with contextlib.ExitStack() as stack:
            stack.enter_context(self._running("follow", self._program, "follow", "--bootstrap-server", source, *chosen,
                                              "--log-dir", self._folder / "follow"))
            stack.enter_context(self._running("mirror", self._program, "mirror", "--source", source, "--target", target, *chosen))
            stack.enter_context(self._running("group", "kcat", "-b", source, "-f", "", "-G", "readers", *topics[:2]))
            for topic in topics[1:]:
                stack.enter_context(self._running(topic, "kcat", "-C", "-b", source, "-f", "", "-t", topic))
            self._produce(source, seconds)

    def _produce(self, source: str, seconds: float) -> None:
        with contextlib.ExitStack() as stack:
            producers = {}
            for stream in STREAMS:
                command = ["kcat", "-P", "-K:", "-b", source, "-t", stream.topic, *(f"-X{setting}" for setting in stream.settings)]
                producers[stream] = stack.enter_context(subprocess.Popen(command, stdin=subprocess.PIPE, bufsize=0))

            end = time.monotonic() + seconds
            while time.monotonic() < end:
                for stream, producer in producers.items():
                    assert producer.stdin
                    producer.stdin.write(records(self._draw, self._draw.randint(0, stream.records_max), stream.record_bytes))
                    time.sleep(TICK_SECONDS / len(STREAMS))
        if any(producer.returncode for producer in producers.values()):
            sys.exit(f"packaging/lay_out.py: kcat could not write to the brokers of {self._program}")

    def _catch_up(self, source: str, target: str) -> None:
        for topic, records_in_batch in ("small-batches", 3), ("large-batches", 300):
            run("kcat", "-P", "-K:", "-b", source, "-t", topic, f"-Xbatch.num.messages={records_in_batch}",
                text=records(self._draw, BULK_RECORDS, BULK_RECORD_BYTES))
            chosen = ("--topic", topic, "--until", "caught-up")
            run(self._program, "follow", "--bootstrap-server", source, "--log-dir", self._folder / topic, *chosen)
            run(self._program, "verify", f"kafka://{source}/{topic}", self._folder / topic)
            run(self._program, "mirror", "--source", source, "--target", target, *chosen)

    def _lead(self, name: str, *flags: object) -> str:
        """Returns the broker's address."""
        self._brokers[name] = self._stack.enter_context(self._running(name, self._program, "lead", "--log-dir", self._folder / name,
                                                                      "--listen", "127.0.0.1:0", *flags))
        return self._wait_for_output(name, r"listening on (\S+)\n")[1]

    def _wait_for_output(self, broker: str, pattern: str) -> re.Match[str]:
        output, deadline = self._folder / f"{broker}.out", time.monotonic() + PATIENCE_SECONDS
        while not (found := re.search(pattern, output.read_text())):
            if self._brokers[broker].poll() is not None or time.monotonic() > deadline:
                sys.exit(f"{output.read_text()}\npackaging/lay_out.py: {broker} has not printed '{pattern}'")
            time.sleep(0.1)
        return found

    @contextlib.contextmanager
    def _running(self, name: str, *command: object) -> Iterator[subprocess.Popen[bytes]]:
        """Sends the output to NAME.out. Stops the process cleanly, because it writes its profile only then."""
        output = self._folder / f"{name}.out"
        with open(output, "wb") as file, subprocess.Popen(list(map(str, command)), stdin=subprocess.DEVNULL, stdout=file, stderr=file) as process:
            try:
                yield process
                has_lasted = process.poll() is None
                process.terminate()
                if process.wait(PATIENCE_SECONDS) or not has_lasted:
                    sys.exit(f"{output.read_text()}\npackaging/lay_out.py: {name} ended with {process.returncode}")
            finally:
                process.kill()


def main() -> int:
    if len(sys.argv) != 4:
        print((__doc__ or "").strip())
        return 2
    program, result, tools = (Path(word).resolve() for word in sys.argv[1:])

    with tempfile.TemporaryDirectory(prefix="slipstream-lay-out-") as name:
        work = Path(name)
        run(tools / "llvm-bolt", program, "-o", work / "counting", "-instrument", f"-instrumentation-file={work / 'profile'}",
            "-instrumentation-file-append-pid")
        Load(work / "counting", work / "training").run(TRAINING_SECONDS)
        run(tools / "merge-fdata", "-o", work / "merged", *work.glob("profile.*"))

        run(tools / "llvm-bolt", program, "-o", work / "laid-out", f"-data={work / 'merged'}", *LAYOUT)
        run(tools / "llvm-strip", "--strip-all", "-o", result, work / "laid-out")  # GNU's strip damages it
        Load(result, work / "check").run(CHECK_SECONDS)
    return 0


if __name__ == "__main__":
    sys.exit(main())
