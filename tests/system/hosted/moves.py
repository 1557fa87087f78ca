"""A source and a target for each test, and the commands that move records between them."""

import subprocess

from tests.support.program_runs import EXIT_DONE, program
from tests.support.two_leaders import TwoLeadersTestCase


class MoveTestCase(TwoLeadersTestCase):
    def path(self, name):
        return self.work / self._testMethodName / name

    def file(self, name, *lines):
        self.path(name).write_text("\n".join(lines))
        self.path(name).chmod(0o600)
        return self.path(name)

    def write(self, lines, *properties, topic="orders"):
        command = [program(), "produce", "--bootstrap-server", self.source.proxy.address, "--topic", topic]
        subprocess.run(command + [f"--producer-property={each}" for each in properties], input="\n".join(lines), text=True, check=True,
                       timeout=120, stdout=subprocess.DEVNULL)

    def back_up(self):
        return self.check(EXIT_DONE, "backup", "--bootstrap-server", self.source.proxy.address, "--topic", "orders", "--to", self.path("backup"),
                          "--until", "caught-up")

    def restore(self, *extra):
        """Restores a new backup as the topic restored.orders."""
        self.back_up()
        return self.check(EXIT_DONE, "restore", self.path("backup"), "--target", self.target.proxy.address, "--topic-prefix", "restored.", *extra)

    def assert_copied(self, topic="orders"):
        """Compares keys, values and timestamps."""
        count = self.source.offset("orders", 0)
        self.assertEqual(self.target.offset(topic, 0), count)
        source, target = (self.check(EXIT_DONE, "consume", "--bootstrap-server", cluster.proxy.address, "--topic", name, "--from-beginning",
                                     "--max-messages", count, "--property", "print.key=true", "--property", "print.timestamp=true")
                          .stdout.replace("LogAppendTime:", "CreateTime:") for cluster, name in ((self.source, "orders"), (self.target, topic)))
        self.assertTrue(source and source == target, f"{topic} has other records: {target[:100]} instead of {source[:100]}")

    def plan(self, *extra, expected=EXIT_DONE):
        """Returns the JSON lines of doctor's checks."""
        run = self.check(expected, "doctor", "--source", self.source.proxy.address, "--target", self.target.proxy.address, "--format", "json", *extra)
        return self.lines(run, "check")

    def assert_planned(self, plan, check, result, *words):
        """Returns the only line of this check that has these words."""
        found = [line for line in plan if line["check"] == check and all(word in line["text"] for word in words)]
        self.assertEqual([line["result"] for line in found], [result], "\n".join(map(str, plan)))
        return found[0]
