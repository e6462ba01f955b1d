"""What `squorum migrate` copies and moves, and what it refuses to do."""

import json

import pytest

from squorum_tests.faults.sqs_proxy import proxy
from squorum_tests.programs.migration import (
    assert_in_order,
    fill,
    find,
    finish,
    migrate,
    start,
    take_all,
)
from squorum_tests.sqs import access_keys, client
from squorum_tests.sqs.access_keys import OTHER_ACCOUNTS, ROOT, root_of
from squorum_tests.sqs.queue import create_queue
from squorum_tests.sqs.redrive import redrive_policy
from squorum_tests.sqs.topic import sns_at
from squorum_tests.variants import long_variant

both_sources = pytest.mark.parametrize(
    "source",
    ["squorum", long_variant("moto")],
    indirect=True,
)
ATTRIBUTES = {
    "text": {"DataType": "String.custom", "StringValue": 'grüße "\\\n😀'},
    "number": {"DataType": "Number", "StringValue": "-1.5"},
    "bytes": {"DataType": "Binary", "BinaryValue": bytes(range(256))},
}
TRACE = "Root=1-5759e988-bd862e3fe1be46a994272793;Sampled=1"


@pytest.mark.core
@both_sources
def test_definitions_and_messages_arrive(source, target, old, new):
    dead = create_queue(old, "dead")
    jobs = create_queue(old, "jobs", VisibilityTimeout="77", RedrivePolicy=redrive_policy(dead, 5))
    old.tag_queue(QueueUrl=jobs.url, Tags={"team": "blue"})
    topic = sns_at(source).create_topic(Name="events")["TopicArn"]
    sns_at(source).subscribe(TopicArn=topic, Protocol="sqs", Endpoint=jobs.arn)
    trace = {"AWSTraceHeader": {"DataType": "String", "StringValue": TRACE}}
    dead.send("<ü>\r\n😀", MessageAttributes=ATTRIBUTES, MessageSystemAttributes=trace)
    large = [letter * 200_000 for letter in "abcdefg"]
    for body in large:
        jobs.send(body)
    orders = create_queue(old, "orders.fifo")
    fill(orders, 250, groups=7)

    report = migrate(source, target)

    assert (report["complete"], report["moved"]) == (True, 258)
    moved = {name: (it["state"], it["moved"]) for name, it in report["queues"].items()}
    assert moved == {"dead": ("empty", 1), "jobs": ("empty", 7), "orders.fifo": ("empty", 250)}
    assert {queue.counters() for queue in (dead, jobs, orders)} == {(0, 0, 0)}
    jobs, dead = find(new, "jobs"), find(new, "dead")
    assert jobs.attributes()["VisibilityTimeout"] == "77"
    assert json.loads(jobs.attributes()["RedrivePolicy"])["deadLetterTargetArn"] == dead.arn
    assert new.list_queue_tags(QueueUrl=jobs.url)["Tags"] == {"team": "blue"}
    (subscription,) = sns_at(target).list_subscriptions()["Subscriptions"]
    assert subscription["Endpoint"] == jobs.arn
    (message,) = take_all(dead)
    assert (message["Body"], message["MessageAttributes"]) == ("<ü>\r\n😀", ATTRIBUTES)
    assert message["Attributes"]["AWSTraceHeader"] == TRACE
    assert sorted(message["Body"] for message in take_all(jobs)) == large
    assert_in_order(find(new, "orders.fifo"), 250, groups=7)
    again = migrate(source, target)
    assert (again["changes"], again["moved"]) == ([], 0)


@both_sources
def test_hidden_messages_are_waited_for_and_dead_letters_come_last(source, target, old, new):
    """The dead-letter queue is empty until the command itself receives from `jobs`."""
    dead = create_queue(old, "a-dead")
    jobs = create_queue(old, "jobs", RedrivePolicy=redrive_policy(dead, 1))
    slow = create_queue(old, "slow", DelaySeconds="600")
    jobs.send("poison")
    jobs.receive_one(VisibilityTimeout=2)
    slow.send("held", DelaySeconds=1)
    slow.receive_one(VisibilityTimeout=2)
    slow.send("delayed", DelaySeconds=2)

    errors = finish(start(source, target))[1]

    finished = [line.split(":")[0] for line in errors.splitlines() if "is empty" in line]
    assert finished[-1] == "a-dead"
    assert len(finished) == 3
    assert find(new, "a-dead").bodies() == ["poison"]
    assert sorted(message["Body"] for message in take_all(find(new, "slow"))) == ["delayed", "held"]


