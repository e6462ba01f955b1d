"""A disk that refuses the state of a node that has nothing to do."""

import re

from squorum_tests.faults.slow_disk import syncs_of_state_fail
from squorum_tests.sqs import client
from squorum_tests.waiting import wait_for
from squorum_tests.workloads.dead_letters import make

KIB = 1 << 10


def checkpoints(node) -> int:
    text = node.admin_get("/metrics")[1]
    return int(re.search(r"^squorum_checkpoint_duration_seconds_count (\d+)", text, re.M)[1])


def test_a_node_whose_state_cannot_be_written_is_not_ready(serve):
    node = serve("--checkpoint-mib", "1")
    queue = make(client.sqs(node.endpoint), "orders")
    queue.send("x" * 1024 * KIB)
    wait_for(lambda: checkpoints(node) > 0)

    # Not enough for a checkpoint: that comes with the next message, and then nothing more is written.
    queue.send("x" * 900 * KIB)
    node.expected_errors.append(re.compile("checkpoint failed"))
    with syncs_of_state_fail(node):
        queue.send("x" * 200 * KIB)
        wait_for(lambda: node.admin_get("/health/ready")[0] == 503)
    reason = node.readiness()
    assert re.search("could not write to the state store: .*Input/output error", reason), reason
    assert node.metric("squorum_ready") == 0
    (finding,) = (one for one in node.status()["findings"] if one["severity"] != "info")
    assert "cannot write its state" in finding["what"], finding
    assert "Input/output error" in finding["why"], finding
