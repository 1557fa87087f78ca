"""The whole table: each pair of services, and each kind of topic to and from each service."""

from itertools import product

from tests.hosted.services import SERVICES
from tests.hosted.table import TOPICS, TableTestCase


class WholeTableTest(TableTestCase):
    pass


WholeTableTest.add_cells([*product(SERVICES, SERVICES, ["compacted"]), *product(["kafka"], SERVICES, TOPICS), *product(SERVICES, ["kafka"], TOPICS)])
