"""The clocks of one node, which a test sets wrong, also while the node runs.

A small library is compiled and preloaded into the node's process (`wall_clock.c`). Nothing else on the
machine sees it.
"""

import struct
from pathlib import Path

from squorum_tests.faults.preloaded import library, write_in_place
from squorum_tests.nodes.node import Node

SOURCE = Path(__file__).with_suffix(".c")
NANOSECONDS = 1_000_000_000


class WallClock:
    """Right until it is set. `environment` is that of the node's process."""

    def __init__(self, file: Path):
        self._file = file
        self._ahead_seconds = 0.0
        self._slept_seconds = 0.0
        file.parent.mkdir(parents=True, exist_ok=True)
        self._write()
        self.environment = {"LD_PRELOAD": str(library(SOURCE)), "SQUORUM_TEST_CLOCKS": str(file)}

    def set(self, ahead_seconds: float) -> None:
        """The wall clock steps to the true time and so much more; less, if it is negative."""
        self._ahead_seconds = ahead_seconds
        self._write()

    def sleep(self, seconds: float) -> None:
        """To be called while the process is stopped for that long: its machine slept, so the monotonic
        clock stood still."""
        self._slept_seconds += seconds
        self._write()

    def _write(self) -> None:
        nanoseconds = (self._ahead_seconds * NANOSECONDS, self._slept_seconds * NANOSECONDS)
        write_in_place(self._file, struct.pack("=qq", *map(int, nanoseconds)))


def restart_later(node: Node, seconds: float) -> None:
    """Restarts a single node as if it had been down for that long, so that its timers expire."""
    assert node.stop() == 0
    clock = WallClock(node.directory / "clock")
    clock.set(seconds)
    node.environment |= clock.environment
    node.start()
