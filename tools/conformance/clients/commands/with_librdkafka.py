"""Writes each command as one batch with librdkafka. The script `record` describes the arguments."""

import sys

from confluent_kafka import Producer

broker, topic, codec = sys.argv[1:]
producer = Producer({"bootstrap.servers": broker, "compression.type": codec})
for line in sys.stdin.read().splitlines():
    key, value, *header = line.split("\t")
    producer.produce(topic, key=key, value=value, headers=[tuple(header)] if header else None)
    if producer.flush(30):
        sys.exit("The broker has not acknowledged a command.")
