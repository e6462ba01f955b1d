"""What operators see of functions and of subscriptions to URLs: commands, findings and metrics."""

import json

import pytest

from squorum_tests.nodes.cluster import Cluster, output_of
from squorum_tests.programs.web_endpoint import Response
from squorum_tests.sqs.mapping import Mapping, lambda_at
from squorum_tests.sqs.topic import Topic, queue_at, sns_at
from squorum_tests.sqs.web_subscriber import (
    WebSubscriber,
    function_arn,
    immediate_retries,
    redrive_to,
    retries,
    subscribe,
    with_masked_path,
)
from squorum_tests.waiting import wait_for

FUNCTIONS = ("audit", "orphan", "paused", "resize", "unused")
PASSWORD = "hunter2"


@pytest.fixture(scope="module")
def node_arguments(web):
    arguments = ["--push-allow", web.url]
    for name in FUNCTIONS:
        arguments += ["--function", f"{name}={with_password(web.url)}/{name}"]
    return arguments


@pytest.fixture(scope="module")
def shared_nodes(healthy_cluster):
    # A runner's counts are briefly incomplete when its shard's leadership moves.
    wait_for(healthy_cluster.is_balanced)
    return healthy_cluster.nodes


def with_password(url, password=PASSWORD):
    return url.replace("://", f"://user:{password}@")


def run(node, *arguments):
    output = output_of(node, *arguments)
    assert PASSWORD not in output
    return output


def functions(node):
    return {it["name"]: it for it in node.admin_json("/functions")["functions"]}


def delivery(node, function):
    [trigger] = functions(node)[function]["triggers"]
    return trigger["delivery"]


def finding(node, code):
    """Returns the details of the finding, or an empty string if there is none."""
    return "".join(it["why"] for it in node.status()["findings"] if it["code"] == code)


def total(nodes, name, **labels):
    """Sums a metric over the nodes that export it."""
    exporting = [it for it in nodes if f"# TYPE {name} " in it.admin_get("/metrics", 30)[1]]
    return sum(node.metric(name, **labels) for node in exporting)


def row(text, *cells):
    """Returns the only line of a table that contains all of the cells."""
    [line] = [line for line in text.splitlines() if set(cells) <= set(line.split())]
    return line


def test_functions_are_listed_without_their_passwords(node, web):
    listed = {
        it["name"]: it
        for it in json.loads(run(node, "function", "list", "-o", "json"))["functions"]
    }
    url = with_masked_path(with_password(web.url, "****") + "/unused")
    settings = {"url": url, "format": "http", "timeout_seconds": 30, "concurrency": 10}
    assert set(listed["unused"].pop("last_minute").values()) == {0}
    assert listed["unused"] == {"name": "unused", "settings": settings, "triggers": []}
    assert row(run(node, "function", "list"), "unused").split() == [
        "unused",
        url,
        "http",
        "30s",
        "10",
    ]


@pytest.mark.documented("squorum function list")
def test_every_node_reports_a_failing_function_until_it_recovers(node, shared_nodes, web):
    route = web.route("/resize", lambda _request: Response(429))
    queue = queue_at(node.endpoint, "images")
    Mapping(lambda_at(node.endpoint), queue.arn, "resize")
    queue.send()
    wait_for(lambda: all(queue.arn in finding(it, "function-failing") for it in shared_nodes))
    for each in shared_nodes:
        seen = delivery(each, "resize")
        assert (seen["state"], seen["backlog"], seen["errors"]) == ("failing", 1, 0)
        assert seen["throttles"] >= 3
        assert "429" in seen["last_error"]
        assert each.is_ready()
    assert next(iter(functions(node))) == "resize"
    assert "429" in row(run(node, "function", "list"), "resize", "images", "failing")
    assert run(node, "status").startswith("HEALTHY")

    def metric(name, **labels):
        return total(shared_nodes, f"squorum_function_{name}", function="resize", **labels)

    assert metric("triggers", state="failing") == metric("backlog_messages") == 1
    assert metric("oldest_message_age_seconds") > 0
    assert metric("throttles") >= 3

    route.handler = lambda _request: None
    wait_for(lambda: not any(queue.arn in finding(it, "function-failing") for it in shared_nodes))
    wait_for(lambda: delivery(node, "resize")["backlog"] == 0)
    assert delivery(node, "resize")["state"] == "running"
    wait_for(lambda: metric("messages", result="delivered") == 1)
    assert metric("invocations") == len(route.requests)


def test_a_disabled_mapping_shows_its_backlog(node):
    queue = queue_at(node.endpoint, "later")
    Mapping(lambda_at(node.endpoint), queue.arn, "paused", Enabled=False)
    queue.send()
    wait_for(lambda: delivery(node, "paused")["backlog"] == 1)
    assert delivery(node, "paused")["state"] == "disabled"


