"""The commands that take the names of nodes, in a cluster with authentication."""

import pytest

from squorum_tests.nodes.large_cluster import LargeCluster
from squorum_tests.nodes.shell import Shell
from squorum_tests.sqs.access_keys import ROOT
from squorum_tests.waiting import wait_for


@pytest.fixture
def start(make_large_cluster, tmp_path):
    def start(count: int) -> tuple[LargeCluster, Shell]:
        cluster = make_large_cluster(count, arguments=("--shards", "1"))
        for node in cluster.nodes:
            node.found_closed()
        cluster.start()
        return cluster, Shell(tmp_path, cluster.nodes[0], ROOT.environment)

    return start


def test_a_signed_preview_can_leave_out_several_members(start):
    cluster, shell = start(5)
    without = ("--without", "node4", "--without", cluster.id_of(3))
    preview = shell.json("cluster", "rebalance", "--dry-run", *without)
    planned = {node["node"]: node["planned_replicas"] for node in preview["nodes"]}
    assert [planned[cluster.id_of(index)] > 0 for index in range(5)] == [True] * 3 + [False] * 2


def test_a_name_selects_a_waiting_node(start):
    cluster, shell = start(3)
    first, second = cluster.start_joining(2)

    def states() -> dict[str, str]:
        return {node["id"]: node["state"] for node in shell.json("node", "list")["nodes"]}

    assert "node9" in shell.error("node", "add", "node9")
    cluster.kill(2)
    wait_for(lambda: states()[cluster.id_of(2)] != "alive")
    shell.run("node", "replace", "node2", "--with", f"node{second}")
    assert set(states()) == set(map(cluster.id_of, (0, 1, second)))
    shell.run("node", "add", f"node{first}")
    assert set(states()) == set(map(cluster.id_of, (0, 1, first, second)))
