"""A dropped notification is the first problem that every node reports, with the number dropped."""

import json

import pytest

from squorum_tests.nodes.cluster import output_of
from squorum_tests.programs.web_endpoint import Response
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import ROOT
from squorum_tests.sqs.queue import create_queue
from squorum_tests.sqs.redrive import send_dead_letters
from squorum_tests.sqs.topic import Topic, queue_at, sns_at
from squorum_tests.sqs.web_subscriber import (
    WebSubscriber,
    dead_letter,
    function_arn,
    immediate_retries,
    redrive_to,
    subscribe,
)
from squorum_tests.waiting import wait_for


@pytest.fixture(scope="module")
def node_arguments(web):
    return ("--function", f"audit={web.url}/audit", "--push-allow", web.url)


@pytest.fixture(scope="module")
def shared_nodes(healthy_cluster):
    # This problem is otherwise the most serious one.
    queue, dead = (
        queue_at(healthy_cluster.nodes[0].endpoint, name) for name in ("jobs", "deleted")
    )
    send_dead_letters(queue, dead)
    dead.delete_queue()
    return healthy_cluster.nodes


@pytest.fixture
def topic(node, shared_nodes, unique):
    """Deleting the topic afterwards ends the problem."""
    made = Topic(sns_at(node.endpoint), unique())
    yield made
    made.delete()
    wait_for(
        lambda: not any(first_problem(it).get("dropped") or finding(it) for it in shared_nodes)
    )


def first_problem(node) -> dict:
    return next(iter(node.admin_json("/problems?limit=1")["problems"]), {})


def finding(node) -> dict:
    first = next(iter(node.status()["findings"]), {})
    return first if first.get("code") == "notifications-dropped" else {}


def reported(nodes, subscription, count: int) -> str:
    """Waits until every node reports this many drops first, and returns the cause."""
    for node in nodes:
        wait_for(lambda node=node: first_problem(node).get("dropped") == count)
        wait_for(lambda node=node: finding(node).get("what", "").startswith(f"{count} notif"))
    found = first_problem(nodes[0])
    assert (found["resource"], found["severity"]) == (subscription.arn, "critical")
    return found["cause"]


def test_a_webhook_that_starts_to_answer_401(node, shared_nodes, topic, web):
    hook = WebSubscriber(topic, web.route("/unauthorized")).confirm()
    hook.answer(Response(401))
    topic.publish_batch(*[{}] * 7)
    assert "401" in reported(shared_nodes, hook.subscription, 7)

    dropped = "7 notifications were dropped"
    assert dropped in output_of(node, "status").splitlines()[0]
    assert dropped in output_of(node, "top", "--once").splitlines()[0]
    title, cause = output_of(node, "queue", "list").splitlines()[:2]
    assert title.startswith(f"{hook.subscription.arn}: dropped notifications")
    assert dropped in cause
    assert output_of(node, "topic", "list").startswith(f"{topic.arn} has dropped 7 notifications")
    assert dropped in output_of(node, "topic", "show", topic.name)
    lines = [line for it in shared_nodes for line in it.log_path.read_text().splitlines()]
    warnings = [it for it in lines if "dropped a notification" in it and topic.arn in it]
    assert "401" in warnings[0]
    assert "dropped=1" in warnings[0]


def test_one_drop_between_successes(shared_nodes, topic, web):
    hook = WebSubscriber(topic, web.route("/sometimes")).confirm()
    hook.answer(Response(200), Response(410), Response(200))
    for count in (1, 2, 3):
        topic.publish()
        hook.wait_for(count)
    assert reported(shared_nodes, hook.subscription, 1).startswith("1 notification was dropped")


def test_exhausted_retries_with_a_missing_dead_letter_queue(node, shared_nodes, topic, web):
    dead = queue_at(node.endpoint, "missing")
    policies = {"DeliveryPolicy": immediate_retries(2), "RedrivePolicy": redrive_to(dead)}
    hook = WebSubscriber(topic, web.route("/broken"), **policies).confirm()
    dead.sqs.delete_queue(QueueUrl=dead.url)
    hook.answer(Response(500))
    topic.publish()
    assert "its dead-letter queue does not exist" in reported(shared_nodes, hook.subscription, 1)


def test_a_function_that_fails_every_retry(shared_nodes, topic, web):
    web.route("/audit", lambda _request: Response(500))
    subscription = subscribe(topic, function_arn("audit"), DeliveryPolicy=immediate_retries(1))
    topic.publish_batch({}, {})
    assert "the function responded with HTTP 500" in reported(shared_nodes, subscription, 2)


def test_the_drops_of_a_missing_queue_add_up_over_the_nodes(node, shared_nodes, topic):
    queue = queue_at(node.endpoint, "subscriber")
    subscription = topic.subscribe(queue)
    queue.sqs.delete_queue(QueueUrl=queue.url)
    for each in shared_nodes:
        sns_at(each.endpoint).publish(TopicArn=topic.arn, Message="lost")
    assert "the queue does not exist" in reported(shared_nodes, subscription, 3)


def test_a_queue_that_denies_the_topic(serve, web):
    """A subscribed queue's copy is dropped, but a missing function's notification waits."""
    invoked = web.route("/functions/gone/invocations", lambda _request: Response(404))
    node = serve("--function", f"gone={invoked.url}", closed=True)
    topic = Topic(client.of_service("sns", node.endpoint, ROOT), "orders")
    queue = create_queue(client.of_service("sqs", node.endpoint, ROOT), "closed")
    to_queue = topic.subscribe(queue)
    subscribe(topic, function_arn("gone"), RedrivePolicy=redrive_to(queue))
    sent = topic.publish()
    assert "policy does not allow the topic" in reported([node], to_queue, 1)
    invoked.wait_for(3)
    topic.may_send_to(queue)
    assert json.loads(dead_letter(queue)["Body"])["MessageId"] == sent["MessageId"]
    reported([node], to_queue, 1)
