"""librdkafka as test_go_broker.py drives it: scripted_client.py BOOTSTRAP TOPIC PARTITIONS NAME FILE

It has an idempotent producer, and one with the transactional id NAME. It takes commands from standard input, and prints "done COMMAND":
  begin, commit, abort   a transaction
  write COUNT            each producer sends its next COUNT records: "NAME-KIND NUMBER", to the partitions in turn
  flush                  waits until all records are confirmed
All the while a consumer with read_committed writes "PARTITION OFFSET VALUE" to FILE. A record that is refused ends the program, and so
does an offset that the consumer loses."""

import os
import sys
import threading
import time

from confluent_kafka import Consumer, KafkaError, Producer, TopicPartition

bootstrap, topic, name, file = sys.argv[1], sys.argv[2], sys.argv[4], sys.argv[5]
partitions = int(sys.argv[3])
COMMON = {"bootstrap.servers": bootstrap, "socket.timeout.ms": 3000, "topic.metadata.refresh.interval.ms": 1000, "reconnect.backoff.max.ms": 1000}
PRODUCER = {**COMMON, "enable.idempotence": True, "request.timeout.ms": 3000, "message.timeout.ms": 600_000, "linger.ms": 2}


def fail_on(error, _message=None):
    if error:
        print(error, file=sys.stderr, flush=True)
        os._exit(1)


def read():
    consumer = Consumer({**COMMON, "group.id": "unused", "enable.auto.commit": False, "isolation.level": "read_committed",
                         "auto.offset.reset": "error"})
    consumer.assign([TopicPartition(topic, partition, 0) for partition in range(partitions)])
    with open(file, "w") as lines:
        while True:
            for message in consumer.consume(1000, 0.1):
                if not (error := message.error()):
                    print(message.partition(), message.offset(), message.value().decode(), file=lines)
                elif error.code() == KafkaError.INVALID_REQUEST:  # librdkafka looks for the group's coordinator though nothing needs it
                    print(error, file=sys.stderr)
                else:
                    fail_on(error)
            lines.flush()


def main():
    threading.excepthook = lambda failure: fail_on(repr(failure.exc_value))
    threading.Thread(target=read, daemon=True).start()
    # If a broker becomes the leader between two batches, it refuses the second as out of order. librdkafka then fails the
    # transaction, where Java's client sends both again. So this producer sends one batch per partition and flush.
    one_batch = {"linger.ms": 1000, "batch.num.messages": 10_000, "batch.size": 1_000_000}
    transactional = Producer({**PRODUCER, **one_batch, "transactional.id": name, "transaction.timeout.ms": 600_000, "compression.type": "zstd"})
    producers = {"idempotent": Producer(PRODUCER), "transactional": transactional}
    transactional.init_transactions()
    written = 0
    for line in sys.stdin:
        match line.split():
            case ["write", count]:
                for number in range(written, written := written + int(count)):
                    for kind, producer in producers.items():
                        producer.produce(topic, f"{name}-{kind} {number}", partition=number % partitions, on_delivery=fail_on)
                    if number % 5 == 0:
                        time.sleep(0.002)
            case ["flush"]:
                for producer in producers.values():
                    producer.flush()
            case [step]:
                getattr(transactional, f"{step}_transaction")()
        print("done", line.strip(), flush=True)
    os._exit(0)


if __name__ == "__main__":
    main()
