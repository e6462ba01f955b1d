"""Rolling upgrades and rollbacks between the build under test and release 0.4.0 or later.

They run under load while leaders are killed. Clients must see no error, no message may be lost, and
the replicas must stay identical. A release may have the same feature level as the build under test;
`squorum upgrade finish` then changes nothing, and the release can rejoin at any time.
"""

import contextlib
import signal
import time
import uuid
from collections.abc import Iterator
from pathlib import Path

import pytest

from squorum_tests.machines.machine import Stalls
from squorum_tests.nodes import keys
from squorum_tests.nodes.cluster import READY_DEADLINE_SECONDS, Cluster, peers_on_loopback
from squorum_tests.nodes.digest_watch import DigestWatch
from squorum_tests.nodes.leaders import wait_for_leader
from squorum_tests.nodes.node import Place, free_port
from squorum_tests.nodes.placement import read_placement
from squorum_tests.nodes.released import FEATURE_LEVEL, RELEASES, ROLLING_RELEASES, Release
from squorum_tests.nodes.replicas import wait_until_equal, wait_until_voters
from squorum_tests.nodes.securing import root_keys, secure
from squorum_tests.nodes.stored_interrupted import check_all_messages, create_queues, work
from squorum_tests.nodes.upgrading import finish_upgrade, restart
from squorum_tests.reports.figures import Figures
from squorum_tests.size import seed, size
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import ANY
from squorum_tests.sqs.client import ACCOUNT
from squorum_tests.sqs.queue import code_of
from squorum_tests.variants import long_variant
from squorum_tests.waiting import wait_for
from squorum_tests.workloads.continuity import Period
from squorum_tests.workloads.profile import Profile
from squorum_tests.workloads.scenarios import (
    SEND_PERIOD_SECONDS,
    assert_unnoticed,
    one_name,
    wait_for_sends,
)
from squorum_tests.workloads.workload import Workload, running

pytestmark = [pytest.mark.released_binary, pytest.mark.timeout(1800)]

KILLS = size(1, 6)
# How long the long form keeps both versions running together.
MIXED_SECONDS = size(0.0, 60.0)
VISIBILITY_TIMEOUT_SECONDS = size(4, 10)
COMPARED_MIN = 10
# As the binary of a node, this selects the build under test.
THIS_BUILD = None


def each_of(releases: list[Release]):
    """The short form runs only the newest release."""
    cases = [*map(long_variant, releases[:-1]), releases[-1]]
    return pytest.mark.parametrize("release", cases, ids=str)


@pytest.fixture
def start_release(make_node, release):
    """Starts a cluster of the release, whose nodes have one port on different loopback addresses.

    Other tests may saturate the CPUs. At normal priority, leaders then lose their 200 ms leases so
    often that clients see long pauses, so the nodes get a raised priority where that is permitted.
    """

    def start(count: int) -> Cluster:
        port, nodes = free_port(), []
        for index, peers in enumerate(peers_on_loopback(count) if count > 1 else [()]):
            place = Place(f"127.0.0.{index + 1}", port, free_port())
            nodes.append(make_node(arguments=peers, place=place, program=release.binary()))
            nodes[-1].under = ("nice", "-n", "-10")
        cluster = Cluster(nodes)
        cluster.start()
        return cluster

    return start


def profiles() -> list[Profile]:
    run = uuid.uuid4().hex[:8]
    common = {
        "send_period_seconds": SEND_PERIOD_SECONDS,
        "visibility_timeout_seconds": VISIBILITY_TIMEOUT_SECONDS,
    }
    return [
        Profile(f"jobs-{run}", **common),
        Profile(f"orders-{run}.fifo", **common),
        Profile(f"stock-{run}.fifo", deduplication_scope="messageGroup", **common),
    ]


