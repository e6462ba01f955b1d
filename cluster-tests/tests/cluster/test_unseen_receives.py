"""A receive that reaches no consumer does not count, even if it is committed after an outage."""

import contextlib
import os
import time

import pytest

from squorum_tests.nodes.cluster import Cluster
from squorum_tests.nodes.leaders import wait_for_leader
from squorum_tests.size import size
from squorum_tests.sqs import client
from squorum_tests.sqs.queue import Queue
from squorum_tests.sqs.raw_http import RawConnection, request_bytes
from squorum_tests.variants import long_variant
from squorum_tests.waiting import wait_for
from squorum_tests.workloads.dead_letters import Pair, make

MESSAGES = 40
GROUPS = 8
CONSUMERS_PER_NODE = 4
PATIENCE_SECONDS = 1
FROZEN_SECONDS = size(3, 15)


def filled_pair(endpoint: str, name: str, visibility_seconds: int) -> Pair:
    sqs = client.sqs_of_users(endpoint)
    dead = make(sqs, f"dead-{name}")
    source = make(sqs, name, dead.name, 1, VisibilityTimeout=str(visibility_seconds))
    for number in range(MESSAGES):
        fifo = {"group": str(number % GROUPS), "id": str(number)} if name.endswith(".fifo") else {}
        source.send(str(number), **fifo)
    return Pair(source, dead)


def receive_while_frozen(cluster: Cluster, queue: Queue, survivor: int) -> None:
    """Impatient consumers call every node. All of them have hung up when the outage ends."""
    request = request_bytes("ReceiveMessage", {"QueueUrl": queue.url, "MaxNumberOfMessages": 10})
    frozen = [cluster.nodes[index] for index in cluster.others(survivor)]
    nodes = [cluster.nodes[survivor], *frozen] * CONSUMERS_PER_NODE
    try:
        for node in frozen:
            node.pause()
            os.waitid(os.P_PID, node.pid, os.WSTOPPED | os.WNOWAIT)
        for _ in range(FROZEN_SECONDS // PATIENCE_SECONDS):
            with contextlib.ExitStack() as connections:
                for node in nodes:
                    connection = RawConnection(node.port, host=node.place.host)
                    connections.enter_context(connection).send(request)
                time.sleep(PATIENCE_SECONDS)
    finally:
        for node in frozen:
            node.resume()


def assert_all_are_delivered_as_new(pair: Pair) -> None:
    received: list[dict] = []

    def is_done() -> bool:
        assert pair.dead.counters() == (0, 0, 0), f"unseen dead letters of {pair.source.name}"
        while messages := pair.source.receive(VisibilityTimeout=600):
            received.extend(messages)
            for message in messages:
                pair.source.delete(message)
        return len(received) >= MESSAGES

    wait_for(is_done)
    numbers = [int(message["Body"]) for message in received]
    assert sorted(numbers) == list(range(MESSAGES))
    assert {message["Attributes"]["ApproximateReceiveCount"] for message in received} == {"1"}
    if pair.source.name.endswith(".fifo"):
        for group in range(GROUPS):
            assert [it for it in numbers if it % GROUPS == group] == list(
                range(group, MESSAGES, GROUPS)
            )


@pytest.mark.parametrize(
    ("name", "visibility_seconds"),
    [("jobs.fifo", 1), long_variant("jobs", 1), long_variant("jobs", 0), long_variant("jobs", 5)],
)
def test_two_of_three_nodes_freeze(cluster, name, visibility_seconds):
    cluster.wait_until_well()
    pair = filled_pair(cluster.nodes[0].endpoint, name, visibility_seconds)
    survivor = wait_for_leader(cluster, name)

    receive_while_frozen(cluster, pair.source, survivor)

    cluster.wait_until_well()
    # The consumer uses a node other than the one that has to undo the receives.
    sqs = client.sqs_of_users(cluster.nodes[cluster.others(survivor)[0]].endpoint)
    assert_all_are_delivered_as_new(Pair(Queue(sqs, pair.source.url), pair.dead))
