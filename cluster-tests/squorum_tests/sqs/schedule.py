"""Schedules and their groups, managed through the API of EventBridge Scheduler."""

import contextlib
import json
import math
import re
import time
from collections.abc import Callable, Iterator
from datetime import UTC, datetime
from functools import partial
from typing import Any, TypeVar

import pytest
from botocore.exceptions import ClientError

from squorum_tests.sqs import access_keys, client
from squorum_tests.sqs.client import ACCOUNT, REGION
from squorum_tests.sqs.controls import FULL, remove_controls, set_controls
from squorum_tests.sqs.mapping import members
from squorum_tests.sqs.policies import allow, document
from squorum_tests.sqs.queue import Queue, code_of
from squorum_tests.waiting import wait_for

SERVICE = "scheduler.amazonaws.com"
# Without authentication, the role does not have to exist.
ROLE = f"arn:aws:iam::{ACCOUNT}:role/scheduler"
SEND_MESSAGE = "arn:aws:scheduler:::aws-sdk:sqs:sendMessage"
PUBLISH = "arn:aws:scheduler:::aws-sdk:sns:publish"
FUTURE = "at(2099-01-01T00:00:00)"
FILLER = "filler"
RUN_SECONDS_MAX = 60.0
STATUSES = {
    "ValidationException": 400,
    "AccessDeniedException": 403,
    "ResourceNotFoundException": 404,
    "ConflictException": 409,
}
Prepared = TypeVar("Prepared")


scheduler_at = partial(client.unchecked, "scheduler")


def utc(seconds: float) -> str:
    """Formats a Unix time like the context attribute `scheduled-time`."""
    return datetime.fromtimestamp(seconds, UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


def at(seconds: float) -> str:
    return f"at({utc(seconds).removesuffix('Z')})"


def definition(target: str, expression: str | None = None, **settings: Any) -> dict[str, Any]:
    """Returns the members of a request, other than the names. The target's members are given among
    the others. By default, the schedule's time has passed, so it runs at once."""
    of_target = ("Input", "RoleArn", "RetryPolicy", "DeadLetterConfig")
    names = [it for it in settings if it in of_target or it.endswith("Parameters")]
    return {
        "ScheduleExpression": expression or at(time.time() - 60),
        "FlexibleTimeWindow": {"Mode": "OFF"},
        "Target": {"Arn": target, "RoleArn": ROLE, **{it: settings.pop(it) for it in names}},
        **settings,
    }


class Group:
    """Creates the group unless it is the default one. Responses are without boto3's metadata."""

    def __init__(self, api: Any, name: str = "default", **settings: Any) -> None:
        self.api, self.name = api, name
        self.arn = f"arn:aws:scheduler:{REGION}:{ACCOUNT}:schedule-group/{name}"
        if name != "default":
            self.arn = api.create_schedule_group(Name=name, **settings)["ScheduleGroupArn"]

    def create(self, name: str, target: str, expression: str | None = None, **settings: Any) -> str:
        request = definition(target, expression, **settings)
        return self.api.create_schedule(Name=name, GroupName=self.name, **request)["ScheduleArn"]

    def update(self, name: str, target: str, expression: str | None = None, **settings: Any) -> str:
        request = definition(target, expression, **settings)
        return self.api.update_schedule(Name=name, GroupName=self.name, **request)["ScheduleArn"]

    def get(self, name: str) -> dict[str, Any]:
        return members(self.api.get_schedule(Name=name, GroupName=self.name))

    def delete(self, name: str) -> None:
        self.api.delete_schedule(Name=name, GroupName=self.name)

    def names(self, **filters: Any) -> list[str]:
        pages = self.api.get_paginator("list_schedules").paginate(GroupName=self.name, **filters)
        return [it["Name"] for page in pages for it in page["Schedules"]]

    def tags(self) -> dict[str, str]:
        tags = self.api.list_tags_for_resource(ResourceArn=self.arn)["Tags"]
        return {it["Key"]: it["Value"] for it in tags}

    def delete_group(self) -> None:
        self.api.delete_schedule_group(Name=self.name)


@contextlib.contextmanager
def fails(code: str = "ValidationException", pattern: str = "") -> Iterator[None]:
    """Expects the block to fail with this error, and with a message that contains the pattern."""
    with pytest.raises(ClientError) as caught:
        yield
    response = caught.value.response
    error = response["Error"]
    assert error["Code"] == code, error
    assert response["ResponseMetadata"]["HTTPStatusCode"] == STATUSES[code], error
    assert error["Message"], error
    assert re.search(pattern, error["Message"]), error


def trusting_scheduler(service: str = SERVICE, **more: Any) -> str:
    principal = {"Service": service}
    return document({"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": principal, **more})


def new_role(iam: Any, name: str, *statements: dict, trust: str | None = None) -> str:
    """Creates a role for schedules with an inline policy named `own`, and returns its ARN."""
    role = iam.create_role(RoleName=name, AssumeRolePolicyDocument=trust or trusting_scheduler())
    if statements:
        iam.put_role_policy(RoleName=name, PolicyName="own", PolicyDocument=document(*statements))
    return role["Role"]["Arn"]


def sending_role(endpoint: str, name: str) -> str:
    """Returns a role that may send to every queue, with and without `--squorum-secured`."""
    if not access_keys.is_secured:
        return ROLE
    iam = client.of_service("iam", endpoint, access_keys.ROOT)
    return new_role(iam, name, allow("sqs:SendMessage"))


def take(queue: Queue, count: int = 1) -> list[dict]:
    """Receives and deletes messages until at least `count` have arrived."""
    found: list[dict] = []

    def receive() -> list[dict]:
        for message in queue.receive(wait=5):
            queue.delete(message)
            found.append(message)
        return found

    return wait_for(
        receive, f"{count} messages", until=lambda it: len(it) >= count, seconds=RUN_SECONDS_MAX
    )


def take_one(queue: Queue) -> dict:
    (message,) = take(queue)
    return message


def take_json(queue: Queue) -> Any:
    return json.loads(take_one(queue)["Body"])


def attributes_of(message: dict) -> dict[str, str]:
    return {name: it["StringValue"] for name, it in message["MessageAttributes"].items()}


def assert_no_run(group: Group, queue: Queue, due: float | None = None) -> None:
    """Checks that nothing arrives up to a marker that is scheduled for `due`, or for the present."""
    name = f"marker-{time.time_ns()}"
    group.create(name, queue.arn, at(due or time.time()), Input=name)
    assert [it["Body"] for it in take(queue)] == [name]
    group.delete(name)
    assert queue.bodies() == []


def in_time(prepare: Callable[[int], Prepared]) -> tuple[int, Prepared]:
    """Calls `prepare` with a Unix time in the near future, and returns that time and the result.
    If the time passes before the call returns, the call is repeated with a later time, so it must
    create the resources that it uses."""
    for lead_seconds in (0.4, 3, 10, 40):
        due = math.ceil(time.time() + lead_seconds)
        prepared = prepare(due)
        if time.time() < due:
            return due, prepared
    raise AssertionError("the preparation never finished in time")


def fill(queue: Queue) -> None:
    """Makes the queue reject messages until `unblock` is called. Runs for it are
    retried, so a test can change something before a run without racing against it."""
    set_controls(queue, max_messages=1)
    wait_for(lambda: code_of(lambda: queue.send(FILLER)) == FULL)


def unblock(queue: Queue) -> str:
    """Reverses `fill`, and returns the body of the run that follows."""
    remove_controls(queue, "max-messages")
    while not (bodies := [it["Body"] for it in take(queue) if it["Body"] != FILLER]):
        pass
    (body,) = bodies
    return body
