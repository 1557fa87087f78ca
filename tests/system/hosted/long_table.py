"""The whole table: each service as the target of each kind of topic, as a source, and on both sides."""

from itertools import product

from tests.system.hosted.services import SERVICES
from tests.system.hosted.table import TOPICS, TableTestCase


class WholeTableTest(TableTestCase):
    pass


WholeTableTest.add_cells([
    *product(["kafka"], SERVICES, TOPICS),
    *product(SERVICES, ["kafka"], ["long_retention", "late_compaction"]),
    *product(["redpanda"], SERVICES, ["compacted"]),  # its tombstones stay for ever
    *((service, service, "plain") for service in SERVICES),
])
