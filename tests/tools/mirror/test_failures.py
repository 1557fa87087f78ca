"""A mirror reports a flow that fails, and output that it cannot write."""

import subprocess

from tests.support.program_runs import (
    EXIT_AUTHENTICATION,
    EXIT_RUNTIME,
    ProgramTestCase,
    program,
)


class FailuresTest(ProgramTestCase):
    @classmethod
    def set_up_class(cls):
        cls.source_address = cls.lead("source", "--generate", "few:2:10KB", "--generate", "other:1:10KB").address
        cls.target_address = cls.lead("target").address

    def test_a_flow_that_ends_is_reported_while_the_others_run(self):
        config = self.work / "mm2.properties"
        config.write_text(f"""
            clusters = a, b, c
            a.bootstrap.servers = {self.source_address}
            b.bootstrap.servers = {self.target_address}
            c.bootstrap.servers = {self.target_address}
            c.security.protocol = SASL_PLAINTEXT
            c.sasl.mechanism = PLAIN
            c.sasl.jaas.config = org.apache.kafka.common.security.plain.PlainLoginModule required username="u" password="p";
            a->b.enabled = true
            a->c.enabled = true
            topics = other
            """)
        run = self.start("mirror", "--config", config)
        run.wait_for_output("slipstream: a->c has failed: .*SASL")
        run.wait_for_output("1/1 partitions caught up")
        self.assertEqual(run.terminate(), EXIT_AUTHENTICATION, str(run))

    def test_a_plan_that_cannot_be_printed_is_an_error(self):
        with open("/dev/full", "wb") as full:
            run = subprocess.run([program(), "mirror", "--dry-run", "--source", self.source_address, "--target", self.target_address,
                                  "--topic", "few"], stdout=full, stderr=subprocess.PIPE, text=True, timeout=60)
        self.assertEqual((run.returncode, run.stderr), (EXIT_RUNTIME, "slipstream: cannot write to standard output\n"))
