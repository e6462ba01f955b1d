"""The commands that create topics, subscribe to them and publish."""

import json

import pytest

from squorum_tests.nodes.node import free_port
from squorum_tests.nodes.shell import Shell
from squorum_tests.sqs import access_keys
from squorum_tests.sqs.topic import Subscription
from squorum_tests.waiting import wait_for


@pytest.mark.core
def test_publish_shows_the_matches_and_a_dry_run_delivers_nothing(shell, queue, unique):
    topic, large, refunds = unique(), queue(), queue()
    assert shell.run("topic", "create", topic, "--tag", "a=b").startswith("Created")
    subscribe = ("topic", "subscribe", topic, "--raw", "--grant")
    shell.run(*subscribe, large.url, "--filter", '{"total": [{"numeric": [">", 10]}]}')
    created = shell.json(*subscribe, refunds.name, "--filter", '{"kind": ["a"]}', "--filter-body")
    body = "a&b=c+d %20\u202e\n"
    publish = ("topic", "publish", topic, "-", "--attribute", "total:Number=25")

    dry_run = shell.json(*publish, "--dry-run", stdin=b'{"kind": "a"}')
    assert [it["matches"] for it in dry_run["Subscriptions"]] == [True, True]
    assert dry_run["MessageId"] is None
    text = shell.run(*publish, stdin=body.encode())
    assert "matches 1 of 2 subscriptions" in text
    assert ["yes", large.arn] in [line.split() for line in text.splitlines()]
    assert large.receive_one()["Body"] == body
    assert (large.counters(), refunds.counters()) == ((0, 1, 0), (0, 0, 0))

    shell.run("topic", "unsubscribe", created["SubscriptionArn"])
    assert "does not exist" in shell.error("topic", "unsubscribe", created["SubscriptionArn"])
    assert "and its 1 subscription;" in shell.error("topic", "delete", topic)
    shell.run("topic", "delete", topic, "--yes")
    for command in (("delete", topic, "-y"), ("publish", topic, "a"), ("subscribe", topic, "a")):
        assert "the topic does not exist" in shell.error("topic", *command)
    assert "does not exist" in shell.error("topic", "publish", topic, "a", "--dry-run")


def test_a_match_that_cannot_be_delivered_says_why(shell, queue, unique):
    topic, inbox, dead = unique(), queue(), queue()
    shell.run("topic", "create", topic)
    subscribe = ("topic", "subscribe", topic, inbox.name, "--dead-letter-queue", dead.name)
    shell.run(*subscribe)
    assert "already exists, and keeps its settings" in shell.run(*subscribe)
    for it in (inbox, dead):
        shell.run("queue", "delete", it.name, "--yes")
    text = shell.run("topic", "publish", topic, "a", "--dry-run")
    assert "yes, but the queue does not exist" in text
    assert f"{dead.name} (the queue does not exist)" in shell.run("topic", "show", topic)
    shell.run("topic", "delete", topic, "--yes")


def test_a_fifo_topic_is_inferred_from_its_name(shell, fifo, unique):
    topic, jobs = unique(".fifo"), fifo()
    shell.run("topic", "create", topic)
    shell.run("topic", "subscribe", topic, jobs.arn, "--raw", "--grant")
    assert "add --group" in shell.error("topic", "publish", topic, "a")
    shell.run("topic", "publish", topic, "a", "--group", "g")
    assert jobs.receive_one()["Body"] == "a"


def test_a_missing_endpoint_is_refused(shell, topic, queue):
    jobs = queue()
    redrive = json.dumps({"deadLetterTargetArn": f"{jobs.arn}x"})
    for arguments in (
        ("missing",),
        ("missing", "--no-grant"),
        ("function:missing",),
        (jobs.name, "--dead-letter-queue", "missing"),
        (jobs.name, "--attribute", f"RedrivePolicy={redrive}"),
        (f"{shell.node.endpoint}/queue/missing",),
    ):
        assert "does not exist" in shell.error("topic", "subscribe", topic.arn, *arguments)
    assert (topic.subscriptions(), jobs.attributes("Policy")) == ([], {})


def test_the_queues_are_granted_unless_the_subscription_fails(shell, topic, queue):
    jobs, dead, ungranted = queue(), queue(), queue()
    subscribe = ("topic", "subscribe", topic.arn, jobs.name, "--dead-letter-queue", dead.name)
    assert "kind" in shell.error(*subscribe, "--filter", '{"kind": "a"}')
    shell.run("topic", "subscribe", topic.arn, ungranted.name, "--no-grant")
    assert [it.attributes("Policy") for it in (jobs, dead, ungranted)] == [{}] * 3
    (shell.home / "filter.json").write_text('{"kind": ["a"]}', encoding="utf-8-sig")
    arn = shell.json(*subscribe, "--filter", "file://filter.json")["SubscriptionArn"]
    assert json.loads(Subscription(topic.sns, arn).attributes()["FilterPolicy"]) == {"kind": ["a"]}
    assert all(topic.arn in it.attributes()["Policy"] for it in (jobs, dead))


def test_an_undelivered_backlog_is_counted_and_a_foreign_url_is_refused(make_node, queue, tmp_path):
    node = make_node(arguments=("--function", f"f=http://127.0.0.1:{free_port()}/"))
    node.found_closed()
    node.start()
    shell = Shell(tmp_path, node, access_keys.ROOT.environment)
    shell.run("topic", "create", "events")
    foreign = queue()
    shell.run("queue", "create", foreign.name)
    for command in (
        ("topic", "subscribe", "events", foreign.url),
        ("topic", "subscribe", "events", foreign.name, "--dead-letter-queue", foreign.url),
        ("schedule", "create", "s", "--in", "1h", "--role", "r", "--queue", foreign.url),
        ("user", "add", "ana", "--allow", "*", "--queue", foreign.url),
    ):
        assert "the queue URL starts with" in shell.error(*command), command

    subscribe = ("topic", "subscribe", "events", "function:f")
    shell.run("topic", "unsubscribe", shell.json(*subscribe)["SubscriptionArn"])
    arn = shell.json(*subscribe)["SubscriptionArn"]
    for body in "ab":
        shell.run("topic", "publish", "events", body)
    wait_for(
        lambda: (
            shell.json("topic", "show", "events")["subscriptions"][0]["delivery"]["backlog"] == 2
        )
    )
    for command in (("unsubscribe", arn), ("delete", "events")):
        assert "2 undelivered messages" in shell.error("topic", *command)
    shell.run("topic", "unsubscribe", arn, "--yes")
    shell.run("topic", "delete", "events")
