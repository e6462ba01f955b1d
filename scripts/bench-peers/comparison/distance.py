"""Runs a launcher in a network namespace of its own, in which the nodes are a round trip apart.

    python3 -m comparison.distance MILLISECONDS LAUNCHER...

The nodes reach each other at CLUSTER_HOST, and every packet for that address takes a detour through
a delay line. Clients connect to 127.0.0.1, which has no delay. The namespace has no link to the
host, and disappears with its last process.
"""

import ctypes
import os
import select
import socket
import sys
import tempfile
import time
from pathlib import Path

from comparison.conditions import execute, fork_helper
from squorum_tests.machines import network
from squorum_tests.machines.delay_line import DelayLine, load_library, open_tunnel

CLONE_NEWNET = 0x40000000
CLUSTER_HOST = "127.0.0.2"
TUNNEL = "delay"
# Both ends of a connection get the address CLUSTER_HOST, so one route delays both directions.
# `iif lo` matches packets as they are sent, but not as they return from the tunnel. The MTU is about
# that of the loopback interface, which keeps the number of packets low.
ROUTES = f"""
link set lo up
link set {TUNNEL} mtu 65535 txqueuelen 10000 up
route add {CLUSTER_HOST} dev {TUNNEL} src {CLUSTER_HOST} table 1
rule add priority 1 iif lo lookup 1
rule add priority 2 lookup local
rule delete priority 0
"""


def main() -> None:
    round_trip_ms, *command = sys.argv[1:]
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET) != 0:
        sys.exit(f"cannot create a network namespace: {os.strerror(ctypes.get_errno())}")
    tunnel = open_tunnel(TUNNEL)
    for setting in ("route_localnet", "accept_local"):
        Path(f"/proc/sys/net/ipv4/conf/{TUNNEL}/{setting}").write_text("1")
    network.run("ip", "-batch", "-", text=ROUTES)
    # The compiled library is not needed once it is loaded.
    with tempfile.TemporaryDirectory() as tempfile.tempdir:
        load_library()
    launcher = os.pidfd_open(os.getpid())

    def delay_until_launcher_exits() -> None:
        DelayLine({CLUSTER_HOST: tunnel}).set_delay(float(round_trip_ms) / 2000)
        select.select([launcher], [], [])

    os.environ["DELAY_LINE_PID"] = str(fork_helper(delay_until_launcher_exits))
    os.environ["CLUSTER_HOST"] = CLUSTER_HOST
    execute(command)


def ping_ms() -> float:
    """Returns the time of a TCP handshake over the route between the nodes."""
    with socket.create_server((CLUSTER_HOST, 0)) as server, socket.socket() as client:
        began = time.monotonic()
        client.connect(server.getsockname())
        return (time.monotonic() - began) * 1000


if __name__ == "__main__":
    main()
