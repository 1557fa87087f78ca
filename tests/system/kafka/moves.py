"""What the tests that move applications share: the commands of the guides, and numbered records."""


from tests.support.program_runs import wait_until
from tests.system.kafka.applications import PATIENCE_SECONDS
from tests.system.kafka.guides import commands_of

# A guide with one more command fails here, until a test runs that too.
(DOCTOR, MIRROR, MIRROR_THE_REST, VERIFY,
 LINK, PROMOTE_STREAMS, VERIFY_STREAMS, PROMOTE_CONNECT, PROMOTE_THE_REST) = commands_of("move-from-zookeeper.md")
MIRROR_APPLICATIONS, RESET_STREAMS, TRANSLATE, TRANSLATE_WITHOUT_SOURCE, DESCRIBE_SCHEMAS = commands_of("move-applications.md")
TWO_PARTITIONS = [[1], [1]]


def numbers(values):
    """The sequence numbers in values of the Driver, sorted."""
    return sorted(int(value.split(" record ")[1].split()[0]) for value in values)


def values(cluster, topic):
    return [value for _, _, _, value, _ in cluster.read(topic, "read_committed")]


def wait(condition, what):
    return wait_until(condition, what, PATIENCE_SECONDS, step=0.25)
