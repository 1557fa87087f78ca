"""Clients of librdkafka that keep running through errors. ../lasting_clients.py describes the lines of standard input and output."""

import os
import queue
import sys
import threading
import time

from confluent_kafka import Consumer, KafkaError, KafkaException, Producer, TopicPartition

PATIENCE_MS = 900_000


def say(*words):
    os.write(sys.stdout.fileno(), (" ".join(map(str, words)).replace("\n", " ") + "\n").encode())


def report(name, error):
    if error.code() not in (KafkaError._TRANSPORT, KafkaError._ALL_BROKERS_DOWN):  # the other libraries only log these
        say(name, "error", error)


def consume(name, role, topic, reset, settings):
    settings |= {"group.id": name, "fetch.wait.max.ms": 5000, "group.protocol": role if role == "consumer" else "classic"}
    if reset != "default":
        settings["auto.offset.reset"] = "error" if reset == "none" else reset
    consumer = Consumer(settings)
    if role == "assigned":
        consumer.assign([TopicPartition(topic, 0)])
    else:
        consumer.subscribe([topic])
    while True:
        try:
            message = consumer.poll(5)
            if message is not None and message.error():
                report(name, message.error())
            elif message is not None:
                say(name, "read", message.value().decode())
        except KafkaException as failed:
            report(name, failed.args[0])
            time.sleep(1)


def produce(name, role, topic, settings, commands):
    settings |= {"enable.idempotence": role != "plain", "delivery.timeout.ms": PATIENCE_MS}
    if role == "transactional":
        settings |= {"transactional.id": name, "transaction.timeout.ms": PATIENCE_MS}
    producer = Producer(settings)
    if role == "transactional":
        producer.init_transactions()

    def delivered(error, message):
        if error:
            report(name, error)
        else:
            say(name, "confirmed", message.value().decode())

    def attempt(call, *arguments, **options):
        try:
            call(*arguments, **options)
        except KafkaException as failed:
            report(name, failed.args[0])
            return False
        return True

    while True:
        try:
            command, value = commands.get(timeout=0.5)
        except queue.Empty:
            attempt(producer.poll, 0)
            continue
        if command == "begin":
            attempt(producer.begin_transaction)
        elif command == "send":
            attempt(producer.produce, topic, value, on_delivery=delivered)
        elif attempt(producer.commit_transaction):
            say(name, "committed", value)
        else:
            attempt(producer.abort_transaction)


def run(name, role, address, topic, reset, commands):
    settings = {"bootstrap.servers": address, "client.id": name, "enable.metrics.push": False, "error_cb": lambda error: report(name, error)}
    if role in ("assigned", "classic", "consumer"):
        consume(name, role, topic, reset, settings)
    else:
        produce(name, role, topic, settings, commands)


if __name__ == "__main__":
    queues = {}
    for line in sys.stdin:
        name, *words = line.split()
        if name in queues:
            queues[name].put(words)
        else:
            queues[name] = queue.Queue()
            threading.Thread(target=run, args=(name, *words, queues[name]), daemon=True).start()
    os._exit(0)
