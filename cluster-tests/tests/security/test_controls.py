"""The permissions for delivery controls, and for redriving the dead letters of a subscription."""

from squorum_tests.sqs import client
from squorum_tests.sqs.controls import (
    control_tags,
    controls_of,
    remove_controls,
    set_controls,
    tags_of,
)
from squorum_tests.sqs.policies import allow, deny
from squorum_tests.sqs.queue import Queue, code_of
from squorum_tests.sqs.selected import Browser, outcomes_in
from squorum_tests.sqs.signatures import call_admin
from squorum_tests.sqs.topic import RAW
from squorum_tests.sqs.web_subscriber import redrive_to
from squorum_tests.waiting import wait_for

TAGGING = allow(["sqs:CreateQueue", "sqs:TagQueue", "sqs:UntagQueue"])


def test_permission_to_tag_does_not_cover_controls(node, queue, user):
    jobs = queue()
    set_controls(jobs, paused="true")
    tagger = Queue(client.of_service("sqs", node.endpoint, user(TAGGING)), jobs.url)
    mixed = {"team": "a", **control_tags(paused="false")}
    for change in (
        lambda: set_controls(tagger, paused="off"),
        lambda: set_controls(tagger, max_messages=1),
        lambda: remove_controls(tagger, "paused"),
        lambda: tagger.sqs.tag_queue(QueueUrl=jobs.url, Tags=mixed),
    ):
        assert code_of(change) == "AccessDenied"
    assert tags_of(jobs) == control_tags(paused="true")

    # Tools send all of a queue's tags when they change one of them.
    tags = {"squorum:processing-seconds": "600", **control_tags(paused="true")}
    tagger.sqs.tag_queue(QueueUrl=jobs.url, Tags=tags)
    assert (tags_of(jobs), controls_of(node, jobs)) == (tags, {"paused": "true"})


def test_creating_an_existing_queue_does_not_bypass_the_permission(node, queue, user):
    jobs = queue()
    set_controls(jobs, paused="true")
    sqs = client.of_service("sqs", node.endpoint, user(TAGGING))
    created = sqs.create_queue(QueueName=jobs.name, tags=control_tags(paused="false"))
    assert created["QueueUrl"] == jobs.url
    assert controls_of(node, jobs) == {"paused": "true"}


def test_a_redrive_to_a_subscription_needs_publish_and_the_queues_policy(node, topic, queue, user):
    inbox, dead = queue(), queue()
    topic.may_send_to(dead)
    topic.subscribe(inbox, RedrivePolicy=redrive_to(dead), **RAW)
    topic.publish("order")
    wait_for(lambda: dead.counters() == (1, 0, 0))
    browser = Browser(node, dead)
    selected = browser.messages()
    assert selected[0]["Cause"]["Kind"] == "rejected"
    assert "policy" in selected[0]["Cause"]["Text"]

    def redrive(*statements: dict) -> list[str]:
        key = user(allow(["sqs:*", "squorum:PeekMessages"], dead.arn), *statements)
        body = {"positions": [selected[0]["Position"]]}
        response = call_admin(key, node, f"{browser.path}/messages/redrive", body)
        assert response.status == 200, response.body
        return outcomes_in(response.body, selected)

    assert redrive(allow("*")) == ["denied"]
    topic.may_send_to(inbox)
    assert redrive(allow("sqs:*")) == ["denied"]
    assert redrive(allow("*"), deny("sns:Publish", topic.arn)) == ["denied"]
    assert (dead.counters(), inbox.counters()) == ((1, 0, 0), (0, 0, 0))
    assert redrive(allow("sns:Publish", topic.arn)) == ["done"]
    assert inbox.receive_one()["Body"] == "order"
