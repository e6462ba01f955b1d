"""Limits the CPU time of processes with control groups, so that one machine can model several."""

import itertools
import os
from pathlib import Path

MOUNT = Path("/sys/fs/cgroup")
# A process that has used its quota is paused for the rest of the period. The default period of
# 100 ms would pause a leader for half of its lease.
PERIOD_MICROSECONDS = 10_000

_numbers = itertools.count()


def parent_group() -> Path | None:
    """Returns a cgroup whose children have the CPU controller, in either version of cgroups."""
    for line in Path("/proc/self/cgroup").read_text().splitlines():
        _, controllers, path = line.split(":", 2)
        if "cpu" in controllers.split(","):
            return MOUNT / "cpu" / path.lstrip("/")
    # In version 2, only the root can have both processes and children with controllers.
    delegated = MOUNT / "cgroup.subtree_control"
    return MOUNT if delegated.exists() and "cpu" in delegated.read_text().split() else None


def why_not_available() -> str | None:
    parent = parent_group()
    if parent is None:
        return "CPU quotas need the cgroup CPU controller"
    if not os.access(parent, os.W_OK):
        return f"CPU quotas need write access to {parent}"
    return None


class CpuQuota:
    """A new cgroup, which has no limit at first. Its processes must exit before it is removed."""

    def __init__(self) -> None:
        self._directory = parent_group() / f"squorum-{os.getpid()}-{next(_numbers)}"
        self._directory.mkdir()

    def __enter__(self) -> "CpuQuota":
        return self

    def __exit__(self, *_failure: object) -> None:
        self._directory.rmdir()

    @property
    def enter(self) -> tuple[str, ...]:
        """The start of a command line that runs in the cgroup, for use as `Node.under`."""
        return ("sh", "-c", 'echo $$ > "$0" && exec "$@"', str(self._directory / "cgroup.procs"))

    def limit(self, cores: float, period_microseconds: int = PERIOD_MICROSECONDS) -> None:
        quota = round(cores * period_microseconds)
        if (self._directory / "cpu.max").exists():
            (self._directory / "cpu.max").write_text(f"{quota} {period_microseconds}")
        else:
            (self._directory / "cpu.cfs_period_us").write_text(str(period_microseconds))
            (self._directory / "cpu.cfs_quota_us").write_text(str(quota))
