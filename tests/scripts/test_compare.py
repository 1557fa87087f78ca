"""scripts/compare: its kinds and their flags. The measurements are run by hand."""

import contextlib
import io
import itertools
import re
import shlex
import subprocess
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from bench.compare import __main__ as command
from bench.compare import appends, mirror_lag, mirror_maker_tuning, page, page_sections, page_text, replication, targets
from bench.compare.appends import fsyncs, replicas
from bench.compare.brokers import KERNEL_TUNED_SOCKETS, as_lines
from bench.compare.comparison import module_of, table
from bench.compare.follow import LARGE_FETCHES
from bench.compare.mirror_lag import turns
from bench.compare.mirror_lag.copiers import Route
from bench.compare.replication import embedders, fetchers, floor
from bench.compare.replication.results import LONGEST, P99, Results, Row
from bench.compare.replication.trial import Trial
from bench.compare.targets import target_file, verdicts

ROOT = Path(__file__).resolve().parents[2]
COMMAND = ROOT / "scripts" / "compare"


def compare(*flags):
    return subprocess.run([COMMAND, *flags], capture_output=True, text=True)


def compare_in_process(*flags):
    """Returns the argument of the exit, stdout and stderr."""
    with (mock.patch("sys.argv", ["compare", *flags]), mock.patch.object(command, "end_cleanly_on_signals"),
          contextlib.redirect_stdout(io.StringIO()) as stdout, contextlib.redirect_stderr(io.StringIO()) as stderr):
        try:
            code = command.main()
        except SystemExit as end:
            code = end.code
    return code, stdout.getvalue(), stderr.getvalue()


class CompareTest(unittest.TestCase):
    def test_help_lists_the_kinds_and_each_explains_itself(self):
        kinds = re.findall(r"^  ([\w-]+)  ", compare("--help").stdout, re.MULTILINE)
        self.assertEqual(kinds, ["follow", "idle", "lag", "throttle", "acks", "replication", "appends", "crashes", "failover", "many", "mirror",
                                 "mirror-lag", "far", "link", "audit", "large", "codecs", "tls", "backup", "restore", "resume", "start", "growth",
                                 "limits", "crowds", "disk", "targets", "page"])
        for kind in kinds:
            code, stdout, stderr = compare_in_process(kind, "--help")
            self.assertEqual((code, stderr), (0, ""))
            self.assertTrue(stdout.startswith(f"usage: scripts/compare {kind} "), stdout)

    def test_a_wrong_kind_is_named(self):
        run = compare("follower")
        self.assertEqual(run.returncode, 2)
        self.assertIn("'follower'; there are follow, idle", run.stderr)


