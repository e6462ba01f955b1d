"""With authentication, the creator must be allowed to pass the role, which authorizes every run."""

import json
from functools import partial

import pytest

from squorum_tests.nodes.cluster import Cluster
from squorum_tests.nodes.securing import root_keys, secure
from squorum_tests.sqs import access_keys, client
from squorum_tests.sqs.access_keys import OTHER_ACCOUNTS, ROOT, root_of
from squorum_tests.sqs.client import ACCOUNT
from squorum_tests.sqs.controls import get
from squorum_tests.sqs.identities import delete_user, new_user, set_policy
from squorum_tests.sqs.policies import allow, deny, document, trust
from squorum_tests.sqs.queue import Queue, code_of, queue_on
from squorum_tests.sqs.schedule import (
    FUTURE,
    ROLE,
    SEND_MESSAGE,
    SERVICE,
    Group,
    attributes_of,
    fails,
    fill,
    new_role,
    scheduler_at,
    take_one,
    trusting_scheduler,
    unblock,
)
from squorum_tests.sqs.topic import RAW, queue_arn
from squorum_tests.waiting import wait_for

DENIED = "AccessDeniedException"
UNTRUSTED = "must allow AWS EventBridge Scheduler to assume the role"
SEND = allow("sqs:SendMessage")


@pytest.fixture(scope="module")
def shared_nodes(start_closed_for_module):
    return [start_closed_for_module("--shards", "2")]


@pytest.fixture(scope="module")
def iam(shared_nodes):
    return client.of_service("iam", shared_nodes[0].endpoint, ROOT)


@pytest.fixture
def scheduler(node):
    return scheduler_at(node.endpoint, ROOT)


@pytest.fixture
def role(iam, unique):
    return lambda *statements, **more: new_role(iam, unique(), *statements, **more)


def name_of(role_arn: str) -> str:
    return role_arn.rsplit("/", 1)[1]


def assert_dropped(node, group: Group, name: str) -> None:
    """A role that cannot be assumed cannot send a dead letter either."""

    def last_run() -> dict | None:
        return get(node, f"/schedules/{group.name}/{name}")["last_run"]

    wait_for(lambda: last_run() is not None)
    found = last_run()
    assert (found["outcome"], found["failure"]["code"]) == ("dropped", "AccessDenied")


def assert_denied(dead: Queue, permission: str) -> None:
    found = attributes_of(take_one(dead))
    assert found["ERROR_CODE"] == "AccessDenied", found
    # Like AWS, the message has the name of an SQS action in lower case.
    assert permission.lower() in found["ERROR_MESSAGE"].lower()


def test_the_caller_must_be_allowed_to_pass_the_role(node, iam, role, unique):
    own, other, user, target = role(SEND), role(SEND), unique(), queue_arn("jobs")
    group = Group(scheduler_at(node.endpoint, new_user(iam, user, allow("scheduler:*"))))

    def may_pass_to(service: str) -> None:
        condition = {"StringEquals": {"iam:PassedToService": service}}
        set_policy(iam, user, allow("scheduler:*"), allow("iam:PassRole", own, Condition=condition))

    with fails(DENIED, "iam:PassRole"):
        group.create(user, target, FUTURE, RoleArn=own)
    may_pass_to("lambda.amazonaws.com")
    with fails(DENIED, "iam:PassRole"):
        group.create(user, target, FUTURE, RoleArn=own)
    may_pass_to(SERVICE)
    group.create(user, target, FUTURE, RoleArn=own)
    with fails(DENIED, "iam:PassRole"):
        group.update(user, target, FUTURE, RoleArn=other)
    # An update needs the permission even if it keeps the role, because it can change the target.
    set_policy(iam, user, allow("scheduler:*"))
    with fails(DENIED, "iam:PassRole"):
        group.update(user, queue_arn("other"), FUTURE, RoleArn=own)
    assert group.get(user)["Target"]["Arn"] == target
    group.delete(user)


def test_a_deny_of_pass_role_applies_however_the_role_is_spelled(node, iam, queue, role, unique):
    """Another spelling must be rejected, or else name a role that does not exist."""
    jobs, arn = queue(), role(SEND)
    prefix, name = arn.rsplit("/", 1)
    key = new_user(iam, unique(), allow("*"), deny("iam:PassRole", arn))
    group = Group(scheduler_at(node.endpoint, key))
    for spelling in (
        f"{prefix}/{name.upper()}",
        f"{prefix}/path/{name}",
        arn.replace(":aws:", ":aws-cn:"),
    ):
        schedule = unique()
        if code_of(partial(group.create, schedule, jobs.arn, RoleArn=spelling)) is None:
            assert_dropped(node, group, schedule)
    assert jobs.counters() == (0, 0, 0)


def test_a_role_of_another_account_cannot_be_passed(node, group):
    theirs = client.of_service("iam", node.endpoint, root_of(OTHER_ACCOUNTS[0]))
    with fails(DENIED, "Cross-account"):
        group.create("s", queue_arn("jobs"), RoleArn=new_role(theirs, "scheduler", SEND))
    assert group.names() == []


def test_the_role_must_exist_and_trust_the_scheduler(group, role):
    others = (trusting_scheduler("lambda.amazonaws.com"), trust(ACCOUNT))
    for arn in (ROLE, *(role(SEND, trust=it) for it in others)):
        with fails(pattern=UNTRUSTED):
            group.create("s", queue_arn("jobs"), RoleArn=arn)
    assert group.names() == []


