"""The twelve actions of the Scheduler API: their defaults, lists, tags and errors."""

from datetime import UTC, datetime, timedelta

import pytest

from squorum_tests.sqs.access_keys import OTHER_ACCOUNTS, of_account
from squorum_tests.sqs.client import ACCOUNT, REGION
from squorum_tests.sqs.mapping import members
from squorum_tests.sqs.schedule import (
    FUTURE,
    PUBLISH,
    ROLE,
    SEND_MESSAGE,
    Group,
    definition,
    fails,
    scheduler_at,
)
from squorum_tests.sqs.topic import queue_arn, tags

SCOPE = f"{REGION}:{ACCOUNT}"
QUEUE = queue_arn("jobs")
MISSING, CONFLICT = "ResourceNotFoundException", "ConflictException"
DATES = ("CreationDate", "LastModificationDate")
DEFAULTS = {
    "State": "ENABLED",
    "ScheduleExpressionTimezone": "UTC",
    "ActionAfterCompletion": "NONE",
    "RetryPolicy": {"MaximumEventAgeInSeconds": 86_400, "MaximumRetryAttempts": 185},
}
EVERYTHING = {
    "target": queue_arn("reports.fifo"),
    "expression": "cron(30 2 ? * MON-FRI *)",
    "ScheduleExpressionTimezone": "Europe/Berlin",
    "StartDate": datetime(2098, 1, 1, tzinfo=UTC),
    "EndDate": datetime(2099, 1, 1, 12, 30, 15, tzinfo=UTC),
    "Description": 'grüße ✓ <&> "quoted"',
    "State": "DISABLED",
    "ActionAfterCompletion": "DELETE",
    "FlexibleTimeWindow": {"Mode": "FLEXIBLE", "MaximumWindowInMinutes": 15},
    "Input": '{"id": "<aws.scheduler.execution-id>"}',
    "RoleArn": f"arn:aws:iam::{ACCOUNT}:role/service-role/reports",
    "SqsParameters": {"MessageGroupId": "nightly"},
    "RetryPolicy": {"MaximumEventAgeInSeconds": 60, "MaximumRetryAttempts": 0},
    "DeadLetterConfig": {"Arn": queue_arn("dead")},
}


def settings_of(group: Group, name: str) -> dict:
    found = group.get(name)
    return {key: it for key, it in found.items() if key not in ("Arn", "Name", "GroupName", *DATES)}


def pages_of(scheduler, action: str, member: str, **parameters) -> list[list[str]]:
    pages = scheduler.get_paginator(action).paginate(**parameters)
    return [[it["Name"] for it in page[member]] for page in pages]


def test_a_minimal_schedule_is_in_the_default_group(scheduler, unique):
    name, began = unique(), datetime.now(UTC) - timedelta(seconds=1)
    arn = f"arn:aws:scheduler:{SCOPE}:schedule/default/{name}"
    created = scheduler.create_schedule(Name=name, **definition(QUEUE, FUTURE))
    assert members(created) == {"ScheduleArn": arn}
    found = members(scheduler.get_schedule(Name=name))
    created_at, modified_at = (found.pop(it) for it in DATES)
    assert began <= created_at == modified_at <= datetime.now(UTC)
    names = {"Arn": arn, "Name": name, "GroupName": "default"}
    assert found == names | definition(QUEUE, FUTURE, **DEFAULTS)
    assert members(scheduler.delete_schedule(Name=name)) == {}
    with fails(MISSING, f"Schedule {name} does not exist"):
        scheduler.get_schedule(Name=name)


def test_an_update_replaces_every_setting_and_resets_omitted_ones(group):
    arn = group.create("s", **EVERYTHING)
    assert arn == f"arn:aws:scheduler:{SCOPE}:schedule/{group.name}/s"
    assert settings_of(group, "s") == definition(**EVERYTHING)
    before = group.get("s")
    assert group.update("s", QUEUE, FUTURE) == arn
    assert settings_of(group, "s") == definition(QUEUE, FUTURE, **DEFAULTS)
    group.update("s", **EVERYTHING)
    assert settings_of(group, "s") == definition(**EVERYTHING)
    after = group.get("s")
    assert after["CreationDate"] == before["CreationDate"]
    assert after["LastModificationDate"] >= before["LastModificationDate"]


def test_a_creation_can_be_repeated_only_with_its_token(scheduler, unique):
    name = unique()
    group = Group(scheduler, name, ClientToken="one")
    assert Group(scheduler, name, ClientToken="one").arn == group.arn
    with fails(CONFLICT, f"Schedule group {name} already exists"):
        Group(scheduler, name)
    arn = group.create("s", QUEUE, FUTURE, ClientToken="one")
    assert group.create("s", QUEUE, FUTURE, ClientToken="one") == arn
    with fails(CONFLICT, "Schedule s already exists"):
        group.create("s", QUEUE, FUTURE)
    group.delete("s")
    assert group.create("s", QUEUE, FUTURE) == arn


