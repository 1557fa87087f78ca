"""Two embedded leaders for each test, each with a schema registry. The target's is in mode IMPORT."""

import contextlib
import struct

from tests.support.program_runs import EXIT_DONE, ProgramTestCase
from tests.support.record_batches import encode_batch
from tests.support.registries import Srfake, avro

ORDER, STOCK = avro("Order", "account", "cents"), avro("Stock", "shelf", "pieces")


def reference(name, subject, version=1):
    return [{"name": name, "subject": subject, "version": version}]


class TwoRegistriesTestCase(ProgramTestCase):
    leaders_per_test = True

    def setUp(self):
        self.east, self.west = self.new_registry(), self.new_registry(mode="IMPORT")
        self.source, self.target = self.lead("source"), self.lead("target")
        self.source.client.create("orders")

    def new_registry(self, kind=Srfake, **options):
        return self.enterContext(contextlib.closing(kind(self, **options)))

    def write(self, name, *lines):
        path = self.work / name
        path.write_text("\n".join(lines) + "\n")
        return path

    def produce(self, schema_id):
        self.source.client.put_batch("orders", 0, encode_batch([(None, struct.pack(">bibb", 0, schema_id, 14, 2))]))

    def sides(self, with_registries=True):
        registries = ["--source-registry", self.east.url, "--target-registry", self.west.url] if with_registries else []
        return ["--source", self.source.address, "--target", self.target.address, "--topic", ".*", *registries]

    def mirror(self, *flags, expected=EXIT_DONE, with_registries=True):
        return self.check(expected, "mirror", *self.sides(with_registries), "--until", "caught-up", *flags, seconds=600)

    def gate(self, *flags, expected=EXIT_DONE, with_registries=True):
        return self.check(expected, "verify", "--complete", *self.sides(with_registries), "--format", "json", *flags, seconds=600)

    def causes(self, run):
        return {line["item"]: line["cause"] for line in self.lines(run, "item") if line["fails"]}

    def steps(self, run):
        return {line["cause"]: line for line in self.lines(run, "todo")}

    def assert_same_schemas(self):
        for deleted in True, False:
            originals, copies = self.east.versions(deleted), self.west.versions(deleted)
            self.assertTrue(originals)
            for original, copy in zip(originals, copies, strict=True):
                self.assertEqual(copy, original)
