"""A running cluster goes over from the first release node by node, under the load of users, while
leaders are killed: nobody notices, nothing is lost, and the replicas stay the same. Under that load its
messages get sealed, its nodes begin to speak TLS, and it gets its first access keys."""

import contextlib
import signal
import time
import uuid
from collections.abc import Iterator
from pathlib import Path

import pytest

from squorum_tests.machines.machine import Stalls
from squorum_tests.nodes import keys
from squorum_tests.nodes.cluster import Cluster
from squorum_tests.nodes.digest_watch import DigestWatch
from squorum_tests.nodes.leaders import wait_for_leader
from squorum_tests.nodes.released import FEATURE_LEVEL
from squorum_tests.nodes.replicas import wait_until_equal
from squorum_tests.nodes.securing import root_keys, secure
from squorum_tests.reports.figures import Figures
from squorum_tests.size import seed, size
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import ANY
from squorum_tests.sqs.client import ACCOUNT
from squorum_tests.sqs.queue import code_of
from squorum_tests.sqs.topic import Topic, sns_at
from squorum_tests.workloads.continuity import Period
from squorum_tests.workloads.profile import Profile
from squorum_tests.workloads.scenarios import assert_unnoticed, one_name, wait_for_sends
from squorum_tests.workloads.workload import running

pytestmark = pytest.mark.timeout(1800)

KILLS = size(1, 6)
MIXED_SECONDS = size(0.0, 60.0)
VISIBILITY_TIMEOUT_SECONDS = size(4, 10)
COMPARED_MIN = 10


def profiles() -> list[Profile]:
    run = uuid.uuid4().hex[:8]
    common = {
        "send_period_seconds": 0.05,
        "visibility_timeout_seconds": VISIBILITY_TIMEOUT_SECONDS,
    }
    return [
        Profile(f"jobs-{run}", **common),
        Profile(f"orders-{run}.fifo", **common),
        Profile(f"stock-{run}.fifo", deduplication_scope="messageGroup", **common),
    ]


@contextlib.contextmanager
def users(cluster: Cluster, figures: Figures) -> Iterator[str]:
    """Users who must not notice what the block does. It gets the name of one of their queues."""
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
        yield workloads[0].profile.queue_name
        wait_for_sends(workloads)
        under_change = Period(began, time.monotonic())
        figures.note(seconds=round(under_change.ended - under_change.started, 1))
        assert_unnoticed(workloads, under_change, stalls, figures)
        wait_until_equal(cluster.nodes[0])
        digests.assert_equal(COMPARED_MIN)


def change_program(cluster: Cluster, index: int, program: Path | None) -> None:
    """As an operator does it: one node at a time, and all is well before the next one."""
    node = cluster.nodes[index]
    assert node.stop() == 0
    node.program = program
    node.start()
    cluster.wait_until_well()


def kill_leaders(cluster: Cluster, queue: str) -> None:
    for _ in range(KILLS):
        leader = wait_for_leader(cluster, queue)
        cluster.kill(leader)
        time.sleep(1.0)
        cluster.start_node(leader)
        cluster.wait_until_well()


def finish(cluster: Cluster) -> None:
    finished = cluster.command(0, "upgrade", "finish")
    assert finished.returncode == 0, finished.stderr
    assert f"uses feature level {FEATURE_LEVEL}" in finished.stdout
    for node in cluster.nodes:
        assert node.status()["feature_level"] == FEATURE_LEVEL


@pytest.mark.documented("squorum upgrade finish")
def test_nodes_go_over_one_by_one(make_cluster, released_program, figures, tmp_path):
    cluster = make_cluster(program=released_program)
    cluster.start()
    with users(cluster, figures) as queue:
        for index, node in enumerate(cluster.nodes):
            keys.use_master_keys(node, "one")
            keys.use_cluster_certificate(node, tmp_path / "tls", f"node{index}")
            change_program(cluster, index, None)
            if index == 1:
                kill_leaders(cluster, queue)
                time.sleep(MIXED_SECONDS)
        finish(cluster)
        keys.wait_until_sealed(cluster.nodes[0], "one")
        keys.wait_until_plain_connections_end(cluster)
        root = root_keys(secure(cluster, "--prepare"))[ACCOUNT]
        kill_leaders(cluster, queue)
    secure(cluster)
    for endpoint in cluster.endpoints:
        stranger = client.of_service("sqs", endpoint, ANY)
        assert code_of(stranger.list_queues) == "InvalidClientTokenId"
        found = client.of_service("sqs", endpoint, root).get_queue_url(QueueName=queue)
        assert found["QueueUrl"].endswith(queue)


def test_the_released_program_comes_back_before_the_update_is_finished(
    make_cluster, released_program, figures
):
    cluster = make_cluster(program=released_program)
    cluster.start()
    with users(cluster, figures) as queue:
        change_program(cluster, 0, None)
        change_program(cluster, 1, None)
        older = cluster.nodes[2].status()["this_node"]
        refused = cluster.command(0, "upgrade", "finish")
        assert refused.returncode == 1
        assert f"node {older} runs an older version" in refused.stderr
        assert code_of(lambda: Topic(sns_at(cluster.endpoints[0]), "t")) == "InvalidState"
        change_program(cluster, 0, released_program)
        kill_leaders(cluster, queue)
        for index in (0, 2):
            change_program(cluster, index, None)
        finish(cluster)


def test_no_released_program_is_taken_in_afterwards(make_cluster, released_program):
    """Neither with a member's data nor with none, and each time it is said why."""
    cluster = make_cluster()
    cluster.start()
    former = cluster.nodes[2]
    lost = former.status()["this_node"]
    assert former.stop() == 0
    former.program = released_program
    former.spawn()
    # That program sometimes aborts while it ends, after it has said why.
    assert former.process.wait(30) in (1, -signal.SIGABRT)
    needed = f"needs feature level {FEATURE_LEVEL}, this version of squorum has 1"
    assert needed in former.log_tail()
    cluster.kill_and_wipe(2)
    waiting = cluster.start_waiting(2, through=0)
    refused = cluster.command(0, "node", "replace", lost)
    assert refused.returncode == 1
    assert f"node {waiting} runs an older version" in refused.stderr
