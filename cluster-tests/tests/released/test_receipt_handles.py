"""Receipt handles have only letters and digits once no member can be an older release."""

import pytest

from squorum_tests.nodes.released import newest_below
from squorum_tests.nodes.upgrading import finish_upgrade, restart
from squorum_tests.sqs.queue import Queue, queue_on
from squorum_tests.waiting import wait_for

pytestmark = pytest.mark.released_binary

ALPHANUMERIC_HANDLES_LEVEL = 18
RELEASE = newest_below(ALPHANUMERIC_HANDLES_LEVEL)
# A third of the random parts of older handles have a hyphen or an underscore.
MESSAGES = 40


def handles_of_new_messages(queue: Queue, count: int) -> list[str]:
    for _ in range(count):
        queue.send()
    return [queue.receive_one()["ReceiptHandle"] for _ in range(count)]


def test_the_form_changes_when_the_upgrade_is_finished(make_node):
    node = make_node(program=RELEASE.binary())
    node.start()
    queue = queue_on(node, "jobs", VisibilityTimeout="600")
    wait_for(lambda: node.status()["feature_level"] == RELEASE.feature_level)
    restart(node)
    for_release, for_later = handles_of_new_messages(queue, 2)
    restart(node, RELEASE.binary())
    queue.delete({"ReceiptHandle": for_release})

    restart(node)
    finish_upgrade(node)
    handles = handles_of_new_messages(queue, MESSAGES)
    assert [it for it in handles if not it.isalnum()] == []
    for handle in (for_later, *handles):
        queue.delete({"ReceiptHandle": handle})
    assert queue.counters() == (0, 0, 0)
