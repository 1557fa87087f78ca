"""A topic or group that the user names is copied, or a line says why not."""

from tests.support.program_runs import EXIT_DONE
from tests.support.two_leaders import TwoLeadersTestCase

COMMANDS = (("mirror", "--until", "caught-up"), ("mirror", "--dry-run"), ("doctor",))


class LeftOutTest(TwoLeadersTestCase):
    def assert_all_say(self, lines, texts):
        file = self.work / "flow.properties"
        file.write_text("\n".join(("clusters=source,target", f"source.bootstrap.servers={self.source.proxy.address}",
                                   f"target.bootstrap.servers={self.target.proxy.address}", "source->target.enabled=true", *lines)))
        for command in COMMANDS:
            run = self.start(*command, "--config", file)
            run.wait()
            for text in texts:
                self.assertIn(text, run.output, command)

    def test_the_exclusions_of_a_file_are_named(self):
        for topic in "target.audience", "db.replica":
            self.source.create(topic)
        for group in "app", "console-consumer-7":
            self.source.commit(group, "orders", 0, 0)
        self.assert_all_say(("topics=orders,target.audience,db.replica", "groups=app,console-consumer-7", "sync.group.offsets.enabled=true"),
                            [f"'{name}' is excluded by" for name in ("target.audience", "db.replica", "console-consumer-7")])

    def test_groups_need_no_switch(self):
        self.source.commit("app", "orders", 0, 0)
        self.assert_all_say(("groups=app",), [])
        self.assertEqual(self.target.group_offsets("app"), {("source.orders", 0): 0})

    def test_a_topic_that_came_from_the_target_is_named(self):
        self.mirror()
        self.target.create("own")
        back = ("mirror", "--source", self.target.proxy.address, "--target", self.source.proxy.address, "--topic", "orders,own",
                "--topic-prefix", "west.")
        for flags in ("--dry-run",), ("--until", "caught-up"):
            self.assertIn("topic orders came from the target", self.check(EXIT_DONE, *back, *flags).stderr)
