"""Near misses that an older release stored, and scheduled publishes during an upgrade."""

import pytest

from squorum_tests.nodes.released import newest_below
from squorum_tests.nodes.upgrading import finish_upgrade, restart
from squorum_tests.sqs.controls import now_ms, tags_of
from squorum_tests.sqs.queue import code_of, queue_on
from squorum_tests.sqs.topic import Topic, sns_at, typed
from squorum_tests.waiting import wait_for

pytestmark = pytest.mark.released_binary

SCHEDULED_PUBLICATIONS_LEVEL = 18
RELEASE = newest_below(SCHEDULED_PUBLICATIONS_LEVEL)
TAGS = {"squorum:controls:paused": "true"}


def test_stored_near_misses_stay_usable_and_scheduling_waits_for_the_upgrade(make_node):
    node = make_node()
    node.program = RELEASE.binary()
    node.start()
    wait_for(lambda: node.status()["feature_level"] == RELEASE.feature_level)
    queue, topic = queue_on(node, "jobs"), Topic(sns_at(node.endpoint), "events")
    topic.may_send_to(queue)
    topic.subscribe(queue)
    queue.sqs.tag_queue(QueueUrl=queue.url, Tags=TAGS)
    attributes = typed(**{"squorum.deliver_at": "soon"})
    queue.send(MessageAttributes=attributes)
    restart(node)

    queue.sqs.create_queue(QueueName="jobs", tags=TAGS)
    queue.sqs.tag_queue(QueueUrl=queue.url, Tags=TAGS)
    assert tags_of(queue) == TAGS
    queue.sqs.untag_queue(QueueUrl=queue.url, TagKeys=list(TAGS))
    assert tags_of(queue) == {}
    assert queue.receive_one()["MessageAttributes"] == attributes

    later = typed(**{"squorum.deliver-at": now_ms() + 3_600_000})
    assert code_of(lambda: topic.publish(MessageAttributes=later)) == "InvalidParameter"
    finish_upgrade(node)
    wait_for(lambda: code_of(lambda: topic.publish(MessageAttributes=later)) is None)
    wait_for(lambda: queue.counters()[2] == 1)
