#!/usr/bin/env python3
"""Makes the C library of a release, shared and static, which needs nothing of a system but glibc. scripts/release runs it.

usage: library.py PREFIX WORK TOOLS VERSION

Writes the libraries, their headers, licences and files for pkg-config and CMake to PREFIX. WORK is the folder of scripts/release, where
the target c_object is built. TOOLS is the start of the compiler's path, such as /opt/bin/x86_64-conda-linux-gnu-.
"""

import re
import shutil
import sys
import tempfile
from pathlib import Path

from bundle import HOME_OF_LIBRARIES, check_glibc, conda_licences, debian_licences, needed_by, output_of, with_other_prefix
from unrelax_pushes import with_unrelaxed_pushes

ROOT = Path(__file__).resolve().parent.parent
SONAME = "libslipstream.so.2"  # as in cmake/c_library.cmake
OF_GLIBC = ["-lpthread", "-ldl", "-lrt", "-lm"]  # the files in library/ name them too
OF_CONDA = ["libssl.a", "libcrypto.a", "libzstd.a", "libz.a"]
OF_GCC = ["libstdc++.a", "libgcc_eh.a", "libgcc.a"]
DEBIAN_PACKAGES = ["libabsl-dev", "libisal2", "libpugixml-dev", "liburing-dev", "nlohmann-json3-dev"]
STATIC_DEBIAN_PACKAGES = ["liblz4-dev", "libpcre2-dev", "libsnappy-dev"]


def link_together(tools: str, files: list[Path], result: Path) -> None:
    """Makes one object in which only slipstream_* is global, so that a host may have its own OpenSSL, abseil and C++ runtime."""
    # Without groups: a host's linker keeps one group of each name, and would drop ours. -d gives common symbols a place.
    # The references to __cxa_pure_virtual are weak, and would not take it from its archive.
    output_of(f"{tools}ld", "-r", "-d", "--force-group-allocation", "--strip-debug", "-z", "noexecstack", "-o", result,
              "-u", "__cxa_pure_virtual", "--start-group", *files, "--end-group")
    # objcopy leaves symbols that are unique in a process as they are, unless they are weak.
    unique = result.with_suffix(".unique")
    unique.write_text("".join(re.findall(r"(?<= u ).*\n", output_of(f"{tools}nm", result))))
    output_of(f"{tools}objcopy", f"--weaken-symbols={unique}", result)
    output_of(f"{tools}objcopy", "--wildcard", "--keep-global-symbol=slipstream_*", result)


def write_libraries(tools: str, whole: Path, folder: Path, version: str) -> None:
    output_of(f"{tools}ar", "rcsD", folder / "libslipstream.a", whole)
    shared = folder / f"{SONAME}.{version}"
    # -z defs also proves that the archive needs nothing else. cmake/c_library.cmake says why nodelete.
    output_of(f"{tools}gcc", "-shared", "-s", "-o", shared, whole, "-nodefaultlibs", *OF_GLIBC, "-lc", f"-Wl,-soname,{SONAME}",
              f"-Wl,--version-script={ROOT}/cmake/slipstream.map", "-Wl,--gc-sections,-z,defs,-z,text,-z,nodelete,-z,relro,-z,now")
    # conda-forge's compiler adds its own folder. Only the first call overwrites the text.
    output_of("patchelf", "--set-rpath", "/", shared)
    output_of("patchelf", "--remove-rpath", shared)
    check_glibc(shared)
    assert not needed_by(shared), needed_by(shared)
    (folder / SONAME).symlink_to(shared.name)
    (folder / "libslipstream.so").symlink_to(SONAME)


def copy_other_files(prefix: Path, build: Path, version: str) -> None:
    headers, templates = ROOT / "include" / "slipstream", ROOT / "packaging" / "library"
    for folder, files in {
        "include/slipstream": [headers / "slipstream.h", headers / "version.h"],
        "include/slipstream/c": list(headers.glob("c/*.h")),
        "lib/pkgconfig": [build / "slipstream.pc"],
        "lib/cmake/slipstream": [templates / "slipstreamConfig.cmake", build / "slipstreamConfigVersion.cmake"],
        "share/doc/libslipstream": [ROOT / "docs/develop" / page for page in ("c-interface.md", "embedding.md", "own-controller.md")],
        "share/doc/libslipstream/examples": list(ROOT.glob("examples/c/*")),
    }.items():
        (prefix / folder).mkdir(parents=True)
        for file in files:
            shutil.copyfile(file, prefix / folder / file.name)
    (prefix / "lib/pkgconfig/slipstream-static.pc").write_text((templates / "slipstream-static.pc.in").read_text().replace("@VERSION@", version))


def gcc_licences(tools: str, conda: Path) -> str:
    files = conda / "share/licenses/gcc/RUNTIME.LIBRARY.EXCEPTION", Path("/usr/share/common-licenses/GPL-3")
    return f"\n==== libstdc++ and libgcc {output_of(f'{tools}gcc', '-dumpversion')}" + "".join(f"\n{file.read_text()}" for file in files)


def main() -> int:
    if len(sys.argv) != 5:
        print((__doc__ or "").strip())
        return 2
    prefix, work, tools, version = Path(sys.argv[1]), Path(sys.argv[2]).resolve(), sys.argv[3], sys.argv[4]
    conda = work / "libraries"
    of_conda = [conda / "lib" / name for name in OF_CONDA]
    of_gcc = [Path(output_of(f"{tools}gcc", f"-print-file-name={name}").strip()).resolve() for name in OF_GCC]
    of_debian = sorted([*work.glob("static/lib/*.a"), *work.glob("debian/usr/lib/*/libpugixml.a"), *work.glob("debian/usr/lib/*/liburing.a")])

    copy_other_files(prefix, work / "build", version)
    with tempfile.TemporaryDirectory() as folder:
        whole = Path(folder, "slipstream.o")
        link_together(tools, [work / "build" / "slipstream_c.o", *of_debian, *of_conda, *of_gcc], whole)
        whole.write_bytes(with_other_prefix(with_unrelaxed_pushes(whole.read_bytes()), bytes(conda), HOME_OF_LIBRARIES))
        write_libraries(tools, whole, prefix / "lib", version)
    (prefix / "share/doc/libslipstream/copyright").write_text(
        f"Slipstream is under the Apache License 2.0:\n\n{(ROOT / 'LICENSE').read_text()}\nThe library contains parts of these libraries:\n"
        + debian_licences(work / "debian", DEBIAN_PACKAGES) + debian_licences(work / "static", STATIC_DEBIAN_PACKAGES)
        + conda_licences(conda, of_conda) + gcc_licences(tools, work / "tools"))
    return 0


if __name__ == "__main__":
    sys.exit(main())
