"""Kafka's controller does what the model of the link's simulator does. The scenes are in tests/sim/link/scenes.cc."""

import subprocess

from tests.support.program_runs import program
from tests.system.kafka.harness import KafkaTestCase
from tests.system.kafka.kafka_cluster import SHORT_LIVED_JVM, KafkaCluster


class ControllerModelTest(KafkaTestCase):
    @classmethod
    def set_up_class(cls):
        # A scene restarts a broker, and waits for the end of its session. Nothing but the scenes may elect a leader.
        properties = ("broker.session.timeout.ms=8000", "auto.leader.rebalance.enable=false")
        cls.cluster = KafkaCluster(cls.work / "kafka", 1, properties, SHORT_LIVED_JVM)
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.start()

    def test_the_scenes_of_the_model_hold_for_kafka(self):
        played = subprocess.run([program().with_name("slipstream-link-sim"), "--scenes", "--controller-port", str(self.cluster.port)],
                                capture_output=True, text=True, timeout=300)
        self.assertEqual(played.returncode, 0, played.stdout + played.stderr)
