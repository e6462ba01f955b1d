"""One node hangs, or is cut off from the other nodes but not from its clients: in both directions, or
in one alone."""

import time

import pytest

from squorum_tests.faults.slow_disk import syncs_take
from squorum_tests.sqs import client
from squorum_tests.sqs.queue import Queue
from squorum_tests.variants import long_variant
from squorum_tests.workloads.probe import SendProbe
from squorum_tests.workloads.scenarios import survive_hang
from squorum_tests.workloads.traffic import Traffic

pytestmark = pytest.mark.timeout(900)
# A disk that takes half a minute for a sync ends its node.
SUSPENDED_SECONDS = 33
PAUSED_SECONDS = 1.2
SYNC_SECONDS = 0.05


@pytest.mark.long("the short form pauses nodes with `squorum chaos`")
def test_paused_node(cluster, figures):
    survive_hang(cluster, 0, cluster.pause, cluster.resume, figures)


@pytest.mark.parametrize(
    ("index", "cut"),
    [(1, "isolate"), long_variant(2, "deafen"), long_variant(0, "mute")],
    ids=["both directions", "hears nobody", "is not heard"],
)
def test_cut_off_node(cluster, index, cut, figures):
    survive_hang(cluster, index, getattr(cluster, cut), lambda _: cluster.heal(), figures)


@pytest.mark.core
def test_a_short_pause_of_all_nodes_fails_no_request(cluster):
    """Each node resumes without having heard from the others for longer than the liveness timeout."""
    url = client.sqs_of_users(cluster.endpoints[0]).create_queue(QueueName="paused")["QueueUrl"]
    with SendProbe(cluster.places[0], url) as probe:
        probe.wait_for_success(time.monotonic())
        for index in range(3):
            cluster.pause(index)
        time.sleep(PAUSED_SECONDS)
        # The probed node resumes last, so that its peers are ready to respond.
        for index in reversed(range(3)):
            cluster.resume(index)
        probe.wait_for_success(time.monotonic())
    assert probe.failures() == []


def test_machine_is_suspended(cluster):
    """Syncs are under way when all nodes stop at once. None takes that for a disk that hangs."""
    queue = client.sqs(cluster.endpoints[0]).create_queue(QueueName="suspended")["QueueUrl"]
    with Traffic([]) as traffic:
        for endpoint in cluster.endpoints * 2:
            traffic.repeat(Queue(client.sqs(endpoint), queue).send)
        with syncs_take(SYNC_SECONDS, cluster.nodes):
            time.sleep(1)
            for index in range(3):
                cluster.pause(index)
            time.sleep(SUSPENDED_SECONDS)
            for index in range(3):
                cluster.resume(index)
            time.sleep(1)
        cluster.wait_until_well()
    assert all(node.is_running() for node in cluster.nodes)
