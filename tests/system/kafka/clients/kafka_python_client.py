"""kafka-python as a program: kafka_python_client.py ADDRESS COMMAND ARGS..."""

import sys

from kafka import KafkaAdminClient, KafkaConsumer, KafkaProducer, TopicPartition
from kafka.admin import NewTopic

SECONDS = 30


class Client:
    def __init__(self, address):
        self.address = {"bootstrap_servers": address}

    def list(self):
        print(*sorted(KafkaAdminClient(**self.address).list_topics()), sep="\n")

    def create(self, topic):
        KafkaAdminClient(**self.address).create_topics([NewTopic(topic, 1, 1, topic_configs={"retention.ms": "86400000"})])

    def write(self, topic, codec, records):
        producer = KafkaProducer(**self.address, compression_type=None if codec == "none" else codec, linger_ms=500)
        sent = [producer.send(topic, f"{codec}-{number}".encode()) for number in range(int(records))]
        for record in sent:
            record.get(SECONDS)
        producer.close()

    def read(self, topic, records):
        consumer = KafkaConsumer(**self.address, consumer_timeout_ms=SECONDS * 1000, enable_auto_commit=False)
        consumer.assign([TopicPartition(topic, 0)])
        consumer.seek_to_beginning()
        for _ in range(int(records)):
            print(next(consumer).value.decode())
        consumer.close()

    def delete(self, topic):
        KafkaAdminClient(**self.address).delete_topics([topic])

    def group(self, topic, records):
        consumer = KafkaConsumer(topic, **self.address, group_id="kafka-python", consumer_timeout_ms=SECONDS * 1000,
                                 auto_offset_reset="earliest", enable_auto_commit=False)
        for _ in range(int(records)):
            print(next(consumer).value.decode())
        consumer.commit()
        consumer.close()

    def transaction(self, topic):
        KafkaProducer(**self.address, transactional_id="kafka-python").init_transactions()


if __name__ == "__main__":
    address, command, *arguments = sys.argv[1:]
    getattr(Client(address), command)(*arguments)
