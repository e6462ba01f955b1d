"""Every cluster has a replication factor, which decides what adding or removing a node does."""

from functools import partial

import pytest

from squorum_tests.nodes.large_cluster import LargeCluster
from squorum_tests.nodes.leaders import wait_for_leaders
from squorum_tests.sqs.placed import create_queue, through
from squorum_tests.variants import long_variant
from squorum_tests.waiting import wait_for

pytestmark = pytest.mark.timeout(600)
FEWER = "--allow-fewer-replicas"


@pytest.fixture
def start(start_settled):
    return partial(start_settled, replication_factor=None)


def has_too_few_members(cluster: LargeCluster) -> bool:
    return any(it["code"] == "too-few-members" for it in cluster.nodes[0].status()["findings"])


@pytest.mark.parametrize(
    ("seeds", "factor"),
    [
        long_variant(1, 3),
        (2, 3),
        long_variant(3, 3),
        (4, 5),
        long_variant(5, 5),
        long_variant(6, 3),
    ],
)
def test_the_seeds_determine_the_factor_and_the_partitions(start, seeds, factor):
    cluster = start(seeds)
    assert cluster.nodes[0].status()["placement"]["replication_factor"] == factor
    assert {len(voters) for voters in cluster.placement().voters} == {min(seeds, factor)}
    assert has_too_few_members(cluster) == (seeds == 2)
    if seeds <= factor:
        for name in [create_queue(cluster) for _ in range(8)]:
            wait_for(lambda name=name: sorted(wait_for_leaders(cluster, name)) == cluster.members)


@pytest.mark.core
def test_one_node_grows_to_four_and_shrinks_to_two(start):
    cluster = start(1, "--shards", "4")
    through(cluster, 0, name := create_queue(cluster)).send("kept")

    # Up to the factor, the command returns only when the node votes in every group.
    for count in (2, 3):
        cluster.grow()
        assert set(cluster.placement().voters) == {frozenset(map(cluster.id_of, range(count)))}
        wait_for(lambda count=count: has_too_few_members(cluster) == (count == 2))

    (fourth,) = cluster.start_joining()
    added = cluster.run("node", "add", "node3")
    assert "3 copies" in added
    assert "cluster set --replication-factor 5" in added
    cluster.members.append(fourth)
    placement = cluster.wait_until_settled()
    assert 0 < min(placement.replica_counts.values()) < len(placement.shards)

    cluster.drain(fourth)
    assert "has left the cluster" in cluster.nodes[fourth].log_tail()
    assert FEWER in cluster.fail("node", "drain", "node2")
    drained = cluster.command(0, "node", "drain", "node2", FEWER)
    assert "has left the cluster" in drained.stdout, drained.stderr
    assert "warning: only two members remain, so the cluster becomes unavailable" in drained.stderr
    wait_for(lambda: has_too_few_members(cluster))
    status = cluster.command(0, "status")
    assert status.returncode == 1
    assert "a cluster with two members cannot tolerate any failure" in status.stdout
    assert through(cluster, 1, name).receive_one()["Body"] == "kept"


def test_going_below_a_factor_of_five_must_be_confirmed(start):
    cluster = start(5, "--shards", "1")
    assert "still running" in cluster.fail("node", "remove", "node4", FEWER)
    errors = [cluster.fail("node", "drain", "node4")]
    cluster.kill(4)
    wait_for(lambda: cluster.nodes[0].metric("squorum_members_alive") == 4)
    errors.append(cluster.fail("node", "remove", "node4"))
    assert all(FEWER in it and "--replication-factor 3" in it for it in errors), errors

    cluster.run("node", "remove", "node4", FEWER)
    cluster.members.remove(4)
    assert {len(voters) for voters in cluster.wait_until_settled().voters} == {4}
