"""Runs librdkafka with its defaults through the firmware's logic, in the simulated site of firmware/gateway/tests at 200 ms.

Each case runs with and without lost packets, with more sockets, and on a direct connection. The times are printed, and not
checked. Each record has to be stored, and only a link that loses packets may store copies, since a producer without
idempotence repeats a request that times out.

One producer also has a large request for each leader, three groups of two members have to settle within 30 s, and three
consumers of 50 KB batches each have to get half their share.

At 600 ms, kafka-go also meets a cluster with many forbidden topics, first with its defaults and then with the manual's remedy.

Arguments: WORK_DIR
"""

import os
import signal
import statistics
import subprocess
import sys
import threading
import time
from collections import defaultdict
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from itertools import pairwise
from pathlib import Path

from cluster import script
from confluent_kafka import Consumer, KafkaError, Message, Producer, TopicPartition
from processes import Client, wait_until

PROJECT = Path("firmware/gateway/tests")
# A site listens on 17 ports.
PORTS = 20
# The seconds for which producers send, and the longest wait after that, which is librdkafka's `message.timeout.ms`.
DURATION, PATIENCE = 60, 300
LOSSY = "loss=10"
# The option and the further settings of each site. Ten producers and two consumers want 38 sockets.
SITES = {
    "by default": ("loss=0", ""),
    "with 1 % lost": (LOSSY, ""),
    "with 48 sockets": ("loss=0", "sockets = 48"),
    "direct": ("direct=1", ""),
}


class Site:
    """A running site. It ends when `stack` closes."""

    def __init__(self, stack: ExitStack, work: Path, port: int, options: str, settings: str) -> None:
        self.settings = {"bootstrap.servers": f"127.0.0.1:{port}", "log_level": 0}
        self.loses_packets = options == LOSSY
        self.log = work / f"gateway-{port}.log"
        file = work / f"{port}.toml"
        file.write_text(f"first_port = {port}\n{settings}\n{(PROJECT / 'site.toml').read_text()}")
        self._process = stack.enter_context(subprocess.Popen(
            [PROJECT / "run", "live", f"port={port}", "backlog=500", *options.split()],
            env=os.environ | {"SITE_SETTINGS": str(file)},
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=stack.enter_context(self.log.open("w")),
            text=True, bufsize=1,
        ))
        assert self._process.stdout.readline() == "ready\n", "The site has not started."

    def stored(self) -> tuple[int, int]:
        """Returns the number of distinct values that the cluster has, and that of their further copies."""
        self._process.stdin.write("report\n")
        counts = {name: int(count) for count, name in map(str.split, self._process.stdout.readline().split(","))}
        return counts["distinct"], counts["records"] - counts["distinct"]

    def consumer(self, topic: str) -> Consumer:
        consumer = Consumer(self.settings | {"group.id": topic, "auto.offset.reset": "earliest"})
        consumer.subscribe([topic])
        return consumer


def produce(site: Site, count: int) -> str:
    """Lets `count` producers each send 50 records a second. Fails unless all are stored."""
    producers, delays, errors = [Producer(site.settings) for _ in range(count)], [], []

    def report(error: KafkaError | None, record: Message) -> None:
        if error:
            errors.append(error)
        else:
            delays.append(record.latency())

    (distinct_before, copies_before), start = site.stored(), time.monotonic()
    for number in range(50 * DURATION):
        time.sleep(max(0, start + number / 50 - time.monotonic()))
        for index, producer in enumerate(producers):
            # The last number sets these values apart from those of earlier cases.
            producer.produce("plant.up", f"{index} {number} {distinct_before}", on_delivery=report)
            producer.poll(0)
    assert not sum(producer.flush(PATIENCE) for producer in producers) and not errors, errors[:5]
    distinct, copies = site.stored()
    distinct -= distinct_before
    copies -= copies_before
    assert distinct == count * 50 * DURATION, f"{distinct} of {count * 50 * DURATION} records are stored."
    assert site.loses_packets or not copies, f"{copies} records are stored twice, although no packet was lost."
    return f"the median delay is {statistics.median(delays):.1f} s, and the worst {max(delays):.1f} s; {copies} copies"


def catch_up(site: Site) -> str:
    consumer, start = site.consumer("plant.down"), time.monotonic()
    for number in range(500):
        record = consumer.poll(PATIENCE)
        assert record is not None and not record.error() and int(record.value()) == number, f"Record {number} is missing."
    seconds = time.monotonic() - start
    consumer.close()
    return f"{seconds:.0f} s"


def crowd(site: Site) -> str:
    # The partition and the offset of the first copy of each value.
    values: dict[bytes, tuple[int, int]] = {}
    total, start = 10 * 50 * DURATION, time.monotonic()

    def consume() -> None:
        consumer = site.consumer("plant.up")
        while len(values) < total and time.monotonic() - start < DURATION + PATIENCE:
            for record in consumer.consume(500, 0.5):
                if not record.error():
                    values.setdefault(record.value(), (record.partition(), record.offset()))
        consumer.close()

    members = [threading.Thread(target=consume, daemon=True) for _ in range(2)]
    for member in members:
        member.start()
    result = produce(site, 10)
    for member in members:
        member.join()
    assert len(values) == total, f"The group has read {len(values)} of {total} records."
    newest: dict[tuple[int, int], int] = defaultdict(lambda: -1)
    for value, (partition, _) in sorted(values.items(), key=lambda item: item[1]):
        producer, number, _ = map(int, value.split())
        assert number > newest[partition, producer], f"Record {number} of producer {producer} is out of order."
        newest[partition, producer] = number
    return f"{result}; all is read after {time.monotonic() - start:.0f} s"


