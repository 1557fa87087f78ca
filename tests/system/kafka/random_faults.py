"""How long the tests that kill and pause processes at random run, and which faults they draw.

Environment: SLIPSTREAM_KILL_SECONDS and SLIPSTREAM_KILL_SEED replace each test's usual values; tests/system/soak/kills sets both."""

import os
import random
import sys


def fault_seconds(usual: int) -> int:
    return int(os.environ.get("SLIPSTREAM_KILL_SECONDS") or usual)


def fault_chance(usual_seed: int) -> random.Random:
    """Prints the seed, so that a failed run can be repeated."""
    seed = int(os.environ.get("SLIPSTREAM_KILL_SEED") or usual_seed)
    print(f"SLIPSTREAM_KILL_SEED={seed}", file=sys.stderr, flush=True)
    return random.Random(seed)
