"""Text from clients reaches terminals and logs only in escaped form."""

import json
import re

import pytest

from squorum_tests.nodes.commands import run_as_user
from squorum_tests.nodes.node import Node
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import ANY, AccessKey
from squorum_tests.sqs.signatures import Request, Signer
from squorum_tests.waiting import wait_for

# SQS accepts these in a message.
IN_MESSAGE = "a\nFORGED\r\x7f\x9b\u061c\u200f\u2028\u202e\u2066"
TEXT = IN_MESSAGE + "\x1b[2J"
UNSAFE = re.compile("[\x00-\x09\x0b-\x1f\x7f-\x9f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069]")
ESCAPED = r"a\nFORGED\r\u007f\u009b\u061c\u200f\u2028\u202e\u2066"


@pytest.fixture(scope="module")
def prepared(tmp_path_factory):
    """A node with root keys that still serves everybody, after clients have sent control characters."""
    directory = tmp_path_factory.mktemp("escaping")
    node = Node(directory, arguments=("--audit-log", str(directory / "audit.log")))
    node.environment["SQUORUM_LOG"] = "debug"
    node.start()
    sqs = client.of_service("sqs", node.endpoint, ANY)
    statement = {"Sid": TEXT, "Effect": "Allow", "Principal": "*", "Action": "sqs:*"}
    policy = json.dumps({"Statement": [statement]})
    url = sqs.create_queue(QueueName="jobs", Attributes={"Policy": policy})["QueueUrl"]
    sqs.send_message(QueueUrl=url, MessageBody=IN_MESSAGE)
    run(node, "secure", "--prepare")
    host = f"{node.place.host}:{node.port}"
    create = Request("GET", host, query=(("Action", "CreateQueue"), ("QueueName", TEXT)))
    create.send()
    send = (("Action", "SendMessage"), ("QueueUrl", url), ("MessageBody", "m"))
    Signer(AccessKey(TEXT, "secret")).presign(Request("GET", host, query=send)).send()
    yield node
    node.stop()
    node.remove()


def run(node: Node, *arguments: str) -> str:
    admin = f"http://{node.place.host}:{node.admin_port}"
    settings = {"SQUORUM_ADMIN": admin, "SQUORUM_DATA_DIR": str(node.data_dir)}
    done = run_as_user(node.directory, *arguments, **settings)
    return done.stdout + done.stderr


def assert_safe(text: str) -> None:
    assert UNSAFE.findall(text) == []
    assert not re.search(r"^\s*FORGED", text, re.MULTILINE), text


EXPLAIN = ("policy", "explain", "--anonymous", "--action", "SendMessage", "--queue", "jobs")


@pytest.mark.parametrize(
    ("command", "original"),
    [(("secure", "--check"), TEXT), (("queue", "peek", "jobs"), IN_MESSAGE), (EXPLAIN, TEXT)],
    ids=["secure", "peek", "explain"],
)
def test_commands_escape_text_and_keep_json_equivalent(prepared, command, original):
    text, document = run(prepared, *command), run(prepared, *command, "-o", "json")
    assert_safe(text + document)
    assert ESCAPED in text
    assert json.dumps(original) in json.dumps(json.loads(document))


@pytest.mark.parametrize(
    "command", [("queue", "list"), ("queue", "show", "jobs"), ("status",), ("topic", "list")]
)
def test_other_commands_show_no_controls(prepared, command):
    assert_safe(run(prepared, *command) + run(prepared, *command, "-o", "json"))


def test_an_error_of_the_server_is_escaped(prepared):
    text = run(prepared, "policy", "explain", "--anonymous", "--action", "a\x1b[2J\u202e")
    assert_safe(text)
    assert r"a\u001b[2J\u202e is not an action" in text


def test_logs_and_metrics_show_no_controls(prepared):
    audit = prepared.directory / "audit.log"
    wait_for(lambda: r'"queueName":"a\nFORGED' in audit.read_text())
    for path in (audit, prepared.log_path):
        assert_safe(path.read_bytes().decode())
    events = [json.loads(line) for line in audit.read_text().split("\n")[:-1]]
    assert TEXT in [(event["requestParameters"] or {}).get("queueName") for event in events]
    assert_safe(prepared.admin_get("/metrics")[1])
