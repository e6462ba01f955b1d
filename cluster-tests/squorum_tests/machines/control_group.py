"""Runs processes in a control group of their own, in either version of cgroups."""

import itertools
import os
from pathlib import Path
from typing import Self

MOUNT = Path("/sys/fs/cgroup")

_numbers = itertools.count()


def _parent_group(controller: str) -> Path | None:
    """Returns a cgroup whose children have the controller."""
    for line in Path("/proc/self/cgroup").read_text().splitlines():
        _, controllers, path = line.split(":", 2)
        if controller in controllers.split(","):
            return MOUNT / controller / path.lstrip("/")
    # In version 2, only the root can have both processes and children with controllers.
    delegated = MOUNT / "cgroup.subtree_control"
    return MOUNT if delegated.exists() and controller in delegated.read_text().split() else None


def why_not_available(controller: str) -> str | None:
    parent = _parent_group(controller)
    if parent is None:
        return f"the test needs the cgroup controller {controller}"
    if not os.access(parent, os.W_OK):
        return f"the test needs write access to {parent}"
    return None


class ControlGroup:
    """A new cgroup, which has no limit at first. Its processes must exit before it is removed."""

    def __init__(self, controller: str) -> None:
        parent = _parent_group(controller)
        assert parent is not None, why_not_available(controller)
        self._directory = parent / f"squorum-{os.getpid()}-{next(_numbers)}"
        self._directory.mkdir()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_failure: object) -> None:
        self._directory.rmdir()

    @property
    def enter(self) -> tuple[str, ...]:
        """The start of a command line that runs in the cgroup, for use as `Node.under`."""
        return ("sh", "-c", 'echo $$ > "$0" && exec "$@"', str(self._directory / "cgroup.procs"))


class MemoryLimit(ControlGroup):
    """The kernel kills a process that needs more memory than this."""

    def __init__(self, bytes_max: int) -> None:
        super().__init__("memory")
        limit = self._directory / "memory.max"
        if not limit.exists():
            limit = self._directory / "memory.limit_in_bytes"
        limit.write_text(str(bytes_max))
