"""Clusters of earlier releases that were killed are converted, whatever happens meanwhile."""

import re
import signal

import pytest

from squorum_tests.nodes.cluster import Cluster, output_of
from squorum_tests.nodes.node import Node
from squorum_tests.nodes.peer_port import peer_address, refusal
from squorum_tests.nodes.placement import META
from squorum_tests.nodes.released import (
    FIRST_RELEASE,
    RELEASES,
    REQUIRED_LEVEL,
    ROLLING_RELEASES,
    Release,
)
from squorum_tests.nodes.replicas import wait_until_equal, wait_until_voters
from squorum_tests.nodes.stored_cluster import StoredCluster, unpacked_cluster
from squorum_tests.nodes.stored_interrupted import check_all_messages, work
from squorum_tests.sqs.schedule import FUTURE, Group, scheduler_at
from squorum_tests.sqs.topic import queue_arn
from squorum_tests.variants import long_variant
from squorum_tests.waiting import wait_for

STEPS = {
    1: "converting the data of an earlier release",
    2: "raised the feature level of the metadata group",
    3: "stored the replication factor",
    4: "all shards have reached the required feature level",
}
# The last release whose clusters can lack a replication factor.
UNPLACED = ROLLING_RELEASES[0]
CHANGES = ("joining", "replacing", "draining")
# A change of membership can be completed only at this level.
CHANGE_LEVEL = 18
CRASHED = [(release, "crashed") for release in RELEASES]
STABLE = [*CRASHED, (UNPLACED, "unfinished"), (UNPLACED, "half-raised")]
CHANGING = [(UNPLACED, name) for name in CHANGES]
EXIT_SECONDS = 90


def cases(names: str, values: list[tuple], *short: tuple):
    """Parametrizes a test. Only the long tier runs the values that are not in `short`."""
    assert set(short) <= set(values)
    marked = [it if it in short else long_variant(*it) for it in values]
    return pytest.mark.parametrize(names, marked, ids=str)


def shard_level(release: Release, name: str) -> int:
    return (FIRST_RELEASE if name in ("unfinished", "half-raised") else release).feature_level


def steps_of(release: Release, name: str) -> list[int]:
    if shard_level(release, name) >= REQUIRED_LEVEL:
        return [1, 3]
    return [1, 3, 4] if name == "half-raised" else [1, 2, 3, 4]


@pytest.fixture
def cluster(release, name, make_node, tmp_path):
    """The nodes of the data set, none of which has been started."""
    with unpacked_cluster(release, f"interrupted/{name}", tmp_path / "stored", make_node) as made:
        yield made


def start(nodes: list[Node], release: Release | None = None) -> None:
    for node in nodes:
        node.program = release and release.binary()
    Cluster(nodes).start()


def wait_for_step(nodes: list[Node], step: int) -> None:
    wait_for(lambda: any(STEPS[step] in it.log_path.read_text() for it in nodes), interval=0.002)


def factor_of(node: Node) -> int:
    return node.status()["placement"]["replication_factor"]


def remove_lost_member(node: Node) -> None:
    def unreachable() -> list[str]:
        return [it["id"] for it in node.status()["nodes"] if it["state"] == "unreachable"]

    (lost,) = wait_for(unreachable, until=lambda found: len(found) == 1)
    output_of(node, "node", "remove", lost, "--allow-fewer-replicas")


def check_replicas(cluster: StoredCluster, nodes: list[Node]) -> None:
    """Checks that `nodes` are the voters of every group, and that they hold every message."""
    wait_until_voters(nodes[0], {node.status()["this_node"] for node in nodes})
    digests = wait_until_equal(nodes[0])
    assert [name for name, ((_, digest),) in digests.items() if digest is None] == [META]
    check_all_messages(nodes[-1], cluster.manifest["messages"])


def check_converted(cluster: StoredCluster, name: str, nodes: list[Node]) -> None:
    """Checks the level and the factor, and the stored messages together with new ones."""
    level = CHANGE_LEVEL if name in CHANGES else REQUIRED_LEVEL
    factor = 5 if len(cluster.manifest["staying"]) > 3 else 3
    for node in nodes:
        assert node.status()["feature_level"] >= REQUIRED_LEVEL
        assert factor_of(node) == factor
    # A shard stores a schedule only at the required level.
    Group(scheduler_at(nodes[0].endpoint)).create("new", queue_arn("jobs"), FUTURE)
    work(nodes[0], cluster.manifest["messages"])
    check_replicas(cluster, nodes)
    # Above the required level, the shards follow the metadata group in the background.
    wait_for(lambda: {node.status()["feature_level"] for node in nodes} == {level})


def convert(cluster: StoredCluster, name: str) -> None:
    """Starts every node, and checks the cluster once it has completed its change of membership."""
    cluster.spawn()
    staying = cluster.nodes[:3] if name == "draining" else cluster.nodes
    for node in staying:
        node.wait_until_ready()
    wait_until_voters(staying[0], set(cluster.manifest["staying"]))
    check_converted(cluster, name, staying)


@pytest.mark.parametrize(
    ("release", "name"),
    [
        pytest.param(*it, marks=pytest.mark.core) if it in CRASHED else it
        for it in STABLE + CHANGING
    ],
    ids=str,
)
def test_data_is_converted(cluster, name):
    convert(cluster, name)
    if name == "draining":
        assert cluster.nodes[3].process.wait(EXIT_SECONDS) == 0


