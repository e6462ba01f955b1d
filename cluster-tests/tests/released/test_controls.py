"""Control tags and dead letters that version 0.3.0 stored, after an upgrade."""

import pytest

from squorum_tests.nodes.released import newest_below
from squorum_tests.nodes.upgrading import restart
from squorum_tests.programs.web_endpoint import Response, WebEndpoint
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import ROOT
from squorum_tests.sqs.controls import (
    PREFIX,
    causes,
    control_tags,
    controls_of,
    diagnosed,
    problems_of,
    remove_controls,
    set_controls,
    tags_of,
)
from squorum_tests.sqs.identities import new_user
from squorum_tests.sqs.policies import allow
from squorum_tests.sqs.queue import Queue, code_of
from squorum_tests.sqs.selected import Browser
from squorum_tests.sqs.topic import RAW, Topic, sns_at
from squorum_tests.sqs.web_subscriber import WebSubscriber, is_signed, redrive_to, retries
from squorum_tests.waiting import wait_for
from squorum_tests.workloads.dead_letters import make

pytestmark = pytest.mark.released_binary

CONTROLS_LEVEL = 16
RELEASE = newest_below(CONTROLS_LEVEL)
OLD = {"paused": "true", "max_messages": "1", "max_rate": "fast", "colour": "red"}
SIGNED_FIELDS = "Message MessageId Subject Timestamp TopicArn Type"


def assert_delivers(queue: Queue) -> None:
    for _ in range(2):
        queue.send()
    for _ in range(2):
        queue.delete(queue.receive_one(wait=20))


@pytest.fixture
def web():
    with WebEndpoint() as endpoint:
        yield endpoint


@pytest.fixture
def old_node(make_node, web):
    """A running node of the release."""
    node = make_node(program=RELEASE.binary(), arguments=("--shards", "3", "--push-allow", web.url))
    node.start()
    return node


def test_an_upgrade_activates_no_control(old_node):
    node = old_node
    jobs = make(client.sqs_of_users(node.endpoint), "jobs")
    set_controls(jobs, **OLD)
    restart(node)

    assert_delivers(jobs)
    cause = diagnosed(node, jobs, "inactive-controls")["cause"]
    assert [key for key in control_tags(**OLD) if key.removeprefix(PREFIX) not in cause] == []
    assert controls_of(node, jobs) == {}
    # Setting one control does not activate the others.
    set_controls(jobs, max_in_flight=5)
    assert_delivers(jobs)
    assert tags_of(jobs) == control_tags(**OLD, max_in_flight=5)

    set_controls(jobs, **OLD)
    assert controls_of(node, jobs).keys() == {"paused", "max-messages", "max-in-flight"}
    jobs.send()
    assert jobs.receive() == []
    remove_controls(jobs, "max-rate", "colour")
    wait_for(lambda: "inactive-controls" not in problems_of(node, jobs))


def test_permission_to_tag_can_repeat_and_remove_old_tags_but_not_activate_them(make_node):
    node = make_node(program=RELEASE.binary())
    node.found_closed()
    node.start()
    jobs = make(client.of_service("sqs", node.endpoint, ROOT), "jobs")
    iam = client.of_service("iam", node.endpoint, ROOT)
    key = new_user(iam, "tagger", allow(["sqs:TagQueue", "sqs:UntagQueue"]))
    tagger = Queue(client.of_service("sqs", node.endpoint, key), jobs.url)
    set_controls(tagger, **OLD)
    restart(node)

    set_controls(tagger, **OLD)
    assert (tags_of(jobs), controls_of(node, jobs)) == (control_tags(**OLD), {})
    assert_delivers(jobs)
    assert code_of(lambda: set_controls(tagger, max_messages=2)) == "AccessDenied"
    remove_controls(tagger, "max-messages", "max-rate", "colour")
    assert tags_of(jobs) == control_tags(paused="true")
    set_controls(jobs, paused="true")
    assert controls_of(node, jobs) == {"paused": "true"}
    assert code_of(lambda: remove_controls(tagger, "paused")) == "AccessDenied"


def test_a_repaired_webhook_gets_the_dead_letters_of_the_release(old_node, web):
    node = old_node
    sqs, topic = client.sqs_of_users(node.endpoint), Topic(sns_at(node.endpoint), "events")
    dead, inbox = make(sqs, "dead"), make(sqs, "inbox")
    policies = {"DeliveryPolicy": retries(0), "RedrivePolicy": redrive_to(dead)}
    signed = WebSubscriber(topic, web.route("/signed"), **policies).confirm()
    raw = WebSubscriber(topic, web.route("/raw"), **policies, **RAW).confirm()
    healthy = WebSubscriber(topic, web.route("/healthy")).confirm()
    topic.subscribe(inbox)
    for hook in (signed, raw):
        hook.answer(Response(500))
    published = [f"m{number}" for number in range(10)]
    for message in published:
        topic.publish(message, Subject="s")
    wait_for(lambda: dead.counters() == (20, 0, 0) and inbox.counters() == (10, 0, 0))
    healthy.wait_for(10)
    for hook in (signed, raw):
        hook.answer(Response(200))

    browser = Browser(node, dead)
    restart(node)

    found = {(it["source"], it["kind"], it["count"]) for it in causes(node, dead)}
    assert found == {(hook.subscription.arn, "unknown", 10) for hook in (signed, raw)}
    assert browser.act("redrive", browser.messages()) == ["done"] * 20
    for hook in (signed, raw):
        requests = hook.wait_for(20)
        assert sorted(it.body for it in requests[10:]) == sorted(it.body for it in requests[:10])
    assert all(is_signed(it.json(), SIGNED_FIELDS, "sha1") for it in signed.requests()[10:])
    topic.publish("marker")
    assert healthy.messages(11) == [*published, "marker"]
    assert [len(hook.wait_for(21)) for hook in (signed, raw)] == [21, 21]
    wait_for(lambda: inbox.counters() == (11, 0, 0))
    assert dead.counters() == (0, 0, 0)
