"""An exceeded disk quota in the state store is handled like a full disk."""

import re

import pytest

from squorum_tests.faults import damage
from squorum_tests.faults.quota import Quota
from squorum_tests.sqs import bulk
from squorum_tests.sqs.queue import queue_on
from squorum_tests.waiting import wait_for


@pytest.mark.parametrize("directory", ["state/bodies", "state"])
def test_a_node_survives_an_exceeded_quota(make_node, directory):
    node = make_node(arguments=("--shards", "1"))
    node.expected_errors.append(re.compile("quota"))
    quota = Quota(node, directory)
    node.start()
    damage.scrub(node)
    queue = queue_on(node, "kept")
    # Small messages are stored in RocksDB's tables, and large ones in body files.
    sent = damage.send(queue, 200 if directory == "state/bodies" else 20)
    quota.exceed()
    damage.scrub(node)
    wait_for(lambda: "quota exceeded" in str(node.status()["findings"]))
    assert node.is_ready()
    quota.make_room()
    if directory == "state":
        node.wait_for_log("which has free space again")
        # The node still answers for a moment after it has announced its restart.
        wait_for(lambda: len(node.wait_for_log("Squorum is ready")) == 2)
    wait_for(node.is_ready)
    damage.scrub(node)
    wait_for(lambda: node.status()["health"] == "healthy")
    delivered = bulk.drain(node.endpoint, queue)
    assert {it["MessageId"]: it["Body"] for it in delivered} == sent
