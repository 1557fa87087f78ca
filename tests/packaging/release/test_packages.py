"""The rpms, debs and checksums of a release. tests/packaging/in_fresh_debian installs the deb. See scripts/test --long release."""

import pathlib
import subprocess

from tests.packaging.release.bare_root import DIST, PROCESSORS, add_programs, output_of, put, released
from tests.support.program_runs import EXIT_DONE, ProgramTestCase

DEBIAN_NAMES = {"x86_64": "amd64", "aarch64": "arm64"}


def files_in(folder):
    return {str(file.relative_to(folder)): hash(file.read_bytes()) for file in folder.rglob("*") if file.is_file()}


class PackagesTest(ProgramTestCase):
    def test_the_checksums_cover_every_file(self):
        lines = subprocess.run(["sha256sum", "--check", "SHA256SUMS"], cwd=DIST, stdout=subprocess.PIPE, text=True, check=True).stdout
        self.assertEqual(sorted(lines.splitlines()), sorted(f"{file.name}: OK" for file in DIST.iterdir() if file.name != "SHA256SUMS"))

    def test_tar_deb_and_rpm_have_the_same_files(self):
        for processor in PROCESSORS:
            with self.subTest(processor):
                tar, deb, rpm = (self.work / f"{kind}-{processor}" for kind in ("tar", "deb", "rpm"))
                tar.mkdir()
                output_of("tar", "-C", tar, "--strip-components=1", "-xf", released(f"slipstream-*-{processor}.tar.gz"))
                output_of("dpkg-deb", "--extract", released(f"*_{DEBIAN_NAMES[processor]}.deb"), deb)
                output_of("rpm", "--root", rpm, "--install", "--nodeps", "--noscripts", "--ignorearch", released(f"*.{processor}.rpm"))
                files = files_in(tar)
                for name in "bin/slipstream", "lib/systemd/system/slipstream-mirror@.service", "share/man/man1/slipstream.1.gz":
                    self.assertIn(name, files)
                self.assertEqual(files_in(deb / "usr"), files)
                self.assertEqual(files_in(rpm / "usr"), files)
                self.assertEqual(output_of("rpm", "--root", rpm, "--query", "--queryformat", "%{ARCH}", "slipstream"), processor)
                for library in "openssl", "libcurl", "krb5", "libstdcxx", "libisal2":
                    self.assertIn(f"\n==== {library}", (tar / "share/doc/slipstream/copyright").read_text())

    def test_the_rpm_neither_needs_nor_offers_libraries(self):
        for processor in PROCESSORS:
            self.assertNotIn(".so", output_of("rpm", "--query", "--requires", "--provides", "--package", released(f"*.{processor}.rpm")))

    def test_the_rpm_installs_and_its_removal_keeps_copies(self):
        """The root has the programs that the rpm's scripts call, but no packages: so --nodeps."""
        root = self.work / "system"
        add_programs(root, "sh", "getent", "useradd", "install", "find", "rmdir")
        for path, content in ("etc/passwd", b"root:x:0:0::/root:/bin/sh\n"), ("etc/group", b"root:x:0:\n"), ("dev/null", b""):
            put(root, path, content)
        for library in "libm.so.6", "libdl.so.2", "librt.so.1", "libpthread.so.0", "libresolv.so.2":
            put(root, f"lib/x86_64-linux-gnu/{library}", pathlib.Path("/lib/x86_64-linux-gnu", library).read_bytes())

        def rpm(*words):
            """rpm only warns of a script that fails after the files are written."""
            done = subprocess.run(["rpm", "--root", root, *words], capture_output=True, text=True)
            self.assertEqual((done.returncode, "scriptlet" in done.stderr), (0, False), done.stdout + done.stderr)

        rpm("--install", "--nodeps", released("*.x86_64.rpm"))
        [user] = [line.split(":") for line in (root / "etc/passwd").read_text().splitlines() if line.startswith("slipstream:")]
        self.assertEqual((root / "var/lib/slipstream").stat().st_uid, int(user[2]))
        settings = (root / "etc/slipstream").stat()
        self.assertEqual((settings.st_gid, settings.st_mode & 0o7777), (int(user[3]), 0o2750))
        (root / "proc").mkdir()
        inside = ["unshare", f"--mount-proc={root}/proc", "chroot", f"--userspec={user[2]}:{user[3]}", root]
        version = self.check(EXIT_DONE, "--version", prefix=inside, command="/usr/bin/slipstream").stdout.strip()
        self.assertEqual(released("*.x86_64.rpm").name, f"slipstream-{version}-1.x86_64.rpm")

        copy = put(root, "var/lib/slipstream/orders/orders-0/00000000000000000000.log", b"records")
        rpm("--reinstall", "--nodeps", released("*.x86_64.rpm"))
        self.assertTrue((root / "etc/slipstream").is_dir(), "an upgrade is no removal")
        rpm("--erase", "slipstream")
        self.assertEqual(files_in(root / "usr"), {})
        self.assertFalse((root / "etc/slipstream").exists())
        self.assertEqual(copy.read_bytes(), b"records")
