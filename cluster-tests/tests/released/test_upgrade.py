"""Rolling upgrades and rollbacks between every release and the build under test.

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
from squorum_tests.nodes.cluster import READY_DEADLINE_SECONDS, Cluster
from squorum_tests.nodes.digest_watch import DigestWatch
from squorum_tests.nodes.leaders import settled, wait_for_leader
from squorum_tests.nodes.released import (
    FEATURE_LEVEL,
    RELEASES,
    SCHEDULES_LEVEL,
    TOPICS_LEVEL,
    Release,
)
from squorum_tests.nodes.replicas import wait_until_equal, wait_until_voters
from squorum_tests.nodes.securing import root_keys, secure
from squorum_tests.reports.figures import Figures
from squorum_tests.size import seed, size
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import ANY
from squorum_tests.sqs.client import ACCOUNT
from squorum_tests.sqs.queue import code_of, queue_on
from squorum_tests.sqs.schedule import FUTURE, Group, fails, scheduler_at, take_one
from squorum_tests.sqs.topic import Topic, queue_arn, sns_at
from squorum_tests.variants import long_variant
from squorum_tests.workloads.continuity import Period
from squorum_tests.workloads.profile import Profile
from squorum_tests.workloads.scenarios import (
    SEND_PERIOD_SECONDS,
    assert_unnoticed,
    one_name,
    wait_for_sends,
)
from squorum_tests.workloads.workload import Workload, running

pytestmark = pytest.mark.timeout(1800)

KILLS = size(1, 6)
# How long the long form keeps both versions running together.
MIXED_SECONDS = size(0.0, 60.0)
VISIBILITY_TIMEOUT_SECONDS = size(4, 10)
COMPARED_MIN = 10
# As the binary of a node, this selects the build under test.
THIS_BUILD = None


def each_release(*in_short_form: Release):
    releases = [it if it in in_short_form else long_variant(it) for it in RELEASES]
    return pytest.mark.parametrize("release", releases, ids=str)


@pytest.fixture
def cluster(make_cluster, release):
    """A running cluster of the release, whose nodes have a raised scheduling priority.

    Other tests may saturate the CPUs. At normal priority, leaders then lose their 200 ms leases so
    often that clients see long pauses.
    """
    cluster = make_cluster(program=release.binary())
    for node in cluster.nodes:
        node.under = ("nice", "-n", "-10")
    cluster.start()
    return cluster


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
    assert node.stop() == 0
    node.program = binary
    node.start()
    cluster.wait_until_well()


def kill_leaders(cluster: Cluster, queue: str) -> None:
    for _ in range(KILLS):
        kill_leader(cluster, queue)


def kill_leader(cluster: Cluster, queue: str) -> None:
    """Kills the queue's leader and restarts it after another node has taken over."""
    leader = wait_for_leader(cluster, queue)
    killed = cluster.nodes[leader].status()["this_node"]
    cluster.kill(leader)

    def successor() -> str | None:
        current = cluster.partitions(queue, through=cluster.others(leader)[0])[0]["leader"]
        return None if current == killed else current

    settled(successor, f"no node took over {queue}")
    cluster.start_node(leader)
    cluster.wait_until_well()


def finish_upgrade(cluster: Cluster) -> None:
    result = cluster.command(0, "upgrade", "finish")
    assert result.returncode == 0, result.stderr
    assert f"uses feature level {FEATURE_LEVEL}" in result.stdout
    for node in cluster.nodes:
        settled(
            lambda node=node: node.status()["feature_level"] == FEATURE_LEVEL or None,
            f"{node.endpoint} did not reach feature level {FEATURE_LEVEL}",
        )


def check_mixed_cluster(cluster: Cluster, release: Release) -> None:
    """While node 2 runs the release, the cluster offers exactly the features of the release."""
    result = cluster.command(0, "upgrade", "finish")
    if release.feature_level < FEATURE_LEVEL:
        older = cluster.nodes[2].status()["this_node"]
        assert result.returncode == 1
        assert f"node {older} runs an older version" in result.stderr
    else:
        assert result.returncode == 0, result.stderr
    assert cluster.nodes[0].status()["feature_level"] == release.feature_level
    error = code_of(lambda: Topic(sns_at(cluster.endpoints[0]), "t"))
    assert error == ("InvalidState" if release.feature_level < TOPICS_LEVEL else None)
    check_schedules_are_unavailable(cluster, release)


def check_schedules_are_unavailable(cluster: Cluster, release: Release) -> None:
    if release.feature_level >= SCHEDULES_LEVEL:
        return
    api = scheduler_at(cluster.endpoints[0])
    with fails(pattern="squorum upgrade finish"):
        Group(api).create("early", queue_arn("reminders"), FUTURE)
    with fails(pattern="squorum upgrade finish"):
        Group(api, "early")


def check_schedules_run(cluster: Cluster) -> None:
    reminders = queue_on(cluster.nodes[0], "reminders")
    for number, endpoint in enumerate(cluster.endpoints):
        Group(scheduler_at(endpoint), f"group-{number}").create("s", reminders.arn, Input=endpoint)
        assert take_one(reminders)["Body"] == endpoint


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
@each_release(RELEASES[0])
def test_rolling_upgrade(cluster, figures, tmp_path):
    """Also enables encryption at rest, TLS between nodes and authentication."""
    with under_load(cluster, figures) as workloads:
        queue = workloads[0].profile.queue_name
        for index, node in enumerate(cluster.nodes):
            keys.use_master_keys(node, "one")
            keys.use_cluster_certificate(node, tmp_path / "tls", f"node{index}")
            restart_with(cluster, index, THIS_BUILD)
            if index == 1:
                kill_leaders(cluster, queue)
                time.sleep(MIXED_SECONDS)
        finish_upgrade(cluster)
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


@each_release(RELEASES[-1])
def test_rollback_before_finish(cluster, release, figures):
    """Every node goes back to the release after this build has written to its data directory.

    A second upgrade is then finished, which rules out a rollback to a lower feature level.
    """
    with under_load(cluster, figures) as workloads:
        restart_with(cluster, 0, THIS_BUILD)
        restart_with(cluster, 1, THIS_BUILD)
        check_mixed_cluster(cluster, release)
        restart_with(cluster, 2, THIS_BUILD)
        wait_for_sends(workloads)

        restart_with(cluster, 0, release.binary())
        restart_with(cluster, 1, release.binary())
        kill_leaders(cluster, workloads[0].profile.queue_name)
        restart_with(cluster, 2, release.binary())
        wait_for_sends(workloads)

        for index in range(len(cluster.nodes)):
            restart_with(cluster, index, THIS_BUILD)
        check_schedules_are_unavailable(cluster, release)
        finish_upgrade(cluster)
    check_schedules_run(cluster)
    check_late_rollback(cluster, release)


@each_release(RELEASES[0], RELEASES[-1])
def test_new_cluster_admits_a_release_only_at_its_feature_level(make_cluster, release):
    """Tries the release on a member's data directory, then on an empty one."""
    cluster = make_cluster()
    cluster.start()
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
