"""Backups in MinIO, in buckets with versions and with object lock. The server is `minio` in PATH, or conda-forge's, by micromamba."""

import base64
import hashlib
import http.client
import os
import re
import shutil
import subprocess
import unittest

from tests.support.leader_backups import RestoreTestCase, numbered
from tests.support.program_runs import EXIT_DIVERGENCE, EXIT_DONE, wait_until
from tests.tools.backup.s3_server import CACHE, KEY_ID, SECRET, STORE_TESTS, S3Server

VERSIONING = b"<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"
LOCK = (b"<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention><Mode>COMPLIANCE</Mode>"
        b"<Days>1</Days></DefaultRetention></Rule></ObjectLockConfiguration>")


def find_minio():
    home = CACHE / "minio"
    if found := shutil.which("minio") or shutil.which(home / "bin" / "minio"):
        return found
    if not shutil.which("micromamba"):
        raise unittest.SkipTest("neither minio nor micromamba is in PATH")
    subprocess.run(["micromamba", "create", "-q", "-y", "-p", home, "-c", "conda-forge", "minio-server"], check=True)
    return home / "bin" / "minio"


class Minio(S3Server):
    def start(self):
        command = [find_minio(), "server", "--address", f"127.0.0.1:{self.port}", "--certs-dir", self.directory / "certs", self.data]
        settings = {"MINIO_ROOT_USER": KEY_ID, "MINIO_ROOT_PASSWORD": SECRET, "MINIO_BROWSER": "off", "MINIO_UPDATE": "off"}
        with open(self.log, "a") as log:
            self.process = subprocess.Popen(["setpriv", "--pdeathsig", "KILL", *command], stdout=log, stderr=log, env=os.environ | settings)
        wait_until(self._responds, lambda: f"MinIO to start: {self.log.read_text()}", seconds=120)

    def configure(self, bucket, query, body=b"", more_headers=None):
        headers = self.signed_headers("PUT", f"/{bucket}", query, more_headers) | {"Content-MD5": base64.b64encode(hashlib.md5(body).digest())}
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=60)
        connection.request("PUT", f"/{bucket}?{query}", body, headers)
        response = connection.getresponse()
        assert response.status == 200, response.read()
        connection.close()


class MinioTest(RestoreTestCase):
    @classmethod
    def setUpClass(cls):
        cls.server = cls.enterClassContext(Minio())
        super().setUpClass()
        os.environ.update(cls.server.environment())
        cls.server.create_bucket("versioned")
        cls.server.configure("versioned", "versioning=", VERSIONING)
        cls.server.configure("locked", "", more_headers={"x-amz-bucket-object-lock-enabled": "true"})
        cls.server.configure("locked", "object-lock=", LOCK)

    def data_objects(self, bucket):
        return re.findall(r"<Key>(east/data/[^<]+)</Key>", self.server.request("GET", f"/{bucket}")[1].decode())

    def assert_whole_life(self, bucket, *key):
        self.location = f"s3://{bucket}/east"
        for day in ("monday", "tuesday"):
            self.produce("orders", *numbered(day))
            self.back_up(*key)
        monday, tuesday = self.data_objects(bucket)
        self.assertEqual(self.server.request("DELETE", f"/{bucket}/{tuesday}")[0], 204)  # a lock allows a delete marker
        self.into_cluster("--rename", "orders=copy", *key, expected=EXIT_DIVERGENCE)
        self.delete_records("orders", 100)
        self.back_up(*key, expected=EXIT_DIVERGENCE)  # it finds new damage
        prune = ("backup", "prune", self.location, "--keep", "1s", "--grace", 0, *key)
        wait_until(lambda: self.check(EXIT_DONE, *prune) and monday not in self.data_objects(bucket), "the prune of the first object")
        self.into_cluster("--rename", "orders=copy", *key)
        self.assertEqual(self.consume("copy"), numbered("tuesday"))

    def test_a_backup_heals_prunes_and_restores_with_versions(self):
        self.assert_whole_life("versioned")

    def test_a_backup_heals_prunes_and_restores_with_object_lock_and_a_key(self):
        (key_file := self.home / "backup.key").write_text("the key of the encrypted backup")
        self.assert_whole_life("locked", "--key-file", key_file)

    def test_the_contract_of_stores_holds(self):
        self.server.create_bucket("plain")
        run = self.check(0, "--gtest_filter=StoreContract.*", command=STORE_TESTS, prefix=["env", "SLIPSTREAM_TEST_STORE=s3://plain/contract"])
        self.assertRegex(run.stdout, r"PASSED  \] [1-9]")
