"""Draws the performance page's chart of delay against load, with gnuplot."""

import subprocess

from bench.compare.page_sections import BROKERS, LOADED_BROKERS, Results
from bench.compare.replication.curve import MB_PER_SECOND

COLOURS = {"lead": "#0072b2", "join": "#009e73", "kafka": "#d55e00"}  # distinct also for colour-blind readers
LINES = {"median": "dashtype 2 pointtype 6", "p99": "dashtype solid pointtype 7"}
FRAME = """
set terminal svg size 760,400 font "sans-serif,14" background "white" name "delay_against_load"
set title "Three replicas, acks=all, 100 partitions"
set xlabel "load, MB/s"
set ylabel "latency until the ack, ms"
set logscale x 2
set logscale y 10
set grid linetype 1 linecolor "#e0e0e0"
set border 3
set tics nomirror
set key outside right center reverse Left invert
"""


def delay_chart(results: Results) -> str:
    """Returns an SVG image."""
    plots, points = [], []
    for who in LOADED_BROKERS:
        label = BROKERS[who].strip("`")
        for percentile, line in LINES.items():
            plots.append(f"'-' title '{label}, {percentile}' with linespoints linewidth 2 linecolor '{COLOURS[who]}' {line} pointsize 0.6")
            points += [f"{rate} {results.cells([f'ack {percentile}, ms'], shape, who)[0]}" for shape, rate in MB_PER_SECOND.items()]
            points.append("end")

    script = "\n".join([FRAME, f"plot {', '.join(plots)}", *points, ""])
    return subprocess.run(["gnuplot"], input=script, stdout=subprocess.PIPE, text=True, check=True).stdout
