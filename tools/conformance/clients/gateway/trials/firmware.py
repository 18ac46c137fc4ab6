"""Runs Java and librdkafka through the gateway's firmware in QEMU, to three brokers with TLS and SCRAM, and then in plaintext.

Arguments: WORK_DIR
"""

import random
import shutil
import signal
import socket
import struct
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

from aiokafka.record.default_records import DefaultRecordBatchBuilder
from cluster import Cluster
from confluent_kafka import Producer
from device import Device, secure_settings, tls_listener
from processes import PATIENCE, Client, wait_until
from workload import Workload, require_commits, require_progress

CONNECTIONS, SOCKETS = 4, 32
LEADERS = [1, 2, 1, 2]
NAMES = ["plant.*", "java-4.4", "librdkafka"]
ALLOWED = f"topics = {NAMES}\nids = {NAMES}\n"


@contextmanager
def step(name: str) -> Iterator[ExitStack]:
    start = time.monotonic()
    with ExitStack() as stack:
        yield stack
    print(f"{time.strftime('%T')} {name}: {time.monotonic() - start:.1f} s")


def frame(api_key: int, version: int, body: bytes = b"") -> bytes:
    return struct.pack("!ihhih", 10 + len(body), api_key, version, 7, -1) + body


def produce_without_acks(topic: str, value: str) -> bytes:
    builder = DefaultRecordBatchBuilder(2, 0, False, -1, -1, -1, 1 << 20)
    builder.append(0, None, None, value.encode(), [])
    batch = bytes(builder.build())
    return frame(0, 3, struct.pack(f"!hhiih{len(topic)}siii", -1, 0, 1_000, 1, len(topic), topic.encode(), 1, 0, len(batch)) + batch)


API_VERSIONS = frame(18, 0)


