"""Produces 10,000 records with librdkafka. A member of a group reads the first half. Then a second member
joins, and both read the rest. Fails if a record is lost or read twice.

Arguments: BROKERS TOPIC PROTOCOL, which is the setting group.protocol.
"""

import sys
import threading
import time

from confluent_kafka import Consumer, Producer
from confluent_kafka.admin import AdminClient, NewTopic

COUNT = 10_000
brokers, topic, protocol = sys.argv[1:]
read = set()
failures = []


class Member(threading.Thread):
    """A member of the group, with a thread of its own."""

    def __init__(self):
        super().__init__(daemon=True)
        self.count = 0
        self.is_assigned = self.is_done = False
        self.start()

    def run(self):
        consumer = Consumer(
            {
                "bootstrap.servers": brokers,
                "group.id": topic,
                "group.protocol": protocol,
                "auto.offset.reset": "earliest",
            }
        )
        consumer.subscribe([topic])
        while not self.is_done:
            for message in consumer.consume(1000, timeout=0.1):
                if message.error():
                    failures.append(message.error())
                    continue
                read.add(message.value())
                self.count += 1
            self.is_assigned = bool(consumer.assignment())
        consumer.close()


def produce(producer, numbers):
    def report(error, _):
        if error:
            failures.append(error)

    for n in numbers:
        producer.produce(topic, f"record {n}", partition=n % 4, on_delivery=report)
        producer.poll(0)
    assert producer.flush(30) == 0, "not everything was sent"


def wait(what, condition):
    for _ in range(300):
        assert not failures, failures
        if condition():
            return
        time.sleep(0.1)
    sys.exit(f"not after 30 s: {what}; {len(read)} records were read")


admin = AdminClient({"bootstrap.servers": brokers})
for created in admin.create_topics([NewTopic(topic, num_partitions=4)]).values():
    created.result()
producer = Producer({"bootstrap.servers": brokers, "enable.idempotence": True})
first = Member()
produce(producer, range(COUNT // 2))
wait("the first member reads the first half", lambda: len(read) == COUNT // 2)
second = Member()
wait("the second member has partitions", lambda: second.is_assigned)
produce(producer, range(COUNT // 2, COUNT))
wait("both read the rest", lambda: len(read) == COUNT)
for member in (first, second):
    member.is_done = True
    member.join()
result = f"the members have read {first.count} and {second.count}"
assert second.count > 0 and first.count + second.count == COUNT, result
print(result)
