"""Delays the IP packets between network namespaces, on kernels with or without netem."""

import contextlib
import fcntl
import heapq
import itertools
import os
import select
import socket
import struct
import threading
import time

TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x0001, 0x1000
PACKET_BYTES_MAX = 1 << 16
IPV4_DESTINATION = slice(16, 20)
IDLE_SECONDS = 0.1


def open_tunnel(name: str) -> int:
    """Creates a TUN device, which exists until the returned descriptor is closed."""
    tunnel = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
    fcntl.ioctl(tunnel, TUNSETIFF, struct.pack("16sH22x", name.encode(), IFF_TUN | IFF_NO_PI))
    return tunnel


class DelayLine:
    """Passes each packet from one tunnel to the tunnel of its destination address, `seconds` later."""

    def __init__(self, tunnels: dict[str, int]) -> None:
        self.seconds = 0.0
        self._tunnels = {socket.inet_aton(address): it for address, it in tunnels.items()}
        self._is_closed = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def close(self) -> None:
        self._is_closed.set()
        self._thread.join()
        for tunnel in self._tunnels.values():
            os.close(tunnel)

    def _run(self) -> None:
        pending: list[tuple[float, int, bytes]] = []
        numbers = itertools.count()
        while not self._is_closed.is_set():
            wait = pending[0][0] - time.monotonic() if pending else IDLE_SECONDS
            for tunnel in select.select(self._tunnels.values(), [], [], max(0.0, wait))[0]:
                due, packet = time.monotonic() + self.seconds, os.read(tunnel, PACKET_BYTES_MAX)
                heapq.heappush(pending, (due, next(numbers), packet))
            while pending and pending[0][0] <= time.monotonic():
                self._deliver(heapq.heappop(pending)[2])

    def _deliver(self, packet: bytes) -> None:
        # A network may drop packets, and does so for IPv6 and for devices that are full.
        with contextlib.suppress(KeyError, OSError):
            os.write(self._tunnels[packet[IPV4_DESTINATION]], packet)