def test_missing_schedules_and_groups(scheduler, group):
    def calls(name: str) -> list:
        return [
            lambda: group.get(name),
            lambda: group.update(name, QUEUE, FUTURE),
            lambda: group.delete(name),
        ]

    group.create("deleted", QUEUE, FUTURE)
    group.delete("deleted")
    for call in (*calls("deleted"), *calls("unknown")):
        with fails(MISSING, "Schedule (deleted|unknown) does not exist"):
            call()
    group = Group(scheduler, "gone")
    group.delete_group()
    for call in (
        *calls("s"),
        *(group.names, group.tags, group.delete_group),
        lambda: group.create("s", QUEUE, FUTURE),
        lambda: scheduler.get_schedule_group(Name=group.name),
        lambda: scheduler.tag_resource(ResourceArn=group.arn, Tags=tags(a="b")),
        lambda: scheduler.untag_resource(ResourceArn=group.arn, TagKeys=["a"]),
    ):
        with fails(MISSING, "does not exist"):
            call()


def test_schedules_are_listed_in_pages_with_filters(group):
    assert group.names() == []
    for name in ("b-2", "a-1", "b-3", "c-1", "b-1", "b-deleted"):
        group.create(name, QUEUE, FUTURE, State="ENABLED" if name.endswith("1") else "DISABLED")
    group.delete("b-deleted")

    def pages(**filters) -> list[list[str]]:
        filters |= {"GroupName": group.name, "MaxResults": 2}
        return pages_of(group.api, "list_schedules", "Schedules", **filters)

    assert pages() == [["a-1", "b-1"], ["b-2", "b-3"], ["c-1"]]
    assert pages(NamePrefix="b-") == [["b-1", "b-2"], ["b-3"]]
    assert pages(State="ENABLED") == [["a-1", "b-1"], ["c-1"]]
    assert pages(NamePrefix="b", State="DISABLED") == [["b-2", "b-3"]]
    assert pages(NamePrefix="d") == [[]]
    (listed,) = group.api.list_schedules(GroupName=group.name, NamePrefix="a")["Schedules"]
    found = group.get("a-1")
    common = {key: found[key] for key in ("Arn", "Name", "GroupName", "State", *DATES)}
    assert listed == common | {"Target": {"Arn": QUEUE}}
    for invalid in ({"MaxResults": 0}, {"MaxResults": 101}, {"State": "x"}, {"NextToken": "x"}):
        with fails():
            group.api.list_schedules(**invalid)


def test_lists_cover_the_groups_of_one_account_and_region(node):
    account = OTHER_ACCOUNTS[0]
    scheduler = scheduler_at(node.endpoint, of_account(account), "eu-west-1")
    target = queue_arn("jobs", account, "eu-west-1")
    for name in ("team-b", "default", "team-a"):
        role = ROLE.replace(ACCOUNT, account)
        Group(scheduler, name).create(f"in-{name}", target, FUTURE, RoleArn=role)

    def groups(api, **filters) -> list[list[str]]:
        return pages_of(api, "list_schedule_groups", "ScheduleGroups", **filters)

    assert groups(scheduler, MaxResults=2) == [["default", "team-a"], ["team-b"]]
    assert groups(scheduler, NamePrefix="team") == [["team-a", "team-b"]]
    schedules = pages_of(scheduler, "list_schedules", "Schedules", MaxResults=2)
    assert schedules == [["in-default", "in-team-a"], ["in-team-b"]]
    for key, region in ((of_account(account), REGION), (of_account(None), "eu-west-1")):
        other = scheduler_at(node.endpoint, key, region)
        assert (groups(other), other.list_schedules()["Schedules"]) == ([["default"]], [])


def test_a_group_is_deleted_with_its_schedules_and_tags(scheduler, unique):
    group = Group(scheduler, unique(), Tags=tags(team="billing"))
    assert group.arn == f"arn:aws:scheduler:{SCOPE}:schedule-group/{group.name}"
    found = members(scheduler.get_schedule_group(Name=group.name))
    assert scheduler.list_schedule_groups(NamePrefix=group.name)["ScheduleGroups"] == [found]
    assert all(isinstance(found.pop(it), datetime) for it in DATES)
    assert found == {"Arn": group.arn, "Name": group.name, "State": "ACTIVE"}
    group.create("s", QUEUE, FUTURE)
    group.delete_group()
    # Unlike that of a queue, the name can be used again at once.
    again = Group(scheduler, group.name)
    assert (again.names(), again.tags()) == ([], {})


def test_the_default_group_always_exists(scheduler):
    assert scheduler.get_schedule_group(Name="default")["State"] == "ACTIVE"
    with fails(CONFLICT):
        scheduler.create_schedule_group(Name="default")
    with fails(pattern="default"):
        scheduler.delete_schedule_group(Name="default")


