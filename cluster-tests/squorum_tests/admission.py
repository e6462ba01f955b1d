"""Keeps parallel tests from overloading the machine.

Nodes that are starved of CPU time lose their leases, and tests then fail for reasons that have
nothing to do with them. How many tests fit side by side depends on the machine and on its other load.
Therefore a pytest-xdist worker starts its next test only when CPU time is left over, or when so few
tests are running that progress must be guaranteed.
"""

import fcntl
import math
import os
from collections.abc import Generator
from pathlib import Path
from time import monotonic, sleep

import pytest

RUNNING_MIN = 2
IDLE_CORES_MIN = 0.5
SAMPLE_SECONDS = 1.0
# An admission lasts this long, so that a worker can run many quick tests without waiting for each.
ADMITTED_SECONDS = 5.0
# An admission is renewed at once if this much CPU time was left over while it lasted. The bar is
# lower because the measurement already includes the worker's own load.
IDLE_CORES_TO_RENEW = 0.25
# The wait is bounded because a worker that has crashed still counts as running.
WAIT_SECONDS_MAX = 600.0
# The clock and `idle_seconds` at the worker's last admission.
ADMISSION: pytest.StashKey[tuple[float, float]] = pytest.StashKey()


def may_start(running: int, idle_cores: float) -> bool:
    return running < RUNNING_MIN or idle_cores >= IDLE_CORES_MIN


# This runs first, so that the wait does not count towards the timeout of the test.
@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_runtest_protocol(item: pytest.Item) -> Generator[None, object, object]:
    worker = os.environ.get("PYTEST_XDIST_WORKER")
    if worker is None or not hasattr(item.config, "workerinput"):
        return (yield)
    # The temporary directories of all workers have the same parent.
    running = Path(item.config.option.basetemp).parent / "running"
    running.mkdir(exist_ok=True)
    admitted_at, idle_before = item.config.stash.get(ADMISSION, (0.0, math.inf))
    if (elapsed := monotonic() - admitted_at) >= ADMITTED_SECONDS:
        if (idle_seconds() - idle_before) / elapsed < IDLE_CORES_TO_RENEW:
            wait_for_admission(running, worker)
        item.config.stash[ADMISSION] = monotonic(), idle_seconds()
    (running / worker).touch()
    try:
        return (yield)
    finally:
        (running / worker).unlink()


def wait_for_admission(running: Path, worker: str) -> None:
    """Workers are admitted one at a time, so each sees the load of the one before it."""
    deadline = monotonic() + WAIT_SECONDS_MAX
    with running.with_suffix(".lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        idle_cores = 0.0
        while not may_start(len(os.listdir(running)), idle_cores) and monotonic() < deadline:
            before = idle_seconds()
            sleep(SAMPLE_SECONDS)
            idle_cores = (idle_seconds() - before) / SAMPLE_SECONDS
        (running / worker).touch()


def idle_seconds() -> float:
    """The CPU time that was available to tests and went unused since the machine started. It includes
    the time of low-priority processes, such as the simulation that `make test-system` runs."""
    with Path("/proc/stat").open() as statistics:
        _user, nice, _system, idle, iowait = map(int, statistics.readline().split()[1:6])
    tests_have_priority = os.getpriority(os.PRIO_PROCESS, 0) <= 0
    return (idle + iowait + (nice if tests_have_priority else 0)) / os.sysconf("SC_CLK_TCK")
