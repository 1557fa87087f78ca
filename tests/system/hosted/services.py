"""How each hosted service differs from Kafka, by its vendor's documents and source code, and by reports of users.

None was compared with the service itself. Where nothing was found, a second row tries the other way. Limits on rates and on the
numbers of connections, groups and topics are left out."""

from collections.abc import Mapping, Set
from dataclasses import dataclass, field, replace

from tests.support import api_keys as api

DAY = 86_400_000
NO_CODEC, GZIP = 0, 1


@dataclass(frozen=True)
class Service:
    versions: Mapping[int, int] = field(default_factory=dict)  # the highest, by API key
    lacks: Set[int] = frozenset()  # API keys
    broker_settings: tuple[str, ...] = ()
    own_topics: tuple[str, ...] = ()  # which Metadata does not mark as internal
    lists_idle_groups: bool = True

    # Settings of topics
    takes_only: Set[str] | None = None
    refuses: Set[str] = frozenset()
    ignores: Set[str] = frozenset()  # accepted, and never shown
    bounds: Mapping[str, range] = field(default_factory=dict)
    shown_defaults: Mapping[str, str] = field(default_factory=dict)
    fixes_compaction: bool = False  # when a topic is created
    compacted_partitions_max: int | None = None

    # Records
    codecs: Set[int] | None = None
    request_bytes_max: int | None = None  # a larger Produce closes the connection
    fetch_bytes_max: int | None = None
    has_idempotence: bool = True
    shows_producers: bool = True  # in fetched batches
    shows_append_time: bool = True  # in Produce responses

    def takes(self, name: str, value: str | int | None) -> bool:
        if name in self.refuses or (self.takes_only is not None and name not in self.takes_only):
            return False
        return value is None or name not in self.bounds or int(value) in self.bounds[name]


def up_to(highest: int) -> range:
    return range(highest + 1)


MSK_SETTINGS = {"cleanup.policy", "compression.type", "max.message.bytes", "message.timestamp.type", "retention.bytes", "retention.ms"}
COMPACTION_LAGS = {"min.compaction.lag.ms", "max.compaction.lag.ms"}

KAFKA = Service()
EVENT_HUBS = Service(
    versions={api.FETCH: 6, api.METADATA: 5, api.OFFSET_COMMIT: 8, api.OFFSET_FETCH: 8, api.FIND_COORDINATOR: 1},
    lacks={api.INCREMENTAL_ALTER_CONFIGS, api.ALTER_CONFIGS, api.OFFSET_FOR_LEADER_EPOCH, api.DESCRIBE_LOG_DIRS, api.DELETE_RECORDS,
           api.DESCRIBE_PRODUCERS},
    broker_settings=("log.message.timestamp.type=LogAppendTime",), lists_idle_groups=False,
    bounds={"retention.ms": up_to(7 * DAY), "max.message.bytes": up_to(1_048_588)}, codecs={NO_CODEC}, request_bytes_max=1_046_528)
EVENT_HUBS_PREMIUM = replace(EVENT_HUBS, bounds={**EVENT_HUBS.bounds, "retention.ms": up_to(90 * DAY)}, codecs={NO_CODEC, GZIP})
MSK = Service(own_topics=("__amazon_msk_canary", "__amazon_msk_canary_state"))
MSK_SERVERLESS = Service(
    lacks={api.DESCRIBE_LOG_DIRS}, takes_only=MSK_SETTINGS | {"message.timestamp.difference.max.ms"},
    bounds={"max.message.bytes": up_to(8 << 20)}, fixes_compaction=True, compacted_partitions_max=120, fetch_bytes_max=55_000_000)
CONFLUENT_CLOUD = Service(
    lacks={api.DESCRIBE_LOG_DIRS}, refuses={"compression.type", "flush.ms"},
    bounds={"delete.retention.ms": up_to(60_566_400_000), "max.message.bytes": up_to(8 << 20), "segment.ms": range(600_000, 1 << 63)})
REDPANDA = Service(
    versions={api.FETCH: 11, api.METADATA: 8, api.LIST_OFFSETS: 4, api.OFFSET_COMMIT: 8, api.OFFSET_FETCH: 7, api.FIND_COORDINATOR: 3},
    own_topics=("_redpanda.audit_log",), ignores=COMPACTION_LAGS | {"min.insync.replicas", "min.cleanable.dirty.ratio", "segment.index.bytes"},
    shown_defaults={"delete.retention.ms": "-1"}, shows_append_time=False)
WARPSTREAM = Service(
    lacks={api.INCREMENTAL_ALTER_CONFIGS, api.OFFSET_FOR_LEADER_EPOCH, api.DELETE_RECORDS, api.DESCRIBE_LOG_DIRS, api.DESCRIBE_PRODUCERS},
    ignores={"min.insync.replicas", "segment.index.bytes"}, fixes_compaction=True)

SERVICES = {
    "kafka": KAFKA,  # also Google, and Aiven for its user `admin`
    "aiven_diskless": Service(compacted_partitions_max=0, fixes_compaction=True),
    "automq": Service(own_topics=("__auto_balancer_metrics",)),
    "confluent_cloud": CONFLUENT_CLOUD,
    "freight": replace(CONFLUENT_CLOUD, has_idempotence=False),
    "freight_without_request": replace(CONFLUENT_CLOUD, has_idempotence=False, lacks=CONFLUENT_CLOUD.lacks | {api.INIT_PRODUCER_ID}),
    "event_hubs": EVENT_HUBS,
    "event_hubs_premium_without_producers": replace(EVENT_HUBS_PREMIUM, shows_producers=False),
    "msk": MSK,
    "msk_express": replace(MSK, takes_only=MSK_SETTINGS | COMPACTION_LAGS | {
        "delete.retention.ms", "message.timestamp.before.max.ms", "message.timestamp.after.max.ms"}),
    "msk_serverless": MSK_SERVERLESS,
    "redpanda": REDPANDA,
    "warpstream": WARPSTREAM,
    "warpstream_without_producers": replace(WARPSTREAM, shows_producers=False),
}
