"""`promote` knows the log dir of a link that a release has promoted: see write_finished_link in tests/released/write_later_stores.py."""

import shutil

from tests.released.program import ProgramTest
from tests.support.program_runs import EXIT_DONE
from tests.system.kafka.harness import KafkaTestCase, write_config
from tests.system.kafka.kafka_cluster import KafkaCluster


class FinishedLinkTest(ProgramTest):
    archive = "log_dirs_5.tar.xz"

    def test_a_second_promote_finds_the_cut_over_complete(self):
        kafka = KafkaCluster(self.dir / "kafka", 1, java_options=KafkaTestCase.java_options)
        self.addCleanup(kafka.close)
        kafka.start()
        kafka.kill(1)
        shutil.rmtree(kafka.data_dir(1))
        (self.dir / "target").rename(kafka.data_dir(1))
        kafka.start_broker(1)

        config = write_config(self.dir, "finished-link", f"127.0.0.1:{kafka.port}", 2)
        self.assertIn("an earlier run has promoted orders", self.check(EXIT_DONE, "mirror", "promote", "--target-config", config).stdout)