CASES: dict[str, Callable[[Site], str]] = {
    # The group begins with an empty topic.
    "Ten producers and a group of two": crowd,
    "One producer": lambda site: produce(site, 1),
    "A consumer that is 500 KB behind": catch_up,
}


def run_cases(variant: str, site: Site) -> None:
    for name, case in CASES.items():
        print(f"{name}, {variant}: {case(site)}")


def write_beside_forbidden_topics(work: Path, port: int) -> None:
    with ExitStack() as stack:
        site = Site(stack, work, port, "rtt=600 forbidden=150 brokers=6", "")
        with ExitStack() as clients:
            writer = Client(clients, "kafka-go", work / "kafka-go.log", f"127.0.0.1:{port}")
            for number in range(10):
                writer.send(f"produce plant.up 0 default-{number}")
            wait_until(lambda: "during a long Metadata response" not in site.log.read_text(), "the warning")
        writer = Client(stack, "kafka-go-one-topic", work / "kafka-go.log", f"127.0.0.1:{port}")
        values = {f"remedy-{number}" for number in range(10)}
        for value in values:
            writer.send(f"produce plant.up 0 {value}")
        wait_until(lambda: len(writer.acked) + len(writer.failed) < len(values), "the records")
        assert writer.acked == values, writer.failed
        print("kafka-go gets a warning with its defaults, and stores its records with MetadataTopics.")


def upload_to_each_leader(work: Path, port: int) -> None:
    with ExitStack() as stack:
        site = Site(stack, work, port, "loss=0", "")
        producer, start = Producer(site.settings), time.monotonic()
        for number in range(2_100):
            producer.produce("plant.up", f"{number:01000}", partition=number % 3)
        assert not producer.flush(PATIENCE)
        seconds = time.monotonic() - start
        assert site.stored() == (2_100, 0), site.stored()
        print(f"700 KB for each of three leaders are stored once, in {seconds:.0f} s.")


def fetch_large_batches(work: Path, port: int) -> None:
    """A Fetch behind another client's large batch is reset, which must not starve its consumer."""
    with ExitStack() as stack:
        site, start = Site(stack, work, port, "kb=50", ""), time.monotonic()

        def consume(group: str) -> list[float]:
            """Returns the times of its batches."""
            consumer, times = Consumer(site.settings | {"group.id": f"plant.{group}"}), []
            consumer.assign([TopicPartition("plant.down", 0, 0)])
            while time.monotonic() - start < DURATION:
                if (record := consumer.poll(0.1)) is not None and not record.error():
                    assert record.offset() == len(times), f"Batch {len(times)} is missing."
                    times.append(time.monotonic())
            consumer.close()
            return times

        with ThreadPoolExecutor(3) as pool:
            arrivals = list(pool.map(consume, "abc"))
        counts = [len(times) for times in arrivals]
        wait = max(later - earlier for times in arrivals for earlier, later in pairwise([start, *times, start + DURATION]))
        print(f"Three consumers of 50 KB batches get {counts}, and wait for up to {wait:.0f} s.")
        assert 2 * len(counts) * min(counts) >= sum(counts) > 0, "A consumer has less than half its share."


def rebalance_three_groups(work: Path, port: int) -> None:
    """Follows the manual's rule: `connections` exceeds the members of all groups together."""
    with ExitStack() as stack:
        site = Site(stack, work, port, "loss=0", "connections = 7")
        groups = [[Consumer(site.settings | {"group.id": f"plant.{name}"}) for _ in range(2)] for name in "abc"]
        members, start = [member for group in groups for member in group], time.monotonic()
        for member in members:
            member.subscribe(["plant.up"])
        while any(sorted(len(member.assignment()) for member in group) != [1, 2] for group in groups):
            assert time.monotonic() - start < 30, "The groups do not settle."
            for member in members:
                member.poll(0.02)
        print(f"Three groups of two settle in {time.monotonic() - start:.0f} s with 7 connections.")
        assert "raise" not in site.log.read_text(), site.log.read_text()
        with ThreadPoolExecutor(len(members)) as pool:
            list(pool.map(lambda member: member.close(), members))


def main(directory: str) -> None:
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    port = int(script("ports", PORTS * (len(SITES) + 4)))
    with ExitStack() as stack, ThreadPoolExecutor() as pool:
        sites = [Site(stack, Path(directory), port + PORTS * index, *site) for index, site in enumerate(SITES.values())]
        kafka_go = pool.submit(write_beside_forbidden_topics, Path(directory), port + PORTS * len(SITES))
        large_batches = pool.submit(fetch_large_batches, Path(directory), port + PORTS * (len(SITES) + 3))
        list(pool.map(run_cases, SITES, sites))
        kafka_go.result()
        large_batches.result()
    # These have time limits, so they run by themselves.
    upload_to_each_leader(Path(directory), port + PORTS * (len(SITES) + 1))
    rebalance_three_groups(Path(directory), port + PORTS * (len(SITES) + 2))


main(*sys.argv[1:])
