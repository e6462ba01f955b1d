"""What a run sends to each kind of target, and when. The cluster has three nodes, so a request, the
group's shard and the target's shard are often on different ones."""

import json
import time
from datetime import datetime, timedelta, timezone

import pytest

from squorum_tests.nodes.cluster import NODES, on_loopback, started
from squorum_tests.sqs.bulk import in_parallel
from squorum_tests.sqs.queue import Queue, create_queue, md5
from squorum_tests.sqs.schedule import (
    FUTURE,
    PUBLISH,
    SEND_MESSAGE,
    Group,
    assert_no_run,
    at,
    attributes_of,
    fails,
    in_time,
    scheduler_at,
    take,
    take_json,
    take_one,
    utc,
)
from squorum_tests.sqs.topic import RAW, queue_arn, typed
from squorum_tests.sqs.web_subscriber import is_signed
from squorum_tests.waiting import wait_for

CONTEXT = ("schedule-arn", "scheduled-time", "execution-id", "attempt-number", "unknown")


@pytest.fixture(scope="module")
def shared_nodes(tmp_path_factory):
    cluster = on_loopback(tmp_path_factory.mktemp("runs"), ("--shards", str(NODES)))
    with started(*cluster.nodes) as nodes:
        cluster.wait_until_well()
        yield nodes


def bodies(queue: Queue, count: int) -> list[str]:
    return sorted(it["Body"] for it in take(queue, count))


@pytest.mark.core
def test_no_expression_runs_early(group, queue):
    """Each expression names the same second."""

    def prepare(due: int) -> Queue:
        jobs = queue()
        local = datetime.fromtimestamp(due, timezone(timedelta(hours=5, minutes=30)))
        zone = {"ScheduleExpressionTimezone": "Asia/Kolkata"}
        for name, expression, settings in (
            ("utc", at(due), {}),
            ("zone", f"at({local:%Y-%m-%dT%H:%M:%S})", zone),
            ("rate", "rate(1 minute)", {"StartDate": utc(due)}),
        ):
            group.create(f"{name}-{due}", jobs.arn, expression, Input=name, **settings)
        return jobs

    due, jobs = in_time(prepare)
    messages = take(jobs, 1)
    assert time.time() >= due
    messages += take(jobs, 3 - len(messages))
    assert sorted(it["Body"] for it in messages) == ["rate", "utc", "zone"]
    assert min(int(it["Attributes"]["SentTimestamp"]) for it in messages) >= due * 1000


def test_schedules_that_are_due_together_each_run_once(group, queue):
    """There are enough of them for the runner to issue several receives at a time."""
    names = sorted(str(number) for number in range(100))

    def prepare(due: int) -> Queue:
        jobs = queue()
        in_parallel(
            lambda it: group.create(f"{it}-{due}", jobs.arn, at(due), Input=str(it)), len(names)
        )
        return jobs

    _, jobs = in_time(prepare)
    assert bodies(jobs, len(names)) == names
    assert_no_run(group, jobs)


@pytest.mark.core
def test_the_body_is_the_input(group, queue):
    jobs, inputs = queue(), ['grüße ✓ <&> "quoted"\nsecond line', "x" * 256_000]
    for number, text in enumerate(inputs):
        group.create(f"s{number}", jobs.arn, Input=text)
    group.create("without-input", jobs.arn)
    messages = take(jobs, 3)
    assert sorted(it["Body"] for it in messages) == [*inputs, "{}"]
    assert all(it["MD5OfBody"] == md5(it["Body"]) for it in messages)
    assert not any("MessageAttributes" in it for it in messages)


def test_context_attributes_are_replaced_in_a_message_for_a_fifo_queue(group, fifo):
    orders, due = fifo(), int(time.time()) - 3600
    template = json.dumps({name: f"<aws.scheduler.{name}>" for name in CONTEXT})
    parameters = {"MessageGroupId": "nightly"}
    arn = group.create("s", orders.arn, at(due), Input=template, SqsParameters=parameters)
    message = take_one(orders)
    assert message["Attributes"]["MessageGroupId"] == "nightly"
    assert json.loads(message["Body"]) == {
        "schedule-arn": arn,
        "scheduled-time": utc(due),
        "execution-id": message["Attributes"]["MessageDeduplicationId"],
        "attempt-number": "1",
        "unknown": "<aws.scheduler.unknown>",
    }
    assert group.get("s")["Target"]["Input"] == template


