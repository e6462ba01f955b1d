"""Syncs take up to half a second on one, two or all three nodes. Groups keep their leaders, unless an
impaired node hands them over, and elect new ones within a fixed number of syncs when a node dies."""

import itertools
import shutil
import time
from collections import Counter

import pytest

from squorum_tests.faults.slow_disk import syncs_take
from squorum_tests.nodes.cluster import Cluster
from squorum_tests.nodes.node import Node
from squorum_tests.size import LONG, seed, size
from squorum_tests.waiting import wait_for
from squorum_tests.workloads.profile import Profile
from squorum_tests.workloads.service import terms
from squorum_tests.workloads.workload import judge, running

# The short form shares the CPU with other tests, which can stall a node for longer than the default
# election timeout. It therefore lengthens the election timeout and the sync time by the same factor.
MAX_ROUND_TRIP_MS, SCALE = (100, 1.0) if LONG else (400, 4.5)
SYNC_MILLISECONDS = [10, 30, 50, 100, 250, 500] if LONG else [round(100 * SCALE)]
SLOW_NODES = [1, 2, 3] if LONG else [3]
# A node is impaired if its syncs take this long and the other nodes' syncs are fast.
IMPAIRED_MILLISECONDS = 50
# Before a node dies, and after there are leaders again.
STEADY_SECONDS = size(4.0, 15.0)
SYNCS_WITHOUT_LEADER_MAX = 20
SECONDS_WITHOUT_LEADER_MAX = 1.0 * SCALE
ELECTED_SECONDS_MAX = 60.0
POLL_SECONDS = 0.02
QUIET = {"producers": 1, "consumers": 1, "send_period_seconds": 0.1}
PROFILES = [Profile("orders", **QUIET), Profile("payments.fifo", **QUIET)]

pytestmark = [
    pytest.mark.timeout(600),
    pytest.mark.skipif(shutil.which("strace") is None, reason="strace is not installed"),
]


def is_impaired(sync_milliseconds: int, slow_nodes: int) -> bool:
    return slow_nodes == 1 and sync_milliseconds >= IMPAIRED_MILLISECONDS


@pytest.fixture
def cluster(make_cluster):
    made = make_cluster(arguments=("--max-round-trip-ms", str(MAX_ROUND_TRIP_MS)))
    made.start()
    return made


@pytest.mark.parametrize("slow_nodes", SLOW_NODES)
@pytest.mark.parametrize("sync_milliseconds", SYNC_MILLISECONDS)
def test_death_of_a_leader(cluster, figures, sync_milliseconds, slow_nodes):
    wait_for(lambda: cluster.is_balanced() and has_preferred_leaders(cluster.nodes[0]))
    # The last one is slow only if all are.
    asked, dying = cluster.nodes[0], 2
    dead = cluster.nodes[dying].status()["this_node"]
    impaired = asked.status()["this_node"] if is_impaired(sync_milliseconds, slow_nodes) else None
    with running(asked.endpoint, PROFILES, seed()) as workloads:
        with syncs_take(sync_milliseconds / 1000, cluster.nodes[:slow_nodes]):
            groups = asked.status()["groups"]
            time.sleep(STEADY_SECONDS)
            assert elections_since(groups, cluster) == handovers(groups, impaired)
            cluster.kill(dying)
            outage = seconds_until_led(asked, dead)
            groups = asked.status()["groups"]
            time.sleep(STEADY_SECONDS)
            # Every majority now includes the slow node, so it may keep the leaderships that it won.
            assert elections_since(groups, cluster) <= handovers(groups, impaired)
        figures.note(seconds_without_leader=round(outage, 2))
        cluster.start_node(dying)
        judge(workloads, acked_min=5, figures=figures)
    syncs = SYNCS_WITHOUT_LEADER_MAX * sync_milliseconds / 1000
    assert outage <= syncs + SECONDS_WITHOUT_LEADER_MAX


@pytest.mark.long("needs an idle machine; the consensus crate has a short form")
@pytest.mark.parametrize(
    ("sync_milliseconds", "slow_nodes"),
    [case for case in itertools.product(SYNC_MILLISECONDS, SLOW_NODES) if not is_impaired(*case)],
)
def test_sudden_slowness_costs_one_election_per_transfer(cluster, sync_milliseconds, slow_nodes):
    """A new cluster moves leaderships to their preferred nodes, here while the disks are slow.

    An impaired node receives no leaderships. The test above counts the elections of its handover.
    """
    asked = cluster.nodes[0]
    with running(asked.endpoint, PROFILES, seed()) as workloads:
        with syncs_take(sync_milliseconds / 1000, cluster.nodes[:slow_nodes]):
            before = terms(cluster, 0)
            wait_for(lambda: has_preferred_leaders(asked), seconds=2 * ELECTED_SECONDS_MAX)
            elections = {name: term - before[name] for name, term in terms(cluster, 0).items()}
        judge(workloads, acked_min=5)
    assert max(elections.values()) <= 1, elections


def has_preferred_leaders(node: Node) -> bool:
    """Returns whether every group has a leader, and no more transfers are due."""
    plan, groups = node.admin_json("/rebalance"), node.status()["groups"]
    is_placed = plan["is_balanced"] and plan["pending_leader_transfers"] == 0
    return is_placed and all(group["leader"] for group in groups)


def elections_since(groups: list[dict], cluster: Cluster) -> Counter[str]:
    """The number of terms that each group has started since the status that listed `groups`."""
    now = terms(cluster, 0)
    return Counter({group["name"]: now[group["name"]] - group["term"] for group in groups})


def handovers(groups: list[dict], impaired: str | None) -> Counter[str]:
    """One election for each group that the impaired node leads."""
    return Counter(group["name"] for group in groups if impaired and group["leader"] == impaired)


def seconds_until_led(node: Node, dead: str) -> float:
    """Until every group has a leader that is not dead."""
    began = time.monotonic()
    wait_for(
        lambda: {None, dead}.isdisjoint(group["leader"] for group in node.status()["groups"]),
        interval=POLL_SECONDS,
    )
    return time.monotonic() - began
