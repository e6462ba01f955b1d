"""A user with `--allow '*'` can work with the matching resources, and sees nothing of the others."""

import pytest

from squorum_tests.nodes.shell import Shell
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import ROOT
from squorum_tests.sqs.identities import printed_key
from squorum_tests.sqs.policies import allow
from squorum_tests.sqs.schedule import new_role


@pytest.fixture(scope="module")
def root(start_closed_for_module, tmp_path_factory):
    return Shell(tmp_path_factory.mktemp("home"), start_closed_for_module(), ROOT.environment)


def add(root: Shell, options: str) -> Shell:
    key = printed_key(root.json("user", "add", *options.split()))
    return root.having(**key.environment)


def test_queues(root):
    root.run("queue", "create", "payroll")
    root.run("queue", "send", "payroll", "confidential")
    shop = add(root, "shop --allow * --queue shop-*")
    assert shop.json("queue", "list")["queues"] == []
    shop.run("queue", "create", "shop-jobs", "--dead-letter-queue", "shop-dead")
    shop.run("queue", "send", "shop-jobs", "ours")
    assert "payroll" not in shop.run("queue", "list")
    listed = shop.json("queue", "list", "--order", "name")
    assert ([it["name"] for it in listed["queues"]], listed["queue_count"]) == (
        ["shop-dead", "shop-jobs"],
        2,
    )
    assert "ours" in shop.run("queue", "peek", "shop-jobs")
    for command in ("show", "peek", "causes", "history", "attributes"):
        shop.run("queue", command, "shop-jobs")
        assert "not authorized" in shop.error("queue", command, "payroll")
    for command in ("topic", "function", "schedule", "node"):
        assert "not authorized" in shop.error(command, "list")


def test_topics(root):
    root.run("topic", "create", "salaries")
    news = add(root, "news --allow * --queue news-* --topic news-*")
    assert news.json("topic", "list")["topics"] == []
    news.run("queue", "create", "news-inbox")
    arn = news.json("topic", "create", "news-daily")["TopicArn"]
    news.run("topic", "subscribe", "news-daily", "news-inbox", "--raw")
    assert "matches 1 of 1" in news.run("topic", "publish", "news-daily", "a")
    assert news.json("queue", "receive", "news-inbox", "--wait", "20")["Messages"][0]["Body"] == "a"
    assert [it["arn"] for it in news.json("topic", "list")["topics"]] == [arn]
    assert "news-inbox" in news.run("topic", "show", "news-daily")
    for command in (("show", "salaries"), ("publish", "salaries", "a"), ("create", "other")):
        assert "not authorized" in news.error("topic", *command)

    writer = add(root, "writer --allow Publish,SendMessage --topic news-* --queue news-inbox")
    writer.run("topic", "publish", "news-daily", "b")
    writer.run("queue", "send", "news-inbox", "b")
    assert "not authorized" in writer.error("queue", "peek", "news-inbox")
    assert "--no-grant" in add(root, "t --allow * --topic news-*").error(
        "topic", "subscribe", "news-daily", "news-inbox"
    )


def test_schedules(root):
    arn = root.json("queue", "create", "reports")["QueueArn"]
    iam = client.of_service("iam", root.node.endpoint, ROOT)
    for name in ("reports", "powerful"):
        new_role(iam, name, allow("sqs:SendMessage", arn))
    timing = ("--in", "30d", "--queue", "reports", "--role")
    root.run("schedule", "create", "theirs", *timing, "reports")
    cron = add(root, "cron --allow * --schedule cron-* --role reports")
    cron.run("schedule", "create", "cron-a", *timing, "reports")
    assert "iam:PassRole" in cron.error("schedule", "create", "cron-b", *timing, "powerful")
    assert "cron-a" in cron.run("schedule", "list")
    for command in ("show", "disable", "enable", "run"):
        cron.run("schedule", command, "cron-a")
        assert "not authorized" in cron.error("schedule", command, "theirs")


def test_an_action_and_a_resource_need_each_other(root):
    for advice, options in (
        ("--topic", "--allow SendMessage,Publish --queue a"),
        ("--schedule", "--allow SendMessage --queue a --schedule b"),
    ):
        assert advice in root.error("user", "add", "wrong", *options.split())
    assert "wrong" not in root.run("user", "list")


def test_only_an_active_key_needs_confirmation(root):
    first = root.json("user", "add", "leaving")["access_key_id"]
    second = root.json("user", "new-key", "leaving")["access_key_id"]
    assert "2 active access keys" in root.error("user", "remove", "leaving")
    assert "--yes" in root.error("user", "remove-key", first)
    assert root.json("user", "remove-key", first, "--yes")["access_key_id"] == first
    assert root.json("user", "disable-key", second)["access_key_id"] == second
    assert root.json("user", "remove", "leaving")["user"] == "leaving"
