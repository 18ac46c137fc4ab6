"""A slow, distant or broken link to one broker, as a relay at the address that the broker advertises."""

import random
import socket
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from queue import SimpleQueue

HOST = "127.0.0.2"
# The receive buffer of a link with a limited rate, which stands for the queue of a modem.
QUEUE_BYTES = 65_536
# The seconds between the parts of a chunk that is split.
PAUSE = 0.02

# Chunks with their times of arrival. An empty one ends the stream.
Chunks = SimpleQueue[tuple[float, bytes]]


def spawn(function: Callable[..., None], *arguments: object) -> threading.Thread:
    thread = threading.Thread(target=function, args=arguments, daemon=True)
    thread.start()
    return thread


class Link:
    """Leads from a port of HOST to the same port of 127.0.0.1."""

    def __init__(self, port: int) -> None:
        self.address, self._port = f"{HOST}:{port}", port
        self._listener: socket.socket | None = None
        # While this is set, the broker's bytes arrive in parts, which end within the headers and the contents of TLS records.
        self.splits = threading.Event()
        self.open()

    def open(self, round_trip: float = 0, rate: int | None = None) -> None:
        """Accepts connections with a round trip in seconds, each of which carries `rate` bytes a second to the broker."""
        self.refuse()
        self._listener = socket.create_server((HOST, self._port))
        if rate:
            self._listener.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, QUEUE_BYTES)
        self._silenced = threading.Event()
        spawn(self._accept, self._listener, round_trip / 2, rate)

    def go_silent(self) -> None:
        """Drops all further bytes of the connections from the last `open` to the next, and tells neither side."""
        self._silenced.set()

    def refuse_for(self, seconds: float) -> None:
        self.refuse()
        threading.Timer(seconds, self.open).start()

    def refuse(self) -> None:
        if self._listener:
            self._listener.shutdown(socket.SHUT_RDWR)
            self._listener = None

    def _accept(self, listener: socket.socket, delay: float, rate: int | None) -> None:
        with listener, suppress(OSError):
            while True:
                spawn(self._serve, listener.accept()[0], delay, rate)

    def _serve(self, client: socket.socket, delay: float, rate: int | None) -> None:
        with client, suppress(OSError), socket.create_connection(("127.0.0.1", self._port)) as broker:
            upward = spawn(carry, client, broker, delay, rate, self._silenced, threading.Event())
            carry(broker, client, delay, None, self._silenced, self.splits)
            upward.join()


def carry(
    source: socket.socket, sink: socket.socket, delay: float, rate: int | None, silenced: threading.Event, splits: threading.Event
) -> None:
    chunks: Chunks = SimpleQueue()
    delivery, free_at = spawn(deliver, chunks, sink, splits), 0.0
    with suppress(OSError):
        while chunk := source.recv(rate // 20 if rate else 1 << 20):
            if silenced.is_set():
                continue
            if rate:
                # Catching up after a late wake keeps the rate true on a busy machine.
                free_at = max(free_at, time.monotonic() - 0.1) + len(chunk) / rate
                time.sleep(max(0, free_at - time.monotonic()))
            chunks.put((time.monotonic() + delay, chunk))
    if not silenced.is_set():
        chunks.put((time.monotonic() + delay, b""))
        delivery.join()


def deliver(chunks: Chunks, sink: socket.socket, splits: threading.Event) -> None:
    draw = random.Random(1)
    with suppress(OSError):
        sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, True)
        while True:
            arrival, chunk = chunks.get()
            if (wait := arrival - time.monotonic()) > 0:
                time.sleep(wait)
            if not chunk:
                return sink.shutdown(socket.SHUT_WR)
            for most in (5, len(chunk) // 2) if splits.is_set() else ():
                if len(chunk) > (length := draw.randint(1, max(most, 1))):
                    sink.sendall(chunk[:length])
                    chunk = chunk[length:]
                    time.sleep(PAUSE)
            sink.sendall(chunk)
