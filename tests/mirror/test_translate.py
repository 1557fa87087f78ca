"""`slipstream mirror translate`."""

import json
import subprocess

from test_runs import ABORT, COMMIT, TRANSACTIONAL, batch_of_one, end_of_transaction
from two_leaders import TwoLeadersTestCase

# isort: split
from program_runs import EXIT_DONE, EXIT_RUNTIME, EXIT_USAGE, program


class TranslateTest(TwoLeadersTestCase):
    def translate(self, offsets, *extra, expected=EXIT_DONE, with_source=True):
        """Returns the result and stderr. A number is the offset of orders-0."""
        text = offsets if isinstance(offsets, str) else json.dumps({"orders": {"0": offsets}})
        source = ["--source", self.source.address] if with_source else []
        done = subprocess.run([program(), "mirror", "translate", *source, "--target", self.target.address, *extra], input=text, text=True,
                              capture_output=True, timeout=120)
        self.assertEqual((done.returncode, bool(done.stdout)), (expected, expected == EXIT_DONE), done.stderr)
        return json.loads(done.stdout or "null"), done.stderr

    def place(self, *args, **options):
        return self.translate(*args, **options)[0]["orders"]["0"]

    def test_offsets_of_a_source_that_begins_later(self):
        self.source.produce("orders", 0, range(200))
        self.source.delete_records("orders", 0, 40)
        self.assertEqual(self.mirror().output.count("orders: records have other offsets"), 1)
        for with_source in (True, False):
            self.assertEqual([self.place(offset, with_source=with_source) for offset in (-2, -1, 40, 100, 200)], [-2, -1, 0, 60, 160])
        self.assertIn("has no record of offsets 30 to 39", self.translate(30)[1])
        self.assertIn("the source ends at offset 200", self.translate(201, expected=EXIT_RUNTIME)[1])
        self.assertIn("has no orders-1", self.translate('{"orders": {"0": 50, "1": 50}}', expected=EXIT_RUNTIME)[1])

    def test_markers_and_aborted_records_are_counted(self):
        self.source.run.terminate()
        (self.source.log_dir / ".kafka_cleanshutdown").unlink()
        log = [batch_of_one(2 * i, b"same", attributes=TRANSACTIONAL) + end_of_transaction(2 * i + 1, end)
               for i, end in enumerate((COMMIT, ABORT, COMMIT, COMMIT))]
        (self.source.log_dir / "orders-0" / f"{0:020}.log").write_bytes(b"".join(log))
        self.source = self.lead("source")
        self.mirror()
        self.assertEqual([self.place(offset) for offset in range(9)], [0, 1, 1, 1, 1, 2, 2, 3, 3])
        self.assertIn("--allow-repeats", self.translate(5, expected=EXIT_RUNTIME, with_source=False)[1])
        self.assertLessEqual(self.place(5, "--allow-repeats", with_source=False), 2)

    def test_after_a_failover_new_records_are_not_skipped(self):
        self.source.produce("orders", 0, range(10))
        self.mirror()
        self.source.produce("orders", 0, range(10, 15))
        self.assertIn("has only reached offset 10", self.translate(12, "--timeout", "1ms", expected=EXIT_RUNTIME)[1])
        self.target.produce("orders", 0, range(10, 20))
        self.assertIn("may lack offsets 10 to 11", self.translate(12, expected=EXIT_RUNTIME, with_source=False)[1])
        self.assertEqual(self.place(12, "--allow-repeats", with_source=False), 10)

    def test_it_waits_for_a_running_mirror(self):
        self.run_mirror("--topic-prefix", "east.")
        self.source.produce("orders", 0, range(10))
        self.assertEqual(self.translate(7, "--topic-prefix", "east.")[0], {"east.orders": {"0": 7}})

    def test_other_input_is_refused(self):
        for text in ("", "[1]", '{"orders": 1}', '{"orders": {"x": 1}}', '{"orders": {"0": "1"}}', '{"orders": {"0": -3}}',
                     '{"orders": {"0": 18446744073709551615}}'):
            self.assertIn("offsets are written as", self.translate(text, expected=EXIT_USAGE)[1])