def test_fifo_messages_with_the_same_deduplication_id_both_arrive(source, target, old, new):
    """At the source, the second would have been sent after the deduplication interval."""
    orders = create_queue(old, "orders.fifo")
    fill(orders, 3, groups=1)

    def same_ids(_action, parameters, forward):
        status, output = forward(parameters)
        for message in output.get("Messages", []):
            message["Attributes"]["MessageDeduplicationId"] = "same"
        return status, output

    with proxy(source, same_ids) as url:
        report = migrate(url, target)
    assert "SNS" in report["warnings"][0]
    assert_in_order(find(new, "orders.fifo"), 3, groups=1)


def test_counters_that_lag_do_not_end_the_quiet_period(source, target, old):
    jobs, polls = create_queue(old, "jobs"), []

    def late_message(action, parameters, forward):
        response = forward(parameters)
        if action == "ReceiveMessage":
            polls.append(action)
            if len(polls) == 1:
                jobs.send("late")
        if action == "GetQueueAttributes":
            response[1]["Attributes"]["ApproximateNumberOfMessages"] = "0"
        return response

    with proxy(source, late_message) as url:
        assert migrate(url, target, "--quiet-period", "1")["moved"] == 1


def test_selection_and_dry_run(source, target, old, new):
    dead = create_queue(old, "dead")
    queues = [
        dead,
        create_queue(old, "jobs", RedrivePolicy=redrive_policy(dead, 5)),
        create_queue(old, "other"),
    ]
    for queue in queues:
        queue.send()
    report = migrate(source, target, "--dry-run")
    assert [change["name"] for change in report["changes"]] == ["dead", "jobs", "other"]
    assert "QueueUrls" not in new.list_queues() or not new.list_queues()["QueueUrls"]
    assert "no queue named jbos" in finish(start(source, target, "--queue", "jbos"), 1)[1]
    assert "target has no queue" in finish(start(source, target, "--messages-only"), 1)[1]
    assert {queue.attributes()["ApproximateNumberOfMessages"] for queue in queues} == {"1"}

    foreign = finish(start(source, target, "--queue", "999999999999/jobs"), 1)[1]
    assert "another account or region" in foreign
    elsewhere = queues[1].url.replace(f":{source.rpartition(':')[2]}/", ":1/")
    assert f"but --from is {source}" in finish(start(source, target, "--queue", elsewhere), 1)[1]

    report = migrate(source, target, "--queue", queues[1].arn)
    assert [change["name"] for change in report["changes"]] == ["dead", "jobs"]
    assert [queue.counters()[0] for queue in queues] == [1, 0, 1]
    find(new, "jobs").set(MessageRetentionPeriod=1_000_000)
    for arguments in ([], ["--dry-run"]):
        assert "--messages-only" in finish(start(source, target, *arguments), 1)[1]


def test_each_endpoint_has_its_own_credentials_and_region(make_node, tmp_path):
    nodes, other = [make_node(), make_node()], root_of(OTHER_ACCOUNTS[0])
    for node in nodes:
        node.found_closed()
        node.start()
    source, target = (node.endpoint for node in nodes)
    create_queue(client.make(source, None, ROOT, "eu-west-1"), "jobs").send("job")
    file = {"AWS_SHARED_CREDENTIALS_FILE": str(access_keys.write(tmp_path / "keys", ROOT, other))}
    arguments = ("--from-profile", ROOT.id, "--from-region", "eu-west-1")
    assert "cannot read the target" in finish(start(source, target, *arguments, **file), 1)[1]
    arguments += ("--to-profile", other.id, "--to-region", "eu-north-1")
    assert migrate(source, target, *arguments, **file)["moved"] == 1
    assert find(client.make(target, None, other, "eu-north-1"), "jobs").bodies() == ["job"]


def test_the_same_cluster_is_refused_under_any_url(source, old):
    jobs = create_queue(old, "jobs")
    jobs.send()
    with proxy(source, lambda _action, parameters, forward: forward(parameters)) as alias:
        for url in (source, alias):
            assert "the same cluster" in finish(start(source, url), 1)[1]
    assert jobs.receive_one()["Attributes"]["ApproximateReceiveCount"] == "1"
    assert old.list_queue_tags(QueueUrl=jobs.url).get("Tags", {}) == {}


def test_a_wrong_region_fails_and_another_region_of_the_same_cluster_works(source, old):
    create_queue(old, "jobs").send("moved")
    regions = ("--from-region", "eu-west-1", "--to-region", "us-east-1")
    assert not migrate(source, source, *regions, exit_code=1)["complete"]
    regions = ("--from-region", "us-east-1", "--to-region", "eu-west-1")
    assert migrate(source, source, *regions)["moved"] == 1
    assert find(client.sqs(source, region="eu-west-1"), "jobs").bodies() == ["moved"]
