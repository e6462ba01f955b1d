"""SIGTERM while a node waits for the others of its cluster: at whatever moment, it ends in order."""

import random
import time

import pytest

from squorum_tests.nodes.cluster import peers_on_loopback
from squorum_tests.size import seed, size
from squorum_tests.waiting import wait_for

ROUNDS = size(6, 60)
AT_ONCE = 6
SECONDS_MAX = 0.8


def is_up(node) -> bool:
    """It hears signals before it answers."""
    return node.admin_get("/health/live")[0] == 200


@pytest.mark.timeout(900)
def test_it_ends_in_order(make_node):
    run = seed()
    print(f"SQUORUM_SEED={run}")
    chance = random.Random(run)
    nodes = [make_node(arguments=peers_on_loopback(2)[0]) for _ in range(AT_ONCE)]
    codes = []
    for _ in range(ROUNDS):
        for node in nodes:
            node.spawn()
        for node in nodes:
            wait_for(lambda node=node: is_up(node), interval=0.01)
        time.sleep(chance.uniform(0, SECONDS_MAX))
        codes += [node.stop() for node in nodes]
    assert set(codes) == {0}, "\n".join(node.log_tail(3) for node in nodes)
