"""Controls and inspects the real brokers of a trial directly, without the gateway."""

import os
import select
import signal
import subprocess
from contextlib import ExitStack
from pathlib import Path

from confluent_kafka import (
    OFFSET_BEGINNING,
    Consumer,
    ConsumerGroupTopicPartitions,
    KafkaError,
    KafkaException,
    Producer,
    TopicPartition,
)
from confluent_kafka.admin import (
    AdminClient,
    NewTopic,
    ScramCredentialInfo,
    ScramMechanism,
    UserScramCredentialUpsertion,
)
from processes import PATIENCE, wait_until

GATEWAY_PORTS = 256
# Three brokers take two ports each, and their controller takes one.
BROKER_PORTS = 7


def script(*arguments: object, port: int | None = None) -> str:
    environment = os.environ | ({"BROKER_PORT": str(port)} if port else {})
    return subprocess.check_output(["tools/scripts/cluster", *map(str, arguments)], text=True, env=environment)


class Cluster:
    """The brokers 1, 2 and 3 of Kafka 4.4. They are killed when `stack` closes."""

    def __init__(self, stack: ExitStack, work: Path, *settings: str, port: int | None = None) -> None:
        self._dir = work / "cluster"
        # One range has the ports of the gateway, of the first brokers, and of one more broker, so that they cannot overlap.
        self.gateway_port = port or int(script("ports", GATEWAY_PORTS + BROKER_PORTS + 2))
        stack.callback(script, "stop", self._dir)
        lines = script("start", "4.4.0", self._dir, 3, *settings, port=self.gateway_port + GATEWAY_PORTS).splitlines()
        self.addresses = [line.split()[0] for line in lines]
        self.sasl_addresses = [line.split()[1] for line in lines]
        self._settings = {"bootstrap.servers": ",".join(self.addresses), "log_level": 0}
        self._running = {1, 2, 3}
        self._wait_for_brokers()

    def add(self, broker: int) -> None:
        script("add", self._dir, broker, port=self.gateway_port + GATEWAY_PORTS + BROKER_PORTS)
        self._running.add(broker)
        self._wait_for_brokers()

    def stop(self, broker: int, how: signal.Signals = signal.SIGTERM) -> None:
        """Ends a broker, and waits until the others no longer list it."""
        pid = int((self._dir / f"{broker}/pid").read_text())
        process = os.pidfd_open(pid)
        signal.pidfd_send_signal(process, how)
        has_ended = select.select([process], [], [], PATIENCE)[0]
        os.close(process)
        assert has_ended, f"Broker {broker} does not end."
        self._running.remove(broker)
        if self._running:
            self._wait_for_brokers()

    def restart(self, broker: int) -> None:
        script("restart", self._dir, broker)
        self._running.add(broker)
        self._wait_for_brokers()

    def _wait_for_brokers(self) -> None:
        def difference() -> object:
            try:
                # A new client has no connection to a broker that is gone, and no backoff for one that is back.
                return self._running ^ set(AdminClient(self._settings).list_topics(timeout=3).brokers)
            except KafkaException as error:
                return error

        wait_until(difference, "a change in the list of brokers")

    def create(self, topics: list[str], partitions: int, replicas: int) -> None:
        self._create([NewTopic(topic, partitions, replicas) for topic in topics])

    def create_on(self, topics: list[str], leaders: list[int]) -> None:
        """Creates topics with one partition for each entry of `leaders`, and no other replicas."""
        self._create([NewTopic(topic, len(leaders), replica_assignment=[[leader] for leader in leaders]) for topic in topics])

    def _create(self, topics: list[NewTopic]) -> None:
        admin = AdminClient(self._settings)
        futures = admin.create_topics(topics)
        for future in futures.values():
            future.result(PATIENCE)
        wait_until(lambda: set(futures) - set(admin.list_topics(timeout=PATIENCE).topics), "the new topics")

    def leader(self, topic: str, partition: int) -> int:
        return AdminClient(self._settings).list_topics(topic, PATIENCE).topics[topic].partitions[partition].leader

    def set_password(self, user: str, password: str) -> None:
        """Creates or changes a user of SCRAM-SHA-256."""
        admin, credential = AdminClient(self._settings), ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 4096)
        admin.alter_user_scram_credentials([UserScramCredentialUpsertion(user, credential, password.encode())])[user].result(PATIENCE)

    def write_names(self, topics: list[str]) -> None:
        """Writes a record to each topic, whose value is the topic's name."""
        producer, results = Producer(self._settings | {"enable.idempotence": True}), []
        for topic in topics:
            producer.produce(topic, topic, partition=0, on_delivery=lambda error, _: results.append(error))
        producer.flush(PATIENCE)
        assert results == [None] * len(topics), results

    def commit(self, group: str, topics: list[str]) -> None:
        """Commits an offset for the first partition of each topic."""
        admin = AdminClient(self._settings)
        offsets = ConsumerGroupTopicPartitions(group, [TopicPartition(topic, 0, 1) for topic in topics])
        result = admin.alter_consumer_group_offsets([offsets])[group].result(PATIENCE)
        assert not any(partition.error for partition in result.topic_partitions), result.topic_partitions

    def committed(self, groups: list[str]) -> dict[str, int]:
        """Returns the sum of the committed offsets of each group."""
        admin, totals = AdminClient(self._settings), {}
        for group in groups:
            result = admin.list_consumer_group_offsets([ConsumerGroupTopicPartitions(group)])[group].result(PATIENCE)
            totals[group] = sum(partition.offset for partition in result.topic_partitions)
        return totals

    def read(self, topic: str, partitions: int, isolation: str = "read_committed") -> list[list[str]]:
        """Returns the values in each partition of `topic`."""
        own = {"group.id": "inspector", "enable.auto.commit": False, "enable.partition.eof": True, "isolation.level": isolation}
        consumer = Consumer(self._settings | own | {"fetch.wait.max.ms": 10})
        consumer.assign([TopicPartition(topic, partition, OFFSET_BEGINNING) for partition in range(partitions)])
        values: list[list[str]] = [[] for _ in range(partitions)]
        unfinished = set(range(partitions))
        while unfinished:
            record = consumer.poll(PATIENCE)
            assert record is not None, f"The partitions {unfinished} of {topic} cannot be read."
            if record.error():
                assert record.error().code() == KafkaError._PARTITION_EOF, record.error()
                unfinished.discard(record.partition())
            else:
                values[record.partition()].append(record.value().decode())
        consumer.close()
        return values
