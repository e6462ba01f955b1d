"""No partition starves while the consumers on one node keep a backlog of newer messages.

The tests count receives instead of measuring time, and compare the count with the bound in
docs/concepts/queue-types.md.
"""

from collections.abc import Callable

import pytest

from squorum_tests.nodes.cluster import NODES, Cluster
from squorum_tests.nodes.leaders import wait_for_leaders
from squorum_tests.sqs import client, overflow
from squorum_tests.sqs.bulk import send_all, tag_of
from squorum_tests.sqs.queue import Queue
from squorum_tests.waiting import wait_for

BATCH = 10
BACKLOG = 50
# A partition gets a turn within this many receives, or within the second number if all of its
# messages belong to noisy tenants.
TURN_RECEIVES = 4 * NODES + 3
NOISY_TURN_RECEIVES = 16 * NODES + 3
# A partition loses its turn during an election, which a busy machine can cause.
TURNS_MAX = 3


@pytest.fixture(scope="module")
def node_arguments():
    return ("--shards", str(NODES))


def create_queue(cluster: Cluster, name: str) -> tuple[Queue, int]:
    """Returns a client that uses the leader of the queue's first partition, and that node's index."""
    wait_for(cluster.is_balanced)
    sqs = client.sqs_of_users(cluster.endpoints[0])
    url = sqs.create_queue(QueueName=name, Attributes={"VisibilityTimeout": "3600"})["QueueUrl"]

    gateway, *_ = wait_for(lambda: wait_for_leaders(cluster, name), until=lambda it: len({*it}) > 1)
    return Queue(client.sqs_of_users(cluster.endpoints[gateway]), url), gateway


def send_old(cluster: Cluster, queue: Queue, gateway: int, **members: str) -> set[str]:
    """Sends messages of which some go to the partitions of other nodes, and returns their tags. A
    backlog of newer messages follows them."""
    old = set(overflow.spread(cluster.nodes, cluster.nodes[gateway], queue, **members))
    send_all(cluster.endpoints[gateway], queue, map(str, range(BACKLOG)))
    return old


def consume(
    queue: Queue, old: set[str], bound: int, wait: int, between: Callable[[], object] = lambda: None
) -> None:
    """Replaces every received message with a new one, until all old messages have been received."""
    left, overtaking = set(old), 0
    while left:
        messages = queue.receive(BATCH, wait)
        received = left & set(map(tag_of, messages))
        left -= received
        overtaking = 0 if received else overtaking + 1
        assert overtaking < TURNS_MAX * bound, f"{len(left)} of {len(old)} old messages starve"
        queue.send_batch([{"Id": str(number), "MessageBody": "new"} for number in range(BATCH)])
        between()


def test_old_messages_are_received_despite_a_local_backlog(three):
    queue, gateway = create_queue(three, "local")
    old = send_old(three, queue, gateway)
    consume(queue, old, TURN_RECEIVES, wait=1)


def test_polls_of_another_queue_do_not_use_up_the_turns(three):
    queue, gateway = create_queue(three, "interleaved")
    other = Queue(queue.sqs, queue.sqs.create_queue(QueueName="other")["QueueUrl"])
    old = send_old(three, queue, gateway)
    consume(queue, old, TURN_RECEIVES, wait=0, between=other.receive)


@pytest.mark.long("takes hundreds of receives, and the simulation covers the same case")
def test_old_messages_of_a_noisy_tenant_are_received(three):
    queue, gateway = create_queue(three, "noisy")
    old = send_old(three, queue, gateway, MessageGroupId="noisy")
    consume(queue, old, NOISY_TURN_RECEIVES, wait=1)
