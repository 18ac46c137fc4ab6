"""Keeps five clients producing and consuming through the gateway, while it reboots and brokers restart, die and join.

Arguments: WORK_DIR [MECHANISM]. With a mechanism, the gateway logs in for the clients, in sessions of 10 seconds.
"""

import re
import signal
import sys
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

from cluster import Cluster
from processes import Client, Gateway, wait_until
from workload import PARTITIONS, Workload, require_commits, require_progress

CLIENTS = ["java-3.9", "java-4.4", "librdkafka", "franz-go", "aiokafka"]
SESSION_SECONDS = 10
SETTINGS = [
    "min.insync.replicas=2",
    "offsets.topic.replication.factor=3",
    f"offsets.topic.num.partitions={PARTITIONS}",
    "transaction.state.log.replication.factor=3",
    "transaction.state.log.min.isr=2",
    f"transaction.state.log.num.partitions={PARTITIONS}",
    f"connections.max.reauth.ms={SESSION_SECONDS * 1000}",
]
# The gateway has 255 ports for brokers, so this id collides with 2.
NEWCOMER = 257
# The port for which both ids compete, and the one that the newcomer gets instead, counted from the gateway's first port.
SHARED_PORT, NEWCOMER_PORT = 3, 5


class Trial:
    def __init__(self, stack: ExitStack, work: Path, mechanism: str | None) -> None:
        self.work = work
        self.cluster = Cluster(stack, work, *SETTINGS)
        self.cluster.create(CLIENTS, PARTITIONS, 3)
        self.admin = Client(stack, "admin", work / "admin.log", ",".join(self.cluster.addresses))
        one, two, three = self.cluster.sasl_addresses if mechanism else self.cluster.addresses
        login = ["--login", mechanism] if mechanism else []
        # Broker 1 is the only controller, so the first bootstrap broker, which has to die, is another one.
        self.gateway = Gateway(stack, work / "gateway.log", [three, one, two], self.cluster.gateway_port, *login)
        self.workloads = [Workload(stack, work, name, self.gateway.address) for name in CLIENTS]
        self.passed("the start")

    def passed(self, event: str) -> None:
        require_progress(event, self.workloads)
        self.gateway.check()

    @contextmanager
    def gateway_down(self) -> Iterator[None]:
        # The burst makes it likely that a broker stores records whose acknowledgements are lost.
        for workload in self.workloads:
            workload.produce(2 * PARTITIONS)
        time.sleep(0.015)
        self.gateway.kill()
        yield
        self.gateway.start()

    def reboot(self, seconds: float) -> None:
        with self.gateway_down():
            time.sleep(seconds)

    def sessions(self) -> None:
        require_commits(self.cluster, self.workloads)
        earlier = len(self.gateway.lines())
        time.sleep(1.5 * SESSION_SECONDS)
        self.passed("the end of a session")
        assert not self.gateway.lines()[earlier:], f"Connections have ended: {self.gateway.lines()[earlier:]}"

    def reboots(self) -> None:
        for seconds in (0, 1, 3):
            self.reboot(seconds)
            self.passed(f"a reboot of {seconds} s")

    def transactions(self) -> None:
        """Reboots the gateway in the middle of each transaction."""

        def produce(prefix: str) -> set[str]:
            for name, writer in writers.items():
                for partition in range(PARTITIONS):
                    writer.send(f"produce {name} {partition} {prefix}-{partition}")
            return {f"{prefix}-{partition}" for partition in range(PARTITIONS)}

        def wait_for_acks(values: set[str]) -> None:
            for writer in writers.values():
                writer.wait_until(lambda writer=writer: values - writer.acked, "the acknowledgements")

        def send(command: str) -> None:
            for writer in writers.values():
                writer.send(command)

        def wait_for_replies() -> None:
            for writer in writers.values():
                writer.reply()

        with ExitStack() as stack:
            writers = {
                name: Client(stack, name, self.work / f"{name}-transactions.log", self.gateway.address, name) for name in CLIENTS
            }
            for number, end in enumerate(["commit", "abort", "commit"]):
                send("begin")
                wait_for_replies()
                values = produce(f"{number}-before")
                wait_for_acks(values)
                with self.gateway_down():
                    values |= produce(f"{number}-during")
                    # Clients discard unsent records when they abort, so only a commit can begin while the gateway is down.
                    if end == "commit":
                        send(end)
                wait_for_acks(values)
                if end == "abort":
                    send(end)
                wait_for_replies()
                for workload in self.workloads:
                    (workload.committed if end == "commit" else workload.aborted).update(values)
                self.passed(f"a reboot in a transaction, and its {end}")

    def rolling_restart(self) -> None:
        for broker in (1, 2, 3):
            self.cluster.stop(broker)
            self.passed(f"broker {broker} shuts down")
            self.cluster.restart(broker)
            self.lead(1, 2, 3)
            self.passed(f"broker {broker} leads again")

    def dead_bootstrap_broker(self) -> None:
        self.cluster.stop(3, signal.SIGKILL)
        self.passed("the first bootstrap broker dies")
        self.reboot(1)
        self.passed("a reboot without that broker")
        with ExitStack() as stack:
            clients = [Client(stack, name, self.work / f"{name}-new.log", self.gateway.address) for name in CLIENTS]
            for name, client in zip(CLIENTS, clients):
                client.send(f"subscribe {name}-new {name}")
            for client, workload in zip(clients, self.workloads):
                values = set(workload.sent[:PARTITIONS])
                client.wait_until(lambda client=client, values=values: values - client.read, "the first records")
        self.passed("new clients are served without it")
        self.cluster.restart(3)

    def outage(self) -> None:
        """The gateway accepts clients while it reaches no broker."""
        for broker in (3, 2, 1):
            self.cluster.stop(broker)
        for broker in (1, 2, 3):
            self.cluster.restart(broker)
        self.passed("the whole cluster was down")

    def colliding_id(self) -> None:
        self.cluster.add(NEWCOMER)
        self.lead(1, 2, 3, NEWCOMER)
        self.passed(f"broker {NEWCOMER} joins and leads")
        self.reboot(1)
        self.passed("a reboot with colliding ids")

    def changing_ports(self) -> None:
        """Without broker 2, the newcomer takes over that broker's port and leaves its own vacant."""
        with self.stale_java("vacant", NEWCOMER_PORT):
            self.cluster.stop(2)
            self.passed("broker 2 leaves its port to the newcomer")
        require_commits(self.cluster, self.workloads)
        self.reboot(1)
        self.passed("a reboot with the reassigned port")
        with self.stale_java("reassigned", SHARED_PORT):
            self.cluster.restart(2)
            self.lead(1, 2, 3, NEWCOMER)
            self.passed("broker 2 takes its port back")
        require_commits(self.cluster, self.workloads)

    def changing_ports_unseen(self) -> None:
        """The ports change while the gateway is down, so that all clients come back with the former ports."""
        with self.gateway_down():
            self.cluster.stop(2)
        self.passed("broker 2 leaves during a reboot")
        require_commits(self.cluster, self.workloads)
        with self.gateway_down():
            self.cluster.restart(2)
            self.lead(1, 2, 3, NEWCOMER)
        self.passed("broker 2 returns during a reboot")
        require_commits(self.cluster, self.workloads)

    def lead(self, *brokers: int) -> None:
        """Gives each broker a partition of every topic to lead, also of those of the coordinators."""
        assert self.admin.ask(f"spread {' '.join(map(str, brokers))}") == "spread"

    @contextmanager
    def stale_java(self, kind: str, offset: int) -> Iterator[None]:
        """Has Java 4.4 look for the newcomer at the port that it had before the block.

        A busy client may refresh its metadata before it uses a stale port. A consumer that nobody polls does not.
        """
        with ExitStack() as stack:
            java = Client(stack, "java-4.4", self.work / f"java-4.4-{kind}.log", self.gateway.address)
            # Broker 1 leads partition 0, and the newcomer leads partition 3.
            assert int(java.ask("end-offset java-4.4 0")) > 0
            yield
            earlier = len(self.gateway.lines())
            assert int(java.ask("end-offset java-4.4 3")) > 0
            # The gateway logs this if a broker rejects ApiVersions because the request names another node (KIP-1242).
            rejection = f"port {self.cluster.gateway_port + offset}: the client expects another broker or cluster id"
            wait_until(lambda: rejection not in "".join(self.gateway.lines()[earlier:]), f"a rejection on the {kind} port")
            # Other clients can cause that line too.
            assert re.search(f"Consumer .* API_VERSIONS .* node {NEWCOMER} being disconnected", java.log.read_text())
            print(f"Java 4.4 has asked for node {NEWCOMER} on the {kind} port, was rejected, and has found the node.")

    def check_records(self) -> None:
        for workload in self.workloads:
            workload.stop()
        for workload in self.workloads:
            workload.check_records(self.cluster)
            workload.check_aborted(self.cluster)
        self.gateway.check()
        # Java 4.4.0 can throw IllegalStateException from `poll` after REBOOTSTRAP_REQUIRED, so the gateway must not deliver it.
        for log in self.work.glob("java-4.4*.log"):
            assert "Rebootstrap requested by server" not in log.read_text(), f"{log.stem} has received REBOOTSTRAP_REQUIRED."


def main(work: str, mechanism: str | None = None) -> None:
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with ExitStack() as stack:
        trial = Trial(stack, Path(work), mechanism)
        if mechanism:
            trial.sessions()
        trial.reboots()
        trial.transactions()
        trial.rolling_restart()
        trial.dead_bootstrap_broker()
        trial.outage()
        trial.colliding_id()
        trial.changing_ports()
        trial.changing_ports_unseen()
        trial.check_records()


main(*sys.argv[1:])
