"""`squorum.deliver-at` delays the copies of a published message, or the publish is rejected."""

import json

from squorum_tests.sqs.controls import first_receive_ms, now_ms
from squorum_tests.sqs.queue import refused
from squorum_tests.sqs.topic import RAW, Topic, queue_arn, typed
from squorum_tests.sqs.web_subscriber import WebSubscriber, redrive_to
from squorum_tests.waiting import wait_for

ATTRIBUTE = "squorum.deliver-at"
HOUR_MS = 3_600_000


def at(time_ms: int) -> dict:
    return {"MessageAttributes": typed(**{ATTRIBUTE: time_ms})}


def test_every_kind_of_subscriber_gets_its_copy_when_it_is_due(topic, queue, route):
    raw, enveloped = queue(DelaySeconds=900), queue()
    for target, attributes in ((raw, RAW), (enveloped, {})):
        topic.may_send_to(target)
        topic.subscribe(target, **attributes)
    web = WebSubscriber(topic, route()).confirm()
    due = now_ms() + 2000
    topic.publish_batch({"Message": "later", **at(due + HOUR_MS)}, {"Message": "soon", **at(due)})

    assert web.messages(1) == ["soon"]
    assert now_ms() >= due
    first, second = raw.receive_one(wait=20), enveloped.receive_one(wait=20)
    assert (first["Body"], json.loads(second["Body"])["Message"]) == ("soon", "soon")
    assert min(map(first_receive_ms, (first, second))) >= due
    assert [raw.counters(), enveloped.counters()] == [(0, 1, 1)] * 2


def test_a_dead_letter_is_not_delayed(topic, queue, unique):
    dead = queue()
    topic.may_send_to(dead)
    topic.subscribe(queue_arn(unique()), RedrivePolicy=redrive_to(dead))
    topic.publish(**at(now_ms() + HOUR_MS))
    wait_for(lambda: dead.counters() == (1, 0, 0))


def test_a_time_that_cannot_be_kept_fails_the_publish(topic, queue, unique):
    patient, hasty = queue(), queue(MessageRetentionPeriod=60)
    for target in (patient, hasty):
        topic.may_send_to(target)
        topic.subscribe(target)
    with refused(
        "InvalidParameter", f"…the subscribed queue {hasty.name} keeps messages for 60 seconds"
    ):
        topic.publish(**at(now_ms() + HOUR_MS))
    with refused("ParameterValueInvalid", "…appears to be in seconds."):
        topic.publish(**at(now_ms() // 1000))
    with refused("ParameterValueInvalid", f"…Did you mean {ATTRIBUTE}?"):
        topic.publish_batch({"MessageAttributes": typed(**{"squorum.deliver_at": now_ms()})})
    assert patient.counters() == (0, 0, 0)

    fifo = Topic(topic.sns, unique(".fifo"), FifoTopic="true")
    with refused("ParameterValueInvalid", "…is not valid for FIFO topics."):
        fifo.publish(group="g", id="1", **at(now_ms()))
