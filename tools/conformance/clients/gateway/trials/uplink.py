"""Runs stock producers over a slow, distant or broken link, through the gateway and beside it on a direct connection.

Arguments: WORK_DIR
"""

import os
import signal
import socket
import statistics
import struct
import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from typing import NamedTuple

from cluster import BROKER_PORTS, GATEWAY_PORTS, Cluster, script
from confluent_kafka import KafkaError, Message, Producer
from link import HOST, Link, spawn
from processes import PATIENCE, Client, Gateway, wait_until

LEADER = 2
LOGIN = {"security.protocol": "SASL_PLAINTEXT", "sasl.username": "alice", "sasl.password": "alice-secret"}
# The manual's settings for a slow link.
FOR_10_KB_A_SECOND = {"socket.send.buffer.bytes": 16_384, "batch.size": 20_000}


class Sent(NamedTuple):
    """The number of records that a producer has sent without an error, and a figure to print."""

    count: int
    figure: str


class Librdkafka:
    """A producer with default settings, whose values are their numbers."""

    def __init__(self, address: str, topic: str, settings: dict[str, object] | None = None) -> None:
        self._producer = Producer({"bootstrap.servers": address, "log_level": 0} | (settings or {}))
        self._topic, self.count = topic, 0
        self._errors: list[KafkaError] = []
        self.delays: list[float] = []

    def send(self, count: int, size: int = 1, interval: float = 0) -> None:
        start = time.monotonic()
        for number in range(count):
            while (wait := start + number * interval - time.monotonic()) > 0:
                self._producer.poll(wait)
            self._producer.produce(self._topic, str(self.count).ljust(size), on_delivery=self._report)
            self.count += 1

    def _report(self, error: KafkaError | None, record: Message) -> None:
        if error:
            self._errors.append(error)
        else:
            self.delays.append(record.latency())

    def flush(self) -> None:
        # After 300 s, librdkafka reports each record as failed.
        assert self._producer.flush(330) == 0 and not self._errors, f"{self._topic}: {self._errors[:3]}"


def connected(address: str, topic: str, settings: dict[str, object] | None) -> Librdkafka:
    producer = Librdkafka(address, topic, settings)
    producer.send(1)
    producer.flush()
    return producer


def backlog(address: str, topic: str, size: int = 1_000, settings: dict[str, object] | None = None) -> Sent:
    producer, start = connected(address, topic, settings), time.monotonic()
    producer.send(9_000, size)
    producer.flush()
    return Sent(producer.count, f"{9_000 * size / 1e3 / (time.monotonic() - start):,.0f} KB/s")


def steady(address: str, topic: str) -> Sent:
    # A producer that falls behind fails with this timeout.
    producer = Librdkafka(address, topic, {"message.timeout.ms": 5_000})
    producer.send(2_000, interval=0.02)
    producer.flush()
    return Sent(producer.count, f"the last 500 take a median of {statistics.median(producer.delays[-500:]):.2f} s")


def without_acks(address: str, topic: str, mechanism: str | None = None) -> Sent:
    login = LOGIN | {"sasl.mechanism": mechanism} if mechanism else {}
    producer, start = Librdkafka(address, topic, login | {"acks": 0}), time.monotonic()
    producer.send(100, interval=0.1)
    producer.flush()
    return Sent(producer.count, f"{time.monotonic() - start:.0f} s")


def fetch(stack: ExitStack, address: str, max_bytes: int) -> socket.socket:
    """Returns a connection to the leader, on which a Fetch for the records of an earlier case has been sent."""
    host, port = address.split(":")
    leader = int(port) + (2 * (LEADER - 1) if host == HOST else 1 + LEADER)
    connection = stack.enter_context(socket.create_connection((host, leader), PATIENCE))
    request = struct.pack("!hhihiiiibih11siiqi", 1, 4, 0, -1, -1, 0, 1, max_bytes, 0, 1, 11, b"slow-direct", 1, 0, 0, max_bytes)
    connection.sendall(struct.pack("!i", len(request)) + request)
    return connection