class TargetsTest(unittest.TestCase):
    TARGET = '[fast]\ngroup = "g"\ncase = "catch-up"\nshapes = ["6 GB"]\nfigure = "MB/s"\nwho = "follow"\npeer = "dd"\nat_least = 0.5\n'

    def run_targets(self, rates, *flags):
        """`rates` has the result or the error of each round, by contender."""
        def run_jobs(jobs, options, results):
            for job in jobs:
                trial = Trial(*job, options.rounds or job.case.rounds, options.scale, None, results)
                for who in job.who:
                    next_rate = mock.Mock(side_effect=rates[who])
                    trial.only(who).measure(mock.Mock(), job.shapes[0], lambda: {"MB/s": next_rate()})

        with mock.patch.multiple(targets, run_jobs=run_jobs, build_program=mock.DEFAULT):
            return compare_in_process("targets", *flags)

    def test_the_file_is_valid_and_covers_each_group(self):
        self.assertEqual({target.group for target in targets.read_targets()},
                         {"appends", "languages", "floor", "sustained", "replication", "embedders", "failover", "threads", "catch-up", "idle",
                          "mirror", "mirror-lag"})

    def test_a_mistake_in_the_file_is_named(self):
        for right, wrong, message in (("catch-up", "x", "no case 'x'"), ("6 GB", "x", "no shape 'x'"), ('"6 GB"', "", "no shape"),
                                      ("MB/s", "x", "no figure 'x'"), ("dd", "x", "no contender 'x'"), ("at_least", "above", "above"),
                                      ("at_least = 0.5", "", "either"), ("0.5", "0.5\nat_most = 1", "either"), ("0.5", '"x"', "a number")):
            with self.subTest(message), self.assertRaisesRegex(ValueError, f"target fast: .*{message}"):
                target_file.parse(self.TARGET.replace(right, wrong))

    def test_a_ratio_is_met_up_to_its_bound(self):
        for bound, ours, peers, expected in (("at_least", 50, 100, "met"), ("at_least", 49, 100, "missed"), ("at_most", 50, 100, "met"),
                                             ("at_most", 51, 100, "missed"), ("at_least", 50, 0, "not measured")):
            [target], results = target_file.parse(self.TARGET.replace("at_least", bound)), Results()
            results.add(Row("catch-up", "6 GB", "follow"), {"MB/s": ours})
            results.add(Row("catch-up", "6 GB", "dd"), {"MB/s": peers})
            self.assertEqual(verdicts.judge(target, "6 GB", results).verdict, expected, (bound, ours, peers))

    def test_another_figure_can_meet_a_target(self):
        [target] = target_file.parse(self.TARGET + 'or_reaches = { "MB/s" = 40 }')
        for ours, expected in ((40, "met"), (39, "missed")):
            results = Results()
            results.add(Row("catch-up", "6 GB", "follow"), {"MB/s": ours})
            results.add(Row("catch-up", "6 GB", "dd"), {"MB/s": 100})
            self.assertEqual(verdicts.judge(target, "6 GB", results).verdict, expected)

    def test_a_starved_peer_leaves_the_target_unmeasured(self):
        [target] = [each for each in targets.read_targets() if each.name == "java-clients-p99"]
        for share, expected in ((60, "met"), (61, "not measured")):
            results = Results()
            results.add(Row("java", target.shapes[0], "lead"), {P99: 1})
            results.add(Row("java", target.shapes[0], "kafka"), {P99: 100, "% of the cores": share})
            self.assertEqual(verdicts.judge(target, target.shapes[0], results).verdict, expected)

    def test_each_needed_row_is_measured_once_and_no_other(self):
        wanted = targets.read_targets()
        jobs = [part for job in target_file.jobs_for(wanted) for part in job.by_cluster()]
        self.assertCountEqual([Row(job.case.name, shape, who) for job in jobs for shape in job.shapes for who in job.who],
                              {row for target in wanted for shape in target.shapes for row in verdicts.rows_of(target, shape)})

    def test_the_medians_decide_the_exit(self):
        code, _, stderr = self.run_targets({"follow": [1, 100, 101], "dd": [100] * 3}, "--only", "follow-rate")
        self.assertEqual(code, 0)
        self.assertIn("met: follow-rate (6 GB): MB/s: follow 100, dd 100", stderr)

        code, _, _ = self.run_targets({"follow": [1, 2, 900], "dd": [100] * 3}, "--only", "follow-rate")
        self.assertIn("1 of 1 are not met: follow-rate", code)

    def test_targets_for_eight_threads_need_eight_cores(self):
        rates = {who: [1] * 3 for who in ("lead-1", "lead-8")}
        for cores, is_measured in ((7, False), (8, True)):
            with mock.patch("os.sched_getaffinity", return_value=set(range(cores))):
                _, stdout, stderr = self.run_targets(rates, "--only", "threads-cpu")
            self.assertEqual(("Left out" not in stdout, "lead-8" in stderr), (is_measured, is_measured))

    def test_a_failed_measurement_loses_no_other(self):
        rates = {"lead": [1, OSError("the disk is full")], "kafka": [1] * 3, "follow": [1] * 3, "dd": [1] * 3}
        code, stdout, _ = self.run_targets(rates, "--only", "catch-up")
        self.assertIn("1 of 2 are not met: new-replica-rate", code)
        self.assertRegex(stdout, r"(?s)new-replica-rate .* not measured .*follow-rate .* met .*lead: failed: the disk is full")


