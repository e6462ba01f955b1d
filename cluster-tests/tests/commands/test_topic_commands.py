"""The commands that create topics, subscribe to them and publish."""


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


def test_a_fifo_topic_is_inferred_from_its_name(shell, fifo, unique):
    topic, jobs = unique(".fifo"), fifo()
    shell.run("topic", "create", topic)
    shell.run("topic", "subscribe", topic, jobs.arn, "--raw", "--grant")
    assert "add --group" in shell.error("topic", "publish", topic, "a")
    shell.run("topic", "publish", topic, "a", "--group", "g")
    assert jobs.receive_one()["Body"] == "a"


def test_subscribing_a_missing_queue_warns(shell, topic):
    _, warning = shell.outputs("topic", "subscribe", topic.arn, "missing")
    assert "the queue does not exist" in warning
