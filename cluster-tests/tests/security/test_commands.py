"""`squorum user` and `squorum policy explain` beside clients, who see what the commands say."""

import configparser
import json
from pathlib import Path

import pytest
from botocore.exceptions import ClientError

from squorum_tests.nodes.node import Node
from squorum_tests.nodes.shell import Shell
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import ROOT, AccessKey
from squorum_tests.sqs.policies import deny, document


class Commands:
    """The command line of somebody who has the root's key, and no way to the node's data directory."""

    def __init__(self, node: Node, home: Path):
        self.node = node
        self.shell = Shell(home, node, {"AWS_ENDPOINT_URL": node.endpoint, **ROOT.environment})

    def run(self, *arguments: str, code: int = 0, **environment: str) -> str:
        """What the command wrote, to standard error if it failed."""
        output, errors = self.shell.having(**environment).outputs(*arguments, code=code)
        return output or errors

    def new_key(self, *arguments: str) -> AccessKey:
        """As whoever appends what is printed to `~/.aws/credentials`."""
        profiles = configparser.ConfigParser()
        profiles.read_string(self.run("user", *arguments))
        (name,) = profiles.sections()
        return AccessKey(
            profiles[name]["aws_access_key_id"], profiles[name]["aws_secret_access_key"]
        )

    def client(self, key: AccessKey):
        return client.of_service("sqs", self.node.endpoint, key)


@pytest.fixture
def commands(serve, tmp_path):
    """For a node that was founded closed."""
    return Commands(serve(closed=True), tmp_path)


def refusal(call, **arguments) -> str:
    with pytest.raises(ClientError) as refused:
        call(**arguments)
    return refused.value.response["Error"]["Message"]


def test_user_gets_a_key_another_one_and_goes(commands):
    url = commands.client(ROOT).create_queue(QueueName="orders-1")["QueueUrl"]
    first = commands.new_key("add", "ana", "--allow", "SendMessage", "--queue", "orders-*")
    old = commands.client(first)
    old.send_message(QueueUrl=url, MessageBody="by the first key")
    assert "not authorized" in refusal(old.receive_message, QueueUrl=url)

    new = commands.client(commands.new_key("new-key", "ana"))
    new.send_message(QueueUrl=url, MessageBody="by the second key")
    assert "remove-key" in commands.run("user", "new-key", "ana", code=1)

    commands.run("user", "disable-key", first.id)
    assert "security token" in refusal(old.send_message, QueueUrl=url, MessageBody="late")
    commands.run("user", "enable-key", first.id)
    old.send_message(QueueUrl=url, MessageBody="helped")
    commands.run("user", "disable-key", first.id)
    rows = [line.split()[:3] for line in commands.run("user", "list").splitlines()]
    assert ["ana", first.id, "disabled"] in rows
    assert len(rows) == 3
    commands.run("user", "remove-key", first.id)
    (user,) = json.loads(commands.run("user", "list", "--output", "json"))
    assert (user["name"], user["policies"]) == ("ana", ["queues"])
    assert first.id not in str(user["access_keys"])

    commands.run("user", "remove", "ana", "--yes")
    assert "security token" in refusal(new.send_message, QueueUrl=url, MessageBody="gone")
    assert "no users" in commands.run("user", "list")


def test_mistyped_grants_make_no_user(commands):
    for action, pattern, right in (
        ("SendMesage", "orders", "SendMessage"),
        ("SendMessage", "arn:aws:sns:us-east-1:000000000000:orders", "orders-*"),
    ):
        add = ("user", "add", "ana", "--allow", action, "--queue", pattern)
        assert right in commands.run(*add, code=2)
    assert "no users" in commands.run("user", "list")


def test_explanations_are_what_clients_are_told(commands):
    root = commands.client(ROOT)
    url = root.create_queue(QueueName="orders")["QueueUrl"]
    ana = commands.client(commands.new_key("add", "ana", "--allow", "*", "--queue", "orders"))
    commands.new_key("add", "bob")

    def explained(who: str, action: str, *more: str, code: int) -> dict:
        question = ("--action", action, "--queue", "orders", "--output", "json", *more)
        return json.loads(commands.run("policy", "explain", *who.split(), *question, code=code))

    allowed = explained("--user ana", "SendMessage", code=0)
    ana.send_message(QueueUrl=url, MessageBody="allowed")
    by = {"policy_type": "identity-based policy", "policy": "queues", "sid": "Queues"}
    assert allowed["decided_by"] == by

    here = {"IpAddress": {"aws:SourceIp": "127.0.0.0/8"}}
    policy = document(deny("sqs:SendMessage", Sid="Here", Principal="*", Condition=here))
    root.set_queue_attributes(QueueUrl=url, Attributes={"Policy": policy})
    told = refusal(ana.send_message, QueueUrl=url, MessageBody="denied")
    local = ("--set", "aws:SourceIp=127.0.0.1")
    denied = explained("--user ana", "sqs:SendMessage", *local, code=1)
    assert (denied["decision"], denied["denial_message"]) == ("denied", told)
    assert denied["decided_by"]["sid"] == "Here"
    without = explained("--user ana", "SendMessage", code=0)
    assert without["missing_keys"] == ["aws:sourceip"]

    assert explained("--user bob", "ReceiveMessage", code=1)["decision"] == "not-allowed"
    assert explained("--anonymous", "ReceiveMessage", code=1)["principal"] == "anonymous"
    explained(f"--access-key {ROOT.id}", "ReceiveMessage", code=0)
    unknown = ("--user", "eve", "--action", "SendMessage", "--queue", "orders")
    assert "user eve does not exist" in commands.run("policy", "explain", *unknown, code=2)


def test_who_has_no_key_hears_what_to_do(commands):
    nobody = {"AWS_ACCESS_KEY_ID": "", "AWS_SECRET_ACCESS_KEY": ""}
    shown = commands.run("status", code=2, **nobody)
    assert shown.startswith("ACCESS DENIED")
    assert "AWS_ACCESS_KEY_ID" in shown
    assert "AWS_ACCESS_KEY_ID" in commands.run("queue", "list", code=1, **nobody)
    assert "AWS_ACCESS_KEY_ID" in commands.run("user", "list", code=1, **nobody)
    commands.run("status", SQUORUM_DATA_DIR=str(commands.node.data_dir), **nobody)