class FloorTest(unittest.TestCase):
    def run_floor(self, *words, longest=(1,)):
        """`lead` is busy at 45 MB/s, and has these longest acks in turn. Returns the exit, stdout, and the brokers and the rate of each run."""
        def one_run(trial, start, shape, rate, *short):
            who = start.keywords["executable"].name if hasattr(start, "keywords") else start.__name__.removesuffix("_cluster")
            if short:
                return {"CPU %": 90 * (rate / 45) ** (2 / 3)}
            runs.append((who, round(rate, 1)))
            return {P99: 4, LONGEST: next(waits), "CPU us/batch": 30} if who == "lead" else {P99: 2, LONGEST: 500, "CPU us/batch": 20}

        runs, waits = [], itertools.cycle(longest)
        with (mock.patch.object(floor, "one_run", one_run), mock.patch.multiple(replication, build_program=mock.DEFAULT, build=mock.DEFAULT),
              mock.patch.object(targets, "build_program")):
            code, stdout, _ = compare_in_process(*words, "--dir", tempfile.gettempdir())
        return code, stdout, runs

    def test_several_programs_take_turns_at_the_busy_rate(self):
        code, _, runs = self.run_floor("replication", "--only", "floor", "--who", "bare", "--who", "lead", "--shape", "busy, a roll", "--rounds", "2",
                                       "--beside", str(COMMAND), "--beside", str(COMMAND.with_name("build")))
        turn = [(who, 45) for who in ("bare", "lead", "compare", "build")]
        self.assertEqual((code, runs), (0, turn + turn[::-1]))

    def test_brokers_that_never_get_busy_fail_the_search(self):
        with mock.patch.object(floor, "note"), self.assertRaisesRegex(RuntimeError, "--busy-rate"):
            floor.find_busy_rate(lambda _: 60, floor.MISS_MAX)

    def test_a_given_rate_replaces_the_search(self):
        _, _, runs = self.run_floor("replication", "--only", "floor", "--who", "bare", "--shape", "half", "--busy-rate", "10")
        self.assertEqual(runs, [("bare", 5)] * 5)

    def test_a_wrong_shape_or_program_is_named_at_once(self):
        for flags, message in ((["--shape", "x"], "no shape contains 'x'"), (["--beside", "x"], "x is not a program"),
                               (["--only", "cpu", "--beside", "x", "--beside", "y"], "needs --only floor")):
            self.assertIn(message, self.run_floor("replication", "--only", "floor", *flags)[0])

    def test_one_run_of_five_may_stall(self):
        for longest in (1, 1, 1, 1, 1), (101, 100, 100, 100, 100):
            self.assertEqual(self.run_floor("targets", "--only", "floor", longest=longest)[0], 0)
        self.assertIn("1 of 3 are not met: rolls-stalls", self.run_floor("targets", "--only", "floor", longest=(101, 101, 1, 1, 1))[0])

    def test_the_page_has_the_ratios_of_the_targets(self):
        _, stdout, _ = self.run_floor(*shlex.split(page_sections.RUNS["floor"].command))
        text = page_sections.SECTIONS["floor"].text(page_sections.Results(stdout))
        self.assertRegex(text, "has 2.0 times the p99 .* needs 1.5 times their CPU time")


class FetchersTest(unittest.TestCase):
    def test_kafka_gets_its_best_number_and_then_the_default(self):
        for figure, best in (P99, 4), ("MB/s", 1):
            changes, results = [1], Results()
            trial = Trial(replication.CASES["rf3"], ["load"], ["kafka"], 1, 1, None, results)
            with (mock.patch.object(fetchers, "set_fetchers", lambda _, number: changes.append(number)), mock.patch("time.sleep"),
                  mock.patch("sys.argv", ["compare", "replication"]), contextlib.redirect_stderr(io.StringIO())):
                fetchers.measure_tuned(trial, mock.Mock(), "load", {"kafka": lambda: {figure: 8 / changes[-1]}}, figure)
            medians = results.medians[Row("rf3", "load", "kafka")]
            self.assertEqual((medians[fetchers.FETCHERS], medians[figure], changes[1:]), (best, 8 / best, [2, 4, 2, 1]))


