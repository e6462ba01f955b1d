"""What an operator sees after common mistakes and failures, and whether the advice works."""

import pytest

from squorum_tests.sqs import client
from squorum_tests.sqs.queue import queue_on
from squorum_tests.waiting import wait_for


def findings(node) -> dict[str, dict]:
    return {finding["what"]: finding for finding in node.status()["findings"]}


def compact_status(node) -> str:
    """Empty until the admin port responds."""
    return node.admin_get("/status")[1].replace(" ", "")


@pytest.fixture
def cluster(make_cluster):
    made = make_cluster(arguments=("--shards", "1"))
    for number, node in enumerate(made.nodes, 1):
        node.environment["SQUORUM_NAME"] = f"node{number}"
    made.start()
    made.wait_until_well()
    return made


def test_nodes_that_first_started_without_seeds_say_so_and_can_be_joined(make_cluster):
    cluster = make_cluster(arguments=("--shards", "1"))
    first, *others = cluster.nodes
    clustered = [node.arguments for node in cluster.nodes]
    for node in cluster.nodes:
        node.arguments = ("--shards", "1")
    cluster.start()
    queue_on(first, "kept").send("x")
    for node, arguments in zip(cluster.nodes, clustered, strict=True):
        node.stop()
        node.arguments = arguments
        node.spawn()
        wait_for(lambda node=node: '"cluster_id":"' in compact_status(node))
        assert node is first or not node.is_ready(), "ready beside another cluster"

    for index, node in enumerate(cluster.nodes):
        wait_for(lambda node=node: "another cluster" in node.readiness())
        assert node.admin_get("/health/ready")[0] == 503
        shown = cluster.command(index, "status")
        assert shown.returncode == 1
        assert "seeds of this node belong to another cluster" in shown.stdout

    # As the finding advises.
    for node in others:
        node.stop()
        node.data_dir.rename(node.directory / "former")
    for node in others:
        node.spawn()
    wait_for(lambda: len(first.status()["waiting"]) == 2)
    for waiting in first.status()["waiting"]:
        cluster.run("node", "add", waiting["id"])
    cluster.wait_until_well()
    assert len({node.status()["cluster_id"] for node in cluster.nodes}) == 1
    others[1].wait_until_ready()
    assert queue_on(others[1], "kept").receive_one(10)["Body"] == "x"


def test_without_a_majority_no_advice_needs_one_or_discards_data(cluster):
    lost = cluster.nodes[1].status()["this_node"]
    cluster.kill(2)
    cluster.kill_and_wipe(1)
    wait_for(lambda: cluster.nodes[0].status()["health"] == "unavailable")
    assert "empty" not in cluster.fail("node", "replace", lost)
    cluster.start_waiting(1, through=0)
    for text in (cluster.command(index, "status").stdout for index in (0, 1)):
        assert "with their data directories" in text
        for advice in ("squorum node", "squorum secure", "an empty data directory"):
            assert advice not in text


def test_quick_restarts_are_not_taken_for_copies(cluster):
    for _ in range(3):
        cluster.kill(2)
        cluster.start_node(2)
    cluster.wait_until_well()
    for node in cluster.nodes:
        assert "copy" not in node.log_path.read_text()
        assert not [what for what in findings(node) if "rejected" in what]


def test_a_lost_member_prevents_a_drain_and_is_replaced_by_name_after_a_restart(cluster):
    cluster.kill_and_wipe(2)
    drain = ("node", "drain", "node2", "--no-wait", "--allow-fewer-replicas")
    assert "the cluster would become unavailable" in cluster.fail(*drain)
    client.sqs(cluster.nodes[0].endpoint).create_queue(QueueName="still-served")

    cluster.nodes[0].stop()
    cluster.start_node(0)
    names = {"node1", "node2", "node3"}
    wait_for(lambda: {member["name"] for member in cluster.nodes[0].status()["nodes"]} == names)
    new = cluster.start_waiting(2, through=0)
    assert f"({new}) is a member" in cluster.run("node", "replace", "node3")

    # The name now refers to the replacement, which the error must not advise to drain.
    error = cluster.fail("node", "replace", "node3")
    assert "node node3 is still running" in error
    assert "drain" not in error
