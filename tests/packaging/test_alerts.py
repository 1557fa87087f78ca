"""Runs every state and trouble through the alert rules, with promtool. States and troubles are read from the program's source."""

import itertools
import json
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

from paths import PACKAGING, TESTS

PROMTOOL = pathlib.Path(sys.executable).parent / "promtool"  # scripts/setup test installs it
NEW = "of_a_later_release"
# left_out has a trouble, unless the source has deleted the topic.
GOOD_STATES = {"running", "fetching", "throttled", "leading", "promoted", "left_out"}
GOOD_GROUP_STATES = {"synced", "active_at_target", "ahead"}  # the last two have moved
# They stand in where no other alert names the trouble.
GENERAL_ALERTS = "SlipstreamPartitionTrouble|SlipstreamAuditTrouble|SlipstreamNoAudit"
PARTITION = {"topic": "orders", "partition": "0"}
# What the program serves beside a trouble.
COMPANIONS = {
    "missed-tombstones": ("slipstream_partitions_keys_in_doubt", {}, 1),
    "written-after-promote": ("slipstream_records_after_promote", {}, 5),
    "under-min-isr": ("kafka_server_replicamanager_underminisrpartitioncount", {}, 1),
    "out-of-sync": ("slipstream_partition_in_isr", PARTITION, 0),
}


def names_of(enum, path):
    names = re.findall(rf'case {enum}::\w+: return "([\w-]+)";', (TESTS.parent / path).read_text())
    assert names, f"{path} does not name the values of {enum}"
    return names


TROUBLES = [*names_of("TroubleKind", "log/trouble.cc"), NEW]
STATES = sorted({*names_of("MirrorState", "mirror/mirrored_partition.h"), *names_of("PartitionState", "fetcher/partition_snapshot.h"),
                 "leading", "promoting", "promoted", NEW})
GROUP_STATES = [*names_of("GroupState", "mirror/groups/mirrored_group.h"), NEW]


def cases():
    """Yields the name of a case, whether all is well, and its metrics as (name, labels, value)."""
    for waits in 0, 1:
        leader = ("slipstream_partition_awaits_leader", PARTITION, waits)
        for state, trouble in itertools.product(STATES, [None, *TROUBLES]):
            metrics = [leader, ("slipstream_partition_state", PARTITION | {"state": state}, 1)]
            metrics += [("slipstream_partition_trouble", PARTITION | {"trouble": trouble}, 1)] if trouble else []
            metrics += [COMPANIONS[trouble]] if trouble in COMPANIONS else []
            yield f"partition {state} {trouble} {waits}", state in GOOD_STATES and not trouble and not waits, metrics
        for age in 100, 3600:
            yield f"audit {age} {waits}", age == 100 and not waits, [leader, ("slipstream_audit_age_seconds", {}, age)]
    for state, trouble in itertools.product(GROUP_STATES, [None, *TROUBLES]):
        metrics = [("slipstream_group_state", {"group": "billing", "state": state}, 1)]
        metrics += [("slipstream_group_trouble", {"group": "billing", "trouble": trouble}, 1)] if trouble else []
        yield f"group {state} {trouble}", state in GOOD_GROUP_STATES and not trouble, metrics
    for trouble in TROUBLES:
        yield f"run {trouble}", False, [("slipstream_trouble", {"trouble": trouble}, 1)]
    yield "source is down", False, [("slipstream_trouble", {"trouble": "unproven"}, 1), ("slipstream_partition_awaits_leader", PARTITION, 1)]
    yield "never started", False, [("slipstream_starting", {}, 1), ("slipstream_audit_age_seconds", {}, 3600)]


class AlertsTest(unittest.TestCase):
    def test_all_that_is_not_good_and_lasts_raises_one_alert(self):
        """Each case is an instance of its own, whose metrics stay the same for 20 minutes."""
        series = []
        for case, is_good, metrics in cases():
            for name, labels, value in [*metrics, ("slipstream_start_time_seconds", {}, 1), ("is_good", {}, int(is_good))]:
                text = ",".join(f'{label}="{word}"' for label, word in (labels | {"job": "copies", "instance": case}).items())
                series.append({"series": f"{name}{{{text}}}", "values": f"{value}+0x4"})
        firing = 'ALERTS{alertstate="firing"}'
        general = f'ALERTS{{alertstate="firing",alertname=~"{GENERAL_ALERTS}"}}'
        # Keys in doubt are a second trouble of a partition, with a remedy of its own.
        others = 'ALERTS{alertstate="firing",alertname!="SlipstreamMissedTombstones"}'
        must_be_empty = [("20m", f"is_good == 0 unless on (instance) {firing}"),
                         ("20m", "ALERTS and on (instance) is_good == 1"),
                         ("20m", f"{general} and on (instance) count by (instance) ({others}) > 1"),
                         ("10m", general.replace("|SlipstreamNoAudit", ""))]
        checks = [{"eval_time": time, "expr": expression, "exp_samples": []} for time, expression in must_be_empty]
        checks.append({"eval_time": "20m", "expr": "count(is_good)", "exp_samples": [{"labels": "{}", "value": len(list(cases()))}]})
        with tempfile.NamedTemporaryFile("w", suffix=".yml") as file:
            json.dump({"rule_files": [str(PACKAGING / "monitoring" / "prometheus-rules.yml")], "evaluation_interval": "5m",
                       "tests": [{"interval": "5m", "input_series": series, "promql_expr_test": checks}]}, file)
            file.flush()
            result = subprocess.run([PROMTOOL, "test", "rules", file.name], capture_output=True, text=True, timeout=300, check=False)
        self.assertEqual(result.returncode, 0, (result.stdout + result.stderr)[:5000])
