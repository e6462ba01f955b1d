"""What an operator sees after common mistakes and failures, and whether the advice works."""

import shutil

from squorum_tests.programs.background import wait_for
from squorum_tests.sqs import client


def findings(node) -> dict[str, dict]:
    return {finding["what"]: finding for finding in node.status()["findings"]}


def compact_status(node) -> str:
    """Empty until the admin port responds."""
    return node.admin_get("/status")[1].replace(" ", "")


def name_nodes(cluster) -> None:
    for number, node in enumerate(cluster.nodes, 1):
        node.environment["SQUORUM_NAME"] = f"node{number}"


def test_nodes_that_first_started_without_seeds_say_so_and_can_be_joined(make_cluster):
    cluster = make_cluster(arguments=("--shards", "1"))
    first, *others = cluster.nodes
    clustered = [node.arguments for node in cluster.nodes]
    for node in cluster.nodes:
        node.arguments = ("--shards", "1")
    cluster.start()
    sqs = client.sqs(first.endpoint)
    sqs.send_message(QueueUrl=sqs.create_queue(QueueName="kept")["QueueUrl"], MessageBody="x")
    for node, arguments in zip(cluster.nodes, clustered, strict=True):
        node.stop()
        node.arguments = arguments
        node.spawn()
        wait_for(lambda node=node: '"cluster_id":"' in compact_status(node))
        assert node is first or not node.is_ready(), "ready beside another cluster"

    for index, node in enumerate(cluster.nodes):
        wait_for(lambda node=node: "another cluster" in node.admin_get("/health/ready")[1])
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
        added = cluster.command(0, "node", "add", waiting["id"])
        assert added.returncode == 0, added.stderr
    cluster.wait_until_well()
    assert len({node.status()["cluster_id"] for node in cluster.nodes}) == 1
    others[1].wait_until_ready()
    sqs = client.sqs(others[1].endpoint)
    url = sqs.get_queue_url(QueueName="kept")["QueueUrl"]
    assert sqs.receive_message(QueueUrl=url, WaitTimeSeconds=10)["Messages"][0]["Body"] == "x"


def test_without_a_majority_no_advice_needs_one_or_discards_data(make_cluster):
    cluster = make_cluster(arguments=("--shards", "1"))
    cluster.start()
    lost = cluster.nodes[1].status()["this_node"]
    cluster.kill(2)
    cluster.kill_and_wipe(1)
    wait_for(lambda: cluster.nodes[0].status()["verdict"] == "no-quorum")
    replaced = cluster.command(0, "node", "replace", lost)
    assert replaced.returncode == 1
    assert "empty" not in replaced.stderr
    cluster.start_waiting(1, through=0)
    for text in (cluster.command(index, "status").stdout for index in (0, 1)):
        assert "with their data directories" in text
        for advice in ("squorum node", "squorum secure", "an empty data directory"):
            assert advice not in text


def test_quick_restarts_are_not_taken_for_copies(make_cluster):
    cluster = make_cluster(arguments=("--shards", "1"))
    cluster.start()
    for _ in range(3):
        cluster.kill(2)
        cluster.start_node(2)
    cluster.wait_until_well()
    for node in cluster.nodes:
        assert "copy" not in node.log_path.read_text()
        assert not [what for what in findings(node) if "rejected" in what]


def test_a_lost_member_is_replaced_by_name_after_a_restart(make_cluster):
    cluster = make_cluster(arguments=("--shards", "1"))
    name_nodes(cluster)
    cluster.start()
    cluster.wait_until_well()
    cluster.kill_and_wipe(2)
    cluster.nodes[0].stop()
    cluster.start_node(0)
    names = {"node1", "node2", "node3"}
    wait_for(lambda: {member["name"] for member in cluster.nodes[0].status()["nodes"]} == names)
    new = cluster.start_waiting(2, through=0)
    replaced = cluster.command(0, "node", "replace", "node3")
    assert f"({new}) is a member" in replaced.stdout, replaced.stderr

    # The name now refers to the replacement, which the error must not advise to drain.
    repeated = cluster.command(0, "node", "replace", "node3")
    assert repeated.returncode == 1
    assert "node node3 is still running" in repeated.stderr
    assert "drain" not in repeated.stderr


def test_draining_to_two_members_warns(make_cluster):
    cluster = make_cluster(arguments=("--shards", "1"))
    name_nodes(cluster)
    cluster.start()
    cluster.wait_until_well()
    drained = cluster.command(0, "node", "drain", "node3")
    assert drained.returncode == 0, drained.stderr
    assert "warning: only two members remain, so the cluster becomes unavailable" in drained.stderr
    assert "a cluster with two members cannot tolerate any failure" in findings(cluster.nodes[0])
    assert cluster.command(0, "status").returncode == 1

    cluster.nodes[2].process.wait(30)
    shutil.rmtree(cluster.nodes[2].data_dir)
    added = cluster.command(0, "node", "add", cluster.start_waiting(2, through=0))
    assert (added.returncode, added.stderr) == (0, "")
    cluster.wait_until_well()


def test_a_drain_that_would_stop_the_cluster_is_rejected(make_cluster):
    cluster = make_cluster(arguments=("--shards", "1"))
    name_nodes(cluster)
    cluster.start()
    cluster.wait_until_well()
    cluster.kill_and_wipe(2)
    drained = cluster.command(0, "node", "drain", "node2", "--no-wait")
    assert drained.returncode == 1
    assert "the cluster would become unavailable" in drained.stderr
    client.sqs(cluster.nodes[0].endpoint).create_queue(QueueName="still-served")
