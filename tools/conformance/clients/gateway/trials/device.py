"""Builds and runs the firmware of firmware/gateway in QEMU, and reads its log."""

import re
import socket
import subprocess
import time
from contextlib import ExitStack
from pathlib import Path

from processes import wait_until


class Device:
    """The running firmware, with `settings` and its ports from `port`. It is killed when `stack` closes."""

    def __init__(self, stack: ExitStack, work: Path, name: str, port: int, settings: str, *qemu_options: str) -> None:
        self.port, self.address = port, f"127.0.0.1:{port}"
        self._log, self._monitor, self._boots = work / f"gateway-{name}.log", work / f"{name}.monitor", 1
        file = work / f"{name}.toml"
        file.write_text(f'host = "127.0.0.1"\nfirst_port = {port}\n{settings}')
        with self._log.open("w") as log:
            command = ["firmware/gateway/run.sh", file, "-monitor", f"unix:{self._monitor},server=on,wait=off", *qemu_options]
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

    def _wait_for_boot(self) -> None:
        wait_until(lambda: self.check() or len(self._find("clients can connect")) < self._boots, "the boot")

    def wait_for_time(self) -> None:
        wait_until(lambda: self.check() or not self._find(r"the time is \d"), "SNTP")

    def _find(self, pattern: str) -> list[str]:
        return re.findall(pattern, self._log.read_text(), re.MULTILINE)

    def warnings(self) -> list[str]:
        """Returns the warnings about clients and brokers. Those of SNTP come at any moment."""
        return self._find(r"^WARN +(?! |no time from)(.*)\n")

    def wait_for_warning(self, text: str, earlier: int = 0) -> None:
        """Waits for a warning with `text` after the first `earlier` ones."""
        wait_until(lambda: self.check() or not any(text in line for line in self.warnings()[earlier:]), f'the warning "{text}"')

    def check(self) -> None:
        """Fails if the firmware has panicked, or QEMU has ended, as it does when the stack overflows."""
        assert self._process.poll() is None, "The build has failed, or QEMU has ended."
        assert not self._find("^ERROR .*"), "The firmware has panicked."

    def check_stack(self, limit: int) -> None:
        # The firmware looks at its stack once a second.
        time.sleep(2)
        self.check()
        used = max(map(int, self._find(r"stack: (\d+) bytes")))
        print(f"Stack: {used} bytes of at most {limit}")
        assert used <= limit, "The stack is above its limit."
