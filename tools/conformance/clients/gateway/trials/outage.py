"""Runs Java, librdkafka and franz-go together through the firmware in QEMU, to three brokers with TLS and SCRAM at 50 ms.

They produce and consume in groups through a reset, a broker's restart and an outage of the uplink. Then the firmware hangs.
Before all that, plain clients send requests while TLS records arrive in parts.

Arguments: WORK_DIR
"""

import os
import random
import signal
import socket
import struct
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path

from cluster import Cluster
from device import Device, secure_settings, tls_listener
from link import HOST, Link
from processes import PATIENCE
from workload import PARTITIONS, Workload, require_commits, require_progress

PROGRAMS = ["java-4.4", "librdkafka", "franz-go"]
ROUND_TRIP, OUTAGE = 0.05, 40


def ask_for_versions(port: int, client: int) -> None:
    """Sends requests at random times. Each has to get its own response."""
    draw = random.Random(client)
    with socket.create_connection(("127.0.0.1", port), PATIENCE) as connection, connection.makefile("rb") as responses:
        for correlation_id in range(100 * client, 100 * client + 40):
            time.sleep(draw.uniform(0, 0.3))
            connection.sendall(struct.pack("!ihhih", 10, 18, 0, correlation_id, -1))
            response = responses.read(int.from_bytes(responses.read(4)))
            assert response[:6] == struct.pack("!ih", correlation_id, 0), f"Request {correlation_id} has got {response[:6]!r}."


def share_split_records(device: Device, links: list[Link]) -> None:
    """A request makes `serve` cancel its read from the broker, which embedded-tls does not survive within a record."""
    for link in links:
        link.splits.set()
    with ThreadPoolExecutor(8) as pool:
        list(pool.map(ask_for_versions, [device.port] * 8, range(8)))
    assert not device.warnings(), device.warnings()
    for link in links:
        link.splits.clear()
    print("Eight clients have shared connections whose records arrive in parts.")


def main(directory: str) -> None:
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    work, issue = Path(directory), Path("tools/scripts/issue-certificate").resolve()
    for arguments in ("ca P-256", f"broker P-256 ca IP:{HOST}"):
        subprocess.check_call([issue, *arguments.split()], cwd=work)
    (work / "clock_offset").write_text("0")
    os.environ["SASL_HOST"] = HOST
    with ExitStack() as stack:
        cluster = Cluster(stack, work, *tls_listener(work), "offsets.topic.replication.factor=3")
        cluster.create(PROGRAMS, PARTITIONS, 3)
        cluster.set_password("gateway", "right")
        links = [Link(int(address.split(":")[1])) for address in cluster.sasl_addresses]
        for link in links:
            link.open(ROUND_TRIP)
        settings = f"topics = {PROGRAMS}\nids = {PROGRAMS}\n"
        settings += secure_settings(stack, work, ",".join(link.address for link in links))
        device = Device(stack, work, "outage", cluster.gateway_port, settings)
        device.wait_for_time()
        share_split_records(device, links)
        clients = stack.enter_context(ExitStack())
        workloads = [Workload(clients, work, program, device.address) for program in PROGRAMS]

        def require_recovery(event: str) -> None:
            require_progress(event, workloads)
            require_commits(cluster, workloads)

        require_recovery("start")
        device.reset()
        require_recovery("reset")
        coordinator = cluster.leader("__consumer_offsets", 0)
        cluster.stop(coordinator)
        require_recovery("the coordinator stops")
        cluster.restart(coordinator)
        require_recovery("that broker is back")

        earlier, recoveries = len(device.warnings()), len(device.find("the uplink is back"))
        for link in links:
            link.go_silent()
        time.sleep(OUTAGE)
        device.wait_for_warning("the uplink may be down", earlier)
        assert not any("raise" in line for line in device.warnings()[earlier:]), device.warnings()[earlier:]
        for link in links:
            link.open(ROUND_TRIP)
        require_recovery("the uplink is back")
        assert len(device.find("the uplink is back")) > recoveries and device.find(r"clients: \d+ of 32")

        for workload in workloads:
            workload.stop()
        for workload in workloads:
            workload.check_records(cluster)
        device.check_stack(20_000)
        clients.close()
        device.hang()
        print("The watchdog has restarted the firmware.")


main(*sys.argv[1:])
