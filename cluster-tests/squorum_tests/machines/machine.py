"""What the machine itself takes, as a control beside what a node takes."""

import contextlib
import os
import threading
import time
from pathlib import Path

from squorum_tests.size import LONG

WRITES = 20
WRITE_BYTES = 4096
STEP_SECONDS = 0.01


def synced_writes_seconds(directory: Path) -> float:
    """Of some writes one after the other, each synced."""
    path = directory / "control"
    started = time.monotonic()
    with path.open("wb", buffering=0) as file:
        for _ in range(WRITES):
            file.write(b"x" * WRITE_BYTES)
            os.fsync(file.fileno())
    elapsed = time.monotonic() - started
    path.unlink()
    return elapsed


def scheduled_seconds(pid: int) -> float:
    """Returns the time that the threads of a process have spent running or waiting for a CPU."""
    nanoseconds = 0
    for thread in Path(f"/proc/{pid}/task").glob("*"):
        with contextlib.suppress(OSError):
            running, waiting, _ = (thread / "schedstat").read_text().split()
            nanoseconds += int(running) + int(waiting)
    return nanoseconds / 1e9


class DiskWaits:
    """Estimates how long a process has waited for a disk, by sampling the state of its threads."""

    INTERVAL_SECONDS = 0.05

    def __init__(self, pid: int) -> None:
        self.seconds = 0.0
        self._pid = pid
        self._sampled = time.monotonic()

    def sample(self) -> None:
        elapsed = time.monotonic() - self._sampled
        if elapsed >= self.INTERVAL_SECONDS:
            self._sampled += elapsed
            if self._is_waiting():
                self.seconds += elapsed

    def _is_waiting(self) -> bool:
        with contextlib.suppress(OSError):
            threads = Path(f"/proc/{self._pid}/task").glob("*/stat")
            return any(stat.read_text().rpartition(") ")[2].startswith("D") for stat in threads)
        return False


class Stalls:
    """Notes, until the block ends, when this process stood still though it wanted to run: what clients
    see then is not what the nodes did."""

    def __init__(self):
        self._found: list[tuple[float, float]] = []
        self._over = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)

    def __enter__(self):
        self._thread.start()
        return self

    def __exit__(self, *_failure):
        self._over.set()
        self._thread.join()

    def longest(self, earlier: float, later: float) -> float:
        """The longest one that touches this time; none at full size."""
        touching = (to - since for since, to in self._found[:] if since < later and earlier < to)
        return 0.0 if LONG else max(touching, default=0.0)

    def _run(self) -> None:
        while not self._over.is_set():
            wanted = time.monotonic() + STEP_SECONDS
            time.sleep(STEP_SECONDS)
            now = time.monotonic()
            if now - wanted > STEP_SECONDS:
                self._found.append((wanted, now))


def cpu_ticks() -> tuple[int, int]:
    """Returns the machine's idle and total CPU time. Waiting for the disk counts as idle."""
    ticks = [int(it) for it in Path("/proc/stat").read_text().split()[1:9]]
    return ticks[3] + ticks[4], sum(ticks)