@contextlib.contextmanager
def under_load(cluster: Cluster, figures: Figures) -> Iterator[list[Workload]]:
    """Runs clients during the block, then checks their histories and the replicas' digests."""
    run_seed = seed()
    figures.note(seed=run_seed)
    with (
        Stalls() as stalls,
        one_name(cluster) as endpoint,
        DigestWatch(cluster.nodes) as digests,
        running(endpoint, profiles(), run_seed, client.sqs_of_users) as workloads,
    ):
        wait_for_sends(workloads)
        began = time.monotonic()
        yield workloads
        wait_for_sends(workloads)
        period = Period(began, time.monotonic())
        figures.note(seconds=round(period.ended - period.started, 1))
        assert_unnoticed(workloads, period, stalls, figures)
        wait_until_equal(cluster.nodes[0])
        digests.assert_equal(COMPARED_MIN)


def restart_with(cluster: Cluster, index: int, binary: Path | None) -> None:
    """Restarts one node on its data directory and waits until the cluster is healthy."""
    node = cluster.nodes[index]
    upgraded = [at for at, it in enumerate(cluster.nodes) if it.program is THIS_BUILD]
    if upgraded:
        name = node.status()["this_node"]
        answer = cluster.command(upgraded[0], "node", "prepare-stop", name, "--wait")
        assert answer.returncode == 0, answer
    voters = read_placement(node).voters
    restart(node, binary)
    cluster.wait_until_well()
    assert read_placement(node).voters == voters


def kill_leaders(cluster: Cluster, queue: str) -> None:
    for _ in range(KILLS):
        kill_leader(cluster, queue)


def kill_leader(cluster: Cluster, queue: str) -> None:
    """Kills the queue's leader and restarts it after another node has taken over."""
    leader = wait_for_leader(cluster, queue)
    killed = cluster.nodes[leader].status()["this_node"]
    cluster.kill(leader)
    other = cluster.others(leader)[0]
    wait_for(lambda: cluster.partitions(queue, through=other)[0]["leader"] not in (None, killed))
    cluster.start_node(leader)
    cluster.wait_until_well()


def finish_on_every_node(cluster: Cluster) -> None:
    finish_upgrade(cluster.nodes[0])
    wait_for(lambda: all(it.status()["feature_level"] == FEATURE_LEVEL for it in cluster.nodes))


def check_mixed_cluster(cluster: Cluster, release: Release) -> None:
    """While the last node runs the release, the cluster stays at the level of the release."""
    result = cluster.command(0, "upgrade", "finish")
    if release.feature_level < FEATURE_LEVEL:
        older = cluster.nodes[-1].status()["this_node"]
        assert result.returncode == 1
        assert f"node {older} runs an older version" in result.stderr
    else:
        assert result.returncode == 0, result.stderr
    assert cluster.nodes[0].status()["feature_level"] == release.feature_level


def check_factor(cluster: Cluster) -> None:
    """Every node votes in every group, and the factor is the lowest that allows this."""
    wait_until_voters(cluster.nodes[0], {node.status()["this_node"] for node in cluster.nodes})
    factors = {node.status()["placement"]["replication_factor"] for node in cluster.nodes}
    assert factors == {3 if len(cluster.nodes) <= 3 else 5}


def check_late_rollback(cluster: Cluster, release: Release) -> None:
    """Starts the release on node 2 of a cluster that uses the feature level of this build."""
    node = cluster.nodes[2]
    if release.feature_level == FEATURE_LEVEL:
        restart_with(cluster, 2, release.binary())
        assert node.status()["feature_level"] == FEATURE_LEVEL
        return
    assert node.stop() == 0
    node.program = release.binary()
    node.spawn()
    # Version 0.1.0 sometimes aborts during shutdown, after it has printed the reason.
    assert node.process.wait(READY_DEADLINE_SECONDS) in (1, -signal.SIGABRT)
    reason = "but this version of squorum supports only level"
    if release.version in ("0.1.0", "0.2.0"):
        reason = "this version of squorum has"
    expected = f"needs feature level {FEATURE_LEVEL}, {reason} {release.feature_level}"
    assert expected in node.log_tail()


