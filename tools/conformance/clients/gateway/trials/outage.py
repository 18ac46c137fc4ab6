"""Runs Java, librdkafka and franz-go together through the firmware in QEMU, to three brokers with TLS and SCRAM at 50 ms.

They produce and consume in groups through a reset, a broker's restart and an outage of the uplink. Then the firmware hangs.

Arguments: WORK_DIR
"""

import os
import signal
import subprocess
import sys
import time
from contextlib import ExitStack
from pathlib import Path

from cluster import Cluster
from device import Device, secure_settings, tls_listener
from link import HOST, Link
from workload import PARTITIONS, Workload, require_commits, require_progress

PROGRAMS = ["java-4.4", "librdkafka", "franz-go"]
ROUND_TRIP, OUTAGE = 0.05, 40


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
        settings = f"topics = {PROGRAMS}\n" + secure_settings(stack, work, ",".join(link.address for link in links))
        device = Device(stack, work, "outage", cluster.gateway_port, settings)
        device.wait_for_time()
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
