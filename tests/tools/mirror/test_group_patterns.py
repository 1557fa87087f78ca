"""Each command that takes --group names the patterns that match no group with offsets."""

import re

from tests.support.program_runs import EXIT_DIVERGENCE, EXIT_DONE
from tests.support.two_leaders import TwoLeadersTestCase


class GroupPatternsTest(TwoLeadersTestCase):
    def test_each_pattern_without_a_group_gets_one_warning(self):
        self.source.produce("orders", 0, range(5))
        self.source.commit("billing", "orders", 0, 4)
        home = self.work / self._testMethodName
        source, store, restored = self.source.proxy.address, home / "backup", self.new_cluster("restored").proxy.address
        a, b = f"kafka://{source}/.*", f"kafka://{self.target.proxy.address}/.*"
        self.check(EXIT_DONE, "backup", "--bootstrap-server", source, "--to", store, "--until", "caught-up")
        # In `backup`, `mirror` and `verify`, a plain name that the source lacks can be a finding of the audit.
        patterns, with_name = ["nope.*", "x+"], ["nope", "x+"]
        commands = {
            "doctor --list": (with_name, ["doctor", "--list", "--bootstrap-server", source]),
            "doctor": (with_name, ["doctor", "--source", source, "--target", restored, "--topic", ".*"]),
            "backup": (patterns, ["backup", "--bootstrap-server", source, "--to", home / "of-groups", "--until", "caught-up"]),
            "restore --target": (with_name, ["restore", store, "--target", restored]),
            "restore --log-dir": (with_name, ["restore", store, "--log-dir", home / "files"]),
            "restore --check": (with_name, ["restore", store, "--check"]),
            "mirror": (patterns, self.mirror_args("--until", "caught-up")),
            "mirror with a share": (with_name, self.mirror_args("--until", "caught-up", "--group-id", "copiers")),
            "verify": (patterns, ["verify", "--records", a, b]),
            "verify --complete": (patterns, ["verify", "--complete", a, b]),
            "verify of a restore": (patterns, ["verify", "--complete", store, f"kafka://{restored}/.*"]),
        }
        for name, (misses, words) in commands.items():
            with self.subTest(name):
                run = self.check(EXIT_DONE, *words, "--group", ",".join([misses[0], "billing", misses[1]]))
                self.assertEqual(re.findall("no group that matches '(.*?)'", run.stdout + run.stderr), misses, str(run))

    def test_a_name_that_no_topic_could_have_is_a_plain_name_too(self):
        self.source.produce("orders", 0, range(5))
        self.source.commit("$Default", "orders", 0, 4)
        a, b = f"kafka://{self.source.proxy.address}/.*", f"kafka://{self.target.proxy.address}/.*"
        for words, code in (self.mirror_args("--until", "caught-up"), EXIT_DONE), (["verify", "--complete", a, b], EXIT_DIVERGENCE):
            self.check(EXIT_DONE, *words, "--group", "$Default")
            for missing in "nope", "team:nope", "^team.nope$":
                with self.subTest(command=words[0], group=missing):
                    run = self.check(code, *words, "--group", f"$Default,{missing}")
                    self.assertRegex(run.stdout + run.stderr, f"{missing.strip('^$')}.*nothing to copy under this name")
        self.assertEqual([offset for offset, _ in self.target.committed("$Default").values()], [4])
