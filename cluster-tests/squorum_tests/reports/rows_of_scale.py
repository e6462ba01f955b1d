"""The scenarios of docs/evidence/reliability.md that have more nodes than replicas."""

import statistics

from squorum_tests.nodes.released import RELEASES
from squorum_tests.reports.row import (
    DURATION,
    PAUSE,
    STANDARD_WORKLOAD,
    Column,
    Row,
    Section,
    highest,
    lowest,
    total,
)

FAILOVER = highest("Maximum", "max")


def median(label: str, figure: str, template: str = "{:,.0f}") -> Column:
    return Column(
        label, lambda runs: statistics.median(runs.all(figure) or [float("nan")]), template
    )


SECTIONS_OF_SCALE = (
    Section(
        "Failover through a node without a replica",
        (
            total("Failovers", "n"),
            highest("Median", "p50"),
            highest("99th percentile", "p99"),
            FAILOVER,
        ),
        (Row("Leader killed", "scale-failover-node-without-a-replica"),),
        FAILOVER,
    ),
    Section(
        "Growing and shrinking",
        (DURATION, *STANDARD_WORKLOAD),
        tuple(
            Row(f"From {it}", f"scale-growth-from-release-{it.version.replace('.', '-')}")
            for it in RELEASES
        ),
        PAUSE,
    ),
    Section(
        "Joining node",
        (
            DURATION,
            total("Copied", "copied_mib", "{:,.0f} MiB"),
            total("Copy time", "copy_seconds", "{:.0f} s"),
            highest("99th percentile before", "normal_p99_ms", "{:.1f} ms"),
            highest("99th percentile during the join", "joining_p99_ms", "{:.1f} ms"),
        ),
        (Row("From five nodes to six", "scale-join-share-and-latency"),),
    ),
    Section(
        "Throughput of larger clusters",
        (
            *(median(f"Messages/s, {n} nodes", f"messages_per_second_{n}") for n in (3, 6, 9)),
            highest("9 nodes relative to 3", "speedup", "{:.2f}×"),
            median("CPU time per message", "cpu_us_per_message_9", "{:,.0f} µs"),
            median("Disk writes per message", "disk_bytes_per_message_9", "{:,.0f} B"),
            median("Transmitted per message", "network_bytes_per_message_9", "{:,.0f} B"),
        ),
        (
            Row("Many queues", "scale-throughput-nine-nodes-against-three-many-queues"),
            Row("One queue", "scale-throughput-nine-nodes-against-three-one-queue"),
        ),
    ),
    Section(
        "Storage of larger clusters",
        (
            total("Backlog", "backlog_mib", "{:,.0f} MiB"),
            lowest("Smallest share", "share_of_each_node", "{:.0%}"),
            highest("Largest share", "share_of_each_node", "{:.0%}"),
        ),
        (Row("Nine nodes", "scale-storage-nine-nodes"),),
    ),
)
