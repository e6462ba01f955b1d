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
        """This test repeats [leader failover](#leader-failover) on six nodes with a replication
        factor of 3. The probe sends through a node that has no replica of the queue's shard, so that
        node has to find the new leader. The targets are a median of at most 0.5 seconds and a 99th
        percentile of at most 1 second, over at least 100 failovers.""",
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
        """A three-node cluster that a release created is upgraded and given a replication factor of
        3. It grows to nine nodes in three zones, and then all nodes of one zone are killed and
        removed. Finally, three more nodes are drained, so that none of the original nodes remains.
        Clients use standard, FIFO and high-throughput FIFO queues with boto3's default settings.

        The targets are no violations, no client exceptions and a pause of at most 2 seconds. Receipt
        handles that the release issued must still work at the end.""",
        (DURATION, *STANDARD_WORKLOAD),
        tuple(
            Row(f"From {it}", f"scale-growth-from-release-{it.version.replace('.', '-')}")
            for it in RELEASES
        ),
        PAUSE,
    ),
    Section(
        "Joining node",
        """A sixth node joins a cluster in which every shard has a backlog and receives 20 sends per
        second. The node must have its share of the replicas within one minute plus the copy time,
        which is the size of the copied messages divided by the default snapshot rate. Meanwhile, the
        99th percentile of the send latency may be at most three times its earlier value.

        All six nodes share one disk, so the compactions that follow a move delay the log writes of
        every node. The latency has not been measured with a separate disk for each node.""",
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
        """Clusters of 3, 6 and 9 nodes have a replication factor of 3, and a cgroup limits each node
        to 0.15 of a core. Clients send, receive and delete 1 KiB messages in batches of ten, over 32
        connections per node. They use either eight queues per node or a single standard queue.

        Nine nodes must carry at least 2.4 times as many messages as three, or twice as many with a
        single queue. Each cluster size is measured for three rounds of 10 seconds, and with many
        queues the whole sequence runs three times. The table shows the medians of all rounds. The
        costs per message are sums over all nine nodes.

        The ratio varies between runs, from 1.7 to 2.6 with many queues and from 2.8 to 4.7 with one.
        A single queue gains more, because only the larger clusters widen it, which saves forwarding
        its messages.""",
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
        """Nine nodes with a replication factor of 3 store a backlog that is spread over 240 standard
        queues. The test compares the size of each node's state store with the size of the message
        bodies, which do not compress. No node may hold more than 45% of the backlog.""",
        (
            total("Backlog", "backlog_mib", "{:,.0f} MiB"),
            lowest("Smallest share", "share_of_each_node", "{:.0%}"),
            highest("Largest share", "share_of_each_node", "{:.0%}"),
        ),
        (Row("Nine nodes", "scale-storage-nine-nodes"),),
    ),
)
