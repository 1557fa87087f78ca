"""Confluent's clients decode the copy with the target's registry alone."""

import json
import pathlib

from tests.support.program_runs import EXIT_CANNOT_START, EXIT_DIVERGENCE, EXIT_DONE
from tests.support.registries import Apicurio, clients_python
from tests.tools.mirror.schemas.two_registries import STOCK, TwoRegistriesTestCase

CLIENT = pathlib.Path(__file__).with_name("schema_client.py")


class ClientsTest(TwoRegistriesTestCase):
    def move(self, *formats):
        self.east.register("stock-value", STOCK)  # it has the first id, but is copied last
        for topic in formats:
            self.source.client.create(topic)
        self.check(EXIT_DONE, CLIENT, "write", self.source.address, self.east.url, *formats, command=clients_python())
        self.mirror()
        self.gate()

        read = self.check(EXIT_DONE, CLIENT, "read", self.target.address, self.west.url, *formats, command=clients_python())
        self.assertEqual([json.loads(line) for line in read.stdout.splitlines()], [{"account": "savings", "price": {"cents": 1999}}] * len(formats))

    def test_avro_protobuf_and_guids_are_decoded(self):
        self.move("avro", "protobuf", "guid")
        self.assert_same_schemas()

        self.west.set_faults(route="GET /schemas/guids/" + self.east.call("GET", "/subjects/guid-value/versions/1")["guid"], status=404)
        self.assertEqual(list(self.causes(self.gate(expected=EXIT_DIVERGENCE))), ["schemas:guid-value"])

    def test_apicurio_is_a_source_but_no_target(self):
        apicurio, importing = self.new_registry(Apicurio), self.west
        self.east.register("stock-value", STOCK)
        self.west = apicurio
        self.assertIn("has no import mode", self.mirror(expected=EXIT_CANNOT_START).stderr)
        self.assertEqual(apicurio.call("GET", "/subjects"), [])

        self.east, self.west = apicurio, importing
        self.move("avro")