def test_a_topic_filters_and_signs_the_message(group, topic, queue):
    raw, signed, filtered = queue(), queue(), queue()
    topic.subscribe(raw, **RAW)
    topic.subscribe(signed)
    policy = {"FilterPolicy": {"kind": ["weekly"]}, "FilterPolicyScope": "MessageBody"}
    topic.subscribe(filtered, **RAW, **policy)
    daily, weekly = (json.dumps({"kind": kind}) for kind in ("daily", "weekly"))
    group.create("daily", topic.arn, Input=daily)
    assert take_one(raw)["Body"] == daily
    envelope = take_json(signed)
    assert (envelope["Type"], envelope["TopicArn"]) == ("Notification", topic.arn)
    assert envelope["Message"] == daily
    assert envelope["UnsubscribeURL"].startswith(group.api.meta.endpoint_url)
    assert is_signed(envelope, "Message MessageId Timestamp TopicArn Type", "sha1")
    group.create("weekly", topic.arn, Input=weekly)
    assert (take_one(filtered)["Body"], filtered.bodies()) == (weekly, [])


def test_the_universal_target_for_send_message(group, queue, fifo):
    jobs, later, orders = queue(), queue(), fifo()
    attributes = typed(kind="reminder", count=3, time="<aws.scheduler.scheduled-time>")
    ids = {"MessageGroupId": "g", "MessageDeduplicationId": "own"}
    due = int(time.time())
    for name, target, more in (
        ("attributes", jobs, {"MessageAttributes": attributes}),
        ("delay", later, {"DelaySeconds": 900}),
        ("fifo", orders, ids),
    ):
        request = json.dumps({"QueueUrl": target.url, "MessageBody": name, **more})
        group.create(name, SEND_MESSAGE, at(due), Input=request)
    message = take_one(jobs)
    assert message["Body"] == "attributes"
    assert attributes_of(message) == {"kind": "reminder", "count": "3", "time": utc(due)}
    assert message["MessageAttributes"]["count"]["DataType"] == "Number"
    assert take_one(orders)["Attributes"].items() >= ids.items()
    wait_for(lambda: sum(later.counters()) > 0)
    assert later.counters() == (0, 0, 1)


def test_the_universal_target_for_publish(group, topic, queue):
    raw, signed = queue(), queue()
    topic.subscribe(raw, **RAW, FilterPolicy={"kind": ["weekly"]})
    topic.subscribe(signed)
    for kind in ("daily", "weekly"):
        request = {"Message": kind, "Subject": "report", "MessageAttributes": typed(kind=kind)}
        group.create(kind, PUBLISH, Input=json.dumps({"TopicArn": topic.arn, **request}))
        envelope = take_json(signed)
        assert (envelope["Message"], envelope["Subject"]) == (kind, "report")
        assert envelope["MessageAttributes"] == {"kind": {"Type": "String", "Value": kind}}
    message = take_one(raw)
    assert (message["Body"], attributes_of(message)) == ("weekly", {"kind": "weekly"})


def test_a_completed_schedule_is_deleted_only_on_request(group, queue):
    jobs, delete = queue(), {"ActionAfterCompletion": "DELETE"}
    group.create("kept", jobs.arn, Input="kept")
    group.create("deleted", jobs.arn, Input="deleted", **delete)
    group.create("recurring", jobs.arn, "rate(1 hour)", Input="recurring", **delete)
    group.create(
        "ended", jobs.arn, "rate(1 hour)", Input="ended", EndDate=utc(time.time() + 600), **delete
    )
    assert bodies(jobs, 4) == ["deleted", "ended", "kept", "recurring"]
    # A schedule advances in the log entry that enqueues its message, so there is no need to wait.
    assert group.names() == ["kept", "recurring"]
    assert group.get("kept")["State"] == "ENABLED"
    with fails("ResourceNotFoundException"):
        group.get("deleted")


