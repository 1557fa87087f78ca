"""Producers that ran at the target before the link began, with ids that producers of the source have too."""

import shutil

from tests.support.client import Client, KafkaError
from tests.support.program_runs import EXIT_DONE, wait_until
from tests.support.record_batches import encode_batch
from tests.system.kafka.links import LinkTestCase


class SharedProducerIdsTest(LinkTestCase):
    def put(self, address, topic, producer, epoch, sequence):
        batch = encode_batch([(None, b"x")], 0, producer=(producer, epoch, sequence), is_transactional=False)
        return Client(address).put_batch(topic, 0, batch)

    def leader(self, topic):
        wait_until(lambda: self.target.driver.leaders(topic)[0] in (1, 2), "a leader of the target")
        return self.target.address(self.target.driver.leaders(topic)[0])

    def copy_with_shared_ids(self, topic):
        """Returns the link's file and run, and two ids: one has written at the target, and one has not."""
        ids = [self.new_producer_id(self.target.address(broker)) for broker in (1, 2)]
        self.target.driver.create_topic(f"own-{topic}", [[1]])
        self.target.driver.committed_offsets("anybody")  # the only replica of the groups' topic must not go to the link
        self.put(self.target.address(1), f"own-{topic}", ids[0], 0, 0)
        self.driver.create_topic(topic, [[1]])
        for producer, epoch in zip(ids, (0, 2), strict=True):
            for sequence in range(3):
                self.put(self.cluster.bootstrap, topic, producer, epoch, sequence)
        config = self.config(topic)
        link = self.link(config, topic)
        self.assert_copied(topic)
        return config, link, ids

    def test_they_lose_nothing_on_any_replica(self):
        for topic, flags in ("all", ()), ("wave", ("--topic", "wave")), ("failover", ("--without-source",)):
            with self.subTest(topic):
                config, link, ids = self.copy_with_shared_ids(topic)
                promoted = self.check(EXIT_DONE, "mirror", "promote", "--target-config", config, *flags)
                self.assertIn("ended 1 partition with empty batches", promoted.stdout)
                self.assertEqual(link.wait(60), EXIT_DONE, str(link))
                sides = f"kafka://{self.cluster.bootstrap}/{topic}", f"kafka://{self.target.bootstrap}/{topic}"
                self.check(EXIT_DONE, "verify", *sides)
                self.check(EXIT_DONE, "verify", "--complete", "--records", *sides)

                for producer, broker in zip(ids, (1, 2), strict=True):
                    self.target.driver.reassign(topic, [[broker, 3 - broker]])
                    wait_until(lambda topic=topic, broker=broker: self.target.driver.describe(topic)[0]["replicas"][0] == broker, "the order")
                    if self.target.driver.leaders(topic) != [broker]:
                        self.target.driver.elect_preferred(topic, 0)
                    self.target.driver.wait_for_leaders(topic, [broker])
                    for sequence in range(5):
                        self.put(self.target.address(broker), topic, producer, 0, sequence)
                self.assertEqual(self.target.driver.consume(topic)[0]["records"], 16)

    def test_they_get_an_error_after_a_lost_link(self):
        config, link, ids = self.copy_with_shared_ids("lost")
        self.assertEqual(link.terminate(), EXIT_DONE, str(link))
        shutil.rmtree(self.work / "lost")
        self.check(EXIT_DONE, "mirror", "promote", "--target-config", config, "--without-source")
        with self.assertRaisesRegex(KafkaError, "47"):  # INVALID_PRODUCER_EPOCH, after which a client raises its epoch
            self.put(self.leader("lost"), "lost", ids[0], 0, 0)
        for sequence in range(5):
            self.put(self.leader("lost"), "lost", ids[0], 1, sequence)
        self.assertEqual(self.target.driver.consume("lost")[0]["records"], 11)
