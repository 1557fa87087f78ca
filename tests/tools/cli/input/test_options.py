"""Each option of follow, mirror and backup works as a flag, in the file and as a variable, and they win in this order."""

import json
import re

from tests.support.program_runs import EXIT_DONE, EXIT_USAGE
from tests.tools.cli.input.with_leaders import WithLeadersTestCase, variables

# These say where the settings and the clusters are, or stand for another flag.
NO_SETTINGS = {"--help", "--help-all", "--config", "--property", "--accept-gaps", "--source", "--target", "--source-config",
               "--target-config", "--mode", "--failback"}
COST_DATA = {"--on-gap", "--accept-keys", "--repair-keys", "--follow-deletes", "--start-at", "--topic-config", "--keep", "--only-writer",
             "--confirm-direction", "--dry-run"}
NEW_VARIABLES = {"--until", "--timeout", "--format", "--log-format", "--quiet", "--topic-prefix", "--rename", "--acls",
                 "--replication-factor", "--group-id", "--uncopied-dir", "--log-level", "--source-registry", "--target-registry"}
SWITCH, WORDS = ("false", "true"), ("one", "two")
# Two values as `config` shows them; the second is no default. Other flags take WORDS.
VALUES = {"--threads": ("2", "3"), "--memory": ("128MiB", "256MiB"), "--log-level": ("info", "debug"),
          "--bootstrap-server": ("127.0.0.1:1", "127.0.0.1:2"), "--until": ("caught-up",) * 2, "--timeout": ("1h", "2h"),
          "--format": ("human", "json"), "--log-format": ("journald", "text"), "--throttle": ("1MB/s", "2MB/s"), "--interval": ("2s", "3s"),
          "--source-registry": ("http://127.0.0.1:1", "http://127.0.0.1:2"), "--target-registry": ("http://127.0.0.1:3", "http://127.0.0.1:4"),
          "--keep": ("1d", "2d"), "--scrub": ("1d", "2d"),
          "--spool": ("16MiB", "32MiB"), "--rename": ("a=b", "a=c"), "--replication-factor": ("2", "3"),
          "--topic-config": ("segment.ms=1", "segment.ms=2"), "--start-at": ("beginning", "end"), "--on-gap": ("stop", "continue"),
          ("follow", "--on-gap"): ("stop", "restart"), ("backup", "--on-gap"): ("continue",) * 2, "--http": ("127.0.0.1:1", "127.0.0.1:2")}
FLOW = ("clusters=a,b", "a.bootstrap.servers={}", "b.bootstrap.servers={}", "a->b.enabled=true")


