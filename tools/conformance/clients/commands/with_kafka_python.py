"""Writes each command as one batch with kafka-python. The script `record` describes the arguments."""

import sys

from kafka import KafkaProducer

broker, topic, codec = sys.argv[1:]
producer = KafkaProducer(bootstrap_servers=broker, compression_type=None if codec == "none" else codec)
for line in sys.stdin.read().splitlines():
    key, value, *header = line.split("\t")
    headers = [(header[0], header[1].encode())] if header else []
    producer.send(topic, key=key.encode(), value=value.encode(), headers=headers).get(30)
producer.close()
