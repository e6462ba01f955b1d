"""Founding happens once, whatever the order of start."""

import time

import pytest

from squorum_tests.nodes.node import START_DEADLINE_SECONDS, free_port
from squorum_tests.nodes.peer_port import peer_address
from squorum_tests.size import size
from squorum_tests.sqs.queue import queue_on
from squorum_tests.variants import long_variant

LATE_SECONDS = size(5, 120)


def use(cluster, name: str) -> None:
    """A round trip from each node to the next: they are one cluster."""
    for index, node in enumerate(cluster.nodes):
        queue_on(node, f"{name}-{index}").send(name)
        there = cluster.nodes[(index + 1) % 3]
        assert queue_on(there, f"{name}-{index}").receive_one()["Body"] == name


@pytest.mark.timeout(900)
@pytest.mark.parametrize(
    "order", [long_variant((0, 1, 2)), (2, 0, 1), long_variant((1, 2, 0))], ids=str
)
def test_any_order_with_the_last_one_late(make_cluster, order):
    cluster = make_cluster()
    *early, late = (cluster.nodes[index] for index in order)
    for node in early:
        node.spawn()
        time.sleep(0.3)
    deadline = time.monotonic() + LATE_SECONDS
    while time.monotonic() < deadline:
        for node in early:
            assert node.is_running(), node.log_tail()
            status, text = node.admin_get("/health/ready")
            assert status != 200, "ready without the third seed"
        time.sleep(0.2)
    assert late.place.host in text, f"the node does not say for whom it waits: {text}"
    assert early[0].admin_get("/health/live")[0] == 200

    late.start()
    for node in early:
        # The deadline counts from the start of the process, so it must include the wait above.
        node.wait_until_ready(LATE_SECONDS + START_DEADLINE_SECONDS)
    use(cluster, "first")
    assert len({node.status()["cluster_id"] for node in cluster.nodes}) == 1
    assert len({node.status()["this_node"] for node in cluster.nodes}) == 3


@pytest.mark.core
def test_identities_survive_a_restart_of_all_and_a_change_of_address(cluster):
    def identities():
        return [(s["cluster_id"], s["this_node"]) for s in (n.status() for n in cluster.nodes)]

    use(cluster, "before")
    known = identities()
    cluster.kill(0, 1, 2)
    cluster.start()
    assert identities() == known
    use(cluster, "after")

    moved = cluster.nodes[2]
    before, after = peer_address(moved), f"127.0.0.1:{free_port()}"
    cluster.kill(2)
    moved.arguments = tuple(after if one == before else one for one in moved.arguments)
    cluster.start_node(2)
    cluster.wait_until_well()
    for node in cluster.nodes:
        assert {member["address"] for member in node.status()["nodes"]} & {before, after} == {after}
