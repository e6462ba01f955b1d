"""The distance between the nodes and the speed of their disks."""

import os
import signal
import sys
import traceback
from collections.abc import Callable
from dataclasses import dataclass
from typing import NoReturn

# Any real-time priority preempts the servers and the load generator.
HELPER_PRIORITY = 1
# Beyond this round trip, Squorum's default time limits are too short.
DEFAULT_ROUND_TRIP_MS_MAX = 70


@dataclass(frozen=True)
class Conditions:
    # Zero leaves the network or the disk as it is.
    round_trip_ms: float = 0
    sync_ms: float = 0

    def command_prefix(self) -> list[str]:
        """Returns the words to put before a launcher."""
        prefix = []
        if self.round_trip_ms:
            prefix += [sys.executable, "-m", "comparison.distance", str(self.round_trip_ms)]
        if self.round_trip_ms > DEFAULT_ROUND_TRIP_MS_MAX:
            prefix += ["env", "SQUORUM_MAX_ROUND_TRIP_MS=500"]
        if self.sync_ms:
            prefix += ["env", f"NODE_PREFIX=python3 -m comparison.slow_sync {self.sync_ms}"]
        return prefix

    def describe(self) -> str:
        lines = []
        if self.round_trip_ms:
            lines.append(f"- A round trip between nodes takes {self.round_trip_ms:g} ms.")
        if self.sync_ms:
            lines.append(f"- Each node's disk serves one sync at a time, in {self.sync_ms:g} ms.")
        return "\n".join(lines)


def fork_helper(work: Callable[[], None]) -> int:
    """Runs `work` in a child process, so that its CPU time is not a server's. Returns the PID.

    The helper must outlast the servers' shutdown, so it ignores the signals that stop them.
    """
    if pid := os.fork():
        return pid
    try:
        signal.signal(signal.SIGINT, signal.SIG_IGN)
        signal.signal(signal.SIGTERM, signal.SIG_IGN)
        # Otherwise, busy servers would add to the delay. A benchmark under `nice` is meant to
        # yield to other work.
        if os.geteuid() == 0 and os.nice(0) <= 0:
            try:
                os.sched_setscheduler(0, os.SCHED_FIFO, os.sched_param(HELPER_PRIORITY))
            except PermissionError:
                print("delays may be too long without real-time priority", file=sys.stderr)
        work()
    except BaseException:
        traceback.print_exc()
        os._exit(1)
    os._exit(0)


def execute(command: list[str]) -> NoReturn:
    """Replaces this process, without passing on the signals that Python ignores."""
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)
    signal.signal(signal.SIGXFSZ, signal.SIG_DFL)
    os.execvp(command[0], command)
