"""The crate and the Go package have all of the C interface. This needs neither Rust nor Go."""

import re
import subprocess
import unittest

from tests.embed.bindings.c_headers import HEADERS, ROOT, code_of, functions_in

CRATE = ROOT / "embed" / "rust"
# Both call a more general function instead.
NOT_WRAPPED = {"slipstream_controller_spread_replicas", "slipstream_reader_of_batches", "slipstream_reader_of_event"}
# Rust frees one event at a time, and borrows one record at a time.
NOT_IN_RUST = NOT_WRAPPED | {"slipstream_events_free", "slipstream_reader_next_records"}
# A node's reads and writes are futures, so they hold no thread. The crate's own thread waits in its poll function.
NOT_IN_RUST |= {"slipstream_node_append", "slipstream_node_read", "slipstream_node_get", "slipstream_node_scan", "slipstream_node_descriptor",
                "slipstream_transaction_get", "slipstream_transaction_commit"}
# Go passes an empty leader's log to the more general elections.
NOT_IN_GO = NOT_WRAPPED | {"slipstream_controller_elect_most_complete", "slipstream_controller_elect_unclean"}
# Go's reads are a barrier and a peek, so that they hold no thread. Its Close frees the table.
NOT_IN_GO |= {"slipstream_table_get", "slipstream_table_scan", "slipstream_table_close"}
# Go reads many records with each call.
NOT_IN_GO |= {"slipstream_reader_next"}
# The crate has these as the last arm of a match.
MATCHED_BY_DEFAULT = {"SLIPSTREAM_ABOUT_OTHER", "SLIPSTREAM_ERROR", "SLIPSTREAM_FAILED", "SLIPSTREAM_FAILING", "SLIPSTREAM_ROLE_NONE"}
# Go gets these from the blocking forms.
RESULTS_OF_BEGIN = {f"slipstream_event.{field}" for field in ("results", "result_count", "replica_list", "stored_list", "counters",
                                                              "producer_list", "progress_list", "source")}
# Go's Records takes the offset as an argument.
FIELDS_NOT_IN_GO = RESULTS_OF_BEGIN | {"slipstream_fetched.offset"}

RUST = code_of(path for path in (CRATE / "src").glob("*.rs") if path.name != "sys.rs")
GO = code_of(path for path in (ROOT / "embed" / "go").iterdir() if path.suffix in {".go", ".h"} and not path.name.endswith("_test.go"))
EXPORTED = set(re.findall(r"(slipstream_\w+);", (ROOT / "cmake" / "slipstream.map").read_text()))


def blocking_forms_of(functions):
    return {name.replace("_begin_", "_") for name in functions}


def constants_in(code):
    return set(re.findall(r"SLIPSTREAM_(?!C_|RESULT\b)\w+", code))


def fields_missing_in(code, separator):
    """Looks for each field in the blocks of code that name its struct, or everywhere if none does."""
    blocks, missing = code.split(separator), set()
    for struct, body in re.findall(r"typedef struct (\w+) \{(.*?)\}", HEADERS, re.DOTALL):
        if re.search(rf"pub type \w+ = sys::{struct};", code):
            continue
        users = "".join(block for block in blocks if re.search(rf"\b{struct}\b", block)) or code
        fields = set(re.findall(r"(\w+)(?:\[\w+\])?[,;]", body)) - {"size", "reserved"}
        missing |= {f"{struct}.{field}" for field in fields - set(re.findall(r"\w+", users))}
    return missing


class DeclarationsTest(unittest.TestCase):
    def test_declarations_match_the_headers(self):
        checked = subprocess.run([ROOT / "scripts" / "generate-rust", "--check"], capture_output=True, text=True, check=False)
        self.assertEqual(checked.returncode, 0, checked.stdout + checked.stderr)

    def test_each_declared_function_is_exported(self):
        self.assertEqual(functions_in(HEADERS), EXPORTED)

    def test_rust_has_each_function(self):
        self.assertEqual(EXPORTED - functions_in(RUST), NOT_IN_RUST)

    def test_go_has_each_function_in_one_of_its_forms(self):
        self.assertEqual(blocking_forms_of(EXPORTED) - blocking_forms_of(functions_in(GO)), NOT_IN_GO)

    def test_rust_has_each_field(self):
        self.assertEqual(fields_missing_in(RUST, "\f"), set())  # by file, since Rust infers most types

    def test_go_has_each_field(self):
        self.assertEqual(fields_missing_in(GO, "\n}\n"), FIELDS_NOT_IN_GO)

    def test_rust_has_each_constant(self):
        self.assertEqual(constants_in(HEADERS) - constants_in(RUST), MATCHED_BY_DEFAULT)

    def test_go_has_each_constant(self):
        self.assertEqual(constants_in(HEADERS) - constants_in(GO), set())
