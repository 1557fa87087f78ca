"""A link copies schemas, and `promote` proves them. tests/tools/mirror/schemas has the rules of the copy itself."""

import contextlib

from tests.support.program_runs import EXIT_CANNOT_START, EXIT_DONE, EXIT_RUNTIME
from tests.support.registries import Srfake, avro
from tests.system.kafka.links import TopicsTestCase


class LinkSchemasTest(TopicsTestCase):
    def test_promote_needs_the_schemas_unless_the_source_is_lost(self):
        self.addCleanup(self.target.driver.delete_all_topics)  # once the link has ended
        east, west = (self.enterContext(contextlib.closing(Srfake(self))) for _ in range(2))
        source = self.lead("source", "--generate", "orders:1:10kB", "--generate", "stock:1:10kB")
        east.register("orders-value", avro("Order", "account"))
        config = self.config("schemas", **{"bearer.auth.token": "of-west"})
        options = {"source": source.address, "extra": ("--source-registry", east.url, "--target-registry", west.url)}

        west.set_faults(login="Bearer of-west")
        refused = self.link(config, ".*", **options)
        self.assertEqual(refused.wait(), EXIT_CANNOT_START, str(refused))
        self.assertIn("keeps schema ids only in mode IMPORT", refused.stderr)

        west.set_faults()
        west.set_mode("IMPORT")
        link = self.link(config, ".*", **options)
        self.wait_until_caught_up(link, 2)
        self.assertEqual(west.versions(), east.versions())

        west.register("own", avro("Own"), id=2, version=1)
        east.register("trial", avro("Trial"))
        newest = east.register("orders-value", avro("Order", "account", "cents"))
        self.assertIn("--excuse schemas:trial", self.promote(config, "orders", expected=EXIT_RUNTIME).stderr)
        self.assertIn("still in mode IMPORT", self.promote(config, extra=("--dry-run", "--excuse", "schemas:trial")).stdout)
        self.assertNotIn("READWRITE", self.promote(config, "orders", extra=("--excuse", "schemas:trial")).stdout)
        self.assertEqual(west.call("GET", "/subjects/orders-value/versions/2")["id"], newest)

        source.kill()
        east.close()
        self.assertIn("not checked: schemas", self.promote(config, extra=("--without-source",)).stdout)
        self.assertEqual(link.wait(), EXIT_DONE, str(link))