@pytest.mark.documented("squorum upgrade finish")
@each_of(ROLLING_RELEASES)
def test_rolling_upgrade(start_release, figures, tmp_path):
    """Also enables encryption at rest, TLS between nodes and authentication."""
    cluster = start_release(3)
    with under_load(cluster, figures) as workloads:
        queue = workloads[0].profile.queue_name
        for index, node in enumerate(cluster.nodes):
            keys.use_master_keys(node, "one")
            keys.use_cluster_certificate(node, tmp_path / "tls", f"node{index}")
            restart_with(cluster, index, THIS_BUILD)
            if index == 1:
                kill_leaders(cluster, queue)
                time.sleep(MIXED_SECONDS)
        finish_on_every_node(cluster)
        keys.wait_until_sealed(cluster.nodes[0], "one")
        keys.wait_until_plain_connections_end(cluster)
        root = root_keys(secure(cluster, "--prepare"))[ACCOUNT]
        kill_leaders(cluster, queue)
    secure(cluster)
    for endpoint in cluster.endpoints:
        unknown = client.of_service("sqs", endpoint, ANY)
        assert code_of(unknown.list_queues) == "InvalidClientTokenId"
        found = client.of_service("sqs", endpoint, root).get_queue_url(QueueName=queue)
        assert found["QueueUrl"].endswith(queue)


@pytest.mark.parametrize("count", [3, long_variant(4), long_variant(5)])
@each_of(ROLLING_RELEASES)
def test_rollback_before_finish(start_release, release, count, figures):
    """Every node goes back to the release after this build has written to its data directory.

    A second upgrade is then finished, which rules out a rollback to a lower feature level.
    """
    cluster, (*first, last) = start_release(count), range(count)
    with under_load(cluster, figures) as workloads:
        for index in first:
            restart_with(cluster, index, THIS_BUILD)
        check_mixed_cluster(cluster, release)
        restart_with(cluster, last, THIS_BUILD)
        check_factor(cluster)
        wait_for_sends(workloads)

        for index in first:
            restart_with(cluster, index, release.binary())
        kill_leaders(cluster, workloads[0].profile.queue_name)
        restart_with(cluster, last, release.binary())
        check_factor(cluster)
        wait_for_sends(workloads)

        for index in range(count):
            restart_with(cluster, index, THIS_BUILD)
        finish_on_every_node(cluster)
    check_late_rollback(cluster, release)


@pytest.mark.parametrize("count", [long_variant(1), 2])
@each_of(ROLLING_RELEASES)
def test_rollback_of_a_cluster_that_cannot_spare_a_node(start_release, release, count):
    cluster = start_release(count)
    messages = create_queues(cluster.nodes[0])
    for binary in (THIS_BUILD, release.binary(), THIS_BUILD):
        for node in cluster.nodes:
            restart(node, binary)
            work(node, messages)
            wait_until_equal(node)
        check_factor(cluster)
    finish_on_every_node(cluster)
    check_all_messages(cluster.nodes[0], messages)


@each_of(RELEASES)
def test_new_cluster_admits_a_release_only_at_its_feature_level(start_cluster, release):
    """Tries the release on a member's data directory, then on an empty one."""
    cluster = start_cluster(3)
    *survivors, lost = [node.status()["this_node"] for node in cluster.nodes]
    check_late_rollback(cluster, release)
    cluster.kill_and_wipe(2)
    joining = cluster.start_waiting(2, through=0)
    result = cluster.command(0, "node", "replace", lost)
    if release.feature_level < FEATURE_LEVEL:
        assert result.returncode == 1
        assert f"node {joining} runs an older version" in result.stderr
    else:
        assert result.returncode == 0, result.stderr
        wait_until_voters(cluster.nodes[0], {*survivors, joining})
