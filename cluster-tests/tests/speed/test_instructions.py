"""Requests take no more instructions than docs/evidence/instructions.json says.

SQUORUM_WRITE_INSTRUCTIONS=1 writes the file anew.
"""

import json
import os
import platform
from pathlib import Path

import pytest

from squorum_tests.nodes import callgrind
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import ROOT
from squorum_tests.sqs.queue import Queue

RECORDED = Path(__file__).parents[3] / "docs" / "evidence" / "instructions.json"
REQUESTS = 50
ROUNDS = 3
TOLERANCE = 0.05


def count_round(node, queue):
    """One request at a time: each makes an entry of its own, however fast the machine is."""
    received = []
    actions = {
        "send": lambda: queue.send("x" * 1024),
        "receive": lambda: received.append(queue.receive_one()),
        "delete": lambda: queue.delete(received.pop(0)),
    }
    counted = {}
    for action, call in actions.items():
        for _ in range(REQUESTS):
            call()
        counts = callgrind.take_counts(node)
        counted |= {f"{action}: {part}": counts[part] // REQUESTS for part in callgrind.PARTS}
    return counted


@pytest.mark.skipif(platform.machine() != "x86_64", reason="the counts are those of x86-64")
def test_requests_take_the_instructions_that_are_recorded(make_node):
    node = make_node(arguments=("--shards", "1"))
    node.found_closed()
    callgrind.start(node)
    sqs = client.of_service("sqs", node.endpoint, ROOT, attempts=5)
    queue = Queue(sqs, sqs.create_queue(QueueName="jobs")["QueueUrl"])
    queue.set(VisibilityTimeout=3600)
    rounds = [count_round(node, queue) for _ in range(ROUNDS)]
    # Cold caches and a busy machine only ever add instructions.
    counted = {name: min(counts[name] for counts in rounds) for name in rounds[0]}
    print(*rounds, sep="\n")
    if os.environ.get("SQUORUM_WRITE_INSTRUCTIONS"):
        RECORDED.write_text(json.dumps(counted, indent=2) + "\n")
    for name, recorded in json.loads(RECORDED.read_text()).items():
        assert counted[name] <= recorded * (1 + TOLERANCE), f"{name} has risen"
        assert counted[name] > recorded / 2, f"{name} is hardly counted: was a function renamed?"
