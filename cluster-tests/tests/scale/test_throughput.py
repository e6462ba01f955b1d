"""The throughput of 3, 6 and 9 nodes, each of which is limited to the same CPU quota."""

import contextlib
import dataclasses
import os
import statistics
from collections.abc import Iterator

import pytest

from squorum_tests.machines import cpu_quota
from squorum_tests.nodes.large_cluster import LargeCluster
from squorum_tests.sqs.placed import create_queue
from squorum_tests.workloads.capacity import Capacity, measure

pytestmark = [pytest.mark.long("measures speed"), pytest.mark.timeout(1800)]

SIZES = (3, 6, 9)
# Nine nodes then leave a third of two cores to the load generators.
CORES_PER_NODE = 0.15
QUEUES_PER_NODE = 8
ROUNDS = 3
SECONDS = 10
WARM_UP_SECONDS = 3
# A queue widens in steps, each of which follows ten busy seconds.
WIDENING_SECONDS = 40


@contextlib.contextmanager
def with_quotas(cluster: LargeCluster) -> Iterator[None]:
    """Starts the cluster, and applies the quotas once it has settled."""
    with contextlib.ExitStack() as stack:
        quotas = [stack.enter_context(cpu_quota.CpuQuota()) for _ in cluster.nodes]
        stack.callback(cluster.kill, *cluster.members)
        for node, quota in zip(cluster.nodes, quotas, strict=True):
            node.under = quota.enter
        cluster.start()
        cluster.wait_until_leaders_are_even()
        for quota in quotas:
            quota.limit(CORES_PER_NODE)
        yield


def measure_rounds(cluster: LargeCluster, is_one_queue: bool) -> list[Capacity]:
    count = 1 if is_one_queue else QUEUES_PER_NODE * len(cluster.nodes)
    queues = [create_queue(cluster) for _ in range(count)]
    first = WIDENING_SECONDS if is_one_queue else WARM_UP_SECONDS
    warm_ups = [first, *[WARM_UP_SECONDS] * (ROUNDS - 1)]
    rounds = [measure(cluster.nodes, queues, seconds, SECONDS) for seconds in warm_ups]
    print(f"{len(cluster.nodes)} nodes, first queue on shards {cluster.shards_of(queues[0])}")
    return rounds


@pytest.mark.parametrize(
    ("is_one_queue", "turns", "speedup_min"),
    [(False, 3, 2.2), (True, 1, 2.0)],
    ids=["many-queues", "one-queue"],
)
def test_nine_nodes_against_three(make_large_cluster, figures, is_one_queue, turns, speedup_min):
    """The sizes take turns, because the speed of a virtual machine changes within minutes."""
    if reason := cpu_quota.why_not_available():
        pytest.skip(reason)
    if len(os.sched_getaffinity(0)) < 2:
        pytest.skip("nine nodes and their load need two cores")
    measured = {count: [] for count in SIZES}
    for count in SIZES * turns:
        cluster = make_large_cluster(count, machines=count)
        with with_quotas(cluster):
            measured[count] += measure_rounds(cluster, is_one_queue)
    rates, failed_requests = {}, 0
    for count, rounds in measured.items():
        for field in dataclasses.fields(Capacity):
            figures.note(**{f"{field.name}_{count}": [getattr(it, field.name) for it in rounds]})
        rates[count] = statistics.median(it.messages_per_second for it in rounds)
        failed_requests += sum(it.failed_requests for it in rounds)
    speedup = rates[SIZES[-1]] / rates[SIZES[0]]
    figures.note(speedup=round(speedup, 2))
    assert speedup >= speedup_min
    assert failed_requests == 0