def test_a_trust_policy_can_name_the_group_and_the_account(group, queue, role):
    def role_for(source: str, account: str) -> str:
        condition = {
            "ArnEquals": {"aws:SourceArn": source},
            "StringEquals": {"aws:SourceAccount": account},
        }
        return role(SEND, trust=trusting_scheduler(Condition=condition))

    jobs = queue()
    for source, account in ((f"{group.arn}-2", ACCOUNT), (group.arn, OTHER_ACCOUNTS[0])):
        with fails(pattern=UNTRUSTED):
            group.create("s", jobs.arn, RoleArn=role_for(source, account))
    group.create("s", jobs.arn, Input="trusted", RoleArn=role_for(group.arn, ACCOUNT))
    assert take_one(jobs)["Body"] == "trusted"


def test_a_run_has_only_the_permissions_of_its_role(group, queue, topic, role):
    jobs, dead = queue(), queue()
    topic.may_send_to(jobs)
    topic.subscribe(jobs, **RAW)
    request = json.dumps({"QueueUrl": jobs.url, "MessageBody": "universal"})
    for name, target, body, permission, resource in (
        ("queue", jobs.arn, "queue", "sqs:SendMessage", jobs.arn),
        ("universal", SEND_MESSAGE, request, "sqs:SendMessage", jobs.arn),
        ("topic", topic.arn, "topic", "sns:Publish", topic.arn),
    ):
        settings = {"Input": body, "DeadLetterConfig": {"Arn": dead.arn}}
        without = role(allow("sqs:SendMessage", dead.arn))
        group.create(f"{name}-denied", target, RoleArn=without, **settings)
        assert_denied(dead, permission)
        group.create(name, target, RoleArn=role(allow(permission, resource)), **settings)
        assert take_one(jobs)["Body"] == name


def test_a_deny_in_the_policy_of_the_queue_applies(group, queue, role):
    jobs, dead, arn = queue(), queue(), role(SEND)
    jobs.set(Policy=document(deny("sqs:SendMessage", jobs.arn, Principal={"AWS": arn})))
    group.create("s", jobs.arn, RoleArn=arn, DeadLetterConfig={"Arn": dead.arn})
    assert_denied(dead, "sqs:SendMessage")
    assert jobs.counters() == (0, 0, 0)


def test_a_run_fails_after_its_role_is_restricted_or_deleted(iam, node, group, queue, role):
    jobs, dead = queue(), queue()
    roles = {name: role(SEND) for name in ("restricted", "distrusting", "deleted")}
    fill(jobs)
    for name, arn in roles.items():
        group.create(name, jobs.arn, RoleArn=arn, DeadLetterConfig={"Arn": dead.arn})
    restricted, distrusting, deleted = map(name_of, roles.values())
    policy = document(allow("sqs:SendMessage", dead.arn))
    iam.put_role_policy(RoleName=restricted, PolicyName="own", PolicyDocument=policy)
    elsewhere = trusting_scheduler(Condition={"ArnEquals": {"aws:SourceArn": f"{group.arn}-2"}})
    iam.update_assume_role_policy(RoleName=distrusting, PolicyDocument=elsewhere)
    iam.delete_role_policy(RoleName=deleted, PolicyName="own")
    iam.delete_role(RoleName=deleted)
    assert_denied(dead, "sqs:SendMessage")
    for name in ("distrusting", "deleted"):
        assert_dropped(node, group, name)
    assert dead.counters() == (0, 0, 0)


def test_a_run_survives_the_deletion_of_its_creator(node, iam, queue, role, unique):
    jobs, user = queue(), unique()
    key = new_user(iam, user, allow(["scheduler:CreateSchedule", "iam:PassRole"]))
    fill(jobs)
    Group(scheduler_at(node.endpoint, key)).create(user, jobs.arn, Input="ran", RoleArn=role(SEND))
    delete_user(iam, user)
    assert unblock(jobs) == "ran"


def test_a_schedule_whose_role_is_gone_can_be_disabled_but_not_enabled(iam, group, role):
    arn, target = role(), queue_arn("jobs")
    group.create("s", target, FUTURE, RoleArn=arn)
    iam.delete_role(RoleName=name_of(arn))
    group.update("s", target, FUTURE, RoleArn=arn, State="DISABLED")
    with fails(pattern=f"{name_of(arn)} does not exist"):
        group.update("s", target, FUTURE, RoleArn=arn)


def test_secure_reports_the_schedules_that_would_fail(start_node, monkeypatch):
    monkeypatch.setattr(access_keys, "is_secured", False)
    node = start_node()
    cluster, group = Cluster([node]), Group(scheduler_at(node.endpoint))
    target = queue_on(node, "jobs").arn
    first = group.create("a", target, FUTURE)
    group.create("b", target, FUTURE)
    (denied,) = secure(cluster, "--check")["denied_schedules"]
    assert (denied["schedule"], "does not exist" in denied["reason"]) == (first, True)
    root = root_keys(secure(cluster, "--prepare"))[ACCOUNT]
    new_role(client.of_service("iam", node.endpoint, root), name_of(ROLE), SEND)
    assert secure(cluster, "--check")["denied_schedules"] == []
