"""The runner fails if a page is wrong."""

from tests.support.program_runs import ProgramTestCase
from tests.system.guides.pages import Step, lines_missing, steps_in
from tests.system.guides.runner import Machine, Reader


class RunnerTest(ProgramTestCase):
    def test_it_finds_commands_output_and_files(self):
        page = ("# T\n\n    $ a \\\n        b\n    one\n\n      $ advice\n\n## S\n\nWrite `x.properties`:\n\n    k=v\n\n"
                "```cpp\n\n    code\n```\n| `slipstream c` | as `slipstream d` does |\n\n    e\n")
        self.assertEqual(list(steps_in(page)), [Step("", "a b", ("one", "  $ advice")), Step("S", "k=v\n", file="x.properties"),
                                                Step("S", "slipstream c"), Step("S", "e")])

    def test_figures_may_differ_but_words_may_not(self):
        shown = ["compared 2 batches, 1.9 MB: identical", "compared ... identical"]
        self.assertEqual(lines_missing(shown, "compared 1 batch, 80 B: identical"), [])
        self.assertEqual(lines_missing(shown, "compared 2 batches, 1.9 MB: different"), shown)

    def test_a_copy_that_lags_is_not_as_shown(self):
        shown = ["2/2 partitions", "lag 0"]
        self.assertEqual(lines_missing(shown, "12/12 partitions, lag 0"), [])
        self.assertEqual(lines_missing(shown, "1/12 partitions, lag 0.5"), shown)

    def test_a_command_that_fails_in_the_background_is_noticed(self):
        reader = Reader(Machine(self, {}), "page", [Step("", "slipstream --no-such-flag")])
        reader.start("slipstream").wait()
        self.assertRaisesRegex(AssertionError, "failed in the background", reader.finish)

    def test_a_wrong_step_fails(self):
        for block, message in (("slipstream --no-such-flag", "exit 2"), ("$ printf yes\n    no", r"shows \['no'\]"),
                               ("printf north1:9092", "no server for north1:9092"), ("true", "install true"), ("k=v", "names no file"),
                               ("printf north:443", "no server for north:443"), ("printf https://north", "no server for north"),
                               ("printf North:9092", "no server for North:9092"),
                               ("slipstream --version && slipstream --no-such-flag", "exit 2"), ("\n```sh\n```", "indent this block")):
            with self.subTest(block), self.assertRaisesRegex(AssertionError, message):
                Reader(Machine(self, {}), "page", list(steps_in(f"\n\n    {block}\n"))).finish()
