"""scripts/setup: which packages it asks apt-get for, on systems that are played by small scripts."""

import os
import re
import subprocess
import tempfile
import unittest
from pathlib import Path

COMMAND = Path(__file__).resolve().parents[2] / "scripts" / "setup"
STAND_INS = {
    "dpkg-query": 'for name; do echo "$name installed"; done',
    "apt-get": 'echo "$@" >> "$(dirname "$0")/asked"',
    "sudo": 'exec "$@"',
}


class SetupTest(unittest.TestCase):
    def installed(self, *groups, usual="1.83.0", others=(), boost=None, bare=False):
        """The libraries that are installed where all but Boost are there, or with `bare` none. `usual` is the version of libboost-dev."""
        with tempfile.TemporaryDirectory() as directory:
            work = Path(directory)
            boosts = "\n".join(f"echo '{name} - Boost C++ Libraries'" for name in others)
            apt_cache = f'case $1 in policy) echo "  Candidate: {usual}" ;; search) {boosts or ":"}\n;; esac'
            stand_ins = STAND_INS | {"apt-cache": apt_cache} | ({"dpkg-query": "exit 1"} if bare else {})
            for name, text in stand_ins.items():
                (work / name).write_text(f"#!/bin/bash\n{text}\n")
                (work / name).chmod(0o755)
            (work / "include/boost").mkdir(parents=True)
            if boost:
                (work / "include/boost/version.hpp").write_text(f"#define BOOST_VERSION {boost}\n")
            subprocess.run([COMMAND, *groups], env={**os.environ, "PATH": f"{work}:{os.environ['PATH']}", "BOOST_ROOT": directory},
                           capture_output=True, check=True)
            asked = (work / "asked").read_text() if (work / "asked").exists() else ""
        return re.findall(r"\S+-dev\b", asked)

    def test_it_installs_the_usual_boost_if_that_is_new_enough(self):
        self.assertEqual(self.installed(usual="1.83.0.2+b2", others=["libboost1.83-dev", "libboost1.88-dev"]), ["libboost-dev"])

    def test_it_installs_the_newest_boost_beside_an_old_usual_one(self):
        self.assertEqual(self.installed(usual="1.74.0.3", others=["libboost1.74-dev", "libboost1.81-dev"]), ["libboost1.81-dev"])

    def test_it_takes_the_boost_that_is_there(self):
        self.assertEqual(self.installed(boost=108100), [])
        self.assertEqual(self.installed(boost=107400), ["libboost-dev"])

    def test_each_group_installs_only_what_its_targets_need(self):
        program, packages, build = (set(self.installed(group, bare=True)) for group in ("program", "packages", "build"))
        self.assertIn("liburing-dev", program)
        self.assertEqual(packages - program, {"librocksdb-dev", "dpkg-dev"})
        self.assertEqual(build - packages, {"libgtest-dev", "libgmock-dev", "libbenchmark-dev"})

    def test_no_package_for_building_has_a_version_in_its_name(self):
        packages = re.search(r"^program_packages=\((.*?)\)", COMMAND.read_text(), re.MULTILINE | re.DOTALL)[1].split()
        self.assertIn("g++", packages)
        self.assertEqual([name for name in packages if re.search(r"\d\.\d|-\d+$", name)], [])
