"""Importing this makes the helpers of the other test folders available."""

import pathlib
import sys

HERE = pathlib.Path(__file__).resolve().parent
sys.path[1:1] = [str(HERE.parent / folder) for folder in ("support", "situations", "kafka")]
