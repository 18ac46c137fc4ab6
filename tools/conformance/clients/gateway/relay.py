"""Stands at the addresses that the brokers advertise, and passes on only the connections of the gateway.

Arguments: GATEWAY_PID PORT... Each port of 127.0.0.2 leads to the same port of 127.0.0.1. Prints a line for each connection of
another process, and for each Produce or Fetch response with the address of a new leader.
"""

import asyncio
import contextlib
import os
import socket
import sys
from pathlib import Path

HOST = "127.0.0.2"
# As in /proc/net/tcp. The relay's own connections to the brokers can have the same two ports, and differ only in this.
HEX_HOST = f"{int.from_bytes(socket.inet_aton(HOST), sys.byteorder):08X}"
PRODUCE_AND_FETCH = (b"\0\0", b"\0\1")
gateway, *ports = map(int, sys.argv[1:])


def socket_inode(port: int, own_port: int) -> str:
    """Returns the inode of the socket between two ports, or "0" if its process has closed it."""
    for table in Path("/proc/net").glob("tcp*"):
        for row in map(str.split, table.read_text().splitlines()):
            if row[1].endswith(f":{port:04X}") and row[2].endswith(f"{HEX_HOST}:{own_port:04X}"):
                return row[9]
    return "0"


def is_stranger(port: int, own_port: int) -> bool:
    inode = socket_inode(port, own_port)
    for descriptor in Path(f"/proc/{gateway}/fd").iterdir():
        with contextlib.suppress(FileNotFoundError):
            if os.readlink(descriptor) == f"socket:[{inode}]":
                return False
    # The gateway may have closed its socket meanwhile. A client would still wait for its first response.
    return socket_inode(port, own_port) != "0"


async def copy(
    reader: asyncio.StreamReader, writer: asyncio.StreamWriter, keys: dict[bytes, bytes], is_request: bool
) -> None:
    with contextlib.closing(writer), contextlib.suppress(EOFError, ConnectionError):
        while size := await reader.readexactly(4):
            frame = await reader.readexactly(int.from_bytes(size, "big"))
            if is_request:
                keys[frame[4:8]] = frame[:2]
            elif keys.pop(frame[:4]) in PRODUCE_AND_FETCH and HOST.encode() in frame:
                print("new leader", flush=True)
            writer.write(size + frame)
            await writer.drain()


async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    port, own_port = writer.get_extra_info("peername")[1], writer.get_extra_info("sockname")[1]
    if is_stranger(port, own_port):
        print(f"the connection to port {own_port} is not the gateway's", flush=True)
        writer.close()
        return
    from_broker, to_broker = await asyncio.open_connection("127.0.0.1", own_port)
    keys: dict[bytes, bytes] = {}
    await asyncio.gather(copy(reader, to_broker, keys, True), copy(from_broker, writer, keys, False))


async def main() -> None:
    servers = [await asyncio.start_server(serve, HOST, port) for port in ports]
    print("listening", flush=True)
    await asyncio.gather(*(server.serve_forever() for server in servers))


asyncio.run(main())