class Trial:
    def __init__(self, work: Path, cluster: Cluster, device: Device) -> None:
        self.work, self.cluster, self.device = work, cluster, device

    def client(self, stack: ExitStack, program: str) -> Client:
        return Client(stack, program, self.work / f"{program}.log", self.device.address)

    def connect(self, stack: ExitStack, request: bytes = b"", port: int = 0) -> socket.socket:
        connection = stack.enter_context(socket.create_connection(("127.0.0.1", self.device.port + port), PATIENCE))
        connection.sendall(request)
        return connection

    def require_one_warning(self, text: str) -> None:
        """Fails unless several clients in a row are turned away with this one line in the log."""
        earlier = len(self.device.warnings())
        for _ in range(3):
            with ExitStack() as stack, suppress(ConnectionResetError):
                assert not self.connect(stack, API_VERSIONS).recv(1), f"A client is served although {text}."
        self.device.wait_for_warning(text, earlier)
        lines = self.device.warnings()[earlier:]
        assert len(lines) == 1, lines
        print(f"The log says: {lines[0]}")

    def recovers_from_faults(self) -> None:
        """Removes one fault after the other, while the firmware keeps running."""
        self.require_one_warning("the time is not set")
        (self.work / "clock_offset").write_text("0")
        self.device.wait_for_time()
        self.require_one_warning("the certificate is not from a trusted CA")
        for broker in (3, 2, 1):
            self.cluster.stop(broker)
        self.require_one_warning("it refuses the connection")
        shutil.copy(self.work / "trusted.store", self.work / "broker.store")
        for broker in (1, 2, 3):
            self.cluster.restart(broker)
        self.require_one_warning("the broker refuses the gateway's user name or password")
        with step("A record passes once the faults are gone") as stack:
            client = self.client(stack, "librdkafka")
            client.send("produce plant.first 0 hello")
            self.cluster.set_password("gateway", "right")
            client.wait_until(lambda: not client.acked, "the first record")
        assert self.cluster.read("plant.first", 1) == [["hello"]]

    def passes_a_large_record(self, topic: str) -> None:
        value = random.Random(1).randbytes(450_000).hex()
        with step("Java writes and reads a record of 900 KB") as stack:
            client = self.client(stack, "java-4.4")
            client.send(f"produce {topic} 0 {value}")
            client.wait_until(lambda: not client.acked, "the large record")
            client.send(f"subscribe {topic} {topic}")
            client.wait_until(lambda: not client.read, "the large record")
            assert client.read == {value}, "Another value was read."
        assert self.cluster.read(topic, 1) == [[value]], "Another value is stored."

    def measures_an_upload(self) -> None:
        """Prints the rate of the second of two large records, which finds its connection open."""
        value = random.Random(1).randbytes(450_000)
        for path, address in (("the gateway", self.device.address), ("a direct connection in plaintext", self.cluster.addresses[0])):
            producer, errors = Producer({"bootstrap.servers": address, "linger.ms": 0, "log_level": 0}), []
            for _ in range(2):
                start = time.monotonic()
                producer.produce("plant.rate", value, on_delivery=lambda error, _, errors=errors: errors.append(error))
                producer.flush(PATIENCE)
            assert errors == [None, None], errors
            print(f"librdkafka uploads {len(value) / 1e3 / (time.monotonic() - start):,.0f} KB/s through {path}.")

    def stores_records_with_acks_0(self) -> None:
        values = [str(number) for number in range(3_000)]
        with step("3,000 requests with acks 0 are all stored"):
            producer = Producer({"bootstrap.servers": self.device.address, "acks": 0, "batch.num.messages": 1, "log_level": 0})
            for value in values:
                producer.produce("plant.unacked", value, partition=0)
            assert producer.flush(PATIENCE) == 0
            # The connection is closed while most records are still on their way.
            del producer
            wait_until(lambda: len(values) - len(self.cluster.read("plant.unacked", 1)[0]), "the missing records")
        assert self.cluster.read("plant.unacked", 1) == [values]

    def stores_records_before_a_partial_request(self, topic: str) -> None:
        """The gateway closes its sending side below TLS, and the broker has to read all before that end."""
        values = [f"{number:0500}" for number in range(20)]
        with step("Records with acks 0 outlast a partial request") as stack:
            requests = b"".join(produce_without_acks(topic, value) for value in values)
            # The brokers have the ids 1 to 3, and the port of each is one further.
            port = self.cluster.leader(topic, 0) + 1
            connection = self.connect(stack, requests + produce_without_acks(topic, "x" * 9_000)[:5_000], port)
            connection.shutdown(socket.SHUT_WR)
            # Without the broker's end, the gateway would wait for 90 s.
            connection.settimeout(60)
            assert not connection.recv(1)
        assert self.cluster.read(topic, 1) == [values]

    def names_an_outdated_client(self) -> None:
        """Kafka 4 closes the connection at Produce 2. The requests behind that one can turn the close into a reset."""
        with step("The log names a client that sends Produce 2") as stack:
            earlier = len(self.device.warnings())
            outdated = frame(0, 2, struct.pack("!hiih11siii", 1, 1_000, 1, 11, b"plant.first", 1, 0, 0))
            requests = outdated + produce_without_acks("plant.first", "behind") * 3
            with suppress(ConnectionResetError):
                assert not self.connect(stack, requests).recv(1), "The request has got a response."
            self.device.wait_for_warning("client 10.0.2.2: the broker has closed the connection", earlier)
            assert self.connect(stack, API_VERSIONS).recv(1)

    def serves_a_group_through_a_reset(self, program: str) -> None:
        with step(f"{program} produces and consumes in a group through a reset") as stack:
            workloads = [Workload(stack, self.work, program, self.device.address)]
            require_progress("start", workloads)
            require_commits(self.cluster, workloads)
            self.device.reset()
            require_progress("reset", workloads)
            require_commits(self.cluster, workloads)
            workloads[0].stop()
            workloads[0].check_records(self.cluster)

    def refuses_a_forbidden_topic(self) -> None:
        with step("A forbidden topic is refused") as stack:
            for program, error in (("java-4.4", "TopicAuthorizationException"), ("librdkafka", "TOPIC_AUTHORIZATION_FAILED")):
                client = self.client(stack, program)
                client.send("produce payroll 0 forged")
                wait_until(lambda client=client: not client.failed, "the refusal")
                assert error in client.failed[0], client.failed
            # A client can also skip the metadata.
            produce = frame(0, 3, struct.pack("!hhiih7siii", -1, 1, 1_000, 1, 7, b"payroll", 1, 0, 0))
            assert not self.connect(stack, produce).recv(1), "The request has got a response."
            self.device.wait_for_warning("Produce v3 request: the filter forbids one of its topics")
        assert self.cluster.read("payroll", 1) == [[]]

    def refuses_a_forbidden_group(self) -> None:
        with step("A forbidden group is refused") as stack:
            for program, error in (("java-4.4", "GroupAuthorizationException"), ("librdkafka", "GROUP_AUTHORIZATION_FAILED")):
                client = self.client(stack, program)
                client.send("subscribe payroll plant.first")
                client.wait_for_error(error)

    def blames_no_broker_for_a_client_that_leaves(self) -> None:
        with step("A client leaves during the handshake") as stack:
            earlier = len(self.device.warnings())
            self.connect(stack).close()
            assert self.connect(stack, API_VERSIONS).recv(1)
            assert not self.device.warnings()[earlier:], self.device.warnings()

    def makes_room(self) -> None:
        with step("Clients that send nothing make room") as stack:
            for _ in range(SOCKETS):
                self.connect(stack)
            assert self.connect(stack, API_VERSIONS).recv(1)
        with step("A client waits until others with half a frame have stalled") as stack:
            earlier = len(self.device.warnings())
            produce = frame(0, 3, struct.pack("!hhiih11siii2000x", -1, 1, 1_000, 1, 11, b"plant.first", 1, 0, 2_000))
            for _ in range(2 * CONNECTIONS):
                assert self.connect(stack, API_VERSIONS + produce[:1_000]).recv(1)
            self.device.wait_for_warning("client 10.0.2.2: the client has stalled", earlier)

    def serves_a_burst(self) -> None:
        """The handshakes of all connections together take longer than the timeout of one."""
        self.device.wait_for_time()
        with ExitStack() as stack:
            connections = [self.connect(stack, API_VERSIONS, port) for port in range(6)]
            responses = [connection.recv(1) for connection in connections]
            assert all(responses) and not self.device.warnings(), self.device.warnings()


