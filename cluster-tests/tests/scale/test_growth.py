"""A cluster that a release created is upgraded, grows to nine nodes, loses a zone and shrinks to three.
Clients use boto3's default retries throughout."""

import contextlib
import time
import uuid
from collections.abc import Iterator

import pytest

from squorum_tests.machines import resolver
from squorum_tests.machines.machine import Stalls
from squorum_tests.nodes.large_cluster import ZONES, LargeCluster
from squorum_tests.nodes.released import ROLLING_RELEASES, Release
from squorum_tests.nodes.replicas import wait_until_equal
from squorum_tests.size import seed
from squorum_tests.sqs import client
from squorum_tests.sqs.placed import HIGH_THROUGHPUT, through
from squorum_tests.workloads.continuity import Period
from squorum_tests.workloads.profile import Profile
from squorum_tests.workloads.scenarios import NAME, assert_unnoticed, one_name, wait_for_sends
from squorum_tests.workloads.workload import Workload, running

pytestmark = [pytest.mark.long("takes minutes"), pytest.mark.timeout(1800)]

ZONE_OUTAGE_SECONDS = 10
HELD_QUEUES = {
    "held": {},
    "held.fifo": {"FifoQueue": "true"},
    "held-fast.fifo": {"FifoQueue": "true", **HIGH_THROUGHPUT},
}
HELD_MESSAGES = 8


@contextlib.contextmanager
def clients(endpoint: str, run_seed: int) -> Iterator[list[Workload]]:
    """Runs producers and consumers on a new queue of each type."""
    run = uuid.uuid4().hex[:8]
    common = {"send_period_seconds": 0.1, "visibility_timeout_seconds": 10}
    profiles = [
        Profile(f"jobs-{run}", **common),
        Profile(f"orders-{run}.fifo", **common),
        Profile(f"stock-{run}.fifo", deduplication_scope="messageGroup", **common),
    ]
    with running(endpoint, profiles, run_seed, client.sqs_of_users) as workloads:
        wait_for_sends(workloads)
        yield workloads


def start_release(cluster: LargeCluster, release: Release) -> None:
    for index, node in enumerate(cluster.nodes):
        node.program, node.arguments = release.binary(), cluster.peer_arguments(index)
    cluster.start()


def hold_messages(cluster: LargeCluster) -> dict[str, list[dict]]:
    """Returns messages that stay in flight for the whole test, by the name of their queue."""
    held = {}
    for name, attributes in HELD_QUEUES.items():
        queue = through(cluster, 0, name)
        queue.sqs.create_queue(QueueName=name, Attributes=attributes)
        for body in map(str, range(HELD_MESSAGES)):
            queue.send(body, **({"group": body, "id": body} if attributes else {}))
        held[name] = [queue.receive_one(VisibilityTimeout=3600) for _ in range(HELD_MESSAGES)]
    return held


def delete_held(cluster: LargeCluster, held: dict[str, list[dict]], count: int) -> None:
    """Deletes `count` messages from each queue with their old receipt handles."""
    for name, messages in held.items():
        for number in range(count):
            queue = through(cluster, cluster.running[-1 - number % len(cluster.running)], name)
            queue.change(messages[-1], 3600)
            queue.delete(messages.pop())
            assert queue.counters() == (0, len(messages), 0)


def upgrade(cluster: LargeCluster) -> None:
    for index, node in enumerate(cluster.nodes):
        assert node.stop() == 0
        node.program, node.arguments = None, cluster.arguments_of(index)
        node.start()
        cluster.wait_until_well()
    cluster.run("upgrade", "finish")


def publish_addresses(cluster: LargeCluster, indexes: list[int]) -> None:
    resolver.update(NAME, [cluster.places[index].host for index in indexes])


def grow(cluster: LargeCluster) -> None:
    cluster.grow(6)
    for voters in cluster.wait_until_settled().voters[1:]:
        assert sorted(cluster.zone_of(cluster.index_of(node)) for node in voters) == list(ZONES)
    publish_addresses(cluster, cluster.members)


def lose_zone(cluster: LargeCluster, workloads: list[Workload]) -> None:
    zone = [index for index in cluster.members if cluster.zone_of(index) == ZONES[-1]]
    cluster.kill(*zone)
    time.sleep(ZONE_OUTAGE_SECONDS)
    wait_for_sends(workloads)
    cluster.remove(*zone)
    publish_addresses(cluster, cluster.members)


def shrink(cluster: LargeCluster) -> None:
    """Drains the oldest members, so that none of the original nodes remains."""
    publish_addresses(cluster, cluster.members[-3:])
    cluster.drain(*cluster.members[:-3])
    cluster.wait_until_settled()


@pytest.mark.released_binary
@pytest.mark.parametrize("release", ROLLING_RELEASES, ids=str)
def test_from_release(make_large_cluster, release, figures):
    cluster = make_large_cluster(3, machines=9, zones=ZONES)
    start_release(cluster, release)
    held = hold_messages(cluster)
    run_seed = seed()
    figures.note(seed=run_seed)
    with (
        Stalls() as stalls,
        one_name(cluster) as endpoint,
        clients(endpoint, run_seed) as old_queues,
    ):
        began = time.monotonic()
        upgrade(cluster)
        grow(cluster)
        figures.note(grown_after_seconds=round(time.monotonic() - began))
        delete_held(cluster, held, HELD_MESSAGES // 2)
        with clients(endpoint, run_seed + 100) as new_queues:
            workloads = old_queues + new_queues
            lose_zone(cluster, workloads)
            shrink(cluster)
            wait_for_sends(workloads)
            period = Period(began, time.monotonic())
            figures.note(seconds=round(period.ended - began))
            delete_held(cluster, held, HELD_MESSAGES // 2)
            assert_unnoticed(workloads, period, stalls, figures)
    wait_until_equal(cluster.running_nodes[0])
