"""Each tar in a root with nothing but glibc 2.28, against real servers. See scripts/test --long release."""

import pathlib
import re
import tempfile

from bench.compare.comparison import is_laid_out
from tests.packaging.release.bare_root import BUILD, PROCESSORS, TESTS, BareRoot, output_of, put
from tests.support.ports import free_port_range
from tests.support.program_runs import EXIT_AUTHENTICATION, EXIT_DONE
from tests.system.kafka.login_cluster import SECRET, TOPIC, LoginTestCase
from tests.tools.backup.faulty_proxy import FaultyProxy
from tests.tools.backup.s3_server import S3Server

CODECS = ("none", "gzip", "snappy", "lz4", "zstd")
CAS_OF_RHEL = "/etc/pki/tls/certs/ca-bundle.crt"
CAS_OF_OTHERS = ("/etc/ssl/certs/ca-certificates.crt", "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", "/etc/ssl/ca-bundle.pem")


class TarsTest(LoginTestCase):
    @classmethod
    def set_up_topics(cls):
        super().set_up_topics()
        for codec in CODECS:
            cls.driver.create_topic(f"orders-{codec}", [[1], [1]])
            cls.driver.produce(f"orders-{codec}", 500, {"compression.type": codec}, size=200)
        cls.roots = [BareRoot(cls.work / f"root-{processor}", processor, cls.work) for processor in PROCESSORS]
        for root in cls.roots:
            put(root.path, CAS_OF_RHEL, (cls.certificates / "ca.pem").read_bytes())
            put(root.path, "/etc/krb5.conf", cls.realm.config.read_bytes())
        cls.source = f"kafka://{cls.cluster.bootstrap}/orders-.*"
        cls.tls = put(cls.work, "tls.properties", b"security.protocol=SSL\n")
        cls.plaintext = put(cls.work, "plaintext.properties", b"security.protocol=PLAINTEXT\n")

    def new_dir(self):
        return pathlib.Path(tempfile.mkdtemp(dir=self.work))

    def lead_with_tls(self, root, keystore=None, password="canary-key-password"):
        """Returns its address."""
        config = self.new_dir() / "lead.properties"
        config.write_text(f"ssl.keystore.location={keystore or self.certificates / 'server.p12'}\nssl.keystore.password={password}\n")
        lead = self.lead(self.new_dir(), "--config", config, listen="SSL://127.0.0.1:0", **root.options())
        self.addCleanup(lead.kill)
        return lead.address

    def test_follow_copies_and_verify_agrees(self):
        for root in self.roots:
            with self.subTest(root.processor):
                copy = self.new_dir()
                self.check(EXIT_DONE, *self.follow_args(copy, "orders-.*"), "--until", "caught-up", **root.options())
                for codec in CODECS:
                    self.assert_same_bytes(f"orders-{codec}", copy)
                self.assertIn("2500 records", self.check(EXIT_DONE, "verify", self.source, copy, **root.options()).output)

    def test_mirror_copies_every_codec_over_tls(self):
        for root in self.roots:
            with self.subTest(root.processor):
                target = self.lead_with_tls(root)
                self.check(EXIT_DONE, "mirror", "--source", self.cluster.bootstrap, "--target", target, "--target-config", self.tls,
                           "--topic", "orders-.*", "--until", "caught-up", **root.options())
                run = self.check(EXIT_DONE, "verify", "--records", "--config", self.plaintext, "--config", self.tls,
                                 self.source, f"kafka://{target}/orders-.*", **root.options())
                self.assertIn("2500 records", run.output)

    def test_backup_and_restore_reach_s3_over_tls(self):
        with S3Server() as server, FaultyProxy(server, certificates=self.certificates) as front:
            server.create_bucket("bucket")
            for root in self.roots:
                with self.subTest(root.processor):
                    options, location, restored = root.options(**front.environment()), f"s3://bucket/{root.processor}", self.new_dir()
                    self.check(EXIT_DONE, "backup", "--bootstrap-server", self.cluster.bootstrap, "--topic", "orders-.*", "--to", location,
                               "--until", "caught-up", **options)
                    self.check(EXIT_DONE, "restore", location, "--log-dir", restored, **options)
                    for codec in CODECS:
                        self.assert_same_bytes(f"orders-{codec}", restored)

    def oidc_with_system_cas(self):
        return self.config("sasl.mechanisms=OAUTHBEARER", "sasl.oauthbearer.method=oidc", "sasl.oauthbearer.scope=kafka",
                           f"sasl.oauthbearer.token.endpoint.url={self.oidc.token_url}",
                           "sasl.oauthbearer.client.id=lasting", f"sasl.oauthbearer.client.secret={SECRET}")

    def test_oidc_and_kerberos_log_in(self):
        for root in self.roots:
            for listener, config in ("OIDC", self.oidc_with_system_cas()), ("KERBEROS", self.kerberos()):
                with self.subTest(root.processor, listener=listener):
                    self.copy_once(listener, config, **root.options())

    def test_the_cas_of_each_distribution_are_found(self):
        root = BareRoot(self.work / "root-without-cas", PROCESSORS[0], self.work)
        connections = (("--bootstrap-server", self.lead_with_tls(root), "--config", self.tls),
                       ("--bootstrap-server", self.address("OIDC"), "--topic", TOPIC, "--config", self.oidc_with_system_cas()))
        for flags in connections:
            self.check(EXIT_AUTHENTICATION, "doctor", *flags, **root.options())
        for path in CAS_OF_OTHERS:
            for ca, code in ("foreign.pem", EXIT_AUTHENTICATION), ("ca.pem", EXIT_DONE):
                file = put(root.path, path, (self.certificates / ca).read_bytes())
                for flags in connections:
                    with self.subTest(path, ca=ca, address=flags[1]):
                        self.check(code, "doctor", *flags, **root.options())
                file.unlink()

    def test_a_keystore_of_old_java_opens(self):
        """It needs OpenSSL's legacy provider, which is a file of its own in most builds of OpenSSL."""
        keystore = put(self.work, "rc2.p12", (TESTS / "session" / "security" / "stores" / "rc2.p12").read_bytes())
        for root in self.roots:
            with self.subTest(root.processor):
                self.lead_with_tls(root, keystore, "old-password")

    def test_a_credential_process_inherits_no_files(self):
        """glibc 2.28 has no call that closes them all. It runs outside of the root, which has no shell."""
        folder = self.new_dir()
        put(folder, "config", f"[default]\ncredential_process = ls /proc/self/fd > {folder}/files; exit 1\n".encode())
        environment = ["env", "-i", "AWS_EC2_METADATA_DISABLED=true", f"AWS_CONFIG_FILE={folder}/config", f"HOME={folder}", "AWS_REGION=us-east-1",
                       f"AWS_ENDPOINT_URL=http://127.0.0.1:{free_port_range(1)}"]
        run = self.start("backup", "list", "s3://bucket", command=self.roots[0].unpacked / "bin" / "slipstream",
                         prefix=["sh", "-c", 'exec "$@" 9< /dev/null', "sh", *environment])
        run.wait()
        self.assertIn("credential_process", run.stderr)
        self.assertEqual((folder / "files").read_text().split(), ["0", "1", "2", "3"])  # ls has opened the last one

    def binaries(self):
        files = [file for root in self.roots for file in (root.unpacked / "bin" / "slipstream", *root.unpacked.glob("lib/slipstream/*"))]
        self.assertGreater(len(files), 10)
        return files

    def test_no_symbol_needs_more_than_glibc_2_28(self):
        symbols = output_of("readelf", "--wide", "--dyn-syms", *self.binaries())
        self.assertLessEqual(max(map(int, re.findall(r"@GLIBC_2\.(\d+)", symbols))), 28)

    def test_the_program_for_x86_is_laid_out(self):
        program = self.roots[0].unpacked / "bin" / "slipstream"
        self.assertIn(" .text.cold ", output_of("readelf", "--wide", "--sections", program))
        self.assertTrue(is_laid_out(program), "the benchmarks would not name the layout")

    def test_no_file_looks_for_anything_where_it_was_built(self):
        """On another machine that path may be anybody's."""
        for file in self.binaries():
            with self.subTest(file.name):
                paths = re.findall(re.escape(bytes(BUILD)) + rb"[^\0]*", file.read_bytes())
                self.assertEqual([path for path in paths if not re.search(rb"/include/.*\.(h|hpp|ipp)$", path)], [])  # headers are named in errors
