"""A `ClientToken` makes a retry harmless, but never suppresses a request that has more to do."""

import time

import pytest

from squorum_tests.sqs.schedule import FUTURE, Group, assert_no_run, at, fails, take_one
from squorum_tests.sqs.topic import queue_arn, queue_at
from squorum_tests.waiting import wait_for

QUEUE = queue_arn("jobs")


def test_a_deleted_schedule_is_created_again(group):
    for _ in range(3):
        group.create("s", QUEUE, FUTURE, ClientToken="one")
        assert group.get("s")["ScheduleExpression"] == FUTURE
        group.update("s", QUEUE, "at(2098-01-01T00:00:00)", ClientToken="one")
        assert group.get("s")["ScheduleExpression"] != FUTURE
        group.api.delete_schedule(Name="s", GroupName=group.name, ClientToken="one")
        assert group.names() == []


def test_a_schedule_that_was_deleted_before_its_run_still_runs(group, queue):
    jobs, expression = queue(), at(time.time() - 60)
    group.create("s", jobs.arn, expression, Input="run", State="DISABLED", ClientToken="one")
    group.delete("s")
    group.create("s", jobs.arn, expression, Input="run", State="DISABLED", ClientToken="one")
    group.update("s", jobs.arn, expression, Input="run")
    assert take_one(jobs)["Body"] == "run"


@pytest.mark.parametrize("expression", ["at(2020-01-01T00:00:00)", "rate(1 hour)"])
def test_a_schedule_that_is_created_again_does_not_repeat_its_run(group, queue, expression):
    jobs = queue()
    group.create("s", jobs.arn, expression, ClientToken="one")
    take_one(jobs)
    for _ in range(2):
        group.delete("s")
        group.create("s", jobs.arn, expression, ClientToken="one")
        assert group.names() == ["s"]
    assert_no_run(group, jobs)


def test_a_dropped_run_is_tried_again(group, node, unique):
    name, expression = unique(), "at(2020-01-01T00:00:00)"
    dropped = node.metric("squorum_schedule_runs", outcome="dropped")
    group.create("s", queue_arn(name), expression, Input="run", ClientToken="one")
    wait_for(lambda: node.metric("squorum_schedule_runs", outcome="dropped") > dropped)
    group.delete("s")
    jobs = queue_at(node.endpoint, name)
    group.create("s", jobs.arn, expression, Input="run", ClientToken="one")
    assert take_one(jobs)["Body"] == "run"


def test_a_deleted_group_is_created_again(scheduler, unique):
    name = unique()
    for _ in range(2):
        group = Group(scheduler, name, ClientToken="one")
        assert group.names() == []
        group.create("s", QUEUE, FUTURE, ClientToken="one")
        assert group.names() == ["s"]
        scheduler.delete_schedule_group(Name=name, ClientToken="one")


def test_a_group_with_other_tags_is_not_a_retry(scheduler, unique):
    name, tags = unique(), [{"Key": "team", "Value": "billing"}]
    for _ in range(2):
        Group(scheduler, name, ClientToken="one", Tags=tags)
    with fails("ConflictException", "already exists"):
        Group(scheduler, name, ClientToken="one", Tags=[{"Key": "team", "Value": "sales"}])
