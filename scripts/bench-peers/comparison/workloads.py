"""The workloads and their timing."""

from dataclasses import dataclass, replace
from typing import Any

IDLE_QUEUES = 2_000
PARAMETERS = ("rate", "connections", "queues", "series")


@dataclass(frozen=True)
class Timing:
    duration_s: int
    warm_up_s: int
    backlog_duration_s: int
    drain_limit_s: int


@dataclass(frozen=True)
class Workload:
    name: str
    title: str
    # Arguments for `peer-load`, separated by spaces.
    arguments: str = ""
    # Messages per second, or `None` to send as fast as possible.
    rate: int | None = None
    connections: int = 64
    # The number of queues that share the load.
    queues: int = 1
    # How often the load runs on the same nodes, each time on new queues.
    series: int = 1

    @property
    def base(self) -> str:
        """The name without parameters."""
        return self.name.partition(",")[0]


BACKLOG = Workload("backlog", "growing backlog, batch 10", "send --batch 10 --queue backlog")
DRAIN = Workload("drain", "backlog drain, batch 10", "drain --batch 10 --queue backlog")
FIXED_RATE = Workload("rate-500", "500 messages/s", "pipeline", rate=500, connections=32)
IDLE = Workload("idle", f"idle, {IDLE_QUEUES:,} queues")
LARGE_PIPELINE = "pipeline --max-backlog 400"

WORKLOADS = {
    workload.name: workload
    for workload in (
        BACKLOG,
        DRAIN,
        Workload("send-1", "send, batch 1", "send --batch 1"),
        Workload("send-10", "send, batch 10", "send --batch 10"),
        Workload("pipeline-1", "pipeline, batch 1", "pipeline --batch 1"),
        Workload("pipeline-10", "pipeline, batch 10", "pipeline --batch 10"),
        # This is compared with pipeline-10, so the two run consecutively.
        Workload("fifo-10", "FIFO, batch 10", "fifo --batch 10"),
        Workload("fifo-1", "FIFO, batch 1", "fifo --batch 1"),
        Workload(
            "fifo-high-10", "high-throughput FIFO, batch 10", "fifo --batch 10 --high-throughput"
        ),
        Workload(
            "fifo-high-1", "high-throughput FIFO, batch 1", "fifo --batch 1 --high-throughput"
        ),
        Workload("64-kib", "pipeline, 64 KiB", f"{LARGE_PIPELINE} --size 65536", connections=32),
        Workload("1-mb", "pipeline, 1 MB", f"{LARGE_PIPELINE} --size 1000000", connections=32),
        FIXED_RATE,
        IDLE,
    )
}
# The drain is the second phase of the backlog workload and cannot run on its own.
SELECTABLE_WORKLOADS = [name for name in WORKLOADS if name != DRAIN.name]
OPTIONAL_WORKLOADS = ("send-10", "fifo-1", "fifo-high-10", "fifo-high-1")
DEFAULT_WORKLOADS = [name for name in SELECTABLE_WORKLOADS if name not in OPTIONAL_WORKLOADS]


def parse_workload(name: str) -> Workload:
    """Parses `NAME[,PARAMETER=N]...`, and raises `ValueError` if it is invalid."""
    base, *settings = name.split(",")
    if base not in WORKLOADS:
        raise ValueError(f"unknown workload {base}; choose from {', '.join(SELECTABLE_WORKLOADS)}")
    workload = WORKLOADS[base]
    if not settings:
        return workload
    if workload in (BACKLOG, DRAIN, IDLE):
        raise ValueError(f"the workload {base} has no parameters")
    values: dict[str, Any] = {}
    for setting in settings:
        parameter, _, value = setting.partition("=")
        if parameter not in PARAMETERS:
            raise ValueError(f"unknown parameter in {name}; choose from {', '.join(PARAMETERS)}")
        if not value.isdecimal() or int(value) < 1:
            raise ValueError(f"{parameter} in {name} must be a positive integer")
        if parameter in values:
            raise ValueError(f"{parameter} is given twice in {name}")
        values[parameter] = int(value)
    workload = replace(workload, name=name, title=", ".join([workload.title, *settings]), **values)
    # Every queue needs a producer, and in a pipeline also a consumer.
    needed = workload.queues * (1 if base.startswith("send") else 2)
    if workload.connections < needed:
        raise ValueError(f"{name} needs at least {needed} connections")
    return workload
