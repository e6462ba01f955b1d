"""Two of three nodes are restored from older copies, while the third has newer messages.

In every start order, the newer messages either come back, or the third node stops, keeps them and
explains the choice.
"""

import itertools
import re
import shutil

import pytest

from squorum_tests.backup.repository import Directory
from squorum_tests.nodes.replicas import wait_until_equal
from squorum_tests.sqs.topic import queue_at
from squorum_tests.waiting import wait_for

RESTORED, NEWER = (0, 1), 2
STOPPED = "this node has stopped serving to protect its data"
SMALL_LOG = ("--checkpoint-mib", "1", "--log-retention-mib", "1")
VARIANT = pytest.mark.long("each variant restarts a cluster several times")


def send(node, count: int, body: str = "body") -> None:
    queue = queue_at(node.endpoint, "orders")
    for _ in range(count):
        queue.send(body)


def count_at(node) -> int:
    return queue_at(node.endpoint, "orders").counters()[0]


def start(cluster, *indexes: int) -> None:
    for index in indexes:
        cluster.nodes[index].spawn()
    for index in indexes:
        cluster.nodes[index].wait_until_ready()


def stop(cluster, *indexes: int) -> None:
    assert all(cluster.nodes[index].stop() == 0 for index in indexes)


def restore(cluster) -> None:
    for index in RESTORED:
        node = cluster.nodes[index]
        shutil.rmtree(node.data_dir)
        shutil.copytree(node.directory / "old", node.data_dir)


def copy(cluster) -> None:
    for index in RESTORED:
        node = cluster.nodes[index]
        shutil.copytree(node.data_dir, node.directory / "old")


def cluster_with_copies(make_cluster, copied: str = "stopped"):
    """Returns a running cluster with 150 messages, and with copies that hold the first 100."""
    cluster = make_cluster(arguments=("--shards", "1", *SMALL_LOG))
    cluster.nodes[NEWER].expected_errors.append(re.compile(STOPPED))
    cluster.start()
    send(cluster.nodes[0], 100)
    if copied == "running":
        for index in RESTORED:
            cluster.pause(index)
        copy(cluster)
        for index in RESTORED:
            cluster.resume(index)
    else:
        if copied == "crashed":
            cluster.kill(0, 1, 2)
        else:
            stop(cluster, 0, 1, 2)
        copy(cluster)
        cluster.start()
    cluster.wait_until_well()
    send(cluster.nodes[0], 50)
    wait_until_equal(cluster.nodes[NEWER])
    return cluster


def stopped_with_old_majority(make_cluster, copied: str = "stopped"):
    cluster = cluster_with_copies(make_cluster, copied)
    stop(cluster, NEWER, *RESTORED)
    restore(cluster)
    return cluster


def continue_without_newer(cluster, order=RESTORED) -> None:
    """Starts the restored nodes and lets them accept five messages, so that the histories differ.

    Until then, their history may be a prefix of the newer one, and the newer node may be elected.
    """
    start(cluster, *order)
    send(cluster.nodes[0], 5)


def assert_stops(cluster) -> None:
    """Waits until the newer node stops, and checks what it and the other nodes report."""
    newer = cluster.nodes[NEWER]
    wait_for(lambda: STOPPED in newer.readiness() or newer.is_ready() or not newer.is_running())
    assert not newer.is_ready(), f"the node serves {count_at(newer)} messages"
    assert STOPPED in newer.readiness(), newer.log_tail()
    newer.wait_for_log("squorum backup salvage")
    for text in (newer.readiness(), newer.log_path.read_text()):
        assert "squorum backup salvage DATA_DIR --to TARGET" in text
        assert "squorum node replace" in text
    other = cluster.nodes[0]
    wait_for(lambda: any(it["code"] == "history-conflict" for it in other.status()["findings"]))
    for index in (0, NEWER):
        status = cluster.command(index, "status").stdout
        assert "squorum backup salvage" in status
        assert "still starting" not in status
    assert "catch up automatically" not in cluster.command(0, "status").stdout


def assert_newer_data_is_intact(cluster) -> None:
    """Lets the newer node form a majority with an old copy, which has to catch up from it."""
    cluster.kill(0, 1, 2)
    restore(cluster)
    start(cluster, NEWER, 0)
    assert count_at(cluster.nodes[NEWER]) == 150