def main(directory: str) -> None:
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    work, issue = Path(directory), Path("tools/scripts/issue-certificate").resolve()
    for arguments in ("ca P-256", "trusted P-256 ca IP:127.0.0.1", "other P-256", "broker P-256 other IP:127.0.0.1"):
        subprocess.check_call([issue, *arguments.split()], cwd=work)
    with ExitStack() as stack:
        # The short sessions make the gateway renew its logins.
        cluster = Cluster(stack, work, *tls_listener(work), "connections.max.reauth.ms=60000")
        cluster.create(["plant.first", "plant.large", "plant.plain", "plant.rate", "plant.unacked", "plant.partial", "payroll"], 1, 1)
        cluster.create_on(["java-4.4", "librdkafka"], LEADERS)
        cluster.set_password("gateway", "wrong")

        secure = ALLOWED + secure_settings(stack, work, cluster.sasl_addresses[0])
        with step("With TLS and SCRAM") as power:
            trial = Trial(work, cluster, Device(power, work, "tls", cluster.gateway_port, secure))
            trial.recovers_from_faults()
            trial.blames_no_broker_for_a_client_that_leaves()
            trial.passes_a_large_record("plant.large")
            trial.measures_an_upload()
            trial.stores_records_with_acks_0()
            trial.stores_records_before_a_partial_request("plant.partial")
            trial.serves_a_group_through_a_reset("java-4.4")
            trial.serves_a_group_through_a_reset("librdkafka")
            trial.refuses_a_forbidden_topic()
            trial.refuses_a_forbidden_group()
            trial.names_an_outdated_client()
            trial.makes_room()
            trial.device.check_stack(20_000)

        with step("Handshakes for all ports at once, with 16 million instructions a second") as power:
            Trial(work, cluster, Device(power, work, "slow", cluster.gateway_port + 20, secure, "-icount", "shift=6")).serves_a_burst()

        with step("In plaintext") as power:
            # These settings have only the required keys.
            settings = f'{ALLOWED}brokers = "{cluster.addresses[0]}"'
            trial = Trial(work, cluster, Device(power, work, "plain", cluster.gateway_port + 40, settings))
            trial.passes_a_large_record("plant.plain")
            trial.measures_an_upload()
            trial.refuses_a_forbidden_topic()
            trial.names_an_outdated_client()
            trial.device.check_stack(11_000)


main(*sys.argv[1:])
