"""Reads the kernel's CPU, memory and disk counters."""

import os
import platform
import time
from dataclasses import dataclass
from pathlib import Path

TICKS_PER_SECOND = os.sysconf("SC_CLK_TCK")
PAGE_BYTES = os.sysconf("SC_PAGE_SIZE")
# Block device statistics use this unit regardless of the device's sector size.
SECTOR_BYTES = 512

QUIET_INTERVAL_S = 0.5
QUIET_BYTES_MAX = 2**20
QUIET_TIMEOUT_S = 10


@dataclass(frozen=True)
class ProcessUsage:
    cpu_s: float
    page_faults: int
    resident_mib: float


@dataclass(frozen=True)
class DiskUsage:
    # Bytes written to the device, plus dirty pages. The difference between two readings therefore
    # does not depend on when the kernel writes those pages back.
    written_bytes: int
    flushes: int


def server_usage() -> list[ProcessUsage]:
    """Returns the usage of each server process that the launcher started."""
    pids = os.environ["SQUORUM_SERVER_PIDS"].split(",")
    return [process_usage(pid) for pid in pids]


def process_usage(pid: str) -> ProcessUsage:
    return parse_process_usage(Path(f"/proc/{pid}/stat").read_text())


def parse_process_usage(stat: str) -> ProcessUsage:
    # Fields are numbered as in proc(5). The second one is a name that may contain spaces.
    fields = dict(enumerate(stat.rpartition(")")[2].split(), start=3))
    minor, major, user, system, resident = (int(fields[n]) for n in (10, 12, 14, 15, 24))
    return ProcessUsage(
        cpu_s=(user + system) / TICKS_PER_SECOND,
        page_faults=minor + major,
        resident_mib=resident * PAGE_BYTES / 2**20,
    )


def busy_s() -> float:
    """Returns the total time that the CPUs were busy, including time stolen by the hypervisor."""
    fields = Path("/proc/stat").read_text().split()[1:9]
    user, nice, system, _idle, _iowait, irq, softirq, steal = map(int, fields)
    return (user + nice + system + irq + softirq + steal) / TICKS_PER_SECOND


def disk_usage() -> DiskUsage | None:
    """Returns the counters of the data directory's disk, or `None` if it has no block device."""
    device = os.stat(data_directory()).st_dev
    block = Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}").resolve()
    if not block.exists():
        return None
    # The kernel counts flushes only for whole disks.
    disk = block.parent if (block / "partition").exists() else block
    return parse_disk_usage((disk / "stat").read_text(), Path("/proc/meminfo").read_text())


def parse_disk_usage(stat: str, meminfo: str) -> DiskUsage | None:
    """Returns `None` for kernels before 5.5, which do not count flushes."""
    fields = [int(field) for field in stat.split()]
    if len(fields) < 16:
        return None
    sectors, flushes = fields[6], fields[15]
    memory_kib = {name: int(size) for name, size, *_ in map(str.split, meminfo.splitlines())}
    pending_bytes = (memory_kib["Dirty:"] + memory_kib["Writeback:"]) * 1024
    return DiskUsage(sectors * SECTOR_BYTES + pending_bytes, flushes)


def wait_for_quiet_disk() -> None:
    """Waits for the writes of server startup and of earlier measurements to finish."""
    deadline = time.monotonic() + QUIET_TIMEOUT_S
    while time.monotonic() < deadline:
        os.sync()
        before = disk_usage()
        time.sleep(QUIET_INTERVAL_S)
        after = disk_usage()
        if not (before and after) or after.written_bytes - before.written_bytes < QUIET_BYTES_MAX:
            return


def data_directory() -> str:
    return os.environ.get("SQUORUM_BENCH_DIR") or os.environ.get("TMPDIR") or "/tmp"


def describe() -> dict[str, object]:
    processors = Path("/proc/cpuinfo").read_text().splitlines()
    models = {line.split(":", 1)[1].strip() for line in processors if line.startswith("model name")}
    return {
        "processors": os.cpu_count(),
        "models": sorted(models),
        "memory_gib": round(PAGE_BYTES * os.sysconf("SC_PHYS_PAGES") / 2**30, 1),
        "kernel": platform.release(),
    }
