"""Runs cells of the table of sabotage, and prints a line for each one that fails. Exits with 1 if there is one.

SLIPSTREAM names the program, SLIPSTREAM_CELLS is a regular expression for the names of cells, and SLIPSTREAM_SEED chooses the sample.
"""
import argparse
import pathlib
import shutil
import sys
import tempfile

from tests.support.clean_end import end_cleanly_on_signals
from tests.system.sabotage.cells import SETS, choose
from tests.system.sabotage.player import play, summary


def main():
    parser = argparse.ArgumentParser(prog="python3 -m tests.system.sabotage", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("set", choices=SETS)
    parser.add_argument("--count", type=int, help="the size of the sample; default: all cells")
    parser.add_argument("--list", action="store_true", help="only print the names of the cells")
    parser.add_argument("--verbose", action="store_true", help="print the story and the output of each cell")
    parser.add_argument("--seed", type=int, help="for tests/sim/mutants/run: begin with the cell of this number, and print as the simulators do")
    parser.add_argument("--quiet", action="store_true", help="keep no files")
    flags = parser.parse_args()
    cells = choose(flags.set)[flags.seed - 1:][:flags.count] if flags.seed else choose(flags.set, flags.count)
    if not cells and not flags.seed:
        parser.error("SLIPSTREAM_CELLS matches no cell of this set")
    if flags.list:
        print("\n".join(cell.name for cell in cells))
        return
    end_cleanly_on_signals()
    directory = pathlib.Path(tempfile.mkdtemp(prefix="slipstream-sabotage-"))
    results = []
    for result in play(cells, directory):
        results.append(result)
        if result.failure:
            (directory / f"{result.cell.name}.txt").write_text(f"{result.failure}\n{result.details}\n")
        if result.failure and flags.seed:
            print(f"seed {flags.seed + cells.index(result.cell)} breaks {result.cell.name}: {result.failure}")
        elif result.failure or flags.verbose:
            print(f"{result.cell.name} ({result.seconds:.1f} s): {result.failure or 'holds'}", flush=True)
        if flags.verbose:
            print(result.details, end="\n\n")
    print(summary(results))
    has_failed = any(result.failure for result in results)
    if has_failed and not flags.quiet:
        sys.exit(f"the stories and files of these cells are kept in {directory}")
    shutil.rmtree(directory)
    sys.exit(has_failed)


if __name__ == "__main__":
    main()
