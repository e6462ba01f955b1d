"""Clients of SNS, and AWS's validator of signatures."""

import json
import sys

import pytest

from squorum_tests.programs import clients
from squorum_tests.programs.background import ended_by_a_signal
from squorum_tests.programs.validator import start_for_validator
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import OTHER_ACCOUNTS
from squorum_tests.sqs.policies import allow, document
from squorum_tests.sqs.queue import create_queue
from squorum_tests.sqs.topic import SERVICE, Topic, sns_at, typed
from squorum_tests.waiting import wait_for

# The folder, the program, and the command line of the AWS CLI.
PROGRAMS = {
    "boto3": ("boto3", [sys.executable, "fan_out.py"], []),
    "boto3-debian": ("boto3", [clients.SYSTEM_PYTHON, "fan_out.py"], []),
    "awscli-1": (
        "awscli",
        [sys.executable, "fan_out.py"],
        [str(clients.INSTALLED / "awscli/bin/aws")],
    ),
    "awscli-2": ("awscli", [sys.executable, "fan_out.py"], [clients.SYSTEM_PYTHON, "/usr/bin/aws"]),
    "javascript": ("javascript", ["node", "fan-out.js"], []),
    "rust": ("rust", [clients.built("squorum-rust-client"), "fan-out"], []),
}
# The short form runs the AWS CLI against SNS in the tutorial about topics.
COMMON = ("boto3", "boto3-debian", "javascript")


@pytest.mark.parametrize("which", clients.cases(PROGRAMS, COMMON))
def test_fan_out(node, queue, unique, which):
    folder, program, aws = PROGRAMS[which]
    raw, enveloped = (
        queue(Policy=document(allow("sqs:SendMessage", Principal=SERVICE))) for _ in range(2)
    )
    command = [*program, unique(), raw.arn, enveloped.arn]
    command += [*aws, "--endpoint-url", node.endpoint] if aws else []
    saw = json.loads(clients.run(command, node.endpoint, clients.PROGRAMS / folder))
    ids = {it["Message"]: it["MessageId"] for it in map(json.loads, enveloped.bodies())}
    assert saw == {
        "ids": [ids["grüße <&> +"], ids["second"]],
        "failed": "b",
        "confirmed": "2",
        "is_gone": True,
    }
    assert [it["MessageAttributes"] for it in raw.receive()] == [typed(colour="blue")]


@pytest.mark.sns("6.13")
def test_wait_loops_of_terraform(node, queue, unique):
    """The program judges itself. `-P` keeps its neighbour resource.py from hiding Python's own."""
    clients.run(
        [sys.executable, "-P", "topic.py", unique(), queue().arn],
        node.endpoint,
        clients.PROGRAMS / "terraform",
    )


@pytest.mark.sns("9.10-15")
def test_the_validator_of_aws_accepts_signatures(make_node, tmp_path):
    node = make_node()
    validate = start_for_validator(node, tmp_path)
    topic, sqs = (
        Topic(sns_at(node.endpoint), "t"),
        client.sqs(node.endpoint, account=OTHER_ACCOUNTS[0]),
    )
    topic.may_send_to(inbox := create_queue(sqs, "q"))
    topic.subscribe(inbox)
    (confirmation,) = inbox.bodies()
    topic.sns.confirm_subscription(TopicArn=topic.arn, Token=json.loads(confirmation)["Token"])
    for version in (1, 2):
        topic.set(SignatureVersion=version)
        topic.publish_batch({"Message": 'grüße\n"'}, {"Subject": "true"})
    bodies = inbox.bodies()
    assert [json.loads(body)["SignatureVersion"] for body in bodies] == ["1", "1", "2", "2"]
    said = validate(confirmation, *bodies, bodies[-1].replace('"true"', '"forged"'))
    assert said == ["valid"] * 5 + ["The message signature is invalid."]


@pytest.mark.every_client
def test_tomodachi(node, unique, tmp_path):
    """The second start finds topics, queues and subscriptions there."""
    name, command = (
        unique(),
        [clients.python("tomodachi"), "-m", "tomodachi", "run", "--production", "service.py"],
    )
    wanted = ["all-blue", "all-red", "fifo-blue", "fifo-red", "only-blue"]
    for notes in (tmp_path / "first", tmp_path / "second"):
        notes.touch()
        environment = clients.environment(node.endpoint, NAME=name, NOTES=str(notes))
        with ended_by_a_signal(
            command, clients.PROGRAMS / "tomodachi", environment, tmp_path / "log", "published"
        ):
            wait_for(lambda notes=notes: len(notes.read_text().split()) >= len(wanted))
        assert sorted(notes.read_text().split()) == wanted