def test_a_disabled_schedule_runs_once_it_is_enabled(group, queue):
    jobs, expressions = queue(), {"at": at(time.time() - 60), "rate": "rate(1 hour)"}
    for name, expression in expressions.items():
        group.create(name, jobs.arn, expression, Input=name, State="DISABLED")
    assert_no_run(group, jobs)
    for name, expression in expressions.items():
        group.update(name, jobs.arn, expression, Input=name)
    assert bodies(jobs, 2) == ["at", "rate"]


def test_a_target_can_be_created_after_its_schedule(group, sqs, unique):
    def prepare(due: int) -> Queue:
        name = unique()
        group.create(name, queue_arn(name), at(due), Input="reminder")
        return create_queue(sqs, name)

    assert take_one(in_time(prepare)[1])["Body"] == "reminder"


def test_deleting_disabling_or_postponing_stops_a_run(scheduler, group, queue, unique):
    def prepare(due: int) -> Queue:
        jobs, doomed = queue(), Group(scheduler, unique())
        target = jobs.arn
        doomed.create("s", target, at(due), Input="in a deleted group")
        doomed.delete_group()
        deleted, disabled, postponed = names = [f"{it}-{due}" for it in ("deleted", "off", "later")]
        for name in names:
            group.create(name, target, at(due), Input=name)
        group.delete(deleted)
        group.update(disabled, target, at(due), Input=disabled, State="DISABLED")
        group.update(postponed, target, FUTURE, Input=postponed)
        return jobs

    due, jobs = in_time(prepare)
    assert_no_run(group, jobs, due + 1)


def test_every_node_sees_a_change_at_once(shared_nodes, unique):
    apis = [scheduler_at(it.endpoint) for it in shared_nodes]
    name, groups = unique(), [Group(it) for it in apis]
    groups[0].create(name, queue_arn("jobs"), FUTURE)
    for number, writer in enumerate(groups):
        writer.update(name, queue_arn("jobs"), FUTURE, Description=str(number))
        assert [it.get(name)["Description"] for it in groups] == [str(number)] * NODES
    groups[1].delete(name)
    assert [it.names(NamePrefix=name) for it in groups] == [[]] * NODES


@pytest.mark.core
def test_a_retried_creation_does_not_run_twice(group, queue):
    jobs, expression = queue(), at(time.time() - 60)

    def create(token: str) -> str:
        settings = {"Input": token, "ClientToken": token, "ActionAfterCompletion": "DELETE"}
        return group.create("s", jobs.arn, expression, **settings)

    arn = create("first")
    assert take_one(jobs)["Body"] == "first"
    assert create("first") == arn
    assert_no_run(group, jobs)
    assert group.names() == []
    assert create("second") == arn
    assert take_one(jobs)["Body"] == "second"


def test_a_new_description_neither_restarts_a_rate_nor_revives_a_completed_schedule(group, queue):
    jobs, expressions = queue(), {"at": at(time.time() - 60), "rate": "rate(1 hour)"}
    for name, expression in expressions.items():
        group.create(name, jobs.arn, expression, Input=name)
    assert bodies(jobs, 2) == ["at", "rate"]
    # A rate that restarted within the same second would have the time of its last run.
    time.sleep(1 - time.time() % 1)
    for name, expression in expressions.items():
        group.update(name, jobs.arn, expression, Input=name, Description="changed")
    assert_no_run(group, jobs)


def test_runs_with_the_same_input_are_not_deduplicated_by_content(group, fifo):
    orders, now = fifo(ContentBasedDeduplication="true"), time.time()
    settings = {"Input": "tick", "SqsParameters": {"MessageGroupId": "g"}}
    group.create("one", orders.arn, at(now - 120), **settings)
    messages = take(orders)
    group.update("one", orders.arn, at(now - 60), **settings)
    group.create("other", orders.arn, at(now - 60), **settings)
    messages += take(orders, 2)
    assert [it["Body"] for it in messages] == ["tick"] * 3
