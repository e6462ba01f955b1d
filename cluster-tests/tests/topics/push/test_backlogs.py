"""Each subscription has its own backlog, in a delivery queue that clients cannot see."""

import json
import re
import threading

import pytest

from squorum_tests.nodes.cluster import Cluster
from squorum_tests.programs.web_endpoint import Response
from squorum_tests.sqs.client import ACCOUNT
from squorum_tests.sqs.queue import code_of
from squorum_tests.sqs.topic import RAW, Topic, follow, queue_at, sns_at
from squorum_tests.sqs.web_subscriber import WebSubscriber, dead_letter, redrive_to, retries
from squorum_tests.waiting import wait_for

CONCURRENCY = 16
LARGE = "x" * 250_000
# A message that fails stays in the backlog for the rest of the test.
LONG_RETRY = {"DeliveryPolicy": retries(1, 3600)}


@pytest.fixture
def limited_node(serve, web):
    quotas = ("--max-queues-per-account", "1", "--max-stored-mib-per-account", "2")
    return serve("--push-allow", web.url, *quotas)


def stored_bytes(node) -> float:
    return node.metric("squorum_account_stored_bytes", account=ACCOUNT)


def failing_subscriber(topic, route) -> WebSubscriber:
    hook = WebSubscriber(topic, route, **LONG_RETRY).confirm()
    hook.answer(Response(500))
    return hook


def test_a_slow_endpoint_delays_no_other_subscriber(topic, queue, subscriber):
    slow, fast = subscriber(), subscriber()
    topic.may_send_to(inbox := queue())
    topic.subscribe(inbox, **RAW)
    released = threading.Event()
    slow.route.handler = lambda _request: Response(200 if released.wait(120) else 500)
    try:
        for _ in range(4):
            topic.publish_batch(*[{}] * 10)
        assert len(fast.wait_for(40)) == inbox.counters()[0] == 40
        slow.wait_for(CONCURRENCY)
    finally:
        released.set()
    slow.route.wait_until(lambda: len({it.body for it in slow.requests()}) == 40)
    assert slow.route.peak_concurrency >= CONCURRENCY
    # A busy machine can exceed the timeout, after which the abandoned requests still count here.
    if len(slow.requests()) == 40:
        assert slow.route.peak_concurrency == CONCURRENCY


def test_a_message_that_waits_for_a_retry_delays_no_other_message(topic, route):
    hook = failing_subscriber(topic, route())
    for _ in range(2):
        topic.publish_batch(*[{}] * 10)
    hook.wait_for(20)
    topic.publish("later")
    assert hook.messages(21)[-1] == "later"


def test_delivery_queues_are_invisible(limited_node, route):
    topic = Topic(sns_at(limited_node.endpoint), "t")
    hooks = [failing_subscriber(topic, route()) for _ in range(2)]
    topic.publish()
    for hook in hooks:
        hook.wait_for(1)
    # The quota allows one queue.
    only = queue_at(limited_node.endpoint, "only")
    only.send()
    assert only.sqs.list_queues()["QueueUrls"] == [only.url]
    assert len(only.sqs.list_queues(MaxResults=1)["QueueUrls"]) == 1
    listed = Cluster([limited_node]).command(0, "queue", "list", "--output", "json").stdout
    assert [queue["name"] for queue in json.loads(listed)["queues"]] == ["only"]
    for path, label in (("/metrics", "queue"), ("/metrics?names=cloudwatch", "queue_name")):
        text = limited_node.admin_get(path, 30)[1]
        assert set(re.findall(f'[{{,]{label}="([^"]*)"', text)) <= {"only", "(others)"}


def test_the_backlog_is_deleted_with_its_subscription(limited_node, route):
    topic = Topic(sns_at(limited_node.endpoint), "t")
    signed, by_link, last = (failing_subscriber(topic, route()) for _ in range(3))
    topic.publish(LARGE)
    link = by_link.wait_for(1)[0].json()["UnsubscribeURL"]
    last.wait_for(1)
    for copies, delete in (
        (3, signed.subscription.end),
        (2, lambda: follow(link)),
        (1, topic.delete),
    ):
        wait_for(lambda copies=copies: stored_bytes(limited_node) // len(LARGE) == copies)
        delete()
    wait_for(lambda: stored_bytes(limited_node) == 0)


def test_a_rejected_publish_reaches_no_subscriber(limited_node, route):
    topic = Topic(sns_at(limited_node.endpoint), "t")
    failing, healthy = failing_subscriber(topic, route()), WebSubscriber(topic, route()).confirm()
    accepted = []

    def is_rejected() -> bool:
        message = f"{len(accepted):04}"
        code = code_of(lambda: topic.publish(message + LARGE, Subject=message))
        assert code in (None, "Throttling")
        accepted.extend([] if code else [message])
        return code is not None

    wait_for(is_rejected)
    failing.wait_for(len(accepted))
    failing.subscription.end()
    wait_for(lambda: code_of(lambda: topic.publish(Subject="last")) is None)
    received = healthy.wait_for(len(accepted) + 1)
    assert sorted(request.json()["Subject"] for request in received) == [*accepted, "last"]
    assert len(failing.requests()) == len(accepted)


def test_the_backlog_and_the_attempts_survive_a_restart(serve, web, route):
    node = serve("--push-allow", web.url)
    topic, dead = Topic(sns_at(node.endpoint), "t"), queue_at(node.endpoint, "dead")
    topic.may_send_to(dead)
    policies = {"DeliveryPolicy": retries(2), "RedrivePolicy": redrive_to(dead)}
    hook = WebSubscriber(topic, route(), **policies).confirm()
    hook.answer(Response(500))
    topic.publish()
    hook.wait_for(1)
    assert node.stop() == 0
    node.start()
    letter = dead_letter(dead)
    assert [request.body.decode() for request in hook.requests()] == [letter["Body"]] * 3
