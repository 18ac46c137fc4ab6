#!/usr/bin/env -S unshare --map-root-user --net python3
"""Runs the site for the option `linux=1`: in a network namespace of its own, with a TUN device as its standard input.

Arguments: PROGRAM [ARGUMENT]...
"""

import fcntl
import os
import struct
import subprocess
import sys
from pathlib import Path

TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x0001, 0x1000

device = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", b"site", IFF_TUN | IFF_NO_PI))
# The site has the addresses of a loopback, which Linux otherwise refuses to route.
Path("/proc/sys/net/ipv4/conf/site/route_localnet").write_text("1")
for command in ("link set site up", "address add 198.51.100.1 peer 127.0.0.1 dev site"):
    subprocess.check_call(["ip", *command.split()])
os.dup2(device, 0)
os.execv(sys.argv[1], sys.argv[1:])