class Trial:
    def __init__(self, stack: ExitStack, work: Path) -> None:
        self.work = work
        os.environ |= {"PLAINTEXT_HOST": HOST, "SASL_HOST": HOST}
        port = int(script("ports", 2 * GATEWAY_PORTS + BROKER_PORTS))
        self.ports = [port, port + GATEWAY_PORTS + BROKER_PORTS]
        # Each broker has a port without a login, followed by one with a login.
        self.links = [Link(port + GATEWAY_PORTS + offset) for offset in range(6)]
        self.cluster = Cluster(stack, work, port=port)

    def shape(self, round_trip: float = 0, rate: int | None = None) -> None:
        for link in self.links:
            link.open(round_trip, rate)

    def compare(self, case: str, produce: Callable[[str, str], Sent], prepare: Callable[[], object],
                has_login: bool = False, at_a_time: int = 3) -> None:
        """Calls `produce` with the address and the topic of each way, and checks that all records are stored once."""
        bootstrap = self.links[has_login].address
        with ExitStack() as stack, ThreadPoolExecutor(at_a_time) as pool:
            ways = {f"{case}-direct": bootstrap}
            for port, size in zip(self.ports, ["65536", "2048"]):
                gateway = Gateway(stack, self.work / f"gateway-{case}-{size}.log", [bootstrap], port, "--buffer", size)
                ways[f"{case}-buffer-{size}"] = gateway.address
            self.cluster.create_on(list(ways), [LEADER])
            prepare()
            results = list(pool.map(produce, ways.values(), ways))
            self.shape()
            for topic, sent in zip(ways, results):
                self.check(topic, sent)

    def check(self, topic: str, sent: Sent) -> None:
        def stored() -> list[int]:
            return [int(value) for value in self.cluster.read(topic, 1)[0]]

        wait_until(lambda: max(0, sent.count - len(stored())), f"the missing records of {topic}")
        values = stored()
        print(f"{topic + ':':<38} {sent.count} records are stored as {len(values)}; {sent.figure}")
        # The slow link is at the limit of a direct connection, whose requests then time out in the client's own socket.
        if topic == "slow-direct":
            values = sorted(set(values))
        assert values == list(range(sent.count)), f"The records of {topic} are not stored once and in order."

    def refusing_leader(self, mechanism: str | None) -> None:
        leader = self.links[2 * (LEADER - 1) + bool(mechanism)]
        produce = partial(without_acks, mechanism=mechanism)
        self.compare(f"refusal-{mechanism or 'no-login'}", produce, lambda: leader.refuse_for(15), bool(mechanism))

    def crashing_leader(self) -> None:
        """The cluster lists a dead leader for some seconds, and then its port is vacant until it restarts."""

        def crash() -> None:
            link = self.links[2 * (LEADER - 1)]
            link.refuse()
            self.cluster.stop(LEADER, signal.SIGKILL)
            time.sleep(15)
            self.cluster.restart(LEADER)
            # A restarted broker accepts connections a moment before it leads, and drops records with acks 0 until then.
            time.sleep(5)
            link.open()

        self.compare("crash", without_acks, lambda: (spawn(crash), time.sleep(1)))

    def idle(self, address: str, topic: str) -> Sent:
        """Has kafka-go write with acks 0 before and after the gateway's idle timeout, while two responses stay unread."""
        with ExitStack() as stack:
            client = Client(stack, "kafka-go-acks-0", self.work / f"{topic}.log", address)
            client.send(f"produce {topic} 0 0")
            client.wait_until(lambda: not client.acked, "the first record")
            # The first fits into the queues of the sockets, so its connection becomes idle.
            unread = {size: fetch(stack, address, size) for size in (300_000, 8_000_000)}
            time.sleep(125)
            for size, connection in unread.items():
                stream = connection.makefile("rb")
                announced = int.from_bytes(stream.read(4), "big")
                assert len(stream.read(announced)) == announced >= size, f"{topic}: a response of {size} bytes is cut off."
            client.send(f"produce {topic} 0 1")
            client.wait_until(lambda: "1" not in client.acked, "the second record")
        return Sent(2, "they were 125 s apart")


def main(work: str) -> None:
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with ExitStack() as stack:
        trial = Trial(stack, Path(work))
        trial.compare("slow", backlog, lambda: trial.shape(0.1, 80_000))
        trial.compare("slower", partial(backlog, size=100, settings=FOR_10_KB_A_SECOND), lambda: trial.shape(0.1, 10_000))
        # The processor limits these, so they take turns.
        trial.compare("distant", partial(backlog, size=10_000), lambda: trial.shape(0.1), at_a_time=1)
        trial.compare("steady", steady, lambda: trial.shape(0.2))
        for mechanism in (None, "PLAIN", "SCRAM-SHA-256"):
            trial.refusing_leader(mechanism)
        trial.crashing_leader()
        trial.compare("idle", trial.idle, trial.shape)


main(*sys.argv[1:])
