"""Runs clients through a gateway that allows only the topics and ids that begin with "plant.", beside 200 forbidden topics.

Arguments: WORK_DIR
"""

import asyncio
import re
import signal
import sys
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from pathlib import Path

from aiokafka import AIOKafkaProducer
from cluster import Cluster
from confluent_kafka import ConsumerGroupTopicPartitions
from confluent_kafka.admin import AdminClient
from processes import PATIENCE, Client, Gateway, wait_until

CLIENTS = ["aiokafka", "kafkajs", "kafka-go", "librdkafka", "java-4.4"]
WITHOUT_PATTERNS = ["kafka-go"]
FORBIDDEN = [f"secret.{number}" for number in range(200)]
PARTITIONS = 3
GROUP_ERROR = "group.?authorization.?failed|GroupAuthorizationException"
TRANSACTION_ERROR = "transactional.?id.?authorization"
SMALL_BUFFER = ["--buffer", "2048"]


class Trial:
    def __init__(self, stack: ExitStack, work: Path) -> None:
        self.work = work
        self.cluster = Cluster(stack, work)
        self.cluster.create(FORBIDDEN, 1, 1)
        self.cluster.write_names(FORBIDDEN)
        self.allowed: set[str] = set()

    def allow(self, topics: list[str]) -> None:
        self.cluster.create(topics, PARTITIONS, 1)
        self.cluster.write_names(topics)
        self.allowed.update(topics)

    @contextmanager
    def gateway(self, case: str, *options: str) -> Iterator[Gateway]:
        with ExitStack() as stack:
            log, port = self.work / f"gateway-{case}.log", self.cluster.gateway_port
            yield Gateway(stack, log, self.cluster.addresses, port, "--topics", "plant.", *options)

    def clients(self, case: str, options: list[str], has_placeholders: bool) -> None:
        with self.gateway(case, *options) as gateway, ThreadPoolExecutor(len(CLIENTS)) as pool:
            runs = {name: pool.submit(self.client, case, name, gateway.address) for name in CLIENTS}
            placeholders = {name: run.result() for name, run in runs.items()}
            gateway.check()
        # Some clients hide internal topics, but kafkajs lists them.
        assert placeholders["kafkajs"] if has_placeholders else not any(placeholders.values()), placeholders
        assert self.cluster.read(FORBIDDEN[0], 1) == [[FORBIDDEN[0]]], "A record has reached a forbidden topic."
        print(f"{case}: all clients work with {len(self.allowed)} allowed topics, and list these placeholders: {placeholders}")

    def client(self, case: str, name: str, address: str) -> int:
        """Takes one client through all its steps, and returns the number of placeholders in its list of topics."""
        topic, run = f"plant.{name}", f"{case}-{name}"
        with ExitStack() as stack:
            client = Client(stack, name, self.work / f"{run}.log", address)
            listed = client.ask("list").split()
            named = [entry for entry in listed if not re.fullmatch("-+", entry)]
            assert sorted(named) == sorted(self.allowed), f"{run} is wrong about {set(named) ^ self.allowed}"

            client.send(f"subscribe plant.{run} {topic}")
            values = [f"{run}-{number}" for number in range(2 * PARTITIONS)]
            for number, value in enumerate(values):
                client.send(f"produce {topic} {number % PARTITIONS} {value}")
            client.wait_until(lambda: set(values) - (client.acked & client.read), "the records")

            client.send(f"produce {FORBIDDEN[0]} 0 intruder")
            wait_until(lambda: not client.failed, f"an error of {run} for a forbidden topic")
            # kafka-go looks a topic up in its list of all topics, which has no forbidden ones.
            cause = "unknown topic" if name == "kafka-go" else "authoriz"
            assert re.match(f"intruder .*{cause}", client.failed[0], re.IGNORECASE), f"{run} reports {client.failed}"

        if name not in WITHOUT_PATTERNS:
            with ExitStack() as stack:
                client = Client(stack, name, self.work / f"{run}-pattern.log", address)
                client.send(f"match plant.{run}-pattern .*")
                # Each topic has a record with its name.
                client.wait_until(lambda: (self.allowed | set(values)) - client.read, "the records of all allowed topics")
                assert not client.read & set(FORBIDDEN), f"{run} has read forbidden records."
        return len(listed) - len(named)

    def admin(self, gateway: Gateway) -> None:
        with ExitStack() as stack:
            admin = Client(stack, "admin", self.work / "admin.log", gateway.address)
            for command, expected in [
                ("describe plant.admin", f"{PARTITIONS} partitions, cleanup.policy=delete"),
                ("delete-records plant.admin", "1"),
                (f"describe {FORBIDDEN[0]}", "TopicAuthorizationException"),
                (f"delete-records {FORBIDDEN[0]}", "TopicAuthorizationException"),
            ]:
                reply = admin.ask(command)
                assert reply == expected, f'"{command}" has the result "{reply}"'
                print(f"Java's Admin, {command}: {reply}")
            gateway.check()
            # The gateway closes the connection for these requests, so the Admin tries again until it times out.
            for command in (f"configs TOPIC {FORBIDDEN[0]}", "configs BROKER 1"):
                earlier = len(gateway.lines())
                reply = admin.ask(command)
                assert reply == "TimeoutException", f'"{command}" has the result "{reply}"'
                refusals = [line for line in gateway.lines()[earlier:] if re.search("DescribeConfigs .* request:", line)]
                assert refusals, f'The gateway has not refused "{command}".'
                print(f"Java's Admin, {command}: {refusals[-1]}")
        assert self.cluster.read("plant.admin", 1) == [[]], "The allowed record has not been deleted."
        assert self.cluster.read(FORBIDDEN[0], 1) == [[FORBIDDEN[0]]], "The forbidden record has been deleted."

    def acks_0(self, address: str) -> None:
        values = [str(number) for number in range(20)]

        async def send_and_close() -> None:
            async with AIOKafkaProducer(bootstrap_servers=address, acks=0) as producer:
                for value in values:
                    await producer.send_and_wait("plant.acks-0", value.encode(), partition=0)

        asyncio.run(asyncio.wait_for(send_and_close(), PATIENCE))
        wait_until(lambda: set(values) - set(self.cluster.read("plant.acks-0", 1)[0]), "the records with acks 0")
        print("All 20 records with acks 0 are stored.")

    def broker_pattern(self, address: str) -> None:
        """The broker matches a pattern, and so assigns a forbidden topic beside an allowed one."""
        for name in ("librdkafka", "java-4.4"):
            with ExitStack() as stack:
                client = Client(stack, name, self.work / f"{name}-848.log", address)
                client.send(f"broker-match plant.{client.name} (plant.admin|{FORBIDDEN[0]})")
                client.wait_until(lambda client=client: client.read ^ {"plant.admin"}, "the allowed record")
        print("With KIP-848, librdkafka and Java read the allowed topic of a pattern that also matches a forbidden one.")

    def forbidden_group(self, address: str) -> None:
        classic = [(name, "subscribe") for name in [*CLIENTS, "franz-go", "java-3.9"]]
        for name, command in [*classic, ("librdkafka", "broker-match"), ("java-4.4", "broker-match")]:
            with ExitStack() as stack:
                client = Client(stack, name, self.work / f"{name}-{command}-forbidden.log", address)
                client.send(f"{command} payroll plant.admin")
                # kafkajs logs the cause, and reports only its effect, as it does with a broker's own refusal.
                client.wait_for_error("Failed to find group coordinator" if name == "kafkajs" else GROUP_ERROR)
                assert name != "kafkajs" or "Group authorization failed" in client.log.read_text()
        print("All clients report a forbidden group.")

    def forbidden_transaction(self, address: str) -> None:
        """Clients try to fence a producer that has an open transaction on a forbidden topic."""
        with ExitStack() as outer:
            owner = Client(outer, "librdkafka", self.work / "owner.log", self.cluster.addresses[0], "payroll")
            owner.ask("begin")
            owner.send(f"produce {FORBIDDEN[1]} 0 salary")
            owner.wait_until(lambda: not owner.acked, "the record")
            for name in ("java-4.4", "java-3.9", "librdkafka", "aiokafka", "franz-go"):
                with ExitStack() as stack:
                    client = Client(stack, name, self.work / f"{name}-fence.log", address, "payroll")
                    client.send("begin")
                    client.wait_for_error(TRANSACTION_ERROR)
            owner.ask("commit")
        wait_until(lambda: "salary" not in self.cluster.read(FORBIDDEN[1], 1)[0], "the committed record")
        print("Five clients report a forbidden transactional id, and its owner's transaction commits.")

    def forbidden_group_in_transaction(self, address: str) -> None:
        for name in ("java-4.4", "java-3.9", "librdkafka"):
            with ExitStack() as stack:
                own = f"plant.{name}-offsets"
                client = Client(stack, name, self.work / f"{own}.log", address, own)
                client.ask("begin")
                reply = client.ask("send-offset payroll plant.admin")
                assert re.search(GROUP_ERROR, reply, re.IGNORECASE), f"{name} reports {reply!r}"
                client.ask("abort")
                client.ask("begin")
                assert client.ask(f"send-offset {own} plant.admin") == ""
                client.ask("commit")
                wait_until(lambda own=own: self.cluster.committed([own])[own] != 1, "the offset")
        assert self.cluster.committed(["payroll"]) == {"payroll": 0}, "The forbidden group has an offset."
        print("Java and librdkafka report a forbidden group in a transaction, abort it, and commit the next one.")

    def offsets(self, case: str, *options: str) -> None:
        """A group has offsets for all topics, and its id is allowed only by the option for ids."""
        group = f"line-{case}"
        self.cluster.commit(group, [*FORBIDDEN, *self.allowed])
        with self.gateway(case, "--ids", "line-", *options) as gateway, ExitStack() as stack:
            java = Client(stack, "admin", self.work / f"admin-{case}.log", gateway.address)
            assert set(java.ask(f"offsets {group}").split()) == self.allowed
            assert java.ask("offsets plant.group") == "GroupAuthorizationException"
            librdkafka = AdminClient({"bootstrap.servers": gateway.address, "log_level": 0})
            listed = librdkafka.list_consumer_group_offsets([ConsumerGroupTopicPartitions(group)])[group].result(PATIENCE)
            assert {partition.topic for partition in listed.topic_partitions} == self.allowed
            gateway.check()
        print(f"{case}: Java and librdkafka list a group's offsets only for the {len(self.allowed)} allowed topics.")

    def old_librdkafka(self, address: str) -> None:
        with ExitStack() as stack:
            client = Client(stack, "librdkafka-2.2", self.work / "librdkafka-2.2.log", address)
            assert client.ask("version") == "2.2.0"
            listed = client.ask("list").split()
            assert sorted(listed) == sorted(self.allowed), f"librdkafka 2.2 lists {listed}"
        print("librdkafka 2.2 lists the allowed topics.")


def main(work: str) -> None:
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with ExitStack() as stack:
        trial = Trial(stack, Path(work))
        trial.allow([f"plant.{name}" for name in [*CLIENTS, "admin", "acks-0"]])
        trial.clients("default-buffer", [], has_placeholders=False)
        trial.clients("small-buffer", SMALL_BUFFER, has_placeholders=False)
        with trial.gateway("others") as gateway:
            trial.acks_0(gateway.address)
            trial.old_librdkafka(gateway.address)
            trial.broker_pattern(gateway.address)
            trial.forbidden_group(gateway.address)
            trial.forbidden_transaction(gateway.address)
            trial.forbidden_group_in_transaction(gateway.address)
            trial.admin(gateway)
        trial.offsets("offsets")
        # The Admin has deleted this topic's record.
        trial.cluster.write_names(["plant.admin"])
        trial.allow([f"plant.{number}" for number in range(40)])
        trial.clients("outgrown-buffer", SMALL_BUFFER, has_placeholders=True)
        trial.offsets("outgrown-offsets", "--buffer", "1024")


main(*sys.argv[1:])
