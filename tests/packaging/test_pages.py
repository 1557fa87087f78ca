"""packaging/pages.py reads --help-all as each version of CLI11 writes it."""

import runpy
import unittest

from tests.packaging.paths import PACKAGING

# Loaded by its path, because `packaging` is also the name of a common Python package.
PAGES = runpy.run_path(str(PACKAGING / "pages.py"))
Entry, Help, completion, name_in_page = (PAGES[name] for name in ("Entry", "Help", "bash_completion", "name_in_page"))

# What CLI11 2.1 and 2.4 print for the same flag, and what the man page says of it beside its text.
FLAGS = (
    ("--mode TEXT=standby", "--mode TEXT [standby]", "default: standby"),
    ("--listen TEXT=127.0.0.1:9092", "--listen TEXT [127.0.0.1:9092]", "default: 127.0.0.1:9092"),
    ("--epochs INT:INT in [1 - 500]=3", "--epochs INT:INT in [1 - 500] [3]", "accepted: 1 to 500; default: 3"),
    ("--topic TEXT=.* ...", "--topic TEXT [.*]  ...", "default: .*"),
    ("--mode TEXT=link Excludes: --config", "--mode TEXT [link]  Excludes: --config", "default: link; not together with --config"),
    ("--factor INT:INT in [1 - 9]", "--factor INT:INT in [1 - 9]", "accepted: 1 to 9"),
)


class PagesTest(unittest.TestCase):
    def test_a_default_is_read_in_both_forms(self):
        for older, newer, remarks in FLAGS:
            for form in (older, newer):
                with self.subTest(form):
                    name = form.split()[0].replace("-", r"\-")
                    value = form.split()[1].partition(":")[0].partition("=")[0]
                    self.assertEqual(name_in_page(Entry(form, "text")), (rf"\fB{name}\fR \fI{value}\fR", f"text; {remarks}"))

    def test_completion_is_the_same_in_both_forms(self):
        older, newer = (completion([Help("join", "", "", {"Options": [Entry(flag[form], "passive: copy; standby: wait") for flag in FLAGS]})])
                        for form in (0, 1))
        self.assertIn("['slipstream join --mode']='passive standby'", older)
        self.assertEqual(newer, older)
