"""`verify --complete` proves that each id means the same in both registries. Without them it says that nobody has checked."""

import json
import subprocess

from tests.support.program_runs import EXIT_DIVERGENCE, EXIT_DONE
from tests.support.record_batches import encode_batch
from tests.support.registries import avro
from tests.tools.mirror.schemas.two_registries import ORDER, STOCK, TwoRegistriesTestCase


class ChecksTest(TwoRegistriesTestCase):
    def test_each_difference_has_its_cause(self):
        self.produce(self.east.register("orders-value", ORDER))
        self.mirror(with_registries=False)
        forbidden = {"route": "GET /subjects/orders-value/versions", "status": 403, "pageless": True}
        other_by_id = {"route": "GET /schemas/ids/1", "status": 200, "body": json.dumps({"schema": ORDER, "schemaType": "JSON"})}

        def hide():
            self.east.set_faults(route="GET /subjects", status=200, body="[]", pageless=True)

        for cause, schema, change in ((None, json.dumps(json.loads(ORDER), sort_keys=True, indent=1), None),
                                      (None, ORDER, lambda: self.west.register("own", STOCK, id=2, version=1)),
                                      ("schema-lag", None, None),
                                      ("schema-differs", avro("Order", "cents", "account"), None),
                                      ("schema-differs", ORDER, lambda: self.west.delete("orders-value", 1)),
                                      ("schema-differs", ORDER, lambda: self.west.set_faults(**other_by_id)),
                                      ("schema-differs", STOCK, hide),
                                      ("schema-hidden", None, hide),
                                      (None, ORDER, lambda: self.west.call("PUT", "/config", {"compatibility": "NONE"})),
                                      ("schema-compatibility", ORDER, lambda: self.west.call("PUT", "/config/orders-value", {"normalize": True})),
                                      ("registry-unknown", ORDER, lambda: self.east.set_faults(**forbidden))):
            with self.subTest(cause=cause, schema=schema):
                self.east.set_faults()
                self.west = self.new_registry(mode="IMPORT")
                if schema:
                    self.west.register("orders-value", schema, id=1, version=1)
                if change:
                    change()

                run = self.gate(expected=EXIT_DIVERGENCE if cause else EXIT_DONE)
                self.assertEqual(self.causes(run), {"schemas:orders-value": cause} if cause else {})
        self.gate("--excuse", "schemas:orders-value")

    def test_the_printed_commands_end_the_import(self):
        self.produce(self.east.register("orders-value", ORDER))
        self.source.client.create("_schemas")
        self.east.call("PUT", "/config", {"compatibility": "FORWARD"})
        self.west.call("PUT", "/mode/orders-value", {"mode": "IMPORT"})
        self.mirror()
        self.assertIn("still in IMPORT", self.check(EXIT_DONE, "verify", "--complete", *self.sides()).stdout.splitlines()[-1])

        causes, steps = {"registry-mode", "registry-compatibility"}, self.steps(self.gate())
        for cause in causes:
            subprocess.run(["sh", "-ec", "\n".join(steps[cause]["commands"])], check=True, capture_output=True)
        self.assertFalse(causes & self.steps(self.gate("--records")).keys())
        self.assertEqual(self.west.register("stock-value", STOCK), 2)
        self.assertEqual(self.west.register("orders-value", avro("Order")), 3)

    def test_an_empty_source_registry_proves_nothing(self):
        self.produce(1)
        self.mirror()
        self.assertIn(f"{self.east.url} lists no schemas", self.steps(self.gate())["schemas"]["text"])

    def test_schemas_that_nobody_has_checked_are_named(self):
        longs = encode_batch([((1_700_000_000_000 + n).to_bytes(8, "big"), n.to_bytes(8, "big")) for n in range(20)])
        for words, change in ((None, lambda: self.source.client.put_batch("orders", 0, longs)), ("records of orders", lambda: self.produce(1)),
                              ("the source has the topic _schemas", lambda: self.source.client.create("_schemas"))):
            change()
            self.mirror(with_registries=False)
            for run in self.gate(with_registries=False), self.check(EXIT_DONE, "doctor", *self.sides(with_registries=False), "--format", "json"):
                if words:
                    self.assertIn(f"not checked: schemas; {words}", self.steps(run)["schemas"]["text"])
                else:
                    self.assertNotIn("schemas", self.steps(run))

    def test_records_of_redpandas_registry_must_keep_their_offsets(self):
        self.source.client.create("_schemas")
        for sequence in 0, 1, 1, 3:  # the third has lost a race, so the source's registry skips it too
            self.source.client.put("_schemas", 0, [(json.dumps({"keytype": "SCHEMA", "seq": sequence}), "{}")])
        self.mirror(with_registries=False)
        self.gate(with_registries=False)

        self.source.client.delete_records("_schemas", 0, 1)
        self.target = self.lead("second")
        self.mirror(with_registries=False)
        self.assertEqual(self.causes(self.gate(expected=EXIT_DIVERGENCE, with_registries=False)), {"schemas:_schemas": "schema-moved"})