class AppendsTest(unittest.TestCase):
    RATES = {"this": 2000, "other": 1500, "pebble": 1000, "tan": 800}

    def run_appends(self, *words):
        """Returns the argument of the exit, stdout, and the program and the load of each round."""
        def measure_round(trial, programs, load):
            program = programs.variables.get("STORE", programs.leader)
            rounds.append((program, load))
            figures = {replicas.RATE: self.RATES[program], replicas.MEDIAN: 10, replicas.P99: 20, replicas.CPU: self.RATES[program] / 1000}
            return figures | ({replicas.FSYNCS: 12} if load.is_durable else {})

        rounds = []
        with (mock.patch.multiple(appends, measure_round=measure_round, this_replica=lambda _: "this", replica_of=lambda *_: "other",
                                  dragonboat_replica=lambda _: "dragonboat"), mock.patch.object(targets, "build_program")):
            code, stdout, _ = compare_in_process(*words, "--dir", tempfile.gettempdir())
        return code, stdout, rounds

    def test_the_chosen_builds_take_turns_in_the_chosen_row(self):
        code, _, rounds = self.run_appends("appends", "--only", "memory-64x16", "--who", "library", "--beside", "old/slipstream", "--rounds", "2")
        load = replicas.Load(is_durable=False, payload_bytes=128, in_flight=64, partitions=16)
        self.assertEqual((code, rounds), (0, [(program, load) for program in ("this", "other", "other", "this")]))

    def test_the_targets_judge_their_rows_without_kafka(self):
        code, _, rounds = self.run_appends("targets", "--only", "appends", "--rounds", "1")
        self.assertIn("1 of 4 are not met: appends-cpu", code)
        work = [*itertools.product([128], (64, 1024), (1, 16, 256, 1000)), (16384, 64, 1)]
        loads = [replicas.Load(is_durable, *each) for is_durable in (True, False) for each in work]
        with_tan = [("tan", load) for load in loads if load.partitions <= 16]
        self.assertCountEqual(rounds, [*itertools.product(("this", "pebble"), loads), *with_tan])

    def test_only_a_store_that_is_far_behind_sits_out(self):
        for rate, expected in ((800, ["pebble", "tan", "pebble", "tan"]), (600, ["pebble", "tan", "pebble"]), (1600, ["pebble", "tan", "tan"])):
            with mock.patch.dict(self.RATES, tan=rate):
                _, _, rounds = self.run_appends("appends", "--only", "memory-64", "--who", "dragonboat", "--rounds", "2")
            self.assertEqual([program for program, _ in rounds], expected)

    def test_the_page_shows_dragonboats_better_store(self):
        text = page_sections.SECTIONS["appends"].text(page_sections.Results(self.run_appends("appends")[1]))
        self.assertIn("| durable, 16 KB, 64 in flight | 2,000 | 1,000 | 2.0 | 20 | 20 | 2 | 1 |\n", text)

    def test_fsyncs_that_perf_has_not_counted_are_no_zero(self):
        for output, expected in ((f"17,,{fsyncs.EVENT},1203608,100.00,,", 17), (f"<not counted>,,{fsyncs.EVENT},0,0.00,,", None),
                                 (f"event syntax error: '{fsyncs.EVENT}'", None)):
            self.assertEqual(fsyncs.parse_count(output), expected)


