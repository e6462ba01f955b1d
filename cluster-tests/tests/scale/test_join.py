"""How soon a new node has its share of the replicas, and how much clients notice."""

import contextlib
import time

import pytest

from squorum_tests.nodes.large_cluster import LargeCluster
from squorum_tests.reports.runs import percentile
from squorum_tests.sqs.bulk import send_all
from squorum_tests.sqs.placed import through
from squorum_tests.workloads.probe import SendProbe
from squorum_tests.workloads.service import queue_on_each_shard

pytestmark = [pytest.mark.long("measures time"), pytest.mark.timeout(1800)]

NODES = 5
MESSAGES_PER_SHARD = 2_000
MESSAGE_BYTES = 16 << 10
# Beside these light clients, snapshots must reach twice the lowest rate of background work.
COPY_BYTES_PER_SECOND = 16 << 20
SEND_PERIOD_SECONDS = 0.05
# The end of the backlog is flushed and compacted at the next checkpoint, up to a minute later.
SETTLING_SECONDS = 65
NORMAL_SECONDS = 20
JOIN_SECONDS_MAX = 60
P99_FACTOR_MAX = 3


def fill_every_shard(cluster: LargeCluster) -> list[str]:
    """Returns the name of one FIFO queue with a backlog on each shard."""
    names = queue_on_each_shard(cluster)
    for name in names:
        tags = map(str, range(MESSAGES_PER_SHARD))
        send_all(cluster.endpoints[0], through(cluster, 0, name), tags, MESSAGE_BYTES)
    return names


def p99_ms(probes: list[SendProbe], since: float, until: float) -> float:
    latencies = [seconds for probe in probes for seconds in probe.latencies(since, until)]
    return round(percentile(latencies, 99) * 1000, 1)


def test_share_and_latency(make_large_cluster, figures):
    # A short log makes the leaders send snapshots, as they do in a cluster that has run for a while.
    arguments = ("--log-retention-mib", "16", "--checkpoint-mib", "32")
    cluster = make_large_cluster(NODES, arguments=arguments)
    cluster.start()
    cluster.wait_until_leaders_are_even()
    names = fill_every_shard(cluster)
    (new,) = cluster.start_joining()
    with contextlib.ExitStack() as stack:
        probes = []
        for number, name in enumerate(names):
            place, url = cluster.places[number % NODES], through(cluster, number % NODES, name).url
            probe = SendProbe(place, url, period_seconds=SEND_PERIOD_SECONDS)
            probes.append(stack.enter_context(probe))
        time.sleep(SETTLING_SECONDS + NORMAL_SECONDS)
        added = time.monotonic()
        cluster.add(new)
        placement = cluster.wait_until_leaders_are_even()
        finished = time.monotonic()

    moved = sum(cluster.id_of(new) in shard.voters for shard in placement.shards[: len(names)])
    copied_bytes = moved * MESSAGES_PER_SHARD * MESSAGE_BYTES
    copy_seconds = copied_bytes / COPY_BYTES_PER_SECOND
    normal, joining = p99_ms(probes, added - NORMAL_SECONDS, added), p99_ms(probes, added, finished)
    figures.note(
        seconds=round(finished - added, 1),
        copied_mib=copied_bytes >> 20,
        copy_seconds=round(copy_seconds, 1),
        normal_p99_ms=normal,
        joining_p99_ms=joining,
        replicas=placement.replica_counts[cluster.id_of(new)],
    )
    assert [attempt for probe in probes for attempt in probe.failures()] == []
    assert placement.replica_counts[cluster.id_of(new)] >= len(placement.shards) * 3 // (NODES + 1)
    assert finished - added <= JOIN_SECONDS_MAX + copy_seconds
    assert joining <= P99_FACTOR_MAX * normal
