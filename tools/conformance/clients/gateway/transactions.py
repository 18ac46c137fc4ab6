"""For each compression, aborts one transaction and commits another, each with a record of 1 MB and 100 small ones. A member
of a group has to read exactly the committed records, in order. Its offsets are committed in the next transaction.

Arguments: BROKERS TOPIC PROTOCOL MECHANISM FORBIDDEN_TOPIC, of which the last can be empty.
"""

import random
import sys
import time
from collections import deque

from confluent_kafka import Consumer, KafkaError, Producer
from confluent_kafka.admin import AdminClient, NewTopic

brokers, topic, protocol, mechanism, forbidden = sys.argv[1:]
settings = {
    "bootstrap.servers": brokers,
    "security.protocol": "SASL_PLAINTEXT",
    "sasl.mechanism": mechanism,
    "sasl.username": "alice",
    "sasl.password": "alice-secret",
    "message.max.bytes": 2_000_000,
}
# The values that each partition has yet to return.
unread = [deque() for _ in range(4)]
random.seed(1)


def write(producer, is_committed):
    producer.begin_transaction()
    for n in range(101):
        # The random half keeps a record of 1 MB large after compression.
        half = 1 << 19 if n == 50 else 100
        value = bytes(half) + random.randbytes(half)
        producer.produce(topic, value, partition=n % 4)
        if is_committed:
            unread[n % 4].append(value)
        time.sleep(0.005)
    assert producer.flush(60) == 0, "not everything was sent"


admin = AdminClient(settings)
admin.create_topics([NewTopic(topic, num_partitions=4)])[topic].result()
if forbidden:
    errors = []
    producer = Producer(settings)
    producer.produce(forbidden, b"20.5", on_delivery=lambda error, _: errors.append(error.code()))
    producer.flush(30)
    assert errors == [KafkaError.TOPIC_AUTHORIZATION_FAILED], errors

group = {"group.id": topic, "group.protocol": protocol, "auto.offset.reset": "earliest", "enable.auto.commit": False}
consumer = Consumer(settings | group)
consumer.subscribe([topic])
count = 0
for compression in ["none", "gzip", "snappy", "lz4", "zstd"]:
    # If a leader moves while several batches are in flight, librdkafka can fail the transaction with
    # OUT_OF_ORDER_SEQUENCE_NUMBER, also without a gateway.
    producer = Producer(settings | {"compression.type": compression, "transactional.id": topic, "max.in.flight": 1})
    producer.init_transactions()
    write(producer, False)
    producer.abort_transaction()
    write(producer, True)
    if count:
        producer.send_offsets_to_transaction(consumer.position(consumer.assignment()), consumer.consumer_group_metadata())
    producer.commit_transaction()
    while any(unread):
        for record in consumer.consume(1000, timeout=0.1):
            assert not record.error(), record.error()
            assert record.value() == unread[record.partition()].popleft(), (record.partition(), record.offset())
            count += 1
consumer.commit(asynchronous=False)
consumer.close()
print(f"has read {count} records")
