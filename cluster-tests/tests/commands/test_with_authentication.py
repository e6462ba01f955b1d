"""With authentication, the commands have exactly the permissions of the user."""

import pytest

from squorum_tests.nodes.node import free_port
from squorum_tests.nodes.shell import Shell
from squorum_tests.sqs import access_keys, client
from squorum_tests.sqs.identities import new_user
from squorum_tests.sqs.topic import RAW, Topic, queue_arn
from squorum_tests.waiting import wait_for


@pytest.fixture(scope="module")
def anonymous(start_closed_for_module, tmp_path_factory):
    node = start_closed_for_module()
    yield Shell(tmp_path_factory.mktemp("home"), node)
    assert node.unexpected_errors() == []


@pytest.fixture
def root(anonymous):
    return anonymous.having(**access_keys.ROOT.environment)


def user(anonymous: Shell, name: str, *actions: str, owner=access_keys.ROOT) -> Shell:
    iam = client.of_service("iam", anonymous.node.endpoint, owner)
    key = new_user(iam, name, {"Effect": "Allow", "Action": actions, "Resource": "*"})
    return anonymous.having(**key.environment)


def test_missing_and_wrong_credentials_are_explained(anonymous, root):
    for command in (("queue", "create", "a"), ("topic", "create", "a"), ("top",)):
        assert "requires authentication" in anonymous.error(*command)
    assert "check AWS_ACCESS" in root.having(AWS_SECRET_ACCESS_KEY="a").error(
        "queue", "create", "a"
    )


def test_each_command_needs_only_its_own_permission(anonymous, root):
    root.run("queue", "create", "jobs")
    sender = user(anonymous, "sender", "sqs:SendMessage", "sns:Publish")
    id = sender.json("queue", "send", "jobs", "a")["MessageId"]
    assert "sqs:purgequeue" in sender.error("queue", "purge", "jobs", "--yes").lower()
    assert "PeekMessages" in sender.error("message", "delete", "jobs", id)
    viewer = user(anonymous, "viewer", "squorum:PeekMessages")
    assert "sqs:deletemessage" in viewer.error("message", "delete", "jobs", id).lower()
    root.run("message", "delete", "jobs", id)

    root.run("topic", "create", "events")
    subscribe = ("topic", "subscribe", "events", "jobs", "--raw")
    assert "without --no-grant" in root.outputs(*subscribe, "--no-grant")[1]
    for flags in ((), ("--grant",)):
        assert root.outputs(*subscribe, *flags)[1] == ""
    assert len(root.json("queue", "policy", "jobs")["Statement"]) == 1
    assert sender.json("topic", "publish", "events", "b")["MessageId"]
    assert root.json("queue", "receive", "jobs", "--wait", "20")["Messages"][0]["Body"] == "b"


def test_a_name_is_in_the_account_of_the_access_key(anonymous):
    account = access_keys.OTHER_ACCOUNTS[0]
    ana = user(anonymous, "ana", "*", owner=access_keys.root_of(account))
    assert account in ana.json("queue", "create", "mine")["QueueArn"]
    ana.run("queue", "send", "mine", "a", "--endpoint-url", ana.node.endpoint)
    assert len(ana.json("queue", "peek", "mine")["messages"]) == 1
    assert "access key of account" in ana.error("queue", "create", "000000000000/theirs")


def test_the_data_directory_does_not_replace_an_access_key(anonymous):
    owner = anonymous.having(SQUORUM_DATA_DIR=str(anonymous.node.data_dir))
    owner.run("queue", "list")
    assert "needs an access key even if SQUORUM_DATA_DIR" in owner.error("queue", "create", "a")


def test_the_suggested_commands_repair_a_subscription(root):
    root.run("queue", "create", "healthy")
    sns = client.of_service("sns", root.node.endpoint, access_keys.ROOT)
    Topic(sns, "news").subscribe(queue_arn("reader"), **RAW)
    wait_for(lambda: "failing subscription" in root.run("queue", "list"))
    assert "No problems" not in root.run("queue", "list")
    for expected in ("queue create", "topic subscribe"):
        command = root.run("topic", "show", "news").split("Command:   squorum ")[1]
        assert command.startswith(expected)
        root.run(*command.split())
    (subscription,) = root.json("topic", "show", "news")["subscriptions"]
    assert (subscription["diagnosis"], subscription["raw"]) == (None, True)


def test_the_user_commands_accept_the_admin_port(root):
    """Nothing listens at the endpoint, so only the flag can lead to the node."""
    admin = ("--admin", f"http://127.0.0.1:{root.node.admin_port}")
    root = root.having(AWS_ENDPOINT_URL=f"http://127.0.0.1:{free_port()}")
    assert "aws_secret_access_key" in root.run("user", "add", "bea", "--on-call", *admin)
    assert "bea" in root.run(*admin, "user", "list")
    root.run("user", *admin, "remove", "bea", "--yes")
    assert "bea" not in root.run("user", "list", "--endpoint-url", root.node.endpoint)


def test_a_repeated_filter_can_be_signed(root):
    root.run("queue", "create", "filtered")
    root.run("queue", "send", "filtered", "a", "--attribute", "kind=order")
    peek = ("queue", "peek", "filtered", "--attribute", "kind=order", "--attribute")
    assert len(root.json(*peek, "kind=order")["messages"]) == 1
    assert root.json(*peek, "kind=refund")["messages"] == []
