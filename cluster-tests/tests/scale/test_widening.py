"""A standard queue whose consumers are behind spreads over the cluster."""

import pytest

from squorum_tests.nodes.load import loading
from squorum_tests.nodes.node import Node
from squorum_tests.sqs.placed import create_queue
from squorum_tests.waiting import wait_for

pytestmark = [pytest.mark.long("starts six nodes"), pytest.mark.timeout(600)]

NODES = 6
SPREAD_SECONDS = 120


def led_messages(node: Node) -> float:
    """Returns the number of messages in the partitions that the node leads."""
    lines = node.admin_get("/metrics", 20)[1].splitlines()
    return sum(float(it.split()[-1]) for it in lines if it.startswith("squorum_queue_messages{"))


def test_a_backlog_spreads_even_if_all_sends_use_the_leader(make_large_cluster):
    cluster = make_large_cluster(NODES)
    cluster.start()
    cluster.wait_until_leaders_are_even()
    queue = create_queue(cluster)
    gateway = cluster.nodes[cluster.index_of(cluster.partitions(queue, 0)[0]["leader"])]
    with loading("send", gateway, queue, size=16 << 10, rate=100, connections=2):
        wait_for(lambda: all(map(led_messages, cluster.nodes)), seconds=SPREAD_SECONDS)