class OptionsTest(WithLeadersTestCase):
    def options_of(self, command):
        """Returns the setting and two values for each flag of the command."""
        flags = re.findall(r"^  (?:-\w,)?(--[\w-]+)\S*( [A-Z]+)?", self.check(EXIT_DONE, command, "--help-all").stdout, re.MULTILINE)
        sections = re.split(r"^## Settings of `(\w+).*", self.check(EXIT_DONE, "settings").stdout, flags=re.MULTILINE)
        text = sections[sections.index("follow") + 1] + sections[sections.index(command) + 1]
        described = re.findall(r"^\| `(\S+)` (.*)", text, re.MULTILINE) + re.findall(r"^`(\S+)`: ((?:.+\n)+)", text, re.MULTILINE)
        names = {flag: name for name, rest in described for flag in re.findall(r"`(--[\w-]+)`", rest)}
        return {flag: (names[flag], VALUES.get((command, flag)) or VALUES.get(flag) or (WORDS if kind else SWITCH))
                for flag, kind in flags if flag not in NO_SETTINGS}

    def run_config(self, command, options, has_file=True, **given):
        """`given` says which of the two values each flag, line or variable has. Returns the run, and value and origin by flag."""
        chosen = {way: {flag: (name, values[index]) for flag, (name, values) in options.items()} for way, index in given.items()}
        words = [f"{flag}={value}" for flag, (_, value) in chosen.get("flag", {}).items()]
        if has_file:
            start = [line.format("127.0.0.1:1") for line in FLOW] if command == "mirror" else []
            words += ["--config", self.write("options", *start, *("=".join(line) for line in chosen.get("file", {}).values()))]
        environment = {name.upper().replace(".", "_"): value for name, value in chosen.get("variable", {}).values()}
        run = self.check(EXIT_DONE, "config", command, *words, **variables(**environment))
        if run.stdout.startswith("{"):
            shown = {line["name"]: (line["value"], line["origin"]) for line in map(json.loads, run.stdout.splitlines())}
        else:
            shown = {name: (value, origin) for name, value, origin in re.findall(r"^(\S+) = ?(.*)  \((.*)\)$", run.stdout, re.MULTILINE)}
        return run, {flag: shown.get(name) or shown.get(f"a->b.{name}") or shown[flag[2:]] for flag, (name, _) in options.items()}

    def test_a_flag_wins_over_the_file_and_the_file_over_a_variable(self):
        for command, has_file in ("follow", True), ("backup", True), ("mirror", True), ("mirror", False):
            options = self.options_of(command)
            self.assertGreaterEqual(len(options), 14)
            defaults = self.run_config(command, options, has_file)[1]
            for given in ({"flag": 1}, {"flag": 0, "file": 1, "variable": 1}, {"file": 1, "variable": 0}, {"variable": 1}):
                winner, index = next(iter(given.items()))
                if winner == "file" and not has_file:
                    continue
                run, shown = self.run_config(command, options, has_file, **given)
                for flag, (name, values) in options.items():
                    variable = "SLIPSTREAM_" + name.upper().replace(".", "_")
                    with self.subTest(command=command, has_file=has_file, given=given, flag=flag):
                        if winner == "variable" and flag in COST_DATA:
                            self.assertEqual(shown[flag], defaults[flag])
                            self.assertIn(f"{variable} has no effect", run.stderr)
                            continue
                        is_merged = flag == "--topic-config" and has_file and len(given) == 3
                        self.assertEqual(shown[flag][0], f"{values[1]},{values[0]}" if is_merged else values[index])
                        self.assertRegex(shown[flag][1], {"flag": f"^{flag}$", "file": r"options:\d+", "variable": f"^{variable}$"}[winner])
                        is_new = flag in NEW_VARIABLES or (command == "mirror" and has_file)
                        self.assertEqual(f"{variable} sets {name};" in run.stderr, winner == "variable" and is_new)

    def test_no_flag_drops_a_list_of_the_file_unseen(self):
        for command in "follow", "backup", "mirror":
            options = self.options_of(command)
            warned = re.findall(r"(--\S+) replaces the whole list", self.run_config(command, options, flag=0, file=1)[0].stderr)
            self.assertLessEqual({"--exclude", "--rename", "--start-at"} & set(options), set(warned))
            self.assertFalse({"--topic", "--topic-config"} & set(warned))
            for given in {"flag": 1, "file": 1}, {"flag": 1}:
                self.assertNotIn("replaces", self.run_config(command, options, **given)[0].stderr)

    def test_a_file_that_chooses_the_names_wins_over_a_variable(self):
        for line in "replication.policy.class=IdentityReplicationPolicy", "source.cluster.alias=east", "replication.policy.separator=_":
            file = self.write("names", *(each.format("127.0.0.1:1") for each in FLOW), line)
            self.assertNotIn("spare.", self.check(EXIT_DONE, "config", "mirror", "--config", file, **variables(TOPIC_PREFIX="spare.")).stdout)

    def test_no_option_in_a_login_file_is_ignored_unseen(self):
        source, target = self.lead("north", "--generate", "orders:1:10kB").address, self.lead("south").address
        mirror = ("mirror", "--source", source, "--target", target, "--topic", "orders", "--until", "caught-up")
        for flag in "--source-config", "--target-config":
            self.assert_one_line(EXIT_USAGE, ["line 1: dry.run has no effect"], *mirror, flag, self.write("login", "dry.run=true"))
        self.assertFalse((self.work / "south" / "orders-0").exists())
        run = self.check(EXIT_DONE, *mirror, "--dry-run", "--source-config", self.write("login", "topics=a", "gap.policy=stop"))
        self.assertRegex(run.stderr, "topics has no effect here; use --topic.*gap.policy has no effect here; use --on-gap")

    def test_a_file_and_variables_steer_a_run(self):
        source, target = self.lead("east", "--generate", "orders:1:10kB", "--generate", "salaries:1:10kB").address, self.lead("west").address
        flow = (FLOW[0], FLOW[1].format(source), FLOW[2].format(target), FLOW[3], "topic.prefix=copy.")
        for command, lines in (("follow", (f"bootstrap.servers={source}", "topics=.*", f"log.dirs={self.work / 'copy'}")),
                               ("backup", (f"bootstrap.servers={source}", f"to={self.work / 'backup'}")), ("mirror", flow)):
            planned = self.check(EXIT_DONE, command, "--config", self.write("run", *lines, "dry.run=true", "format=json", "quiet=true"),
                                 **variables(TOPICS_EXCLUDE="salaries"))
            self.assertEqual([line["source"] for line in self.lines(planned, "topic")], ["orders"])
            run = self.check(EXIT_DONE, command, "--config", self.write("run", *lines, "quiet=true", "log.format=json"),
                             **variables(UNTIL="caught-up", TOPICS_EXCLUDE="salaries"))
            self.assertEqual(run.stdout, "")
            self.assertIn("sets until", "".join(json.loads(line)["text"] for line in run.stderr.splitlines()))
        self.assertEqual([path.name for path in (self.work / "west").glob("copy.*-0")], ["copy.orders-0"])

    def test_a_variable_that_was_ignored_ends_no_run(self):
        for command in "follow", "mirror", "backup":
            self.assert_one_line(EXIT_DONE, ["'yaml'", "has no effect"], "config", command, **variables(FORMAT="yaml"))
        with_file = ("--config", self.write("flow", *(line.format("127.0.0.1:1") for line in FLOW)))
        never_read = {"TOPICS_RENAME": "orders", "TOPIC_PREFIX": "a/b", "REPLICATION_FACTOR": "0"}
        for flags, wrong in ((), never_read), (with_file, {**never_read, "TOPICS": "(", "TOPICS_EXCLUDE": "(", "GROUPS": "(", "HTTP": "a:b"}):
            defaults = self.check(EXIT_DONE, "config", "mirror", *flags).stdout
            for name, value in wrong.items():
                run = self.assert_one_line(EXIT_DONE, [f"SLIPSTREAM_{name}", "the variable has no effect"], "config", "mirror", *flags,
                                           **variables(**{name: value}))
                self.assertEqual(run.stdout, defaults)
        self.check(EXIT_DONE, "config", "mirror", "--mode", "link", "--target-config", self.write(
            "broker", "node.id=4", "controller.quorum.bootstrap.servers=127.0.0.1:1", "listeners=PLAINTEXT://127.0.0.1:9092",
            "controller.listener.names=CONTROLLER", f"log.dirs={self.work / 'link'}"), **variables(UNTIL="caught-up"))

    def test_options_that_do_not_fit_are_refused(self):
        for flags in ("--until", "caught-up"), ("--acls",), ("--group-id", "a"), ("--start-at", "end"), ("--topic-config", "a=1"), \
                     ("--uncopied-dir", "a"), ("--repair-keys", "a"), ("--target", "127.0.0.1:1"), ("--config", "a"):
            self.assert_one_line(EXIT_USAGE, [f"{flags[0]} cannot be used with --mode link"], "mirror", "--mode", "link", *flags)
        for command in "follow", "mirror", "backup":
            self.assert_one_line(EXIT_USAGE, ["--timeout requires --until"], command, "--timeout", "1h")
        self.assert_one_line(EXIT_USAGE, ["'contnue'"], "config", "mirror", "--on-gap", "contnue", "--on-gap", "a=continue")
        both_ways = self.write("both", *(line.format("127.0.0.1:1") for line in FLOW), "b->a.enabled=true")
        self.assert_one_line(EXIT_USAGE, ["would copy the topics of a->b back"], "config", "mirror", "--config", both_ways, "--topic-prefix", "x.")
