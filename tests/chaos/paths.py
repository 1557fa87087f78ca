"""Importing this makes the helpers of the other test folders available."""

import pathlib
import sys

sys.path[1:1] = [str(pathlib.Path(__file__).resolve().parent.parent / folder) for folder in ("support", "situations", "kafka", "sabotage", "backup")]
