"""Delays the IP packets between network namespaces, on kernels with or without netem."""

import ctypes
import fcntl
import functools
import os
import socket
import struct
import threading
from pathlib import Path

from squorum_tests.faults.preloaded import library

TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x0001, 0x1000


@functools.cache
def load_library() -> ctypes.CDLL:
    return ctypes.CDLL(str(library(Path(__file__).with_suffix(".c"))))


def open_tunnel(name: str) -> int:
    """Creates a TUN device, which exists until the returned descriptor is closed."""
    tunnel = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
    fcntl.ioctl(tunnel, TUNSETIFF, struct.pack("16sH22x", name.encode(), IFF_TUN | IFF_NO_PI))
    return tunnel


class DelayLine:
    """Passes each packet from one tunnel to the tunnel of its destination address, after a delay."""

    def __init__(self, tunnels: dict[str, int]) -> None:
        self._seconds = ctypes.c_double()
        self._tunnels = (ctypes.c_int * len(tunnels))(*tunnels.values())
        self._stop = os.eventfd(0)
        addresses = b"".join(map(socket.inet_aton, tunnels))
        seconds = ctypes.byref(self._seconds)
        arguments = (len(tunnels), self._tunnels, addresses, seconds, self._stop)
        self._thread = threading.Thread(target=load_library().run, args=arguments, daemon=True)
        self._thread.start()

    def set_delay(self, seconds: float) -> None:
        self._seconds.value = seconds

    def close(self) -> None:
        os.eventfd_write(self._stop, 1)
        self._thread.join()
        for descriptor in (*self._tunnels, self._stop):
            os.close(descriptor)
