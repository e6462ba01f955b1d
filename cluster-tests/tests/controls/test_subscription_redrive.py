"""The dead letters of a subscription are delivered again to that subscription alone."""

import json

import pytest

from squorum_tests.programs.function import ERROR, SUCCESS
from squorum_tests.programs.web_endpoint import Response
from squorum_tests.sqs import client
from squorum_tests.sqs.controls import causes, diagnosed, get, problems_of, summary
from squorum_tests.sqs.queue import code_of
from squorum_tests.sqs.selected import Browser
from squorum_tests.sqs.topic import RAW, queue_arn, queue_at, typed
from squorum_tests.sqs.web_subscriber import (
    WebSubscriber,
    function_arn,
    immediate_retries,
    is_signed,
    redrive_to,
    retries,
    subscribe,
)
from squorum_tests.waiting import wait_for

SIGNED_FIELDS = "Message MessageId Subject Timestamp TopicArn Type"


@pytest.fixture
def broken(topic, route, dead):
    """Makes webhooks whose notifications become dead letters after one attempt."""

    def make(**attributes) -> WebSubscriber:
        attributes = {"DeliveryPolicy": retries(0), "RedrivePolicy": redrive_to(dead), **attributes}
        hook = WebSubscriber(topic, route(), **attributes).confirm()
        hook.answer(Response(500))
        return hook

    return make


def redrive(node, dead, count: int, **selection) -> list[str]:
    """Waits until the queue has `count` dead letters, and redrives the selected ones."""
    wait_for(lambda: dead.counters() == (count, 0, 0))
    browser = Browser(node, dead)
    return browser.act("redrive", browser.messages(**selection))


@pytest.mark.parametrize(("version", "digest"), [("1", "sha1"), ("2", "sha256")])
def test_a_repaired_webhook_alone_gets_its_dead_letters(
    node, topic, route, queue, broken, dead, version, digest
):
    topic.set(SignatureVersion=version)
    repaired, still_broken = broken(), broken()
    healthy, inbox = WebSubscriber(topic, route()).confirm(), queue()
    topic.subscribe(inbox)
    ids = {topic.publish(f"m{it}", Subject="s")["MessageId"] for it in range(5)}
    wait_for(lambda: dead.counters() == (10, 0, 0))
    groups = {group["source"]: group["id"] for group in causes(node, dead)}
    assert groups.keys() == {repaired.subscription.arn, still_broken.subscription.arn}

    repaired.answer(Response(200))
    assert redrive(node, dead, 10, cause=groups[repaired.subscription.arn]) == ["done"] * 5
    requests = repaired.wait_for(10)
    assert {it.body for it in requests[5:]} == {it.body for it in requests[:5]}
    assert {it.headers["x-amz-sns-message-id"] for it in requests[5:]} == ids
    assert all(is_signed(it.json(), SIGNED_FIELDS, digest) for it in requests[5:])

    topic.publish("marker")
    wait_for(lambda: dead.counters() == (6, 0, 0))
    published = [*(f"m{it}" for it in range(5)), "marker"]
    assert healthy.messages(6) == still_broken.messages(6) == published
    assert len(repaired.wait_for(11)) == 11
    wait_for(lambda: inbox.counters() == (6, 0, 0))


def test_a_raw_subscription_gets_the_raw_message(node, topic, broken, dead):
    hook = broken(**RAW)
    topic.publish("raw body", MessageAttributes=typed(a=1))
    hook.wait_for(1)
    hook.answer(Response(200))
    assert redrive(node, dead, 1) == ["done"]
    first, second = hook.wait_for(2)
    assert first.body == second.body == b"raw body"
    for header in ("x-amz-sns-rawdelivery", "x-amz-sns-message-id", "x-amz-sns-topic-arn"):
        assert second.headers[header] == first.headers[header] is not None


def test_a_webhook_that_still_fails_gets_all_retries_and_a_new_cause(node, topic, broken, dead):
    hook = broken(DeliveryPolicy=immediate_retries(2))
    topic.publish(Subject="s")
    hook.wait_for(3)
    hook.answer(Response(502, "still down"))
    assert redrive(node, dead, 1) == ["done"]
    hook.wait_for(6)
    wait_for(lambda: dead.counters() == (1, 0, 0))
    (group,) = causes(node, dead)
    assert "still down" in group["text"]
    assert "500" not in group["text"]
    hook.answer(Response(200))
    assert redrive(node, dead, 1) == ["done"]
    requests = hook.wait_for(7)
    assert [it.body for it in requests] == [requests[0].body] * 7


def test_a_repaired_function_gets_the_same_event(node, topic, function, dead):
    name, route = function(lambda _request: ERROR)
    subscribe(topic, function_arn(name), DeliveryPolicy=retries(0), RedrivePolicy=redrive_to(dead))
    topic.publish()
    wait_for(lambda: dead.counters() == (1, 0, 0))
    assert "it failed" in causes(node, dead)[0]["text"]
    route.handler = lambda _request: SUCCESS
    assert redrive(node, dead, 1) == ["done"]
    first, second = route.wait_for(2)
    assert first.json() == second.json()


@pytest.mark.parametrize("attributes", [{}, RAW], ids=["enveloped", "raw"])
def test_a_queue_that_exists_again_gets_its_dead_letters(
    node, topic, queue, unique, dead, attributes
):
    name, other = unique(), queue()
    topic.subscribe(queue_arn(name), RedrivePolicy=redrive_to(dead), **attributes)
    topic.subscribe(other)
    sent = topic.publish("order", Subject="s")
    assert redrive(node, dead, 1) == ["no-destination"]
    inbox = queue_at(node.endpoint, name)
    assert redrive(node, dead, 1) == ["done"]
    body = inbox.receive_one()["Body"]
    if attributes:
        assert body == "order"
    else:
        assert json.loads(body)["MessageId"] == sent["MessageId"]
        assert is_signed(json.loads(body), SIGNED_FIELDS, "sha1")
    assert (other.counters(), dead.counters()) == ((1, 0, 0), (0, 0, 0))


def test_the_dead_letters_of_a_deleted_subscription_stay(node, topic, broken, dead):
    """A new subscription of the same URL is another subscriber."""
    hook = broken()
    topic.publish()
    wait_for(lambda: dead.counters() == (1, 0, 0))
    hook.subscription.end()
    WebSubscriber(topic, hook.route, RedrivePolicy=redrive_to(dead))
    assert redrive(node, dead, 1) == ["no-destination"]
    assert [(it["source"], it["count"]) for it in causes(node, dead)] == [(None, 1)]
    assert len(hook.requests()) == 1


def test_the_queue_is_recognized_as_a_dead_letter_queue(node, sqs, topic, broken, dead):
    hook = broken()
    topic.publish()
    diagnosed(node, dead, "holds-dead-letters")
    assert list(problems_of(node, dead)) == ["holds-dead-letters"]
    assert summary(node, dead)["is_dead_letter_queue"]
    links = get(node, f"/queues/{client.ACCOUNT}/{dead.name}/links")
    assert [it["arn"] for it in links["dead_letter_subscriptions"]] == [hook.subscription.arn]
    # As on AWS, a move task needs a queue as the source.
    assert code_of(lambda: sqs.start_message_move_task(SourceArn=dead.arn)) is not None
    assert dead.counters() == (1, 0, 0)
