"""The Debian package, unpacked but not installed: its program runs, and is described by man pages, completion and examples."""

import gzip
import os
import re
import subprocess

from tests.packaging.paths import PACKAGING
from tests.packaging.shells import SHELLS, offered
from tests.support.program_runs import EXIT_CANNOT_START, ProgramTestCase, program


def output_of(*command, **options):
    return subprocess.run([*map(str, command)], stdout=subprocess.PIPE, text=True, check=True, **options).stdout


class PackageTest(ProgramTestCase):
    @classmethod
    def set_up_class(cls):
        config = os.environ.get("CPACK_CONFIG", program().parent / "CPackConfig.cmake")
        output_of("cpack", "--config", config, "-G", "DEB", "-D", "CPACK_COMPONENTS_ALL=program", "-B", cls.work / "packages")
        cls.package, = (cls.work / "packages").glob("slipstream_*.deb")
        cls.root = cls.work / "root"
        output_of("dpkg-deb", "--extract", cls.package, cls.root)
        cls.commands = re.findall(r"^  ([a-z-]+) {2,}", output_of(program(), "--help").partition("Subcommands:")[2], re.MULTILINE)

    def test_it_runs_without_the_libraries_that_few_machines_have(self):
        needed = output_of("dpkg-deb", "--field", self.package, "Depends")
        self.assertIn("libssl3", needed)
        self.assertNotRegex(needed, "absl|rocksdb")
        self.assertEqual(output_of(self.root / "usr/bin/slipstream", "--version"), output_of(program(), "--version"))

    def test_it_has_the_whole_manual(self):
        docs, installed = PACKAGING.parent / "docs", self.root / "usr/share/doc/slipstream"
        names = [path.relative_to(docs) for path in docs.rglob("*") if path.is_file()]
        self.assertIn("guides/mirror.md", map(str, names))
        for name in names:
            self.assertEqual((installed / name).read_bytes(), (docs / name).read_bytes(), name)

    def test_services_and_alerts_name_pages_that_it_has(self):
        for pattern in ("*.service", "prometheus-rules.yml"):
            pages = {page for path in self.root.rglob(pattern) for page in re.findall(r"/(usr/share/doc/\S+\.md)", path.read_text())}
            self.assertTrue(pages, pattern)
            self.assertEqual([page for page in pages if not (self.root / page).is_file()], [])

    def test_man_pages_have_every_flag(self):
        self.assertIn("follow", self.commands)
        for command in ("", *self.commands):
            name = f"slipstream-{command}" if command else "slipstream"
            page = gzip.open(self.root / f"usr/share/man/man1/{name}.1.gz", "rt").read().replace("\\-", "-")
            told = output_of(program(), *command.split(), "--help-all")
            flags = re.findall(r"(?<=^  )--[\w-]+|(?<=,)--[\w.-]+", told, re.MULTILINE)
            self.assertIn("--help", flags)
            codes = re.findall(r"^\\fB(\d)\\fR\n(.*)", page.partition(".SH EXIT STATUS")[2], re.MULTILINE)
            self.assertEqual([code for code, _ in codes], list("0123456"))
            self.assertEqual(codes[0][1], "The command has done its work.")
            self.assertRegex(codes[6][1], r"^Access was refused\. Examples: A certificate[^|]*$")
            for flag in flags:
                self.assertIn(rf"\fB{flag}\fR", page, name)

    def test_shells_complete_commands_flags_values_and_files(self):
        (self.work / "only.properties").touch()
        for line, words in {"fol": "follow", "mirror --source-c": "--source-config", "follow --format ": "human json",
                            "mirror --on-gap ": "continue stop", "follow --property gap": "gap.policy=", "config fol": "follow",
                            "config follow --property gap": "gap.policy=", "backup key add east --new": "--new-key-file",
                            "mirror --sou": "--source --source-config --source-registry",
                            "follow --config only": "only.properties"}.items():
            for shell in SHELLS:
                with self.subTest(shell=shell, line=line):
                    self.assertEqual(offered(shell, self.root / "usr/share", f"slipstream {line}", self.work), words.split())

    def test_the_program_takes_the_examples(self):
        """Their brokers are replaced by an address where none is."""
        directory = self.root / "usr/share/doc/slipstream/examples"
        for command in ("follow", "mirror"):
            text = (directory / f"{command}.properties").read_text()
            text = re.sub(r"(?<=servers=).*", "127.0.0.1:1", text).replace("/var/lib/slipstream", str(self.work))
            config = self.work / f"{command}.properties"
            config.write_text(re.sub(r"(?<=http=).*", "127.0.0.1:0", text))
            run = self.check(EXIT_CANNOT_START, command, "--config", config)
            self.assertNotIn("is not a known setting", run.stderr)
            self.assertIn("127.0.0.1:1", run.stderr)
