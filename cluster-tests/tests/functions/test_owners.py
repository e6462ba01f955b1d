"""A mapping runs on behalf of its owner, and is authorized for as long as it runs."""

import json
import time
from datetime import UTC, datetime

import pytest

from squorum_tests.nodes.commands import run_as_user
from squorum_tests.programs.function import Function, write_configuration
from squorum_tests.programs.resources import User
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import ROOT
from squorum_tests.sqs.client import ACCOUNT
from squorum_tests.sqs.identities import delete_user, new_user, session_of, set_policy
from squorum_tests.sqs.mapping import (
    PARTIAL_RESPONSES,
    Mapping,
    assert_delivers,
    assert_stopped,
    lambda_at,
)
from squorum_tests.sqs.policies import allow, deny, document, trust
from squorum_tests.sqs.queue import Queue
from squorum_tests.sqs.schedule import new_role
from squorum_tests.waiting import wait_for

EVERYTHING = allow(["lambda:*", "sqs:*"])
OF_TEAM = {"StringEquals": {"aws:ResourceTag/team": "a"}}


@pytest.fixture(scope="module")
def shared_nodes(start_closed_for_module, tmp_path_factory):
    with Function("work") as work, Function("other") as other:
        arguments = write_configuration(tmp_path_factory.mktemp("owners") / "c.toml", [work, other])
        yield [start_closed_for_module(*arguments, "--immediate-recreate-and-purge")]


@pytest.fixture
def owner(unique):
    return unique()


@pytest.fixture
def jobs(sqs, unique):
    url = sqs.create_queue(QueueName=unique(), tags={"team": "a"})["QueueUrl"]
    return Queue(sqs, url)


@pytest.fixture
def mapping(node, iam, owner, jobs):
    """A mapping of `owner`, with a client that updates it as the root user."""
    made = Mapping(lambda_at(node.endpoint, new_user(iam, owner, EVERYTHING)), jobs.arn, "work")
    made.api = lambda_at(node.endpoint, ROOT)
    return made


def replace(queue: Queue, *statements: dict, **tags: str) -> None:
    queue.delete_queue()
    attributes = {"Policy": document(*statements)} if statements else {}
    queue.sqs.create_queue(QueueName=queue.name, Attributes=attributes, tags=tags)


def denying(user: str) -> dict:
    return deny("sqs:*", Principal={"AWS": f"arn:aws:iam::{ACCOUNT}:user/{user}"})


@pytest.mark.usefixtures("mapping")
def test_a_new_queue_that_denies_the_owner_is_not_read(node, jobs, owner):
    replace(jobs, denying(owner))
    assert_stopped(node, jobs, "explicit deny in a resource-based policy")


@pytest.mark.usefixtures("mapping")
def test_a_new_queue_is_read_only_while_the_owner_is_allowed(node, iam, jobs, owner):
    set_policy(iam, owner, allow("sqs:*", Condition=OF_TEAM))
    replace(jobs, team="b")
    assert_stopped(node, jobs, "no identity-based policy allows")
    replace(jobs, team="a")
    assert_delivers(jobs)
    jobs.sqs.tag_queue(QueueUrl=jobs.url, Tags={"team": "b"})
    assert_stopped(node, jobs, "no identity-based policy allows")


@pytest.mark.usefixtures("mapping")
def test_the_owner_can_rotate_its_keys(iam, jobs, owner):
    (key,) = iam.list_access_keys(UserName=owner)["AccessKeyMetadata"]
    iam.delete_access_key(UserName=owner, AccessKeyId=key["AccessKeyId"])
    assert_delivers(jobs)


def owner_findings(node) -> str:
    findings = node.status()["findings"]
    return json.dumps([it for it in findings if it["code"] == "mapping-owner-removed"])


def test_a_locked_out_owner_reads_nothing_during_or_after_its_removal(
    node, iam, mapping, jobs, owner, tmp_path
):
    # The command deletes this policy before the one that allows everything.
    iam.put_user_policy(UserName=owner, PolicyName="lock", PolicyDocument=document(deny("*")))
    assert_stopped(node, jobs, "explicit deny")
    admin = {**ROOT.environment, "SQUORUM_ADMIN": f"http://127.0.0.1:{node.admin_port}"}
    assert run_as_user(tmp_path, "user", "remove", owner, "--yes", **admin).returncode == 0
    new_user(iam, owner, EVERYTHING)
    assert_stopped(node, jobs, f"user/{owner} no longer exists")
    state = mapping.get()
    assert (state["State"], state["StateTransitionReason"]) == ("Disabled", "OWNER_REMOVED")
    wait_for(lambda: jobs.arn in owner_findings(node))
    wait_for(lambda: "no longer" in node.admin_get(f"/queues/{ACCOUNT}/{jobs.name}", 30)[1])
    waiting = jobs.receive(wait=20, VisibilityTimeout=0)
    assert {it["Attributes"]["ApproximateReceiveCount"] for it in waiting} == {"1"}
    assert jobs.counters() == (2, 0, 0)

    done = run_as_user(tmp_path, "function", "resume", "work", "--queue", jobs.name, **admin)
    assert "Resumed" in done.stdout, done.stderr
    assert_delivers(jobs)
    assert mapping.get()["State"] == "Enabled"
    wait_for(lambda: jobs.arn not in owner_findings(node))


