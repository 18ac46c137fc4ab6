"""Keeps clients producing and consuming, and checks their progress and their records."""

import itertools
import threading
import time
from collections import Counter
from contextlib import ExitStack, suppress
from pathlib import Path

from cluster import Cluster
from processes import Client, wait_until

PARTITIONS = 4


class Workload:
    """One client, which consumes in a group what it produces. The topic and the group have the client's name."""

    def __init__(self, stack: ExitStack, work: Path, name: str, gateway: str) -> None:
        self.name = name
        self.client = Client(stack, name, work / f"{name}.log", gateway)
        self.client.send(f"subscribe {name} {name}")
        # The values that the client has been given. Value `n` goes to partition `n % PARTITIONS`.
        self.sent: list[str] = []
        # The values of transactions, which another process writes to the same topic.
        self.committed: set[str] = set()
        self.aborted: set[str] = set()
        self._lock, self._stopped = threading.Lock(), threading.Event()
        self._thread = threading.Thread(target=self._keep_producing)
        self._thread.start()
        stack.callback(self.stop)

    def _keep_producing(self) -> None:
        # `Client.check` reports a program that has ended.
        with suppress(BrokenPipeError):
            while not self._stopped.wait(0.1):
                self.produce(1)

    def produce(self, count: int) -> None:
        with self._lock:
            for number in range(len(self.sent), len(self.sent) + count):
                self.client.send(f"produce {self.name} {number % PARTITIONS} {number}")
                self.sent.append(str(number))

    def stop(self) -> None:
        self._stopped.set()
        self._thread.join()

    def has_passed(self, first: int) -> bool:
        """Returns True if one value for each partition, from value `first` on, has been acknowledged and read."""
        self.client.check()
        values = {str(number) for number in range(first, first + PARTITIONS)}
        return values <= self.client.acked and values <= self.client.read

    def check_records(self, cluster: Cluster) -> None:
        """Compares the topic with what the client has sent and read. The workload must have stopped."""
        client, expected = self.client, set(self.sent) | self.committed
        client.wait_until(lambda: set(self.sent) - client.acked, "the acknowledgements")
        client.wait_until(lambda: expected - client.read, "the last records")
        assert client.read == expected, f"{self.name} has also read {client.read - expected}"

        partitions = cluster.read(self.name, PARTITIONS)
        stored, once = Counter(itertools.chain(*partitions)), Counter(expected)
        assert stored == once, f"{self.name} has lost {list(once - stored)}, and has a surplus of {list(stored - once)}"
        for partition, values in enumerate(partitions):
            plain = [value for value in values if value not in self.committed]
            assert plain == self.sent[partition::PARTITIONS], f"Partition {partition} of {self.name} is out of order."
        print(f"{self.name}: {len(self.sent)} records and {len(self.committed)} in transactions are stored once, and were read")

    def check_aborted(self, cluster: Cluster) -> None:
        """Fails unless the aborted records are in the log, since their absence in `check_records` would then prove nothing."""
        uncommitted = set(itertools.chain(*cluster.read(self.name, PARTITIONS, "read_uncommitted")))
        aborted = uncommitted - set(self.sent) - self.committed
        assert self.aborted and aborted == self.aborted, f"{self.name} has aborted {aborted}"


def require_progress(event: str, workloads: list[Workload]) -> None:
    """Waits until new records have passed through every partition of every client, and prints how long each client took."""
    start, firsts = time.monotonic(), {workload: len(workload.sent) for workload in workloads}
    seconds: dict[str, float] = {}

    def stuck() -> list[str]:
        for workload, first in firsts.items():
            if workload.has_passed(first):
                seconds.setdefault(workload.name, time.monotonic() - start)
        return [workload.name for workload in workloads if workload.name not in seconds]

    wait_until(stuck, f'progress after "{event}"')
    print(f"{time.strftime('%T')} {event + ':':<58}", ", ".join(f"{w.name} {seconds[w.name]:4.1f} s" for w in workloads))


def require_commits(cluster: Cluster, workloads: list[Workload]) -> None:
    """Waits until each group commits new offsets. A consumer that is cut off from its coordinator can still fetch for a while."""
    groups = [workload.name for workload in workloads]
    earlier = cluster.committed(groups)
    wait_until(lambda: [group for group, total in cluster.committed(groups).items() if total <= earlier[group]], "commits")
