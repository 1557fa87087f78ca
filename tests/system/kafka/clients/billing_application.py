"""An application with Avro, a group and transactions. Its user, its group and the prefix of its transactional ids are NAME.

    billing_application.py BROKERS REGISTRY NAME order FIRST COUNT   writes orders, in transactions of which each is first aborted
    billing_application.py BROKERS REGISTRY NAME bill [COUNT]        writes a bill for each order that the group has not read
    billing_application.py BROKERS REGISTRY NAME bills               prints all bills as JSON
"""

import itertools
import json
import sys

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, KafkaException, Producer, TopicPartition
from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.serialization import MessageField, SerializationContext

BROKERS, REGISTRY, NAME, ACTION, *NUMBERS = sys.argv[1:]
ORDERS, BILLS, PARTITIONS = "orders", "orders-billed", 2
LOGIN = {"bootstrap.servers": BROKERS, "security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "PLAIN", "sasl.username": NAME,
         "sasl.password": "secret"}
BY_TOPIC = {"subject.name.strategy.type": "TOPIC"}
registry = SchemaRegistryClient({"url": REGISTRY})


def encoder(topic, name, *fields):
    schema = json.dumps({"type": "record", "name": name, "fields": [{"name": field, "type": "int"} for field in fields]})
    serializer = AvroSerializer(registry, schema, conf=BY_TOPIC)
    return lambda value: serializer(value, SerializationContext(topic, MessageField.VALUE))


def new_producer():
    producer = Producer({**LOGIN, "transactional.id": f"{NAME}-{ACTION}"})
    producer.init_transactions(60)
    return producer


def new_consumer():
    return Consumer({**LOGIN, "group.id": NAME, "enable.auto.commit": False, "auto.offset.reset": "earliest", "enable.partition.eof": True})


def values_to_end(consumer):
    decode, ended = AvroDeserializer(registry, conf=BY_TOPIC), set()
    while len(ended) < PARTITIONS:
        message = consumer.poll(90)
        assert message is not None, "no record within 90 s"
        if not message.error():
            yield decode(message.value(), SerializationContext(message.topic(), MessageField.VALUE))
        elif message.error().code() == KafkaError._PARTITION_EOF:
            ended.add(message.partition())
        else:
            raise KafkaException(message.error())


def order(first, count):
    producer, encode = new_producer(), encoder(ORDERS, "Order", "account", "cents")
    for start in range(first, first + count, 10):
        for end_transaction in producer.abort_transaction, producer.commit_transaction:
            producer.begin_transaction()
            for account in range(start, start + 10):
                producer.produce(ORDERS, encode({"account": account, "cents": 100 * account}), partition=account % PARTITIONS)
            producer.flush()
            end_transaction(60)


def bill(count=None):
    producer, consumer, encode = new_producer(), new_consumer(), encoder(BILLS, "Bill", "due", "payer")
    consumer.subscribe([ORDERS])
    producer.begin_transaction()
    for value in itertools.islice(values_to_end(consumer), count):
        producer.produce(BILLS, encode({"payer": value["account"], "due": value["cents"]}), partition=value["account"] % PARTITIONS)
    producer.send_offsets_to_transaction(consumer.position(consumer.assignment()), consumer.consumer_group_metadata(), 60)
    producer.commit_transaction(60)
    consumer.close()


def bills():
    consumer = new_consumer()
    consumer.assign([TopicPartition(BILLS, partition, OFFSET_BEGINNING) for partition in range(PARTITIONS)])
    print(json.dumps(list(values_to_end(consumer))))
    consumer.close()


{"order": order, "bill": bill, "bills": bills}[ACTION](*map(int, NUMBERS))
