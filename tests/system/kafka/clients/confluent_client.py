"""confluent-kafka (librdkafka) as a program: confluent_client.py ADDRESS COMMAND ARGS..."""

import sys

from confluent_kafka import Consumer, KafkaError, KafkaException, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic

SECONDS = 30


class Client:
    def __init__(self, address):
        self.address = {"bootstrap.servers": address}
        self.admin = AdminClient(self.address)

    def list(self):
        print(*sorted(self.admin.list_topics(timeout=SECONDS).topics), sep="\n")

    def create(self, topic):
        self.admin.create_topics([NewTopic(topic, 1, 1, config={"retention.ms": "86400000"})])[topic].result(SECONDS)

    def write(self, topic, codec, records):
        producer = Producer({**self.address, "compression.type": codec, "linger.ms": 500, "enable.idempotence": True})
        errors = []
        for number in range(int(records)):
            producer.produce(topic, f"{codec}-{number}", on_delivery=lambda error, _: error and errors.append(error))
        if producer.flush(SECONDS) or errors:
            raise RuntimeError(f"not delivered: {errors}")

    def read(self, topic, records):
        consumer = Consumer({**self.address, "group.id": "unused", "enable.auto.commit": False})
        consumer.assign([TopicPartition(topic, 0, 0)])
        left = int(records)
        while left:
            message = consumer.poll(SECONDS)
            if message is None:
                raise RuntimeError(f"{left} records did not come")
            if message.error():  # told once: librdkafka looks for the group's coordinator though nothing needs it
                print(message.error(), file=sys.stderr)
                continue
            print(message.value().decode())
            left -= 1
        consumer.close()

    def delete(self, topic):
        self.admin.delete_topics([topic])[topic].result(SECONDS)

    def group(self, topic, records):
        consumer = Consumer({**self.address, "group.id": "confluent", "auto.offset.reset": "earliest", "enable.auto.commit": False})
        consumer.subscribe([topic])
        for _ in range(int(records)):
            message = consumer.poll(SECONDS)
            if message is None or message.error():
                raise KafkaException(message and message.error())
            print(message.value().decode())
            consumer.commit(message, asynchronous=False)
        consumer.close()

    def transaction(self, topic):
        producer = Producer({**self.address, "transactional.id": "confluent"})
        producer.init_transactions(SECONDS)


if __name__ == "__main__":
    address, command, *arguments = sys.argv[1:]
    try:
        getattr(Client(address), command)(*arguments)
    except KafkaException as failed:
        error = failed.args[0]
        retried = error.code() in (KafkaError._TIMED_OUT, KafkaError._TRANSPORT)
        sys.exit(f"{'gave up' if retried else 'refused'}: {error}")
