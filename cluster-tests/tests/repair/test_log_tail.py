"""Damage to the last records of the log is not taken for a torn write after `kill -9`."""

import os
import random
import re
import uuid

import pytest

from squorum_tests.faults.damage import flip
from squorum_tests.size import size
from squorum_tests.sqs import bulk
from squorum_tests.sqs.client import sqs_of_users
from squorum_tests.sqs.queue import Queue, queue_on
from squorum_tests.waiting import wait_for

pytestmark = pytest.mark.timeout(3600)

DATA_LOSS = re.compile("write-ahead log|lost acknowledged data")


def send(node, url):
    queue = Queue(sqs_of_users(node.endpoint), url)
    bodies = [uuid.uuid4().hex for _ in range(10)]
    for body in bodies:
        queue.send(body)
    return bodies


def place_in_tail(node, bodies):
    """Returns a byte of the records from one of the last three messages on."""
    segment = max((node.data_dir / "log").glob("0*.log"))
    with segment.open("rb") as file:
        content = file.read(16 << 20)
    start, end = content.rindex(bodies[-3].encode()), content.rindex(bodies[-1].encode())
    return segment, random.randrange(start, end + len(bodies[-1])), random.randrange(8)


def consume(node, url):
    queue, bodies = Queue(sqs_of_users(node.endpoint), url), []

    def is_empty():
        while batch := queue.receive():
            bulk.delete_all(queue, batch)
            bodies.extend(it["Body"] for it in batch)
        return sum(queue.counters()) == 0

    wait_for(is_empty)
    return sorted(bodies)


@pytest.mark.core
def test_a_single_node_does_not_start_without_acknowledged_messages(start_node):
    node = start_node()
    node.expected_errors.append(DATA_LOSS)
    url = queue_on(node, "kept").url
    for _ in range(size(3, 200)):
        bodies = send(node, url)
        node.kill()
        flip(*(place := place_in_tail(node, bodies)))
        node.spawn()
        wait_for(lambda: not node.is_running() or node.is_ready())
        assert not node.is_running()
        assert DATA_LOSS.search(node.log_tail(5))
        flip(*place)
        node.start()
        assert consume(node, url) == sorted(bodies)


def test_a_damaged_node_and_an_outdated_one_elect_no_leader(start_cluster):
    cluster = start_cluster(3, lambda node: node.expected_errors.append(DATA_LOSS), shards=1)
    url = queue_on(cluster.nodes[0], "kept").url
    for number in range(size(1, 200)):
        indexes = random.sample(range(3), 3)
        damaged, intact, outdated = (cluster.nodes[index] for index in indexes)
        former = damaged.status()["this_node"]
        outdated.kill()
        bodies = send(intact, url)
        cluster.kill(*indexes[:2])
        flip(*(place := place_in_tail(damaged, bodies)))
        damaged.spawn()
        outdated.spawn()
        wait_for(lambda it=damaged: DATA_LOSS.search(it.readiness()))
        assert not outdated.is_ready()
        # A rebuild takes a while, so most rounds undo the damage instead.
        if not (rebuilds := number % 20 == 0):
            damaged.kill()
            flip(*place)
            damaged.spawn()
        intact.start()
        outdated.wait_until_ready()
        assert consume(outdated, url) == sorted(bodies)
        cluster.wait_until_well()
        assert (damaged.status()["this_node"] != former) == rebuilds


@pytest.mark.long("the short form rebuilds a node whose log has a flipped bit, or is outdated")
def test_a_follower_whose_log_was_truncated_rebuilds_itself(start_cluster):
    cluster = start_cluster(3, lambda node: node.expected_errors.append(DATA_LOSS), shards=1)
    url = queue_on(cluster.nodes[0], "kept").url
    follower, outdated = cluster.others(cluster.leader_of("kept"))
    # The follower acknowledges every message while the third node is paused.
    cluster.pause(outdated)
    bodies = send(cluster.nodes[follower], url)
    cluster.kill(follower)
    cluster.resume(outdated)
    os.truncate(*place_in_tail(cluster.nodes[follower], bodies)[:2])
    cluster.start_node(follower)
    cluster.wait_until_well()
    assert consume(cluster.nodes[follower], url) == sorted(bodies)
