"""A sample of the table. `scripts/test --long hosted` runs all of it."""

from tests.system.hosted.table import TableTestCase


class SampleTest(TableTestCase):
    pass


SampleTest.add_cells([
    ("event_hubs", "warpstream_without_producers", "compacted"),
    ("warpstream_without_producers", "event_hubs_premium_without_producers", "long_retention"),
    ("msk", "msk_express", "late_compaction"),
    ("confluent_cloud", "redpanda", "long_retention"),
    ("redpanda", "confluent_cloud", "compacted"),
    ("kafka", "msk_serverless", "many_partitions"),
    ("kafka", "freight", "plain"),
    ("kafka", "freight_without_request", "plain"),
])