class MirrorLagTest(unittest.TestCase):
    SENT = {(0, 16): 1.0, (0, 32): 2.0, (1, 16): 1.5}  # batches of 16 records

    def run_lag(self, *flags):
        """The p99 of MirrorMaker 2 is lowest with 8 tasks. Returns the output, and the copiers of the whole turns."""
        def measure_turn(route, copier, mb_per_second, seconds):
            name = getattr(copier, "func", copier).__name__
            if seconds == turns.SECONDS:
                measured.append(name)
            p99 = 50 - copier.args[1].tasks if name == "mirror_maker" else {"mirror": 5, "link": 4, "no_copy": 3}[name]
            return {turns.P99: p99, turns.MEDIAN: 1, turns.BROKERS_CPU: 60, turns.JIT: 2} | ({} if name == "no_copy" else {turns.CPU: 9})

        def routes(directory, cases, round_trip_ms):
            return contextlib.nullcontext(dict.fromkeys(cases, Route(directory, None, None, None)))

        measured = []
        unused = dict.fromkeys(["build_program", "use_kafka_version", "kafka_script", "mirror_maker_classpath", "WarmMirrorMaker"], mock.DEFAULT)
        with (mock.patch.multiple(mirror_lag, routes=routes, measure_turn=measure_turn, what_is_missing=str, programs=lambda _: {"": []}, **unused),
              mock.patch.object(turns, "measure_turn", measure_turn)):
            code, stdout, _ = compare_in_process("mirror-lag", "--dir", tempfile.gettempdir(), *flags)
        self.assertEqual(code, 0)
        return stdout, measured

    def test_merged_and_split_batches_give_each_record_its_lag(self):
        consumed = {(0, 16): 3.0, (0, 40): 4.0, (1, 16): 2.0}
        self.assertEqual(turns.lags_ms(self.SENT, consumed), [2000] * 16 + [1000] * 8 + [2000] * 8 + [500] * 16)

    def test_a_record_that_was_not_consumed_fails_the_turn(self):
        for consumed, missing in (({(0, 16): 3.0}, "16 of partition 1"), ({(0, 17): 3.0, (1, 16): 3.0}, "16 of partition 0"),
                                  ({(0, 16): 1.5, (1, 16): 3.0}, "32 of partition 0")):
            with self.subTest(missing), self.assertRaisesRegex(RuntimeError, f"offset {missing}"):
                turns.lags_ms(self.SENT, consumed)

    def test_the_page_shows_each_row_and_the_best_tuning(self):
        text = page_sections.SECTIONS["mirror-lag"].text(page_sections.Results(self.run_lag()[0]))
        rows = ("`mirror` | 1.0 | 5.0 | 9.0 | 60 | 2 |\n| | link | 1.0 | 4.0 | 9.0 | 60 | 2 |\n"
                "| | MirrorMaker 2: no linger, 8 tasks | 1.0 | 42.0 | 9.0 | 60 | 2 |\n| | none: the limit | 1.0 | 3.0 | - | 60 | 2 |")
        self.assertTrue(text.endswith(f"| near | {rows}\n| 40 ms away | {rows}"), text)

    def test_only_the_chosen_rows_are_measured(self):
        for flags, expected in (("--who mirror", ["mirror"]), ("--who limit --who mirror-maker", ["mirror_maker", "no_copy"]),
                                ("--no-peers", ["mirror", "link"])):
            self.assertEqual(self.run_lag("--only", "near", *flags.split())[1], expected)


