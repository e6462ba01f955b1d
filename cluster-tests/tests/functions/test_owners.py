"""A mapping runs on behalf of its owner, and is authorized for as long as it runs."""

import json
import time
from datetime import UTC, datetime

import pytest

from squorum_tests.nodes.cluster import started
from squorum_tests.nodes.node import Node
from squorum_tests.programs.background import wait_for
from squorum_tests.programs.function import Function, write_configuration
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import ROOT
from squorum_tests.sqs.client import ACCOUNT
from squorum_tests.sqs.identities import delete_user, new_user, session_of, set_policy
from squorum_tests.sqs.mapping import Mapping, assert_delivers, assert_stopped, lambda_at
from squorum_tests.sqs.policies import allow, deny, document, trust
from squorum_tests.sqs.queue import Queue

EVERYTHING = allow(["lambda:*", "sqs:*"])
OF_TEAM = {"StringEquals": {"aws:ResourceTag/team": "a"}}


@pytest.fixture(scope="module")
def shared_nodes(tmp_path_factory):
    directory = tmp_path_factory.mktemp("owners")
    with Function("work") as work, Function("other") as other:
        arguments = write_configuration(directory / "c.toml", [work, other])
        node = Node(directory, arguments=(*arguments, "--immediate-recreate-and-purge"))
        node.found_closed()
        with started(node) as nodes:
            yield nodes


@pytest.fixture
def sqs(node):
    return client.of_service("sqs", node.endpoint, ROOT)


@pytest.fixture
def iam(node):
    return client.of_service("iam", node.endpoint, ROOT)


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
    jobs.sqs.tag_queue(QueueUrl=jobs.url, Tags={"team": "a"})
    assert_delivers(jobs)


def test_a_deleted_owner_keeps_its_queue_but_gets_no_other(node, iam, mapping, jobs, owner):
    delete_user(iam, owner)
    assert_delivers(jobs)
    new_user(iam, owner, EVERYTHING)
    replace(jobs)
    assert_stopped(node, jobs, "no longer exists")
    mapping.update(Enabled=True)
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


@pytest.mark.usefixtures("mapping")
def test_a_deny_follows_the_owner_until_it_is_removed(node, iam, jobs, owner):
    iam.update_user(UserName=owner, NewUserName=(renamed := f"{owner}-2"))
    for action in ("sqs:ReceiveMessage", "lambda:InvokeFunction"):
        set_policy(iam, renamed, deny(action))
        assert_stopped(node, jobs, action.partition(":")[0] + ":")
        set_policy(iam, renamed, allow("s3:*"))
        assert_delivers(jobs)
    jobs.set(Policy=document(denying(renamed)))
    delete_user(iam, renamed)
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
    role = iam.create_role(RoleName=(name := unique()), AssumeRolePolicyDocument=trusted)["Role"]
    untagged = deny("sqs:*", Condition={"StringNotEquals": {"aws:PrincipalTag/team": "a"}})
    iam.put_role_policy(
        RoleName=name, PolicyName="p", PolicyDocument=document(EVERYTHING, untagged)
    )
    sts = client.of_service("sts", node.endpoint, new_user(iam, unique(), allow("sts:*")))
    session = sts.assume_role(
        RoleArn=role["Arn"],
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
