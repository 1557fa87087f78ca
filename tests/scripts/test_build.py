"""The real CMake files around empty sources, so that a build takes seconds."""

import json
import os
import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from tests.support.program_runs import ROOT

STUBS = {
    "log/stub.cc": "inline int& Count() { static int count; return count; } int Inner() { return Count()++; }",
    "embed/replicas/stub.cc": "int Inner(); namespace slipstream::controller { int Stub() { return Inner(); } }",
    # The host has a function of the same name, which the library must not call.
    "../main.cc": "int Inner() { return 7; } namespace slipstream::controller { int Stub(); } int main() { return slipstream::controller::Stub(); }",
    "../CMakeLists.txt": """cmake_minimum_required(VERSION 4.4)
                            project(host CXX)
                            add_subdirectory(contained)
                            add_executable(host main.cc)
                            target_link_libraries(host PRIVATE slipstream::replicas)""",
}
OF_REPLICAS = {"log", "throttle", "session", "fetcher", "broker", "settings", "decisions", "embed_replicas", "embed_records", "embed_table",
               "embed_node", "embed", "description", "audit"}
CLANG = ("-DCMAKE_CXX_COMPILER=clang++-22", "-DCMAKE_EXE_LINKER_FLAGS=-fuse-ld=lld-22")


def copy_or_empty(source, target):
    if source.endswith((".cc", ".h")) and not source.endswith("slipstream/version.h"):
        Path(target).touch()
    else:
        shutil.copy(source, target)


class BuildTest(unittest.TestCase):
    def setUp(self):
        self.host = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.sources, self.build = self.host / "contained", self.host / "build"
        shutil.copytree(ROOT, self.sources, copy_function=copy_or_empty, ignore=shutil.ignore_patterns(".*", "build", "build-*", "target", "corpus"))
        for name, text in STUBS.items():
            (self.sources / name).write_text(text)

    def output_of(self, *command, code=0, **variables):
        run = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, env=os.environ | variables)
        self.assertEqual(run.returncode, code, run.stdout)
        return run.stdout

    def configure(self, project, *flags, **how):
        shutil.rmtree(self.build, ignore_errors=True)
        return self.output_of("cmake", "-S", project, "-B", self.build, "-G", "Ninja", *flags, **how)

    def compiled_libraries(self):
        return set(re.findall(r" -c \S*/grouped/(\w+)_O._\d+\.cc", self.output_of("ninja", "-C", self.build, "-t", "commands", "all")))

    def assert_host_works(self, *flags):
        self.configure(self.host, *flags)
        self.assertEqual(self.compiled_libraries(), OF_REPLICAS)
        self.output_of("cmake", "--build", self.build)
        self.output_of(self.build / "host")

    def test_a_host_with_lto_builds_only_what_it_links(self):
        self.assert_host_works("-DCMAKE_INTERPROCEDURAL_OPTIMIZATION=ON")

    @unittest.skipUnless(shutil.which("clang++-22") and shutil.which("ld.lld-22"), "needs clang 22 and its linker")
    def test_a_host_builds_with_clang_and_lld(self):
        for flags in (), ("-DCMAKE_CXX_FLAGS=-flto=thin",):
            with self.subTest(flags):
                self.assert_host_works(*CLANG, *flags)

    def test_a_host_builds_without_the_tools(self):
        shutil.rmtree(self.sources / "tools")
        self.assert_host_works()

    def test_a_host_that_installs_slipstream_builds_the_program(self):
        self.configure(self.host, "-DSLIPSTREAM_INSTALL=ON")
        self.assertGreater(self.compiled_libraries(), OF_REPLICAS | {"tool", "mirror", "embed"})

    def test_one_message_names_each_missing_package(self):
        nowhere = [f"-DCMAKE_FIND_ROOT_PATH_MODE_{kind}=ONLY" for kind in ("PACKAGE", "INCLUDE", "LIBRARY")]
        output = self.configure(self.sources, f"-DCMAKE_FIND_ROOT_PATH={self.host}", *nowhere, code=1,
                                PKG_CONFIG_LIBDIR=str(self.host), PKG_CONFIG_PATH="")
        for package in "liburing-dev", "libpugixml-dev", "libabsl-dev", "libkrb5-dev", "libcli11-dev", "libgtest-dev":
            self.assertIn(f"({package}", output)

    def test_a_second_configuration_compiles_nothing_again(self):
        def commands():
            self.configure(self.sources, "-DSLIPSTREAM_TESTS=OFF")
            return self.output_of("ninja", "-C", self.build, "-t", "commands", "slipstream")

        self.assertTrue(commands() == commands())

    def test_the_tests_build_without_rocksdb(self):
        self.configure(self.sources, "-DCMAKE_DISABLE_FIND_PACKAGE_RocksDB=ON")
        commands = self.output_of("ninja", "-C", self.build, "-t", "commands", "all")
        self.assertRegex(commands, "-DSLIPSTREAM_WITHOUT_ROCKSDB .*log_tests")
        self.assertNotRegex(commands + "".join(path.read_text() for path in (self.build / "grouped").iterdir()), "rocksdb|state_backend_bench")

    def test_the_number_of_compilers_follows_a_containers_memory(self):
        in_container = ("unshare", "--mount", "sh", "-c", 'mount -t tmpfs none /sys/fs/cgroup && mkdir /sys/fs/cgroup/memory && '
                        'echo "$0" > "/sys/fs/cgroup/$1" && shift && exec "$@"')
        if subprocess.run([*in_container, "1", "memory.max", "true"], capture_output=True).returncode:
            self.skipTest("needs the right to mount")

        physical_mebibytes = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") >> 20
        cores = max(1, min(os.cpu_count(), 2, physical_mebibytes // 2400))
        for file, mebibytes, compilers in ("memory.max", 1536, 1), ("memory/memory.limit_in_bytes", 4096, 1), ("memory.max", 6000, cores):
            with self.subTest(file=file, mebibytes=mebibytes):
                self.output_of(*in_container, str(mebibytes << 20), file, "cmake", "-S", self.sources, "-B", self.build, "-G", "Ninja",
                               "-DSLIPSTREAM_TESTS=OFF")
                self.assertIn(f"pool compilers\n  depth = {compilers}\n", (self.build / "CMakeFiles/rules.ninja").read_text())

    def test_a_pattern_that_matches_nothing_is_an_error(self):
        shutil.rmtree(self.sources / "session/admin")
        self.assertIn("'admin/'", self.configure(self.sources, code=1))

    def test_a_plain_build_is_optimized_and_has_the_short_tests(self):
        self.configure(self.sources, "--preset", "release")
        of_preset = (self.build / "compile_commands.json").read_text()
        self.configure(self.sources)
        self.assertEqual((self.build / "compile_commands.json").read_text(), of_preset)
        self.assertRegex(of_preset, r" -O2 .*fetcher_O2")

        tests = json.loads(self.output_of("ctest", "--test-dir", self.build, "--show-only=json-v1"))["tests"]
        labels = {label for test in tests for entry in test["properties"] if entry["name"] == "LABELS" for label in entry["value"]}
        self.assertIn("engine", labels)
        self.assertEqual(labels & {"all", "long", "kafka"}, set())
