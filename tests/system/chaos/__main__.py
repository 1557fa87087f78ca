"""Runs all commands under random faults on real Kafka: see README.md. Exits with 1 if a seed breaks a rule."""
import argparse
import os
import pathlib
import resource
import shutil
import sys
import tempfile

from tests.support.clean_end import end_cleanly_on_signals
from tests.support.program_runs import program
from tests.system.chaos.seeds import Options, play


def main() -> None:
    parser = argparse.ArgumentParser(prog="python3 -m tests.system.chaos", description=__doc__)
    parser.add_argument("--seed", type=int, default=1, help="the first seed; default: 1")
    parser.add_argument("--count", type=int, default=1, help="how many seeds; default: 1")
    parser.add_argument("--seconds", type=float, default=180, help="about how long a seed takes; default: 180")
    parser.add_argument("--patience", type=float, default=180, help="seconds after which a wait fails; default: 180")
    parser.add_argument("--program", help="default: SLIPSTREAM, or build/release/slipstream")
    parser.add_argument("--verbose", action="store_true", help="print the story as it happens")
    parser.add_argument("--quiet", action="store_true", help="for tests/sim/mutants/run: print no story, and keep no files")
    flags = parser.parse_args()
    if flags.program:
        os.environ["SLIPSTREAM"] = flags.program
    if not program().exists():
        parser.error(f"{program()} does not exist: run scripts/build")
    end_cleanly_on_signals()
    _, files_max = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))  # each reserved port takes one
    directory = pathlib.Path(tempfile.mkdtemp(prefix="slipstream-chaos-"))
    failed = []
    for result in play(range(flags.seed, flags.seed + flags.count), Options(flags.seconds, flags.patience, flags.verbose), directory):
        if result.failure:
            failed.append(result.seed)
            shown = result._replace(story=[]) if flags.quiet or flags.verbose else result
            print(shown.describe(), flush=True)
        else:
            print(f"seed {result.seed} is clean: {result.seconds:.0f} s", flush=True)
    print(f"{len(failed)} of {flags.count} seeds fail", *failed)
    if flags.quiet or not failed:
        shutil.rmtree(directory)
    sys.exit(bool(failed))


if __name__ == "__main__":
    main()
