"""Which cluster a copy belongs to, and who has written to it."""

import subprocess

from tests.support.program_runs import (
    EXIT_CANNOT_START,
    EXIT_DONE,
    ProgramTestCase,
    program,
    wait_until,
)


class IdentityTest(ProgramTestCase):
    def test_a_copy_with_records_of_its_own_does_not_get_those_of_the_source_behind_them(self):
        """Both sides take writes of their own. `follow` must report that, and not take the copy for complete."""

        def write_to(name):
            run = self.lead(name)
            address = run.address
            subprocess.run([program(), "produce", "--bootstrap-server", address, "--topic", "pay"], input=f"{name}\n", text=True, check=True)
            return run, address

        first = self.lead("paid", "--generate", "pay:1:10KB")
        address = first.address
        follow = ["follow", "--topic", "pay", "--log-dir", self.work / "paid-copy", "--until", "caught-up", "--bootstrap-server"]
        self.check(EXIT_DONE, *follow, address)
        self.assertEqual(first.terminate(), EXIT_DONE, str(first))
        self.assertEqual(write_to("paid-copy")[0].terminate(), EXIT_DONE)
        _, address = write_to("paid")
        run = self.start(*follow, address)
        wait_until(lambda: "another process has written to this log" in run.stderr, lambda: str(run), 30)
        run.terminate()

    def test_a_copy_without_a_partition_belongs_to_no_cluster(self):
        """A first try with a wrong port copies nothing, so it must not tie the log dir to that cluster."""
        wrong, right = (self.lead(name, "--generate", f"{name}:1:1KB").address for name in ("wrong", "right"))
        flags = ("--topic", "right", "--log-dir", self.work / "first-try", "--until", "caught-up")
        self.check(EXIT_CANNOT_START, "follow", "--bootstrap-server", wrong, *flags)
        self.check(EXIT_DONE, "follow", "--bootstrap-server", right, *flags)
        refused = self.check(EXIT_CANNOT_START, "follow", "--bootstrap-server", wrong, *flags)
        self.assertIn("this is cluster", refused.stderr)
