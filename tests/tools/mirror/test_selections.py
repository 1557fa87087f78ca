"""Each spelling of a selection means the same in every command. tests/system/kafka/long_link_selections.py has a link and `promote`."""

from tests.support.api_keys import LIST_GROUPS, METADATA
from tests.support.program_runs import EXIT_CANNOT_START, EXIT_DIVERGENCE, EXIT_DONE
from tests.support.spellings import CANARY, NAMES, ONLY_FOR_TOPICS, SPELLINGS, WARNINGS
from tests.support.troubles import TOPIC_AUTHORIZATION_FAILED
from tests.support.two_leaders import TwoLeadersTestCase

GOAL = ("--until", "caught-up")


def topics_in(log_dir):
    return {path.name.removesuffix("-0") for path in log_dir.glob("*-0")}


class SelectionTestCase(TwoLeadersTestCase):
    def setUp(self):
        super().setUp()
        self.home, self.address = self.work / self._testMethodName, self.source.proxy.address
        for name in *NAMES[1:], CANARY:
            self.source.create(name)
        for name in *NAMES, CANARY:
            self.source.produce(name, 0, range(5))
        for name in NAMES:
            self.source.commit(name, "orders", 0, 4)

    def back_up(self, name, *flags):
        self.check(EXIT_DONE, "backup", "-b", self.address, "--to", self.home / name, *GOAL, *flags)
        return self.home / name

    def topics_of_backup(self, store):
        self.check(EXIT_DONE, "restore", store, "--log-dir", store.with_suffix(".restored"))
        return topics_in(store.with_suffix(".restored")) - {"__consumer_offsets"}


class SpellingsTest(SelectionTestCase):
    def run_commands(self, spelling, flags, commands, fails):
        for name, words in commands.items():
            with self.subTest(flags=flags, command=name):
                code = EXIT_DONE if name not in fails else EXIT_DIVERGENCE if name == "gate" else EXIT_CANNOT_START
                run = self.check(code, *words, *flags)
                if spelling.warning:
                    self.assertIn(spelling.warning, run.output)
                else:
                    self.assertNotRegex(run.output, WARNINGS)

    def common_commands(self, row, mirrored, restored):
        clusters = "--source", self.address, "--target", mirrored.proxy.address
        return {"doctor": ("doctor", *clusters),
                "list": ("doctor", "--list", "-b", self.address),
                "mirror": ("mirror", *clusters, *GOAL),
                "verify": ("verify", "--records", *clusters),
                "gate": ("verify", "--complete", *clusters),
                "backup": ("backup", "-b", self.address, "--to", self.home / f"backup{row}", *GOAL),
                "restore": ("restore", self.home / "all", "--target", restored.proxy.address)}

    def test_each_spelling_of_topics_through_each_command(self):
        for name in NAMES:
            self.source.delete_group(name)
        store = self.back_up("all", "--topic", f".*,{CANARY}")
        for row, spelling in enumerate(SPELLINGS + ONLY_FOR_TOPICS):
            mirrored, restored, appended = (self.new_cluster(f"{name}{row}") for name in ("mirrored", "restored", "appended"))
            for name in *NAMES, CANARY:
                appended.create(name)
            commands = self.common_commands(row, mirrored, restored) | {
                "dry-run": ("mirror", "--source", self.address, "--target", self.target.proxy.address, "--dry-run"),
                "follow": ("follow", "-b", self.address, "--log-dir", self.home / f"files{row}", *GOAL),
                "append": ("restore", store, "--target", appended.proxy.address, "--append", "--from-offset", "0")}
            flags = ("--topic", spelling.text, *(("--exclude", spelling.exclude) if spelling.exclude else ()))
            self.run_commands(spelling, flags, commands, spelling.fails)

            copies = {"mirror": set(mirrored.topics()), "restore": set(restored.topics()), "follow": topics_in(self.home / f"files{row}"),
                      "backup": self.topics_of_backup(self.home / f"backup{row}"),
                      "append": {name for name in appended.topics() if appended.offset(name, 0) > 0}}
            self.assertEqual(copies, {name: set(() if name in spelling.fails else spelling.selected) for name in copies}, flags)
            for cluster in mirrored, restored, appended:
                cluster.run.kill()

    def test_each_spelling_of_groups_through_each_command(self):
        self.back_up("all")
        for row, spelling in enumerate(SPELLINGS):
            mirrored, restored = self.new_cluster(f"mirrored{row}"), self.new_cluster(f"restored{row}")
            flags = "--topic", "orders", "--group", spelling.text
            self.run_commands(spelling, flags, self.common_commands(row, mirrored, restored), {"gate"} & set(spelling.fails))
            for cluster in mirrored, restored:
                self.assertEqual(set(cluster.groups()) & set(NAMES), set(spelling.selected), flags)
                cluster.run.kill()


