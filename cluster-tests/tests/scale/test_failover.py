"""The time from the death of a leader until a send succeeds through a node without a replica."""

import statistics
import time

import pytest

from squorum_tests.nodes.leaders import wait_for_leader
from squorum_tests.reports.runs import percentile
from squorum_tests.sqs.placed import create_queue, through
from squorum_tests.workloads.probe import SendProbe

pytestmark = [pytest.mark.long("measures time"), pytest.mark.timeout(1800)]

KILLS = 100
P50_SECONDS_MAX = 0.5
P99_SECONDS_MAX = 1.0
PROBE_SECONDS = 0.5


def test_node_without_a_replica(start_settled, figures):
    cluster = start_settled(6)
    queue = create_queue(cluster, ".fifo")
    (shard,) = cluster.shards_of(queue)
    outages: list[float] = []
    figures.note(seconds=outages)
    for kill in range(KILLS):
        cluster.wait_until_well()
        gateway = cluster.without_replica(shard)[kill % 3]
        with SendProbe(cluster.places[gateway], through(cluster, gateway, queue).url) as probe:
            time.sleep(PROBE_SECONDS)
            leader = wait_for_leader(cluster, queue, cluster.with_replica(shard)[0])
            killed = time.monotonic()
            cluster.kill(leader)
            # A send that starts before the process is gone could still succeed.
            gone = time.monotonic()
            outages.append(round(gone - killed + probe.wait_for_success(gone), 4))
            assert probe.failures() == []
        cluster.start_node(leader)

    p50, p99 = statistics.median(outages), percentile(outages, 99)
    figures.note(n=KILLS, p50=round(p50, 4), p99=p99, max=max(outages))
    assert p50 <= P50_SECONDS_MAX
    assert p99 <= P99_SECONDS_MAX
