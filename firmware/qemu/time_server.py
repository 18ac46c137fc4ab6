"""An SNTP server on loopback, for tests. Prints its port.

Its clock is ahead by the number of seconds in the file that its argument names. Without that file, it does not answer.
"""

import pathlib
import socket
import struct
import sys
import time

SECONDS_FROM_1900_TO_1970 = 2_208_988_800
VERSION_4_SERVER = 4 << 3 | 4

server = socket.socket(type=socket.SOCK_DGRAM)
server.bind(("127.0.0.1", 0))
print(server.getsockname()[1], flush=True)
while True:
    request, client = server.recvfrom(512)
    try:
        offset = int(pathlib.Path(sys.argv[1]).read_text())
    except (FileNotFoundError, ValueError):
        continue
    now = int((time.time() + offset + SECONDS_FROM_1900_TO_1970) * 2**32) % 2**64
    # Stratum 1, and the timestamps: reference, origin, receive and transmit.
    response = struct.pack("!BB10x4sQ8sQQ", VERSION_4_SERVER, 1, b"TEST", now, request[40:48], now, now)
    server.sendto(response, client)
