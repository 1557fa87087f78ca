"""A link has the same words for a mistake about its source as the other commands."""

from tests.kafka.harness import write_config
from tests.kafka.kafka_cluster import SHORT_LIVED_JVM, KafkaCluster
from tests.support.first_mistakes import FirstMistakes
from tests.support.program_runs import ProgramTestCase


class LinkFirstMistakesTest(FirstMistakes, ProgramTestCase):
    @classmethod
    def set_up_class(cls):
        super().set_up_class()
        cls.target = KafkaCluster(cls.work / "kafka", 1, (), SHORT_LIVED_JVM)
        cls.addClassCleanup(cls.target.close)
        cls.target.start()

    def assert_all_say(self, *arguments, **options):
        node = 100 + next(self.numbers)
        config = write_config(self.work, f"link-{node}", f"127.0.0.1:{self.target.port}", node)
        link = f"mirror --mode link --source WRONG --target-config {config} --topic-prefix link{node}."
        super().assert_all_say(*arguments, **options | {"commands": [("--source-config", link)]})
