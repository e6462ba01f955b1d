"""`squorum secure` keeps every delivery working, or does not enable authentication."""

import json

import pytest

from squorum_tests.nodes.node import free_port
from squorum_tests.nodes.shell import Shell
from squorum_tests.sqs import access_keys, client
from squorum_tests.sqs.access_keys import OTHER_ACCOUNTS
from squorum_tests.sqs.identities import printed_key
from squorum_tests.sqs.mapping import Mapping, lambda_at
from squorum_tests.sqs.policies import allow, deny, document
from squorum_tests.sqs.queue import code_of, queue_on
from squorum_tests.sqs.schedule import FUTURE, SEND_MESSAGE, Group, scheduler_at
from squorum_tests.sqs.topic import RAW, Topic, sns_at
from squorum_tests.waiting import wait_for

LISTS = ("denied_subscriptions", "denied_schedules", "denied_mappings")


@pytest.fixture
def owner(serve, tmp_path, monkeypatch) -> Shell:
    monkeypatch.setattr(access_keys, "is_secured", False)
    node = serve("--function", f"f=http://127.0.0.1:{free_port()}/")
    return Shell(tmp_path, node, {"SQUORUM_DATA_DIR": str(node.data_dir)})


def test_what_delivers_today_is_granted(owner):
    node = owner.node
    inbox, dead, jobs, failed = (queue_on(node, it) for it in ("inbox", "dead", "jobs", "failed"))
    ordered = queue_on(node, "ordered.fifo", FifoQueue="true")
    other = f"arn:aws:iam::{OTHER_ACCOUNTS[0]}:root"
    own_statement = allow("sqs:GetQueueUrl", inbox.arn, Principal={"AWS": other})
    inbox.set(Policy=document(own_statement))
    for name in ("events", "news"):
        topic = Topic(sns_at(node.endpoint), name)
        topic.subscribe(inbox, **RAW, RedrivePolicy={"deadLetterTargetArn": dead.arn})
    group = Group(scheduler_at(node.endpoint))
    group.create("a", jobs.arn, FUTURE, Input="a")
    group.create("b", jobs.arn, FUTURE, DeadLetterConfig={"Arn": failed.arn})
    group.create("c", topic.arn, FUTURE, Input="c")
    role = f"arn:aws:iam::{client.ACCOUNT}:role/service-role/other"
    group.create("d", ordered.arn, FUTURE, RoleArn=role, SqsParameters={"MessageGroupId": "g"})

    refusal = owner.error("secure")
    assert all(it in refusal for it in ("--yes", inbox.arn, dead.arn, jobs.arn, failed.arn))
    assert owner.json("secure", "--check")["authentication"] == "disabled"
    (key,) = owner.json("secure", "--yes")["root_keys"]
    report = owner.json("secure", "--check")
    assert (report["authentication"], any(report[it] for it in LISTS)) == ("enabled", False)

    root = owner.having(**printed_key(key).environment)
    root.run("topic", "publish", "events", "published")
    for name in "acd":
        root.run("schedule", "run", name)

    def bodies(name: str) -> set[str]:
        return {it["Body"] for it in root.json("queue", "peek", name)["messages"]}

    expected = {"inbox": {"published", "c"}, "jobs": {"a"}, "ordered.fifo": {"{}"}}
    wait_for(lambda: {name: bodies(name) for name in expected} == expected)
    assert root.json("queue", "policy", "inbox")["Statement"][0] == own_statement
    root.run("queue", "create", "unrelated")
    create = ("schedule", "create", "e", "--in", "30d", "--role", "scheduler")
    assert "not authorized" in root.error(*create, "--queue", "unrelated")


def test_what_cannot_be_granted_stops_the_command(owner):
    node = owner.node
    inbox, mapped, jobs = (queue_on(node, it) for it in ("inbox", "mapped", "jobs"))
    inbox.set(Policy=document(deny("sqs:SendMessage", inbox.arn, Principal="*")))
    Topic(sns_at(node.endpoint), "events").subscribe(inbox)
    mapped.set(Policy=document(deny("sqs:ReceiveMessage", mapped.arn, Principal="*")))
    mapping = Mapping(lambda_at(node.endpoint), mapped.arn, "f")
    group = Group(scheduler_at(node.endpoint))
    foreign = group.create("a", jobs.arn, FUTURE, RoleArn="arn:aws:iam::123456789012:role/r")
    request = json.dumps({"QueueUrl": jobs.url, "MessageBody": "m"})
    universal = group.create("b", SEND_MESSAGE, FUTURE, Input=request)

    refusal = owner.error("secure", "--yes")
    assert all(it in refusal for it in (inbox.arn, mapping.uuid, foreign, universal, "--no-grant"))
    assert "--yes" in owner.error("secure", "--no-grant")
    assert code_of(jobs.send) is None
    assert inbox.arn in owner.outputs("secure", "--no-grant", "--yes")[1]
    assert code_of(jobs.send) == "InvalidClientTokenId"
