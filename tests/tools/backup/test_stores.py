"""The contract of ObjectStore (store/store_contract_test.cc) against a real S3 server, directly and through faults."""

import os
import subprocess
import unittest

from tests.support.program_runs import make_certificates
from tests.tools.backup.faulty_proxy import FAULTS, FaultyProxy
from tests.tools.backup.s3_server import STORE_TESTS, S3Server


class StoreTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.server = cls.enterClassContext(S3Server())
        cls.server.create_bucket("bucket")

    def run_contract(self, location, environment, only="*"):
        return subprocess.run([STORE_TESTS, f"--gtest_filter=StoreContract.{only}", "--gtest_brief=1"], capture_output=True, text=True,
                              timeout=150, env={**os.environ, **environment, "SLIPSTREAM_TEST_STORE": location})

    def assert_contract(self, location, environment, only="*"):
        done = self.run_contract(location, environment, only)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertRegex(done.stdout, r"PASSED  \] [1-9]")

    def test_the_contract_holds_below_an_odd_prefix(self):
        self.assert_contract("s3://bucket//a b+c/ü&=%41/", self.server.environment())
        self.assertEqual(self.server.request("GET", "/bucket/a b+c/ü&=%41/AnObjectIsItsPieces/log/1"), (200, b"abcde"))

    def test_the_contract_holds_through_faults(self):
        with FaultyProxy(self.server, seed=1, slow_down=0.04, internal_error=0.04, lost_response=0.06, short_body=0.08) as proxy:
            self.assert_contract("s3://bucket/faults", proxy.environment())
        for fault in FAULTS:
            self.assertGreater(proxy.counts[fault], 0, proxy.counts)

    def test_a_store_that_ignores_conditions_is_found_out(self):
        with FaultyProxy(self.server, strips_condition=True) as proxy:
            environment = {**proxy.environment(), "SLIPSTREAM_TEST_STORE_IGNORES_CONDITIONS": "1"}
            self.assert_contract("s3://bucket/ignored", environment, "OnlyTheSameContent*")
        self.assertGreater(proxy.counts["stripped_condition"], 0)
        self.assertEqual(proxy.counts["connections"], 1)  # it is kept alive

    def test_tls_needs_the_ca_of_the_store(self):
        certificates = make_certificates(self.server.directory / "certificates")
        with FaultyProxy(self.server, certificates=certificates) as proxy:
            self.assert_contract("s3://bucket/tls", {**proxy.environment(), "AWS_CA_BUNDLE": str(certificates / "ca.pem")}, "LargeObjects*")
            done = self.run_contract("s3://bucket/tls", {**proxy.environment(), "AWS_CA_BUNDLE": str(certificates / "foreign.pem")}, "AnObject*")
        self.assertIn("name the file with its CA", done.stdout)

    def test_a_wrong_secret_and_a_missing_bucket_are_named(self):
        done = self.run_contract("s3://bucket/x", {**self.server.environment(), "AWS_SECRET_ACCESS_KEY": "mistyped"}, "AnObject*")
        self.assertIn("check the keys from the environment", done.stdout)
        self.assertNotIn("mistyped", done.stdout)
        self.assertIn("create the bucket", self.run_contract("s3://missing/x", self.server.environment(), "AnObject*").stdout)
