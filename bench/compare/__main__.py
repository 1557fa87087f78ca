"""Measures Slipstream beside Kafka's own follower or the bare disk, in the same run, and prints a Markdown table.

usage: scripts/compare KIND [FLAGS]
       scripts/compare KIND --help

  follow       how fast a follower catches up, beside Kafka's follower
  idle         one busy partition beside thousands of idle ones, beside Kafka's follower
  lag          partitions in sync while another one catches up, with and without a throttle
  throttle     how closely a reassignment keeps to its throttle, with Kafka as leader, as follower, and without it
  acks         how long acks=all takes between two processes, beside two Kafka brokers
  replication  lead, join and the library under production load, beside three Kafka brokers
  appends      the library's Append with many writes in flight, durable and in memory, beside dragonboat
  crashes      how long writes through a Node pause when a node is killed or frozen, beside dragonboat
  failover     how long producers wait in elections, restarts and after a kill, beside three Kafka brokers
  many         thousands of partitions of three brokers: start, stop, and a leader that dies
  mirror       from cluster to cluster, beside MirrorMaker 2 and a client in Go
  mirror-lag   how long a record takes from the source to a consumer at the target, beside MirrorMaker 2
  far          between regions, over a line that delays IP packets, beside the same two and a bare TCP stream
  link         another name for far
  audit        the audit of 10,000 partitions and 1,000 groups over that line: seconds, requests and round trips
  large        a large cluster: quiet partitions, thousands of groups, slow brokers, cores, 50,000 partitions
  codecs       a mirror of small compressed batches, beside MirrorMaker 2 and a client in Go
  tls          CPU time over SASL_SSL and without it, beside the same two
  backup       into an S3 server and back, beside follow and other programs
  restore      into a cluster, beside mirror and other programs; backups with millions of ranges
  resume       a mirror that starts again over 10,000 idle partitions, beside another program
  start        a broker with 1,000 partitions, beside Kafka's
  growth       CPU time and memory with ten times the partitions, topics, groups and more
  limits       how much one costly request delays another client
  crowds       how much 1,000 slow or unfinished producers delay a nearby one
  disk         appending and recovery, beside fio and bare writes
  targets      measures the targets of bench/targets.toml, and prints met or missed for each
  page         measures the tables of docs/develop/performance.md with the flags of a release, and writes them

The code of each kind is in bench/compare/. What is missing is installed and built first.
"""

import argparse
import re
import sys

from bench.compare.comparison import module_of
from tests.support.clean_end import end_cleanly_on_signals

KINDS = re.findall(r"^  ([\w-]+)  ", __doc__ or "", re.MULTILINE)


def main() -> int:
    kind, *flags = sys.argv[1:] or ["--help"]
    if kind in ("-h", "--help"):
        print((__doc__ or "").strip())
        return 0
    if kind not in KINDS:
        print(f"scripts/compare: no comparison '{kind}'; there are {', '.join(KINDS)}", file=sys.stderr)
        return 2
    comparison = module_of(kind)
    parser = argparse.ArgumentParser(prog=f"scripts/compare {kind}", description=comparison.__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    comparison.add_arguments(parser)
    options = parser.parse_args(flags)
    end_cleanly_on_signals()
    comparison.main(options)
    return 0


if __name__ == "__main__":
    sys.exit(main())