def test_a_mapping_without_a_queue_is_idle(node, shared_nodes):
    queue = queue_at(node.endpoint, "deleted")
    arn = queue.arn
    mapping = Mapping(lambda_at(node.endpoint), arn, "orphan")
    queue.sqs.delete_queue(QueueUrl=queue.url)
    wait_for(lambda: all(arn in finding(it, "push-idle") for it in shared_nodes))
    seen = delivery(node, "orphan")
    assert (seen["state"], seen["idle_reason"]) == ("idle", "the queue does not exist")
    mapping.delete()
    assert functions(node)["orphan"]["triggers"] == []
    wait_for(lambda: not finding(node, "push-idle"))


@pytest.mark.documented("squorum topic show orders")
def test_a_topic_shows_each_kind_of_subscription(node, shared_nodes, web):
    topic, queue = Topic(sns_at(node.endpoint), "orders"), queue_at(node.endpoint, "billing")
    topic.may_send_to(queue)
    topic.subscribe(queue)
    subscribe(topic, function_arn("audit"))
    WebSubscriber(topic, web.route("/pending"))
    route = web.route("/hook")
    policy = retries(50, delay=60, numNoDelayRetries=3)
    hook = WebSubscriber(topic, route, with_password(route.url), DeliveryPolicy=policy).confirm()
    hook.answer(Response(500))
    topic.publish()
    arn = hook.subscription.arn
    wait_for(lambda: all(arn in finding(it, "subscription-failing") for it in shared_nodes))

    shown = json.loads(run(node, "topic", "show", "orders", "-o", "json"))["subscriptions"]
    masked = with_masked_path(with_password(route.url, "****"))
    assert {it["endpoint"]: (it["protocol"], it["problem"]) for it in shown} == {
        queue.arn: ("sqs", None),
        function_arn("audit"): ("lambda", None),
        with_masked_path(f"{web.url}/pending"): ("http", "unconfirmed"),
        masked: ("http", "failing"),
    }
    assert all(it["queue"] == it["endpoint"] for it in shown)
    assert [it["delivery"]["backlog"] for it in shown if it["arn"] == arn] == [1]
    text = run(node, "topic", "show", "orders")
    assert "500" in row(text, masked, "failing").partition("failing")[2]
    assert row(text, "billing")
    assert row(run(node, "topic", "list"), topic.arn).split() == [topic.arn, "4", "2"]
    assert row(run(node, "function", "list"), "audit", "topic", "orders")

    assert total(shared_nodes, "squorum_subscription_errors", topic="orders") >= 3
    assert (
        total(shared_nodes, "squorum_subscription_endpoints", topic="orders", state="failing") == 1
    )
    assert (
        total(shared_nodes, "squorum_subscription_oldest_message_age_seconds", topic="orders") > 0
    )
    # The names of the queues that hold the backlogs start with a tilde.
    for each in shared_nodes:
        for path in ("/metrics", "/metrics?names=cloudwatch", "/queues", "/status"):
            text = each.admin_get(path, 30)[1]
            assert "~" not in text, path
            assert PASSWORD not in text, path
    topic.delete()
    assert functions(node)["audit"]["triggers"] == []


def test_undeliverable_notifications_count_for_their_topic(node, shared_nodes, web):
    topic, dead = Topic(sns_at(node.endpoint), "lossy"), queue_at(node.endpoint, "dead")
    topic.may_send_to(dead)
    for path, more in (("/drops", {}), ("/keeps", {"RedrivePolicy": redrive_to(dead)})):
        hook = WebSubscriber(topic, web.route(path), DeliveryPolicy=immediate_retries(1), **more)
        hook.confirm().answer(Response(500))
    topic.publish()
    names = ("squorum_topic_notifications_dropped", "squorum_topic_dead_letters")
    wait_for(lambda: [total(shared_nodes, name, topic="lossy") for name in names] == [1, 1])
    for result in ("dropped", "dead_letter"):
        assert (
            total(shared_nodes, "squorum_subscription_messages", topic="lossy", result=result) == 1
        )
    topic.delete()


def test_the_security_check_lists_what_invokes_functions(serve, web):
    node = serve("--function", f"f={web.url}/f")
    check = ("secure", "--check", "--data-dir", str(node.data_dir))
    assert "invoking functions" not in run(node, *check)
    queue, topic = queue_at(node.endpoint, "jobs"), Topic(sns_at(node.endpoint), "events")
    mapping = Mapping(lambda_at(node.endpoint), queue.arn, "f")
    subscription = subscribe(topic, function_arn("f"))
    text = run(node, *check)
    assert row(text, queue.arn, function_arn("f"), mapping.uuid)
    assert row(text, topic.arn, function_arn("f"), subscription.arn)


def test_every_node_reports_settings_that_differ(node, shared_nodes):
    assert not finding(node, "push-settings-differ")
    changed = shared_nodes[0]
    original = changed.arguments
    for arguments, differs in ((original[:-2], True), (original, False)):
        changed.stop()
        changed.arguments = arguments
        Cluster(shared_nodes).start_node(0)
        for each in shared_nodes:
            wait_for(lambda n=each, d=differs: bool(finding(n, "push-settings-differ")) == d)
        Cluster(shared_nodes).wait_until_well()
    wait_for(Cluster(shared_nodes).is_balanced)
