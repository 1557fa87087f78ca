"""Kafka clusters that the test classes of one process use one after the other."""

import atexit
import os
import pathlib
import shutil
import signal
import sys
import tempfile

from tests.support import clean_end
from tests.system.kafka.kafka_cluster import KafkaCluster

_idle = {}  # by their settings


class SharedCluster:
    """A cluster with a directory of its own, which outlives that of a class."""

    def __init__(self, brokers, properties, java_options):
        self._settings = (brokers, properties, java_options)
        self._directory = pathlib.Path(tempfile.mkdtemp(prefix=f"slipstream-kafka-{os.getpid()}-"))
        self.cluster = KafkaCluster(self._directory, brokers, properties, java_options)
        atexit.register(self._end)

    @classmethod
    def take(cls, brokers, properties, java_options):
        """Returns a cluster with these settings in which all brokers run and no topic is left. Starts one unless one is idle."""
        if shared := _idle.pop((brokers, properties, java_options), None):
            shared.cluster.start_those_down()
            shared.cluster.driver.delete_all_topics()
        else:
            shared = cls(brokers, properties, java_options)
            shared.cluster.start()
        return shared

    def give_back(self, failed):
        """Leaves it to the next class. After a failure, or if it has got another broker, it ends instead."""
        if failed or self.cluster.brokers != self._settings[0]:
            self._end(failed)
        else:
            _idle[self._settings] = self

    def _end(self, failed=False):
        atexit.unregister(self._end)
        self.cluster.close()
        if failed or clean_end.told_by == signal.SIGALRM or os.environ.get("SLIPSTREAM_KEEP"):
            print(f"files of a shared cluster are kept in {self._directory}", file=sys.stderr)
        else:
            shutil.rmtree(self._directory)
