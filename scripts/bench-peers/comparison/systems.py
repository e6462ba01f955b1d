"""What is measured, and on what."""

import os
import sys
from dataclasses import dataclass


@dataclass(frozen=True)
class Workload:
    name: str
    title: str
    # Arguments that `squorum bench` and `peer-load` both understand.
    arguments: tuple[str, ...]
    has_rate: bool = False


@dataclass(frozen=True)
class System:
    name: str
    title: str
    # Starts three fresh nodes and runs the command that follows beside them.
    beside: tuple[str, ...]
    load: tuple[str, ...]
    workloads: frozenset[str]


WORKLOADS = {
    workload.name: workload
    for workload in (
        Workload("send-1", "send, batch 1", ("send", "--batch", "1")),
        Workload("send-10", "send, batch 10", ("send", "--batch", "10")),
        Workload("pipeline-1", "pipeline, batch 1", ("pipeline", "--batch", "1")),
        Workload("pipeline-10", "pipeline, batch 10", ("pipeline", "--batch", "10")),
        Workload(
            "rate-500",
            "500/s, 16 + 16 connections",
            ("pipeline", "--batch", "1", "--rate", "500", "--connections", "32"),
            has_rate=True,
        ),
        # What waits is bounded by bytes here: about 64 MB.
        Workload("64-kib", "pipeline, 64 KiB", ("--size", "65536", "--backlog-max", "1000")),
        Workload("1-mb", "pipeline, 1 MB", ("--size", "1000000", "--backlog-max", "64")),
        *(
            Workload(
                f"{name}-{batch}", f"{title}, batch {batch}", ("fifo", "--batch", batch, *more)
            )
            for batch in ("1", "10")
            for name, title, more in (
                ("fifo", "FIFO", ()),
                ("fifo-high", "FIFO with high throughput", ("--high-throughput",)),
            )
        ),
    )
}
# The peers have no message groups.
OF_PEERS = frozenset(name for name in WORKLOADS if not name.startswith("fifo"))

BENCH = (os.environ.get("SQUORUM_BINARY", "squorum"), "bench")
BASELINE = os.environ.get("BASELINE_BINARY", "")
OPTIONAL_SYSTEMS = ("squorum-placed", "squorum-baseline", "squorum-crowded")
WITH_NATS = ("scripts/bench-peers/with-nats", "3")
WITH_RABBITMQ = ("scripts/bench-peers/with-rabbitmq", "3")
WITH_CROWD = ("scripts/with-nodes", "3", sys.executable, "-m", "comparison.crowd")
AT_CROWD = (
    *("--endpoint", os.environ.get("CROWDED_ENDPOINTS", "")),
    *("--server-pids", os.environ.get("CROWDED_PIDS", "")),
)
PEER_LOAD = os.environ.get("PEER_LOAD", "peer-load")

SYSTEMS = {
    system.name: system
    for system in (
        System(
            "squorum",
            "Squorum x3",
            ("scripts/with-nodes", "3"),
            BENCH,
            frozenset(WORKLOADS),
        ),
        *(
            System(
                f"squorum-{protection}",
                f"Squorum x3, {protection}",
                ("scripts/with-nodes", f"--{protection}", "3"),
                BENCH,
                frozenset(("pipeline-1", "pipeline-10")),
            )
            for protection in ("closed", "encrypted")
        ),
        System(
            "squorum-placed",
            "Squorum x3, replication factor 3",
            ("env", "SQUORUM_REPLICATION_FACTOR=3", "scripts/with-nodes", "3"),
            BENCH,
            frozenset(WORKLOADS),
        ),
        System(
            "squorum-baseline",
            "Squorum x3, baseline build",
            ("env", f"SQUORUM_BINARY={BASELINE}", "scripts/with-nodes", "3"),
            BENCH,
            frozenset(WORKLOADS),
        ),
        # It is filled once. Fresh nodes idle beside it, as it idles beside them.
        System(
            "squorum-crowded",
            "Squorum x3, crowded",
            ("scripts/with-nodes", "3"),
            (*BENCH, *AT_CROWD),
            frozenset(("pipeline-1", "pipeline-10", "fifo-10")),
        ),
        System(
            "nats",
            "NATS R3 always, work queue",
            WITH_NATS,
            (PEER_LOAD, "nats"),
            OF_PEERS,
        ),
        # Keeps what was acknowledged: less work than a queue has, and NATS at its quickest. Without
        # consumers there is no difference.
        System(
            "nats-limits",
            "NATS R3 always, keeps all",
            WITH_NATS,
            (PEER_LOAD, "nats-limits"),
            frozenset(name for name in OF_PEERS if not name.startswith("send")),
        ),
        # It takes longer to start than to measure, so the whole comparison runs beside one cluster.
        System("rabbitmq", "RabbitMQ quorum queue x3", (), (PEER_LOAD, "rabbitmq"), OF_PEERS),
    )
}
