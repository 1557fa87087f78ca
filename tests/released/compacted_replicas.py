"""What the writer and the tests of tombstone bounds share."""

from tests.support.api_keys import FETCH
from tests.support.client import Client, KafkaError
from tests.support.messages import Message
from tests.support.program_runs import wait_until
from tests.support.proxy import Call, Rules

EAGER_CLEANER = ("--property", "log.cleaner.backoff.ms=20")
ONE_COPY = ("--property", "min.insync.replicas=1")  # the leader takes writes while its follower is stopped
TOMBSTONE = ("deleted", None)
TOMBSTONE_BOUND_TAG = 10_000


def _drop_bound(call: Call) -> Message:
    response = call.forward()
    for topic in response["topics"]:
        for partition in topic["partitions"]:
            partition["tags"] = [(tag, value) for tag, value in partition.get("tags", []) if tag != TOMBSTONE_BOUND_TAG]
    return response


WITHOUT_BOUND: Rules = {FETCH: _drop_bound}  # the leader looks like Kafka, which sends no tombstone bound


def wait_for_isr(leader: Client, isr: list[int]) -> None:
    """Waits until broker 1 leads all topics with this ISR."""
    def is_reached() -> bool:
        try:
            return {(partition.leader, *partition.isr) for (partition,) in leader.topics().values()} == {(1, *isr)}
        except (ConnectionResetError, KafkaError):  # the broker has not heard from the controller yet
            return False

    wait_until(is_reached, lambda: f"the ISR is {isr}: {leader.topics()}")


def compact(leader: Client, topic: str) -> None:
    """Appends records until a round of compaction has passed the present log end offset."""
    offset = leader.put(topic, 0, [("filler", "")])

    def is_replaced() -> bool:
        leader.put(topic, 0, [("filler", "")])
        return offset not in leader.read_records(topic, 0)

    wait_until(is_replaced, f"the cleaner has removed offset {offset} of {topic}")