def test_only_groups_have_tags(scheduler, unique):
    group = Group(scheduler, unique(), Tags=tags(team="billing", stage="test"))
    assert group.tags() == {"team": "billing", "stage": "test"}
    scheduler.tag_resource(ResourceArn=group.arn, Tags=tags(stage="live", **{"a b/c": "d"}))
    assert group.tags() == {"team": "billing", "stage": "live", "a b/c": "d"}
    scheduler.untag_resource(ResourceArn=group.arn, TagKeys=["team", "a b/c", "unknown"])
    with fails():
        scheduler.tag_resource(
            ResourceArn=group.arn, Tags=tags(**{f"k{n}": "v" for n in range(50)})
        )
    assert group.tags() == {"stage": "live"}
    with fails():
        scheduler.tag_resource(ResourceArn=group.create("s", QUEUE, FUTURE), Tags=tags(a="b"))
    default = Group(scheduler)
    scheduler.tag_resource(ResourceArn=default.arn, Tags=tags(a="b"))
    assert default.tags() == {"a": "b"}


def assert_rejected(group: Group, cases: list[tuple[dict, str]]) -> None:
    """Checks that neither a creation nor an update accepts the settings of any case."""
    group.create("kept", QUEUE, FUTURE)
    before = group.get("kept")
    for settings, pattern in cases:
        print(str(settings)[:200])
        request = {"target": QUEUE, "expression": FUTURE, **settings}
        with fails(pattern=pattern):
            group.create("new", **request)
        with fails(pattern=pattern):
            group.update("kept", **request)
    assert (group.names(), group.get("kept")) == (["kept"], before)


def test_invalid_settings_are_rejected(group):
    daily, start, end = {"expression": "rate(1 day)"}, "2098-01-01", "2099-01-01"
    expressions = ("rate(30 seconds)", "cron(0 0 * * * *)", "at(2099-01-01T00:00:00Z)", "daily")
    without_text = [
        {"State": "PAUSED"},
        {"ActionAfterCompletion": "KEEP"},
        {"Description": "x" * 513},
        {"FlexibleTimeWindow": {"Mode": "FLEXIBLE"}},
        {"FlexibleTimeWindow": {"Mode": "OFF", "MaximumWindowInMinutes": 5}},
        {"FlexibleTimeWindow": {"Mode": "FLEXIBLE", "MaximumWindowInMinutes": 1441}},
        {"RetryPolicy": {"MaximumRetryAttempts": 186}},
        {"RetryPolicy": {"MaximumEventAgeInSeconds": 59}},
        {"RoleArn": f"arn:aws:iam::{ACCOUNT}:user/ana"},
        {"DeadLetterConfig": {"Arn": f"arn:aws:sns:{SCOPE}:events"}},
        {"Input": "x" * (256 * 1024 + 1)},
        {"target": "jobs"},
    ]
    cases = [
        *(({"expression": it}, "Invalid Schedule Expression") for it in expressions),
        *((it, "") for it in without_text),
        ({"ScheduleExpressionTimezone": "Europe/Atlantis"}, "Invalid timezone"),
        (daily | {"StartDate": end, "EndDate": start}, "must come before the EndDate"),
        ({"expression": "cron(0 0 1 1 ? 2001)"}, "will never schedule an invocation"),
        ({"target": queue_arn("jobs.fifo")}, "MessageGroupId"),
        ({"DeadLetterConfig": {"Arn": queue_arn("dead.fifo")}}, "standard queue"),
        *(({"target": it, "Input": "{}"}, "Input is not valid") for it in (SEND_MESSAGE, PUBLISH)),
    ]
    assert_rejected(group, cases)


@pytest.mark.parametrize("name", ["a b", "ü", "x" * 65], ids=["space", "umlaut", "long"])
def test_invalid_names_are_rejected(group, name):
    with fails():
        group.create(name, QUEUE, FUTURE)
    with fails():
        Group(group.api, name)


def test_an_unsupported_target_is_rejected_with_the_alternative(group):
    targets = [
        f"arn:aws:lambda:{SCOPE}:function:report",
        f"arn:aws:states:{SCOPE}:stateMachine:report",
        f"arn:aws:events:{SCOPE}:event-bus/default",
        f"arn:aws:ecs:{SCOPE}:cluster/main",
        f"arn:aws:kinesis:{SCOPE}:stream/clicks",
        f"arn:aws:firehose:{SCOPE}:deliverystream/clicks",
        f"arn:aws:codebuild:{SCOPE}:project/site",
        f"arn:aws:sns:{SCOPE}:events.fifo",
        *(
            f"arn:aws:scheduler:::aws-sdk:{it}"
            for it in ("sqs:purgeQueue", "sqs:sendMessageBatch", "lambda:invoke")
        ),
    ]
    parameters = {
        "EcsParameters": {"TaskDefinitionArn": f"arn:aws:ecs:{SCOPE}:task-definition/report"},
        "EventBridgeParameters": {"DetailType": "report", "Source": "shop"},
        "KinesisParameters": {"PartitionKey": "a"},
        "SageMakerPipelineParameters": {"PipelineParameterList": []},
    }
    key = f"arn:aws:kms:{SCOPE}:key/1234abcd-12ab-34cd-56ef-1234567890ab"
    cases = [
        *(({"target": it, "Input": "{}"}, "[Uu]se .*queue") for it in targets),
        *(({name: value}, f"{name}.*Use .*queue") for name, value in parameters.items()),
        ({"KmsKeyArn": key}, "master key"),
    ]
    assert_rejected(group, cases)
