"""Programs for the crate and the Go package of a release build and run with today's."""

import os
import shutil
import subprocess

from tests.support.program_runs import ROOT, ProgramTestCase, program

BUILD = program().resolve().parent  # has the library too
RELEASED = ROOT / "tests" / "released"
MANIFEST = f"""\
[package]
name = "released"
version = "1.0.0"
edition = "2021"

[[bin]]
name = "rust_program_1"
path = "{RELEASED}/rust_program_1.rs"

[dependencies]
slipstream = {{ path = "{ROOT}/embed/rust" }}
tokio = {{ version = "1.33", features = ["net", "rt"] }}
"""
RUST_PRINTS = """\
leaders [Some(1), Some(2), Some(1)]
delivered 0 c=three, 0 headers
copy of orders-0: 0 to 1
copied 0 c=three, 0 headers
appended at Some(1)
appended at Some(3)
fetched 0 c=three, 0 headers
fetched 3 a=committed, 1 headers
log start 1
Some(Leader) with isr [1], end 5
after its removal: Stale
"""
GO_PRINTS = """\
moved: leader 2 replicas [1 2] isr [1 2]
needs logs: true elected 2
appended at 0
appended at 2
fetched 2 a=committed with trace
high watermark 4 aborted 1
epoch ends at 4
log start 2
out of range: true Kafka's 1
closed: true
stored orders-0 to 4 in broker epoch 4
stale: true
"""


class ReleasedProgramsTest(ProgramTestCase):
    def assert_prints(self, expected, folder, *command, **variables):
        ended = subprocess.run(command, cwd=folder, env=os.environ | variables, capture_output=True, text=True, check=False)
        self.assertEqual(ended.returncode, 0, ended.stdout + ended.stderr)
        self.assertEqual(ended.stdout, expected)

    def test_a_released_rust_program_runs(self):
        source = self.lead("source").client
        source.create("orders")
        source.put("orders", 0, [("c", "three")])
        (self.work / "Cargo.toml").write_text(MANIFEST)
        shutil.copy(ROOT / "embed" / "rust" / "Cargo.lock", self.work)  # for the same versions as in the crate's own tests
        self.assert_prints(RUST_PRINTS, self.work, "cargo", "run", "--", self.work / "rust", source.address, SLIPSTREAM_LIB_DIR=str(BUILD),
                           LD_LIBRARY_PATH=str(BUILD), CARGO_TARGET_DIR=str(BUILD / "cargo"), CARGO_PROFILE_DEV_DEBUG="0", CARGO_INCREMENTAL="0")

    def test_a_released_go_program_runs(self):
        built = int((BUILD / "libslipstream.so").stat().st_mtime)  # Go's cache does not see the headers change, but it sees flags
        self.assert_prints(GO_PRINTS, ROOT / "embed" / "go", "go", "run", "-buildvcs=false", RELEASED / "go_program_1.go", self.work / "go",
                           PKG_CONFIG="true", CGO_CFLAGS=f"-I{ROOT}/include -DBUILT={built}",
                           CGO_LDFLAGS=f"-L{BUILD} -lslipstream -Wl,-rpath,{BUILD}")
