"""Builds the programs of the comparison."""

import os
import pathlib
import shlex
import subprocess

from bench.compare.comparison import ROOT, build
from bench.compare.replication.cluster import LeftOut
from bench.compare.replication.library import build_in_go, shared_library
from tests.support.program_runs import program

HERE = pathlib.Path(__file__).resolve().parent
TARGET = "append_replica"


def this_replica(output: pathlib.Path) -> pathlib.Path:
    """Builds only the library and the replica, unless SLIPSTREAM names a program."""
    if "SLIPSTREAM" not in os.environ:
        build(TARGET)
    return replica_of(program(), output)


def replica_of(slipstream: pathlib.Path, output: pathlib.Path) -> pathlib.Path:
    """Returns the replica that lies beside this program. If the program is installed, compiles a replica on its library instead."""
    if (built := slipstream.with_name(TARGET)).exists():
        return built

    prefix = slipstream.parent.parent
    packages = [path for pattern in ("lib*", "lib/*") for path in prefix.glob(f"{pattern}/pkgconfig/slipstream-replicas.pc")]
    if not packages:
        raise LeftOut(f"{slipstream.parent} has no {TARGET}, and {prefix} has no installed library; build the target {TARGET}")
    flags = subprocess.run(["pkg-config", "--cflags", "--libs", packages[0]], check=True, stdout=subprocess.PIPE, text=True).stdout
    subprocess.run([os.environ.get("CXX", "c++"), "-std=c++23", "-O2", HERE / f"{TARGET}.cc", "-o", output, *shlex.split(flags)], check=True)
    return output


def dragonboat_replica(output: pathlib.Path, package: str = "./dragonboat") -> pathlib.Path:
    """Builds without cgo, which only Pebble's compression would use."""
    subprocess.run(["go", "build", "-o", output, package], cwd=HERE / "go", check=True,
                   env=os.environ | {"CGO_ENABLED": "0", "GOFLAGS": "-mod=readonly -buildvcs=false"})
    return output


def c_library() -> pathlib.Path:
    if "SLIPSTREAM" not in os.environ:
        build("slipstream_c")
    return shared_library()


def c_leader(output: pathlib.Path) -> pathlib.Path:
    folder = c_library()
    subprocess.run([os.environ.get("CC", "cc"), "-O2", "-pthread", f"-I{ROOT}/include", HERE / "leader.c", "-o", output,
                    f"-L{folder}", "-lslipstream", f"-Wl,-rpath,{folder}"], check=True)
    return output


def go_leader(output: pathlib.Path) -> pathlib.Path:
    c_library()
    build_in_go(HERE / "go", str(output), "./library")
    return output


def rust_leader(output: pathlib.Path) -> pathlib.Path:
    folder = c_library()
    subprocess.run(["cargo", "rustc", "--quiet", "--locked", "--release", "--target-dir", output, "--", "-C", f"link-arg=-Wl,-rpath,{folder}"],
                   cwd=HERE / "rust", check=True, env=os.environ | {"SLIPSTREAM_LIB_DIR": str(folder), "SLIPSTREAM_STATIC": "0"})
    return output / "release" / "leader"