@cases(
    "release,name,step",
    [(*it, step) for it in STABLE + CHANGING for step in steps_of(*it)],
    (FIRST_RELEASE, "crashed", 2),
    (FIRST_RELEASE, "crashed", 3),
)
def test_conversion_continues_after_a_kill(cluster, name, step):
    cluster.spawn()
    wait_for_step(cluster.nodes, step)
    cluster.kill(*range(len(cluster.nodes)))
    convert(cluster, name)


@pytest.mark.released_binary
@cases(
    "release,name,step",
    [(*it, step) for it in CRASHED for step in steps_of(*it)],
    (FIRST_RELEASE, "crashed", 4),
)
def test_release_0_4_0_continues_after_a_kill(cluster, step):
    """The conversion writes nothing that a cluster of 0.4.0 could not have written."""
    cluster.spawn()
    wait_for_step(cluster.nodes, step)
    cluster.kill(0, 1, 2)
    start(cluster.nodes, UNPLACED)
    check_replicas(cluster, cluster.nodes)


@cases(
    "release,name,lost",
    [(*it, lost) for it in STABLE for lost in range(3)],
    (FIRST_RELEASE, "crashed", 0),
    (RELEASES[1], "crashed", 1),
)
def test_two_of_three_members_are_converted(cluster, release, name, lost):
    """Version 0.1.0 would skip the entry that raises a shard, so its shards wait for every member."""
    nodes = [cluster.nodes[index] for index in cluster.others(lost)]
    if shard_level(release, name) > 1:
        start(nodes)
        work(nodes[0], cluster.manifest["messages"])
    else:
        Cluster(nodes).spawn()
        wait_for_step(nodes, 3)
        wait_for(lambda: "unreachable" in (it["state"] for it in nodes[0].status()["nodes"]))
        assert not any(node.is_ready() for node in nodes)
    remove_lost_member(nodes[0])
    for node in nodes:
        node.wait_until_ready()
    check_converted(cluster, name, nodes)


@cases("release,name", CHANGING, (UNPLACED, "joining"))
def test_member_that_was_joining_or_leaving_never_returns(cluster, name):
    nodes = cluster.nodes[:-1]
    start(nodes)
    work(nodes[0], cluster.manifest["messages"])
    if name == "joining":
        remove_lost_member(nodes[0])
    elif name == "replacing":
        staying = cluster.manifest["staying"]
        for lost in sorted(cluster.manifest["members"], key=lambda it: it not in staying):
            if lost not in (node.status()["this_node"] for node in nodes):
                output_of(nodes[0], "node", "remove", lost, "--allow-fewer-replicas")
    check_converted(cluster, name, nodes)


@cases("release,name", CRASHED[1:], (UNPLACED, "crashed"))
def test_late_member_keeps_the_factor_that_an_operator_has_set(cluster):
    *early, late = cluster.nodes
    start(early)
    output_of(early[0], "cluster", "set", "--replication-factor", "5")
    late.start()
    check_replicas(cluster, cluster.nodes)
    assert [factor_of(node) for node in cluster.nodes] == [5] * 3


@pytest.mark.released_binary
@cases("release,name", CRASHED, (FIRST_RELEASE, "crashed"))
def test_member_that_returns_with_its_release_does_not_diverge(cluster, release, name):
    *early, late = cluster.nodes
    late.program = release.binary()
    if release.feature_level > 1:
        start(early)
        work(early[0], cluster.manifest["messages"])
    else:
        Cluster(early).spawn()
        wait_for_step(early, 3)
    if release.feature_level >= REQUIRED_LEVEL:
        late.start()
        wait_until_equal(early[0])
        assert late.stop() == 0
    else:
        late.expected_errors.append(re.compile("feature level"))
        late.spawn()
        # Version 0.1.0 sometimes aborts during shutdown, after it has printed the reason.
        assert late.process.wait(EXIT_SECONDS) in (1, -signal.SIGABRT)
        assert f"feature level {REQUIRED_LEVEL}" in late.log_tail()
    start([late])
    for node in early:
        node.wait_until_ready()
    check_converted(cluster, name, cluster.nodes)


@pytest.mark.released_binary
@cases(
    "release,name,advice",
    [
        *((it, "crashed", "stop all nodes") for it in RELEASES if it not in ROLLING_RELEASES),
        (UNPLACED, "unfinished", "stop all nodes"),
        (UNPLACED, "joining", "finish the membership change"),
        (UNPLACED, "replacing", "finish the membership change"),
    ],
    (FIRST_RELEASE, "crashed", "stop all nodes"),
    (UNPLACED, "joining", "finish the membership change"),
)
def test_node_exits_beside_a_release_and_leaves_its_data_usable(cluster, release, name, advice):
    # The joining node stays down, so that the change cannot complete.
    nodes = cluster.nodes[:-1] if name in CHANGES else cluster.nodes
    start(nodes, release)
    *others, node = nodes
    assert node.stop() == 0
    node.program = None
    error = refusal(node)
    assert advice in error
    assert any(peer_address(it) in error for it in others), error

    start([node], release)
    if name == "replacing":
        # The release accepts no sends before it has read the clocks of three of the four members.
        others.append(cluster.nodes[-1])
        start(others[-1:], release)
        wait_until_voters(node, {it.status()["this_node"] for it in cluster.nodes})
    # Every quorum then includes the node.
    if len(others) > 1:
        others[0].kill()
    check_all_messages(node, cluster.manifest["messages"])