class HostedClustersTest(SelectionTestCase):
    def test_a_vendors_topic_with_a_copy_is_still_copied(self):
        for first, pattern in (5, f".*,{CANARY}"), (10, ".*"):
            self.source.produce(CANARY, 0, range(first, first + 5))
            self.mirror("--topic", pattern)
            self.check(EXIT_DONE, "follow", "-b", self.address, "--log-dir", self.home / "files", "--topic", pattern, *GOAL)
            store = self.back_up("store", "--topic", pattern)
        for code, first in (EXIT_DONE, 15), (EXIT_DIVERGENCE, 16):
            for copy in f"kafka://{self.target.proxy.address}/.*", self.home / "files", store:
                self.check(code, "verify", "--complete", f"kafka://{self.address}/.*", copy, "--excuse", "group:*")
            self.source.produce(CANARY, 0, range(first, first + 1))
        self.assertEqual(self.target.offset(CANARY, 0), 15)

    def test_a_forbidden_alternative_only_warns(self):
        def forbid_unknown(call):
            response = call.forward()
            return response | {"topics": [topic | {"error": topic["error"] and TOPIC_AUTHORIZATION_FAILED} for topic in response["topics"]]}

        self.source.proxy.rules = {METADATA: forbid_unknown}
        for words in (("mirror", "--source", self.address, "--target", self.target.proxy.address, *GOAL), ("doctor", "-b", self.address),
                      ("follow", "-b", self.address, "--log-dir", self.home / "files", *GOAL)):
            self.assertIn("matches 'later'", self.check(EXIT_DONE, *words, "--topic", "orders|later").output)

    def test_a_named_group_needs_no_listing(self):
        self.source.delete_records("orders", 0, 1)  # so only checkpoints prove the copy
        self.source.proxy.rules = self.target.proxy.rules = {LIST_GROUPS: lambda call: call.forward() | {"groups": []}}
        self.mirror("--group", "orders|payments")
        self.check(EXIT_DONE, "verify", "--complete", "--source", self.address, "--target", self.target.proxy.address, "--topic", "orders",
                   "--group", "orders|payments")
        restored = self.new_cluster("restored")
        self.check(EXIT_DONE, "restore", self.back_up("store", "--group", "payments"), "--target", restored.proxy.address)
        for cluster in self.target, restored:
            self.assertEqual(cluster.group_offsets("payments"), {("orders", 0): 3})


class FilesTest(SelectionTestCase):
    def file(self, *lines):
        path = self.home / "flows.properties"
        path.write_text("\n".join(("clusters=a,b", f"a.bootstrap.servers={self.address}", f"b.bootstrap.servers={self.target.proxy.address}",
                                   "a->b.enabled=true", "sync.topic.acls.enabled=false", "sync.group.offsets.enabled=true", *lines)))
        return "--config", path

    def test_an_idle_flow_is_healthy_if_another_copies(self):
        self.check(EXIT_CANNOT_START, "mirror", *self.file("b->a.enabled=true", "topics=typo"), *GOAL)
        for has_returning_topics in False, True:
            if has_returning_topics:
                self.mirror()
            for topics in ".*", "orders.*", "orders":
                self.check(EXIT_DONE, "mirror", *self.file("b->a.enabled=true", f"topics={topics}"), *GOAL)
        self.assertEqual(self.target.read("a.orders", 0), self.source.read("orders", 0))
        self.assertEqual(set(self.source.topics()), {*NAMES, CANARY})

    def test_a_default_says_what_it_leaves_out(self):
        self.source.create("db.replica")
        self.source.commit("console-consumer-7", "orders", 0, 4)
        for command in ("doctor",), ("mirror", *GOAL):
            output = self.check(EXIT_DONE, *command, *self.file()).output
            self.assertRegex(output, "default of groups.exclude .* console-consumer-7")
            self.assertRegex(output, "default of topics.exclude .* db.replica")
            chosen = self.file("groups.exclude=console-.*", "topics.exclude=db.*")
            self.assertNotRegex(self.check(EXIT_DONE, *command, *chosen).output, r"default of \w+\.exclude")
        run = self.check(EXIT_DIVERGENCE, "verify", "--complete", "--source", self.address, "--target", self.target.proxy.address,
                         "--topic", "orders", "--topic-prefix", "a.")
        self.assertRegex(run.stdout, r"(?ms)^short .*console-consumer-7.*groups\.exclude")