@pytest.mark.parametrize("is_deleted", [False, True], ids=["without policies", "deleted"])
def test_apply_takes_over_the_mapping_of_a_role(node, iam, jobs, unique, tmp_path, is_deleted):
    role = new_role(iam, name := unique(), EVERYTHING, trust=trust(ACCOUNT))
    sts = client.of_service("sts", node.endpoint, new_user(iam, name, allow("sts:*")))
    session = session_of(sts.assume_role(RoleArn=role, RoleSessionName="deploy"))
    Mapping(lambda_at(node.endpoint, session), jobs.arn, "work", **PARTIAL_RESPONSES)
    # The session ends with the key of this user, but the mapping belongs to the role.
    delete_user(iam, name)
    assert_delivers(jobs)
    iam.delete_role_policy(RoleName=name, PolicyName="own")
    if is_deleted:
        iam.delete_role(RoleName=name)
    assert_stopped(node, jobs, "no longer exists" if is_deleted else "has no policies")
    declared = f"queue = '{jobs.name}'\nfunction = 'work'\nenabled = true"
    file = f"[queues.{jobs.name}]\n[[mappings]]\n{declared}"
    ((_, _, changed),) = User(tmp_path, node.endpoint, ROOT).apply(file)
    assert "enabled" in changed
    assert_delivers(jobs)


def test_an_administrator_becomes_the_owner_only_if_needed(node, mapping, jobs, owner):
    mapping.update(Enabled=False)
    mapping.update(Enabled=True, BatchSize=1)
    replace(jobs, denying(owner))
    assert_stopped(node, jobs, f"user/{owner}")
    jobs.set(Policy="")
    mapping.update(FunctionName="other")
    jobs.set(Policy=document(denying(owner)))
    assert_delivers(jobs)


@pytest.mark.parametrize("action", ["sqs:ReceiveMessage", "sqs:DeleteMessage"])
@pytest.mark.usefixtures("mapping")
def test_a_deny_for_everyone_pauses_the_mapping(node, jobs, action):
    assert_delivers(jobs)
    jobs.set(Policy=document(deny(action, Principal="*")))
    assert action.lower() in assert_stopped(node, jobs, "explicit deny")
    jobs.set(Policy="")
    assert_delivers(jobs)


@pytest.mark.long("waits for the delay before a mapping resumes")
@pytest.mark.usefixtures("mapping")
def test_a_deny_follows_a_renamed_owner(node, iam, jobs, owner):
    iam.update_user(UserName=owner, NewUserName=(renamed := f"{owner}-2"))
    for action in ("sqs:ReceiveMessage", "lambda:InvokeFunction"):
        set_policy(iam, renamed, deny(action))
        assert_stopped(node, jobs, action.partition(":")[0] + ":")
    lifted_at = time.monotonic()
    set_policy(iam, renamed, allow("s3:*"))
    assert_delivers(jobs)
    assert time.monotonic() - lifted_at >= 5
    jobs.set(Policy=document(denying(renamed)))
    assert_stopped(node, jobs, "resource-based policy")


@pytest.mark.usefixtures("mapping")
def test_statements_about_the_network_do_not_apply(iam, jobs, owner):
    conditions = [
        {"Bool": {"aws:SecureTransport": "false"}},
        {"BoolIfExists": {"aws:SecureTransport": "false"}},
        {"NotIpAddress": {"aws:SourceIp": "127.0.0.0/8"}},
        {"StringNotEquals": {"aws:SourceVpce": "internal"}},
        {"Null": {"aws:SourceVpc": "true"}},
    ]
    denials = [deny("sqs:ReceiveMessage", Condition=it) for it in conditions]
    set_policy(iam, owner, EVERYTHING, *denials)
    replace(jobs, *({**it, "Principal": "*"} for it in denials))
    assert_delivers(jobs)


def test_a_session_keeps_its_tags_and_its_limits(node, iam, jobs, unique):
    trusted = trust(ACCOUNT).replace('"sts:AssumeRole"', '"sts:*"')
    untagged = deny("sqs:*", Condition={"StringNotEquals": {"aws:PrincipalTag/team": "a"}})
    role = new_role(iam, unique(), EVERYTHING, untagged, trust=trusted)
    sts = client.of_service("sts", node.endpoint, new_user(iam, unique(), allow("sts:*")))
    session = sts.assume_role(
        RoleArn=role,
        RoleSessionName="deploy",
        Tags=[{"Key": "team", "Value": "a"}],
        Policy=document(allow("lambda:*"), allow("sqs:*", Condition=OF_TEAM)),
    )
    Mapping(lambda_at(node.endpoint, session_of(session)), jobs.arn, "work")
    replace(jobs, team="a")
    assert_delivers(jobs)
    replace(jobs, team="b")
    assert_stopped(node, jobs, "session policy")


@pytest.mark.long("waits for a periodic check")
@pytest.mark.usefixtures("mapping")
def test_a_deny_takes_effect_at_its_time(node, jobs):
    start = datetime.fromtimestamp(time.time() + 3, UTC).strftime("%Y-%m-%dT%H:%M:%SZ")
    later = {"DateGreaterThan": {"aws:CurrentTime": start}}
    jobs.set(Policy=document(deny("sqs:ReceiveMessage", Principal="*", Condition=later)))
    assert_stopped(node, jobs, "explicit deny")


@pytest.mark.usefixtures("mapping")
def test_status_and_the_log_say_why(node, jobs):
    # The finding names only three mappings, and earlier tests leave stopped ones behind.
    api = lambda_at(node.endpoint, ROOT)
    for other in api.list_event_source_mappings()["EventSourceMappings"]:
        if other["EventSourceArn"] != jobs.arn:
            api.delete_event_source_mapping(UUID=other["UUID"])
    jobs.set(Policy=document(deny("sqs:ReceiveMessage", Principal="*")))
    reason = assert_stopped(node, jobs, "explicit deny")
    node.wait_for_log(reason)
    wait_for(lambda: jobs.name in json.dumps(node.status()["findings"]))
    assert "explicit deny" in node.admin_get(f"/queues/{ACCOUNT}/{jobs.name}", 30)[1]
