"""Every removal of an acknowledged message, other than a delete, is counted."""

import pytest

from squorum_tests.sqs.topic import queue_at
from squorum_tests.waiting import wait_for

pytestmark = [pytest.mark.core, pytest.mark.one_protocol]


def discarded(node, reason):
    return node.metric("squorum_messages_discarded", reason=reason)


def test_purges_deleted_queues_and_duplicates_are_counted(own_node):
    queue = queue_at(own_node.endpoint, "jobs.fifo")
    for id in "abcc":
        queue.send(group=id, id=id)
    queue.delete(queue.receive_one())
    queue.purge()
    queue.send(group="d", id="d")
    queue.delete_queue()
    counts = {"duplicate": 1, "purge": 2, "queue_deleted": 1, "retention": 0}
    wait_for(lambda: {reason: discarded(own_node, reason) for reason in counts} == counts)


@pytest.mark.long("waits for the shortest retention period")
def test_expired_messages_are_counted(own_node):
    queue = queue_at(own_node.endpoint, "jobs")
    queue.set(MessageRetentionPeriod=60)
    queue.send()
    queue.send(DelaySeconds=900)
    for _ in range(3):
        assert queue_at(own_node.endpoint, "idle").receive(wait=20) == []
    wait_for(lambda: discarded(own_node, "retention") == 2)
