"""Builds and runs the firmware of firmware/gateway in QEMU, and reads its log."""

import re
import socket
import subprocess
import sys
import time
from contextlib import ExitStack
from pathlib import Path

from processes import wait_until


def start_time_server(stack: ExitStack, work: Path) -> int:
    """Starts a server that answers once the file `clock_offset` exists, and returns its port."""
    server = subprocess.Popen([sys.executable, "firmware/qemu/time_server.py", work / "clock_offset"], stdout=subprocess.PIPE)
    stack.callback(server.wait)
    stack.callback(server.kill)
    return int(server.stdout.readline())


def tls_listener(work: Path) -> list[str]:
    """Returns the brokers' settings for TLS with the file `broker.store` on their listener for SASL."""
    protocols = "PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_SSL,CONTROLLER:PLAINTEXT"
    return ["ssl.keystore.type=PEM", f"ssl.keystore.location={work}/broker.store", f"listener.security.protocol.map={protocols}"]


def secure_settings(stack: ExitStack, work: Path, brokers: str) -> str:
    """Starts a time server, and returns the firmware's settings for TLS and SCRAM."""
    return f"""
        brokers = "{brokers}"
        max_brokers = 16
        time_server = "10.0.2.2"
        time_port = {start_time_server(stack, work)}
        tls = {{ ca = "ca.pem", algorithms = ["P256"] }}
        sasl = {{ mechanism = "SCRAM-SHA-256", username = "gateway", password = "right" }}
    """


class Device:
    """The running firmware, with `settings` and its ports from `port`. It is killed when `stack` closes."""

    def __init__(self, stack: ExitStack, work: Path, name: str, port: int, settings: str, *qemu_options: str) -> None:
        self.port, self.address = port, f"127.0.0.1:{port}"
        self._log, self._monitor, self._boots = work / f"gateway-{name}.log", work / f"{name}.monitor", 1
        self._debugger = work / f"{name}.gdb"
        file = work / f"{name}.toml"
        file.write_text(f'host = "127.0.0.1"\nfirst_port = {port}\n{settings}')
        with self._log.open("w") as log:
            command = ["firmware/gateway/run.sh", file, "-monitor", f"unix:{self._monitor},server=on,wait=off", *qemu_options]
            command += ["-gdb", f"unix:{self._debugger},server=on,wait=off"]
            self._process = subprocess.Popen(command, stdout=log, stderr=log)
        stack.callback(self._process.wait)
        stack.callback(self._process.kill)
        # The build can take longer than `wait_until` allows.
        while not self._monitor.exists():
            self.check()
            time.sleep(0.5)
        self._wait_for_boot()

    def reset(self) -> None:
        """Resets the processor. As on a real network, the peers notice that only when they next send something."""
        with socket.socket(socket.AF_UNIX) as monitor:
            monitor.connect(str(self._monitor))
            monitor.sendall(b"system_reset\n")
            self._boots += 1
            self._wait_for_boot()

    def hang(self) -> None:
        """Points the vector of the clock's interrupt at an endless loop in a reserved vector, and waits for the next boot."""
        with socket.socket(socket.AF_UNIX) as debugger:
            debugger.connect(str(self._debugger))
            for packet in (b"M20,2:fee7", b"M3c,4:21000000", b"D"):
                debugger.sendall(b"+$%b#%02x" % (packet, sum(packet) % 256))
                wait_until(lambda: b"OK" not in debugger.recv(100), "QEMU's debugger")
        self._boots += 1
        self._wait_for_boot()

    def _wait_for_boot(self) -> None:
        wait_until(lambda: self.check() or len(self.find("clients can connect")) < self._boots, "the boot")

    def wait_for_time(self) -> None:
        wait_until(lambda: self.check() or not self.find(r"the time is \d"), "SNTP")

    def find(self, pattern: str) -> list[str]:
        return re.findall(pattern, self._log.read_text(), re.MULTILINE)

    def warnings(self) -> list[str]:
        """Returns the warnings about clients and brokers. Those of SNTP come at any moment."""
        return self.find(r"^WARN +(?! |no time from)(.*)\n")

    def wait_for_warning(self, text: str, earlier: int = 0) -> None:
        """Waits for a warning with `text` after the first `earlier` ones."""
        wait_until(lambda: self.check() or not any(text in line for line in self.warnings()[earlier:]), f'the warning "{text}"')

    def check(self) -> None:
        """Fails if the firmware has panicked, or QEMU has ended, as it does when the stack overflows."""
        assert self._process.poll() is None, "The build has failed, or QEMU has ended."
        assert not self.find("^ERROR .*"), "The firmware has panicked."
        assert len(self.find("clients can connect")) <= self._boots, "The watchdog has restarted the firmware."

    def check_stack(self, limit: int) -> None:
        # The firmware looks at its stack once a second.
        time.sleep(2)
        self.check()
        used = max(map(int, self.find(r"stack: (\d+) bytes")))
        print(f"Stack: {used} bytes of at most {limit}")
        assert used <= limit, "The stack is above its limit."
