"""Nodes are replaced, join and leave; what a node has lost it is not believed to have."""

import re
import shutil

import pytest

from squorum_tests.nodes.cluster import output_of
from squorum_tests.nodes.replicas import wait_until_equal, wait_until_voters
from squorum_tests.sqs.queue import queue_on
from squorum_tests.waiting import wait_for
from squorum_tests.workloads.replacing import survive_replacements

pytestmark = pytest.mark.timeout(1800)

EXIT_DEADLINE_SECONDS = 30


def use(cluster, queue_name: str, *indexes: int) -> None:
    """A message goes in through each of these nodes, and comes out through the next."""
    for here, there in zip(indexes, (*indexes[1:], indexes[0]), strict=True):
        queue_on(cluster.nodes[here], queue_name).send(f"through {here}")
        queue = queue_on(cluster.nodes[there], queue_name)
        message = queue.receive_one()
        assert message["Body"] == f"through {here}"
        queue.delete(message)


def ids(cluster) -> list[str]:
    return [node.status()["this_node"] for node in cluster.nodes]


def test_lost_disks_are_replaced(cluster, figures):
    def replace(through: int, lost: str) -> None:
        print(output_of(cluster.nodes[through], "node", "replace", lost))

    survive_replacements(cluster, replace, figures)


@pytest.mark.core
def test_a_wiped_node_waits_until_it_is_taken_in_and_its_ghost_is_refused(cluster):
    """It neither votes under its old identity nor founds a cluster of its own."""
    use(cluster, "before", 0, 1, 2)
    lost = ids(cluster)[1]
    ghost = cluster.nodes[1].directory / "ghost"
    cluster.kill(1)
    shutil.move(cluster.nodes[1].data_dir, ghost)
    new = cluster.start_waiting(1, through=0)
    status, reason = cluster.nodes[1].admin_get("/health/ready")
    assert status == 503
    assert f"squorum node add {new}" in reason
    shown = cluster.command(0, "status").stdout
    assert f"node {new}" in shown
    assert f"squorum node replace {lost}" in shown
    use(cluster, "meanwhile", 0, 2)

    running = cluster.fail("node", "replace", cluster.nodes[2].status()["this_node"])
    assert "still running" in running
    assert "drain" not in running
    assert "not a member" in cluster.fail("node", "replace", "00000000000000aa")
    assert "is not waiting" in cluster.fail("node", "add", "00000000000000aa")
    said = output_of(cluster.nodes[2], "node", "replace", lost)
    assert f"({new}) is a member" in said
    cluster.nodes[1].wait_until_ready()
    wait_until_voters(cluster.nodes[0], set(ids(cluster)))
    wait_until_equal(cluster.nodes[0])
    use(cluster, "after", 0, 1, 2)
    # Given again it says the same.
    assert "not a member" in cluster.fail("node", "replace", lost)

    # The members must remember the removal across a restart.
    cluster.kill(0, 1, 2)
    cluster.nodes[0].spawn()
    cluster.start_node(2)
    cluster.nodes[0].wait_until_ready()
    shutil.move(cluster.nodes[1].data_dir, cluster.nodes[1].directory / "new")
    shutil.move(ghost, cluster.nodes[1].data_dir)
    cluster.nodes[1].spawn()
    assert cluster.nodes[1].process.wait(EXIT_DEADLINE_SECONDS) == 1
    assert "cannot rejoin with its old ID" in cluster.nodes[1].log_tail()
    use(cluster, "without-ghost", 0, 2)


def test_a_node_behind_its_marker_comes_back_by_itself(cluster):
    """Its log goes back to what it was before more was synced, as a restored backup would."""
    use(cluster, "before", 0, 1, 2)
    restored = cluster.nodes[1]
    lost = ids(cluster)[1]
    assert restored.stop() == 0
    log = restored.data_dir / "log"
    backup = restored.directory / "backup"
    shutil.copytree(log, backup)
    restored.start()
    cluster.wait_until_well()
    marker = log / "marker"
    said = marker.read_bytes()
    use(cluster, "between", 0, 1, 2)
    # The marker is some 100 ms behind the log.
    wait_for(lambda: marker.read_bytes() != said)
    restored.kill()
    for segment in log.iterdir():
        if segment.name != "marker":
            segment.unlink()
    for segment in backup.iterdir():
        if segment.name != "marker":
            shutil.copy2(segment, log / segment.name)
    restored.expected_errors.append(re.compile("lost acknowledged data.*rejoining the cluster"))
    restored.start()
    assert restored.status()["this_node"] != lost
    for node in cluster.nodes:
        wait_until_voters(node, set(ids(cluster)))
    wait_until_equal(cluster.nodes[0])
    use(cluster, "after", 0, 1, 2)
    wait_for(lambda: not (restored.data_dir / "lost").exists())
    # Nothing of it is left to disturb the next start.
    restored.kill()
    restored.start()
