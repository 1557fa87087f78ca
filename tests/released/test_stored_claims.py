"""A mirror obeys a release's claims of topics. write_claims in write_safeguards.py says what they are."""

from tests.released.program import ProgramTest
from tests.support.client import EARLIEST, numbered
from tests.support.program_runs import EXIT_DONE


class ClaimsTest(ProgramTest):
    archive = "log_dirs_6.tar.xz"

    def setUp(self):
        super().setUp()
        (_, self.source), (_, self.target) = self.serve("claiming"), self.serve("claimed")

    def mirror(self, *flags):
        return self.check(EXIT_DONE, "mirror", "--source", self.source.address, "--target", self.target.address, "--until", "caught-up", *flags)

    def test_the_claim_alone_shows_whose_topic_it_is(self):
        # Checkpoints, origins and equal records could show it too.
        for group in set(self.target.groups()) - {"slipstream-mirror-directions"}:
            self.target.delete_group(group)
        self.source.produce("own", 0, range(10, 20))
        self.source.delete_records("own", 0, 15)

        self.mirror("--topic", "own", "--on-gap", "continue")
        self.assertEqual(list(self.target.read("own", 0).values()), list(numbered("own", 0, [*range(10), *range(15, 20)]).values()))

    def test_a_merged_topic_resumes_but_follows_no_deletes(self):
        for topic in "own", "merged":
            self.source.produce(topic, 0, range(10, 15))
            self.source.delete_records(topic, 0, 10)

        run = self.mirror("--topic", "own,merged", "--follow-deletes", ".*")
        self.assertEqual(self.target.offset("own", 0, EARLIEST), 10)
        self.assertEqual(list(self.target.read("merged", 0).values()), ["foreign", *numbered("merged", 0, range(15)).values()])
        self.assertIn("this mirror may not have written", run.stderr)
