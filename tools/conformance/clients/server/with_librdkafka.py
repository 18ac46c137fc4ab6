"""Runs the steps in the script `test` with librdkafka. Arguments: BROKER TOPIC COMPRESSION."""

import sys
import time

from confluent_kafka import Consumer, Producer, TopicPartition

COUNT = 1_000
broker, topic, compression = sys.argv[1:]
start = int(time.time() * 1_000) - 2 * COUNT

for first in (0, COUNT):
    numbers = range(first, first + COUNT)
    errors = []
    producer = Producer({"bootstrap.servers": broker, "enable.idempotence": True, "compression.type": compression})
    for n in numbers:
        producer.produce(
            topic, f"record {n}", timestamp=start + n, on_delivery=lambda error, _, errors=errors: errors.append(error)
        )
    producer.flush()
    assert errors == [None] * COUNT, errors

    consumer = Consumer({"bootstrap.servers": broker, "group.id": topic, "auto.offset.reset": "earliest"})
    consumer.subscribe([topic])
    for n in numbers:
        message = consumer.poll()
        found = (message.error(), message.offset(), message.value())
        assert found == (None, n, f"record {n}".encode()), found
    consumer.commit(asynchronous=False)
    [since] = consumer.offsets_for_times([TopicPartition(topic, 0, start + 777)])
    assert since.offset == 777, since
    consumer.close()
