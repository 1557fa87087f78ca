"""The files that scripts/release has made, and a root that has nothing but one of its tars and glibc 2.28. Needs root.

SLIPSTREAM_PROCESSORS names the processors to test; default: "x86_64 aarch64". The first must be x86_64.
"""

import os
import re
import shutil
import subprocess
from collections.abc import Mapping
from pathlib import Path

TESTS = Path(__file__).resolve().parents[2]

BUILD = TESTS.parent / "build"
DIST = BUILD / "dist"
PROCESSORS = os.environ.get("SLIPSTREAM_PROCESSORS", "x86_64 aarch64").split()
PROGRAM = BUILD / "dist-x86_64" / "build" / "slipstream"  # runs outside of a root
if PROGRAM.exists():  # scripts/release --library does not build it: the tests then take that of scripts/build
    os.environ.setdefault("SLIPSTREAM", str(PROGRAM))

LOADER = "/lib64/ld-linux-x86-64.so.2"
GLIBC = re.compile(r"(lib(c|m|dl|rt|pthread|resolv|util|nss_files)|ld-linux-[\w-]+)\.so\.\d")
# The arguments are the root, a directory that has the same path inside, and the command.
ENTER = """
set -e
mount -t proc proc "$1/proc"
mount --bind /dev/null "$1/dev/null"
mount --bind "$2" "$1$2"
shift 2
exec "$@"
"""


def output_of(*command: str | Path) -> str:
    return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout


def released(pattern: str) -> Path:
    files = list(DIST.glob(pattern))
    assert len(files) == 1, f"{len(files)} files match {DIST / pattern}: run scripts/release"
    return files[0]


def put(root: Path, path: str, content: bytes) -> Path:
    file = root / path.lstrip("/")
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_bytes(content)
    return file


def add_programs(root: Path, *names: str) -> None:
    """Copies programs of this machine to ROOT/bin, and their libraries to the paths that they have here."""
    for name in names:
        program = shutil.which(name, path=os.environ["PATH"] + ":/usr/sbin")
        assert program, f"{name} is not installed"
        put(root, f"bin/{name}", Path(program).read_bytes()).chmod(0o755)
        # The root has no ld.so.cache, which may prefer the libraries of a compiler in another folder.
        for library in re.findall(r"(/\S+) \(0x", output_of(LOADER, "--inhibit-cache", "--list", program)):
            put(root, library, Path(library).read_bytes()).chmod(0o755)


def add_glibc(path: Path, processor: str, shared: Path) -> None:
    """Makes `path` a root with glibc 2.28. `shared`: a directory that its programs see too."""
    for folder in "bin", "opt", "proc", str(shared).lstrip("/"):
        (path / folder).mkdir(parents=True, exist_ok=True)
    put(path, "dev/null", b"")
    put(path, "etc/hosts", b"127.0.0.1 localhost\n")
    put(path, "etc/nsswitch.conf", b"hosts: files\n")
    for library in (BUILD / f"dist-{processor}" / "tools" / f"{processor}-conda-linux-gnu" / "sysroot" / "lib64").iterdir():
        if GLIBC.fullmatch(library.name):
            assert library.name != "libc.so.6" or library.resolve().name == "libc-2.28.so", library.resolve()
            folder = "lib" if library.name.startswith("ld-linux-aarch64") else "lib64"
            put(path, f"{folder}/{library.name}", library.read_bytes()).chmod(0o755)


def entering(path: Path, shared: Path, environment: Mapping[str, str | Path]) -> list[str | Path]:
    """Returns the start of a command that runs in such a root, with no other variables."""
    variables = [f"{name}={value}" for name, value in {"AWS_EC2_METADATA_DISABLED": "true", **environment}.items()]
    return ["unshare", "--mount", "sh", "-c", ENTER, "sh", path, shared, "env", "-i", *variables, "/usr/sbin/chroot", path]


class BareRoot:
    """The tar is unpacked in /opt, and the program runs through a link in /bin. The root for aarch64 also has qemu."""

    def __init__(self, path: Path, processor: str, shared: Path) -> None:
        """`shared`: a directory that the program sees too."""
        self.path, self.processor, self._shared = path, processor, shared
        add_glibc(path, processor, shared)
        output_of("tar", "-C", path / "opt", "-xf", released(f"slipstream-*-linux-{processor}.tar.gz"))
        [self.unpacked] = (path / "opt").iterdir()
        (path / "bin" / "slipstream").symlink_to(f"/opt/{self.unpacked.name}/bin/slipstream")
        self._emulator = [] if processor == "x86_64" else [f"/bin/qemu-{processor}"]
        add_programs(path, *(Path(program).name for program in self._emulator))

    def options(self, **environment: str) -> dict[str, object]:
        """Returns the options with which a ProgramTestCase runs the program in this root. It gets no other variables."""
        return {"command": "/bin/slipstream", "prefix": [*entering(self.path, self._shared, environment), *self._emulator]}
