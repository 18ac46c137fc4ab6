"""Counts the connections that each client needs for three brokers, as a producer and as a consumer in a group.

Arguments: WORK_DIR

"Busy" is the most connections that are not idle at the same time in the steady state. "Peak" is the most that are open at the
same time from the start. A forwarder counts them, because samples of the kernel's sockets would miss short connections.
"""

import signal
import socket
import sys
import threading
import time
from contextlib import ExitStack, suppress
from dataclasses import dataclass
from pathlib import Path

from cluster import Cluster
from processes import Client
from workload import PARTITIONS

CLIENTS = ["java-3.9", "java-4.4", "librdkafka", "franz-go", "aiokafka", "kafka-go", "kafkajs"]
IDLE_SECONDS, STEADY_SECONDS = 6, 20
HOST = "127.0.0.1"
PRODUCE, FETCH = 0, 1


@dataclass(eq=False)
class Connection:
    last_frame: float
    requests: int = 0
    responses: int = 0


class Forwarder:
    """One port for each broker and another one for the bootstrap, as a gateway has. They are closed when `stack` closes."""

    def __init__(self, stack: ExitStack, cluster: Cluster, *, is_counting: bool) -> None:
        self.is_counting, self.peak = is_counting, 0
        self._open: set[Connection] = set()
        self._requests: set[tuple[int, int]] = set()
        brokers = [int(address.split(":")[1]) for address in cluster.addresses]
        ports = [self._listen(stack, broker) for broker in brokers]
        self._endpoints = [[HOST.encode() + port.to_bytes(4, "big") for port in pair] for pair in zip(brokers, ports)]
        self.address = f"{HOST}:{self._listen(stack, brokers[0])}"

    def busy(self) -> int:
        limit = time.monotonic() - IDLE_SECONDS
        return sum(each.requests > each.responses or each.last_frame > limit for each in self._open.copy())

    def brokers_with(self, api_key: int) -> int:
        """Returns the number of brokers that have received such a request on a counted connection."""
        return sum(key == api_key for _, key in self._requests.copy())

    def _listen(self, stack: ExitStack, broker: int) -> int:
        def accept() -> None:
            with suppress(OSError):
                while True:
                    threading.Thread(target=self._forward, args=(listener.accept()[0], broker), daemon=True).start()

        listener = stack.enter_context(socket.create_server((HOST, 0)))
        stack.callback(listener.shutdown, socket.SHUT_RDWR)
        threading.Thread(target=accept, daemon=True).start()
        return listener.getsockname()[1]

    def _forward(self, client: socket.socket, broker: int) -> None:
        def copy(source: socket.socket, sink: socket.socket) -> None:
            with suppress(OSError), source.makefile("rb") as stream:
                sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                while size := stream.read(4):
                    frame = stream.read(int.from_bytes(size, "big"))
                    connection.last_frame = time.monotonic()
                    if is_counted and source is client:
                        connection.requests += 1
                        self._requests.add((broker, int.from_bytes(frame[:2], "big")))
                    elif is_counted:
                        connection.responses += 1
                        # Every response that names a broker has its port directly after its host.
                        for advertised, own in self._endpoints:
                            frame = frame.replace(advertised, own)
                    sink.sendall(size + frame)
            self._open.discard(connection)
            with suppress(OSError):
                sink.shutdown(socket.SHUT_RDWR)

        connection, is_counted = Connection(time.monotonic()), self.is_counting
        if is_counted:
            self._open.add(connection)
            self.peak = max(self.peak, len(self._open))
        with client, socket.create_connection((HOST, broker)) as server:
            threading.Thread(target=copy, args=(server, client), daemon=True).start()
            copy(client, server)


def measure(stack: ExitStack, work: Path, cluster: Cluster, name: str) -> str:
    """Returns the table's row for a client. The topic and the group have the client's name."""
    writes, reads = Forwarder(stack, cluster, is_counting=True), Forwarder(stack, cluster, is_counting=False)
    producer = Client(stack, name, work / f"{name}-producer.log", writes.address)
    consumer = Client(stack, name, work / f"{name}-consumer.log", reads.address)
    # The consumer's program also has a producer. That one learns the brokers' real ports now, and so bypasses the forwarder.
    consumer.send(f"produce {name} 0 first")
    consumer.wait_until(lambda: not consumer.acked, "the first record")
    reads.is_counting = True
    consumer.send(f"subscribe {name} {name}")
    consumer.wait_until(lambda: not consumer.read, "the first fetch")

    sent, busy = set[str](), list[tuple[int, int]]()
    # The connections that a client only needs for its start become idle before the steady state begins.
    steady = time.monotonic() + 2 * IDLE_SECONDS
    while time.monotonic() < steady + STEADY_SECONDS:
        for partition in range(PARTITIONS):
            producer.send(f"produce {name} {partition} {len(sent)}")
            sent.add(str(len(sent)))
        time.sleep(0.25)
        if time.monotonic() > steady:
            busy.append((writes.busy(), reads.busy()))

    producer.wait_until(lambda: sent - producer.acked, "the acknowledgements")
    consumer.wait_until(lambda: sent - consumer.read, "the last records")
    assert writes.brokers_with(PRODUCE) == reads.brokers_with(FETCH) == 3, f"{name} has not used all brokers."
    assert not reads.brokers_with(PRODUCE), f"A producer's connection was counted for the consumer of {name}."
    writing, reading = map(max, zip(*busy))
    return f"| {name} | {writing} | {writes.peak} | {reading} | {reads.peak} |"


def main(work: str) -> None:
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with ExitStack() as stack:
        cluster = Cluster(stack, Path(work))
        cluster.create(CLIENTS, PARTITIONS, 1)
        print("| Client | Producer, busy | Producer, peak | Consumer, busy | Consumer, peak |\n|---|---:|---:|---:|---:|")
        for name in CLIENTS:
            # Reading waits for the leaders, so that the client does not open connections for retries.
            cluster.read(name, PARTITIONS)
            with ExitStack() as clients:
                print(measure(clients, Path(work), cluster, name))


main(*sys.argv[1:])