class PageTest(unittest.TestCase):
    PAGE = ("<!-- origin -->\nAll tables were measured at A.\n<!-- end of origin -->\n"
            "a\n<!-- x -->\nold x\n<!-- end of x -->\nb\n<!-- y -->\nold y\n<!-- end of y -->\n")

    def test_a_section_is_replaced_and_the_rest_stays(self):
        self.assertEqual(page_text.with_section(self.PAGE, "x", "new x", "at A"), self.PAGE.replace("old x", "new x"))

    def test_a_section_of_another_commit_says_so(self):
        mixed = page_text.with_section(page_text.with_section(self.PAGE, "x", "new x", "at B"), "x", "new x", "at C")
        self.assertEqual([page_text.read_section(mixed, name) for name in ("origin", "x", "y")],
                         ["Unless a table says otherwise, it was measured at C.\n", "new x\n", "**These figures were measured at A.**\n\nold y\n"])
        self.assertEqual(page_text.with_section(mixed, "y", "new y", "at C"), self.PAGE.replace("old", "new").replace("at A", "at C"))

    def test_figures_are_found_by_row_and_column(self):
        results = page_sections.Results(table(["who", "MB/s"], [["Kafka", "7"]]) + "\n\ntext\n\n" + table(["who", "ms"], [["Kafka", "2"]]))
        self.assertEqual(results.cells(["ms", "MB/s"], "Kafka"), ["2", "7"])
        self.assertRaises(LookupError, results.cells, ["ms"], "follow")

    def test_a_section_without_figures_names_no_commit(self):
        empty = self.PAGE.replace("old y\n", page_text.NOT_MEASURED)
        self.assertEqual(page_text.with_section(empty, "x", "new x", "at B"), empty.replace("old x", "new x").replace("at A", "at B"))

    def test_each_run_has_a_section_and_flags_that_its_kind_accepts(self):
        self.assertEqual({section.run for section in page_sections.SECTIONS.values()}, set(page_sections.RUNS))
        for run in page_sections.RUNS.values():
            kind, *flags = shlex.split(f"{run.command} {run.trial_flags}")
            with mock.patch.object(module_of(kind), "main"):
                self.assertEqual(compare_in_process(kind, *flags), (0, "", ""))

    def test_the_readme_names_the_settings_of_the_peers(self):
        tunings = [part for settings in mirror_maker_tuning.SETTINGS.values() for part in settings]
        lines = [*(line for settings in (*tunings, KERNEL_TUNED_SOCKETS) for line in as_lines(settings)), *LARGE_FETCHES]
        self.assertEqual([line for line in lines if f"`{line}`" not in (ROOT / "bench" / "README.md").read_text()], [])

    def test_a_missing_row_loses_only_its_section_until_resume(self):
        def replicate(jobs, options, results, beside):
            for job in jobs:
                for shape, who in itertools.product(job.shapes, job.who):
                    results.add(Row(job.case.name, shape, who), {"MB/s": 77, "ack median, ms": 1, "ack p99, ms": 2, "CPU %": 3, "JIT %": 4})

        with mock.patch.object(replication, "build_program"), mock.patch.object(replication, "run_jobs", replicate):
            _, output, _ = compare_in_process(*shlex.split(page_sections.RUNS["replication"].command))

        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        copy, saved = folder / "page.md", folder / "results" / "replication.md"
        copy.write_text(page.PAGE.read_text())
        saved.parent.mkdir()
        saved.write_text(f"`scripts/compare {page_sections.RUNS['replication'].command}`, at A\n\n{output}")
        self.enterContext(mock.patch.multiple(page, PAGE=copy, WORK=folder, delay_chart=lambda _: "chart",
                                              prepare=lambda *_: ("at A", {"SLIPSTREAM": str(COMMAND)})))
        self.enterContext(mock.patch.object(page.Runs, "measure", side_effect=AssertionError("measured again")))

        with mock.patch.object(page_sections, "DISK_SHARE", "wrong column"):
            code, stdout, _ = compare_in_process("page", "replication", "--resume")
        self.assertIn("failed: replication", code)
        self.assertIn("the section sustained lacks 'wrong column'", stdout)
        self.assertIn("| 64 MB/s | `lead` | 77 | 1 | 2 | - | 3 | 4 |", page_text.read_section(copy.read_text(), "curve"))

        self.assertEqual(compare_in_process("page", "replication", "--resume")[0], 0)
        self.assertIn("| highest rate | `lead` | 77 |", page_text.read_section(copy.read_text(), "sustained"))

    def test_each_embedder_is_compared_with_its_own_lead(self):
        def replicate(jobs, options, results, beside):
            for job in jobs:
                for shape, (who, cpu) in itertools.product(job.shapes, zip(job.who, {"c-broker": (10, 12), "go-broker": (20, 30)}[job.case.name])):
                    results.add(Row(job.case.name, shape, who), {embedders.CPU: cpu})

        with mock.patch.multiple(replication, run_jobs=replicate, build_program=mock.DEFAULT, build=mock.DEFAULT):
            _, output, _ = compare_in_process(*shlex.split(page_sections.RUNS["embedders"].command))

        text = page_sections.SECTIONS["embedders"].text(page_sections.Results(output))
        self.assertIn(f"| {embedders.MANY} | 12 | 10 | 1.20 |\n| Go |", text)
        self.assertTrue(text.endswith(f"| {embedders.MANY} | 30 | 20 | 1.50 |"), text)

    def test_every_table_of_the_page_is_in_a_section_that_is_measured(self):
        text = page.PAGE.read_text()
        for name in ("origin", *page_sections.SECTIONS):
            text = page_text.replace_section(text, name, "")
        self.assertNotIn("\n|", text)

    def test_only_write_back_limits_in_force_are_named(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name, value in ("dirty_bytes", 0), ("dirty_ratio", 20), ("dirty_writeback_centisecs", 0), ("dirtytime_expire_seconds", 9):
            (folder / name).write_text(f"{value}\n")
        self.assertEqual(page.describe_write_back(folder), "`vm.dirty_ratio=20`, `vm.dirty_writeback_centisecs=0`")

    def test_the_flags_are_those_of_a_release(self):
        script = (ROOT / "scripts" / "release").read_text()
        self.assertEqual("".join(re.search(r'FLAGS_RELEASE="\${CXXFLAGS:-(.*?)}(.*?)"', script).groups()), page.RELEASE_FLAGS)
