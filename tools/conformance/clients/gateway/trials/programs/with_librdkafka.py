"""Runs the commands of `processes.py` with librdkafka. The command `version` replies with librdkafka's version."""

import os
import sys
import threading

from confluent_kafka import (
    Consumer,
    KafkaError,
    KafkaException,
    Message,
    Producer,
    TopicPartition,
    libversion,
)


def say(line: str) -> None:
    # A single write keeps the lines of different threads apart.
    os.write(1, f"{line}\n".encode())


def report(error: KafkaError | None, record: Message) -> None:
    value = record.value().decode()
    say(f"failed {value} {error}" if error else f"acked {value}")


def deliver_reports() -> None:
    while True:
        producer.poll(1)


def consume(group: str, topic: str, protocol: str = "classic") -> None:
    consumer = Consumer(settings | {"group.id": group, "group.protocol": protocol, "auto.offset.reset": "earliest"})
    consumer.subscribe([topic])
    while True:
        if (record := consumer.poll(1)) is not None:
            say(f"error {record.error()}" if record.error() else f"read {record.value().decode()}")


def send_offset(group: str, topic: str) -> None:
    # This consumer has no brokers, and only names the group.
    metadata = Consumer({"group.id": group}).consumer_group_metadata()
    try:
        producer.send_offsets_to_transaction([TopicPartition(topic, 0, 1)], metadata)
        say("done")
    except KafkaException as error:
        say(f"done {error}")


threading.excepthook = lambda failure: say(f"error {failure.exc_value!r}")
settings = {"bootstrap.servers": sys.argv[1]}
transactional = {"transactional.id": sys.argv[2]} if sys.argv[2:] else {}
producer = Producer(settings | transactional | {"enable.idempotence": True})
if transactional:
    producer.init_transactions()
threading.Thread(target=deliver_reports, daemon=True).start()
for line in sys.stdin:
    match line.split():
        case ["produce", topic, partition, value]:
            producer.produce(topic, value, partition=int(partition), on_delivery=report)
        case ["subscribe", group, topic]:
            threading.Thread(target=consume, args=(group, topic), daemon=True).start()
        case ["match", group, pattern]:
            threading.Thread(target=consume, args=(group, f"^{pattern}"), daemon=True).start()
        case ["broker-match", group, pattern]:
            threading.Thread(target=consume, args=(group, f"^{pattern}", "consumer"), daemon=True).start()
        case ["list"]:
            say(" ".join(["done", *producer.list_topics(timeout=30).topics]))
        case ["version"]:
            say(f"done {libversion()[0]}")
        case ["begin" | "commit" | "abort" as step]:
            getattr(producer, f"{step}_transaction")()
            say("done")
        case ["send-offset", group, topic]:
            send_offset(group, topic)
        case _:
            sys.exit(f"unknown command: {line}")