def test_the_newer_node_stops_and_keeps_its_data(make_cluster, tmp_path):
    cluster = stopped_with_old_majority(make_cluster)
    continue_without_newer(cluster)
    cluster.nodes[NEWER].spawn()
    assert_stops(cluster)
    assert count_at(cluster.nodes[0]) == 105
    send(cluster.nodes[0], 5)

    cluster.kill(0, 1, 2)
    repository = Directory(tmp_path / "salvaged")
    *restored, newer = (node.data_dir for node in cluster.nodes)
    assert "different histories" in repository.fail("salvage", *restored, newer)
    assert repository.salvage(*restored)["backup"]["messages"] == 110
    assert repository.salvage(newer)["backup"]["messages"] == 150
    assert_newer_data_is_intact(cluster)


def test_the_newer_node_is_elected_if_it_is_running_in_time(make_cluster):
    cluster = stopped_with_old_majority(make_cluster)
    newer = cluster.nodes[NEWER]
    newer.spawn()
    wait_for(lambda: "majority" in newer.readiness())
    for index in RESTORED:
        cluster.nodes[index].spawn()
    newer.wait_until_ready()
    assert count_at(newer) == 150


@VARIANT
@pytest.mark.parametrize("order", list(itertools.permutations(range(3))), ids=str)
def test_every_start_order(make_cluster, order):
    cluster = stopped_with_old_majority(make_cluster)
    last = cluster.nodes[order[2]]
    if order[2] == NEWER:
        continue_without_newer(cluster, order[:2])
        last.spawn()
        assert_stops(cluster)
    else:
        start(cluster, *order[:2])
        last.spawn()
        wait_for(lambda: "rejected this node" in last.readiness())
        assert count_at(cluster.nodes[NEWER]) == 150


@VARIANT
def test_all_nodes_start_together(make_cluster):
    cluster = stopped_with_old_majority(make_cluster)
    cluster.spawn()
    newer = cluster.nodes[NEWER]
    wait_for(lambda: newer.is_ready() or STOPPED in newer.readiness())
    if newer.is_ready():
        assert count_at(newer) == 150
    else:
        assert_newer_data_is_intact(cluster)


@VARIANT
@pytest.mark.parametrize("copied", ["stopped", "running", "crashed"])
@pytest.mark.parametrize("progress", ["longer", "higher-term", "purged"])
def test_the_restored_nodes_have_continued(make_cluster, copied, progress):
    cluster = stopped_with_old_majority(make_cluster, copied)
    start(cluster, *RESTORED)
    if progress == "higher-term":
        for _ in range(3):
            stop(cluster, *RESTORED)
            start(cluster, *RESTORED)
    send(cluster.nodes[0], 80, "x" * (200_000 if progress == "purged" else 1))
    cluster.nodes[NEWER].spawn()
    assert_stops(cluster)
    assert count_at(cluster.nodes[0]) == 180
    assert_newer_data_is_intact(cluster)


@VARIANT
def test_both_histories_start_together(make_cluster):
    """The newer node has the longer log here, but must not overwrite the others either."""
    cluster = stopped_with_old_majority(make_cluster)
    continue_without_newer(cluster)
    stop(cluster, *RESTORED)
    cluster.nodes[NEWER].spawn()
    start(cluster, *RESTORED)
    assert_stops(cluster)
    assert count_at(cluster.nodes[0]) == 105


@VARIANT
def test_the_newer_node_was_only_paused(make_cluster):
    cluster = cluster_with_copies(make_cluster)
    cluster.pause(NEWER)
    cluster.kill(*RESTORED)
    restore(cluster)
    start(cluster, *RESTORED)
    send(cluster.nodes[0], 80)
    cluster.resume(NEWER)
    wait_for(lambda: STOPPED in cluster.nodes[NEWER].readiness())
    assert_stops(cluster)
    assert_newer_data_is_intact(cluster)


@VARIANT
def test_the_loss_is_accepted_by_replacing_the_node(make_cluster):
    cluster = stopped_with_old_majority(make_cluster)
    continue_without_newer(cluster)
    cluster.nodes[NEWER].spawn()
    assert_stops(cluster)
    status = cluster.nodes[0].status()
    (lost,) = (node["id"] for node in status["nodes"] if node["state"] != "alive")
    cluster.kill_and_wipe(NEWER)
    cluster.start_waiting(NEWER, through=0)
    cluster.run("node", "replace", lost)
    cluster.wait_until_well()
    assert count_at(cluster.nodes[NEWER]) == 105
