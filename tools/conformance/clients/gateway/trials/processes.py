"""Starts the gateway and the clients of a trial, and collects what the clients report.

Each client is a program in `programs`, with the arguments BROKER [TRANSACTIONAL_ID]. It logs to stderr, and reads one command
from each line of stdin. A program has only the commands that the trials need from it.

    Command                           Lines on stdout
    produce TOPIC PARTITION VALUE     "acked VALUE" or "failed VALUE CAUSE", while later commands already run
    subscribe GROUP TOPIC             "read VALUE" for each committed record, and "error CAUSE" for each error of the consumer
    match GROUP PATTERN               the lines of `subscribe`, for all topics that match
    broker-match GROUP PATTERN        the same with KIP-848, in which the broker matches the pattern
    list                              "done TOPIC..."
    begin, commit, abort              "done"
    send-offset GROUP TOPIC           "done", or "done CAUSE" if the transaction cannot commit an offset for that group

A program exits if any other call fails, which fails the trial.
"""

import os
import re
import subprocess
import sys
import threading
import time
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path

PROGRAMS = Path(__file__).parent / "programs"
INSTALLED = Path("target/clients").resolve()
# The longest wait for anything, in seconds.
PATIENCE = 90


def wait_until(missing: Callable[[], object], goal: str) -> None:
    """Waits until `missing` returns nothing, and fails with its last result if that takes too long."""
    deadline = time.monotonic() + PATIENCE
    while rest := missing():
        assert time.monotonic() < deadline, f"Waited {PATIENCE} s for {goal}: {rest}"
        time.sleep(0.1)


def java(version: str, main_class: str) -> list[str]:
    kafka = subprocess.check_output(["tools/scripts/cluster", "classpath", version], text=True).strip()
    classes = f"{INSTALLED}/trials/java-{version}:{PROGRAMS}:{kafka}"
    return ["java", "-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", classes, main_class]


def command_line(program: str) -> list[str]:
    librdkafka = [sys.executable, f"{PROGRAMS}/with_librdkafka.py"]
    return {
        "java-3.9": java("3.9.2", "Client"),
        "java-4.4": java("4.4.0", "Client"),
        "admin": java("4.4.0", "Administrator"),
        "librdkafka": librdkafka,
        "librdkafka-2.2": ["env", f"PYTHONPATH={INSTALLED}/librdkafka-2.2", *librdkafka],
        "aiokafka": [sys.executable, f"{PROGRAMS}/with_aiokafka.py"],
        "franz-go": [f"{INSTALLED}/trials/franz-go"],
        "kafka-go": [f"{INSTALLED}/trials/kafka-go"],
        "kafka-go-acks-0": ["env", "ACKS=0", f"{INSTALLED}/trials/kafka-go"],
        "kafka-go-one-topic": ["env", "METADATA_TOPIC=plant.up", f"{INSTALLED}/trials/kafka-go"],
        "kafkajs": ["env", f"NODE_PATH={INSTALLED}/node/node_modules", "node", f"{PROGRAMS}/kafkajs.cjs"],
    }[program]


class Client:
    """A running program. It is killed when `stack` closes."""

    def __init__(self, stack: ExitStack, program: str, log: Path, *arguments: str) -> None:
        self.name, self.log = log.stem, log
        self.acked: set[str] = set()
        self.read: set[str] = set()
        self.failed: list[str] = []
        self.errors: list[str] = []
        self._replies: list[str] = []
        with log.open("a") as file:
            self._process = subprocess.Popen(
                [*command_line(program), *arguments],
                stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=file, text=True, bufsize=1,
            )
        stack.callback(self._process.wait)
        stack.callback(self._process.kill)
        threading.Thread(target=self._collect, daemon=True).start()

    def _collect(self) -> None:
        sinks = {
            "acked": self.acked.add, "read": self.read.add,
            "failed": self.failed.append, "error": self.errors.append, "done": self._replies.append,
        }
        for line in self._process.stdout:
            kind, _, rest = line.rstrip("\n").partition(" ")
            if kind in sinks:
                sinks[kind](rest)
            else:
                self.errors.append(line)

    def send(self, command: str) -> None:
        self._process.stdin.write(command + "\n")

    def reply(self) -> str:
        """Waits for the next line "done", and returns the rest of it."""
        self.wait_until(lambda: not self._replies, "a reply")
        return self._replies.pop(0)

    def ask(self, command: str) -> str:
        self.send(command)
        return self.reply()

    def check(self) -> None:
        """Fails if the program has ended or reported an error."""
        assert self._process.poll() is None, f"{self.name} has ended:\n{self.log.read_text()[-3000:]}"
        assert not self.failed, f"The producer of {self.name} reports {self.failed[:5]}"
        assert not self.errors, f"{self.name} reports {self.errors[:5]}"

    def wait_until(self, missing: Callable[[], object], goal: str) -> None:
        wait_until(lambda: self.check() or missing(), f"{goal} of {self.name}")

    def wait_for_error(self, pattern: str) -> None:
        """Waits until the program reports an error or ends, and fails unless the cause matches `pattern`."""
        wait_until(lambda: not self.errors and self._process.poll() is None, f"an error of {self.name}")
        cause = self.errors[0] if self.errors else self.log.read_text()[-3000:]
        assert re.search(pattern, cause, re.IGNORECASE), f"{self.name} reports {cause}"
        assert not self.read, f"{self.name} has read {self.read}"


class Gateway:
    """A running gateway on 256 ports from `port`. It is killed when `stack` closes."""

    def __init__(self, stack: ExitStack, log: Path, brokers: list[str], port: int, *options: str) -> None:
        self.address, self._log = f"127.0.0.1:{port}", log
        self._command = [os.environ["FIRMWARE_PROXY"], ",".join(brokers), "--port", str(port), *options]
        self._process: subprocess.Popen | None = None
        stack.callback(self.kill)
        log.touch()
        self.start()

    def start(self) -> None:
        earlier = len(self.lines())
        login = {"KAFKA_USERNAME": "alice", "KAFKA_PASSWORD": "alice-secret"}
        with self._log.open("a") as file:
            self._process = subprocess.Popen(self._command, stdout=file, stderr=file, env=os.environ | login)
        wait_until(lambda: f"clients can connect to {self.address}" not in self.lines()[earlier:], "the gateway")

    def kill(self) -> None:
        if self._process:
            self._process.kill()
            self._process.wait()

    def lines(self) -> list[str]:
        return self._log.read_text().splitlines()

    def check(self) -> None:
        """Fails if the gateway has ended, panicked or refused a frame."""
        assert self._process.poll() is None, "The gateway has ended."
        faults = [line for line in self.lines() if any(word in line for word in ("request:", "response:", "panicked"))]
        assert not faults, f"The gateway reports {faults[:5]}"
