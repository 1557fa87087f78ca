"""Confluent's serializers as a program: schema_client.py write|read BROKER REGISTRY FORMAT...

Each format has one record in the topic of its name: avro, protobuf, or guid for Avro with the schema's GUID in a header."""

import json
import sys

from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.schema_registry import Schema, SchemaRegistryClient, header_schema_id_serializer
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, descriptor_pool, json_format, message_factory

BY_TOPIC = {"subject.name.strategy.type": "TOPIC"}
PAYMENT = {"account": "savings", "price": {"cents": 1999}}
AVRO_PRICE = {"type": "record", "name": "Price", "fields": [{"name": "cents", "type": "int"}]}
AVRO_PAYMENT = json.dumps({"type": "record", "name": "Payment",
                           "fields": [{"name": "account", "type": "string"}, {"name": "price", "type": AVRO_PRICE}]})


def payment_class():
    """Its file imports another one, which the serializer registers as a reference."""
    pool = descriptor_pool.DescriptorPool()
    price = [{"name": "cents", "number": 1, "type": "TYPE_INT32"}]
    payment = [{"name": "account", "number": 1, "type": "TYPE_STRING"}, {"name": "price", "number": 2, "type": "TYPE_MESSAGE", "type_name": ".Price"}]
    for name, fields, imports in ("Price", price, []), ("Payment", payment, ["shop/Price.proto"]):
        pool.Add(descriptor_pb2.FileDescriptorProto(name=f"shop/{name}.proto", syntax="proto3", dependency=imports,
                                                    message_type=[{"name": name, "field": fields}]))
    return message_factory.GetMessageClass(pool.FindMessageTypeByName("Payment"))


def write(broker, url, topic):
    registry = SchemaRegistryClient({"url": url})
    context = SerializationContext(topic, MessageField.VALUE, [])
    if topic == "protobuf":
        payment = payment_class()
        value = ProtobufSerializer(payment, registry, BY_TOPIC)(payment(**PAYMENT), context)
    elif topic == "guid":
        SchemaRegistryClient({"url": url}).register_schema("guid-value", Schema(AVRO_PAYMENT, "AVRO"))  # srfake returns no GUID for this
        settings = BY_TOPIC | {"auto.register.schemas": False, "schema.id.serializer": header_schema_id_serializer}
        value = AvroSerializer(registry, AVRO_PAYMENT, conf=settings)(PAYMENT, context)
    else:
        value = AvroSerializer(registry, AVRO_PAYMENT, conf=BY_TOPIC)(PAYMENT, context)

    producer = Producer({"bootstrap.servers": broker})
    producer.produce(topic, value, headers=context.headers)
    assert producer.flush(60) == 0


def read(broker, url, topic):
    consumer = Consumer({"bootstrap.servers": broker, "group.id": "reader", "enable.auto.commit": False, "fetch.wait.max.ms": 10})
    consumer.assign([TopicPartition(topic, 0, 0)])
    message = consumer.poll(60)
    consumer.close()

    registry = SchemaRegistryClient({"url": url})
    context = SerializationContext(topic, MessageField.VALUE, message.headers())
    if topic == "protobuf":
        print(json.dumps(json_format.MessageToDict(ProtobufDeserializer(payment_class(), BY_TOPIC, registry)(message.value(), context))))
    else:
        print(json.dumps(AvroDeserializer(registry, conf=BY_TOPIC)(message.value(), context)))


if __name__ == "__main__":
    for each in sys.argv[4:]:
        {"write": write, "read": read}[sys.argv[1]](sys.argv[2], sys.argv[3], each)
