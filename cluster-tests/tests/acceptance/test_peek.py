"""Looks at messages on the admin port and by `squorum queue peek`: every state, page by page, filtered;
and nothing of a queue changes by it."""

import base64
import json
import subprocess
import time
import urllib.parse

import pytest

from squorum_tests.nodes.cluster import Cluster, output_of
from squorum_tests.sqs import client, overflow
from squorum_tests.sqs.bulk import send_all
from squorum_tests.sqs.queue import Queue, create_queue
from squorum_tests.sqs.selected import Browser
from squorum_tests.waiting import wait_for

pytestmark = pytest.mark.one_protocol

MESSAGES = 1_200
PAGE = 100
KIND = {"kind": {"DataType": "String", "StringValue": "order"}}
SEAL = {"seal": {"DataType": "Binary", "BinaryValue": b"\xff\x00"}}


@pytest.fixture
def look(node):
    """Answers what `GET /queues/…/messages` does, as status and JSON or text."""

    def get(name: str, account: str = client.ACCOUNT, **parameters) -> tuple[int, dict | str]:
        path = f"/queues/{account}/{name}/messages?{urllib.parse.urlencode(parameters)}"
        status, text = node.admin_get(path, timeout_seconds=30)
        return status, json.loads(text) if status == 200 else text.strip()

    return get


@pytest.fixture
def found(node):
    """All messages of a state, page by page, each page within its limit."""

    def gather(queue: Queue, limit: int = PAGE, **parameters) -> list[dict]:
        parameters = {key.replace("__", "."): value for key, value in parameters.items()}
        pages = Browser(node, queue).pages("messages", limit=limit, **parameters)
        assert all(len(page["messages"]) <= limit for page in pages)
        return [message for page in pages for message in page["messages"]]

    return gather


def bodies(messages: list[dict]) -> list[str]:
    return [message["Body"] for message in messages]


def squorum(node, *arguments: str) -> subprocess.CompletedProcess:
    return Cluster([node]).command(0, "queue", "peek", *arguments)


@pytest.mark.core
def test_shows_what_a_receive_would_and_leaves_it_to_that(queue, found):
    made = queue(VisibilityTimeout=600)
    sent = made.send("hello ü", MessageAttributes={**KIND, **SEAL}, MessageGroupId="tenant")
    for _ in range(3):
        (seen,) = found(made)

    assert made.counters() == (1, 0, 0)
    received = made.receive_one()
    assert received["Attributes"]["ApproximateReceiveCount"] == "1"
    assert (seen["MessageId"], seen["Body"]) == (sent["MessageId"], "hello ü")
    assert seen["MD5OfBody"] == received["MD5OfBody"]
    count, first = "ApproximateReceiveCount", "ApproximateFirstReceiveTimestamp"
    expected = {**received["Attributes"], count: "0"}
    del expected[first]
    assert seen["Attributes"] == expected
    assert seen["MessageAttributes"] == {
        "kind": {"DataType": "String", "StringValue": "order"},
        "seal": {"DataType": "Binary", "BinaryValue": base64.b64encode(b"\xff\x00").decode()},
    }
    assert "VisibleAt" not in seen


@pytest.mark.core
def test_every_state(queue, found):
    made = queue(VisibilityTimeout=600)
    made.send("later", DelaySeconds=600)
    made.send("taken")
    began = time.time()
    taken = made.receive_one()
    made.send("free")
    before = made.counters()

    assert bodies(found(made)) == ["free"]
    (in_flight,) = found(made, state="in-flight")
    assert in_flight["Body"] == "taken"
    assert in_flight["Attributes"] == taken["Attributes"]
    # A time of the node is whole milliseconds.
    assert int(began * 1000) <= in_flight["VisibleAt"] - 600_000 <= time.time() * 1000
    (delayed,) = found(made, state="delayed")
    assert delayed["Body"] == "later"
    sent_at = int(delayed["Attributes"]["SentTimestamp"])
    assert delayed["VisibleAt"] == sent_at + 600_000
    assert made.counters() == before == (1, 1, 1)


@pytest.mark.core
def test_a_look_ends_no_visibility_timeout_and_begins_none(queue, found):
    made = queue(VisibilityTimeout=2)
    made.send("a")
    began = time.monotonic()
    first = made.receive_one()
    wait_for(lambda: not found(made, state="in-flight"))
    assert time.monotonic() - began >= 2
    assert bodies(found(made)) == ["a"]
    second = made.receive_one(wait=0)
    assert second["Attributes"]["ApproximateReceiveCount"] == "2"
    assert second["ReceiptHandle"] != first["ReceiptHandle"]


def test_a_fifo_queues_order_is_that_of_its_groups(fifo, found):
    made = fifo(VisibilityTimeout=600)
    expected = [f"{number:02}" for number in range(20)]
    for body in expected:
        made.send(body, group=f"g{int(body) % 2}", id=body)
    made.receive(maximum=3)

    visible, in_flight = found(made, limit=3), found(made, state="in-flight")
    assert sorted(bodies(visible) + bodies(in_flight)) == expected
    assert bodies(visible) == sorted(bodies(visible))
    numbers = [int(message["Attributes"]["SequenceNumber"]) for message in visible]
    assert numbers == sorted(numbers)
    assert made.counters() == (17, 3, 0)
    # The lock holds: what follows in the other group comes next, in its order.
    again = made.receive(maximum=10)
    groups = {message["Attributes"]["MessageGroupId"] for message in again}
    assert len(groups) <= 1
    assert [m["Body"] for m in again] == sorted(m["Body"] for m in again)


def test_pages_over_all_partitions_show_each_message_once(cluster):
    cluster.wait_until_well()
    paged = create_queue(client.sqs_of_users(cluster.endpoints[0]), "paged")
    tags = [f"m{n}" for n in range(MESSAGES)]
    send_all(cluster.endpoints[0], paged, tags)
    tags += overflow.spread(cluster.nodes, cluster.nodes[0], paged)

    for node in cluster.nodes:
        pages = Browser(node, paged).pages("messages", limit=PAGE)
        found = [message for page in pages for message in page["messages"]]
        assert len({it["MessageId"] for it in found}) == len(found) == paged.counters()[0]
        assert {it["Body"].split("|", 1)[0] for it in found} == set(tags)
        assert len({it["Partition"] for it in found}) > 1
    shown = output_of(cluster.nodes[1], "queue", "peek", "paged", "--limit", "1000", "-o", "json")
    assert len(json.loads(shown)["messages"]) == 1000


def test_filters(queue, found):
    made = queue()
    for number in range(30):
        kind = "order" if number % 3 == 0 else "bill"
        attributes = {"kind": {"DataType": "String", "StringValue": kind}}
        made.send(f"number {number:02} häßlich", MessageAttributes=attributes)
    orders = [f"number {number:02} häßlich" for number in range(0, 30, 3)]

    assert bodies(found(made, attribute__kind="order")) == orders
    assert bodies(found(made, limit=4, attribute__kind="order")) == orders
    assert bodies(found(made, body="r 27 hä")) == ["number 27 häßlich"]
    assert found(made, body="r 28", attribute__kind="order") == []
    assert bodies(found(made, body="number 0", attribute__kind="order")) == orders[:4]
    assert len(found(made, attribute__ApproximateReceiveCount="0")) == 30
    assert found(made, attribute__kind="ORDER") == []
    assert found(made, attribute__none="") == []


def test_what_cannot_be_shown(queue, fifo, look):
    made, other = queue(), fifo()
    for body in "ab":
        made.send(body)
    assert look("nowhere") == (404, "the queue does not exist")
    assert look(made.name, account="123456789012") == (404, "the queue does not exist")
    assert look(made.name, region="eu-west-1") == (404, "the queue does not exist")
    for wrong in (
        {"state": "gone"},
        {"limit": 0},
        {"limit": 1001},
        {"token": "x"},
        {"colour": "red"},
    ):
        assert look(made.name, **wrong)[0] == 400, wrong
    token = look(made.name, limit=1)[1]["next_token"]
    assert look(made.name, token=token)[0] == 200
    for name, more in ((other.name, {}), (made.name, {"state": "delayed"})):
        reason = "the token was issued for a different queue or message state"
        assert look(name, token=token, **more) == (400, reason)


def test_a_queue_that_is_gone_is_not_shown(queue, look):
    made = queue()
    made.send()
    token = look(made.name, limit=1)[1]["next_token"]
    made.delete_queue()
    assert look(made.name, **({"token": token} if token else {}))[0] == 404


def test_the_command_shows_tables_and_json(queue, node):
    made = queue()
    made.send("first\nline", MessageAttributes=KIND)
    for number in range(11):
        made.send(f"other {number}")

    table = squorum(node, made.name)
    assert (table.returncode, table.stderr) == (0, "")
    lines = table.stdout.splitlines()
    assert lines[0].split() == ["MESSAGE", "ID", "SENT", "RECEIVES", "GROUP", "VISIBLE", "BODY"]
    assert lines[1].endswith(r"first\nline")
    assert len(lines) == 12
    token = lines[-1].removeprefix("To show the next page, add --token ")
    rest = squorum(node, made.name, "--token", token, "-o", "json")
    assert [m["Body"] for m in json.loads(rest.stdout)["messages"]] == ["other 9", "other 10"]

    chosen = squorum(node, made.name, "--attribute", "kind=order", "-o", "json")
    (message,) = json.loads(chosen.stdout)["messages"]
    assert message["Body"] == "first\nline"
    by_body = squorum(node, made.name, "--body", "other 7", "-o", "json")
    assert [m["Body"] for m in json.loads(by_body.stdout)["messages"]] == ["other 7"]
    delayed = squorum(node, made.name, "--state", "delayed")
    assert delayed.stdout.startswith("No messages found (0 scanned)")
    missing = squorum(node, "nowhere")
    assert (missing.returncode, missing.stdout) == (1, "")
    assert missing.stderr == (
        'squorum: the queue does not exist: there is no queue "nowhere" in account 000000000000 '
        "and region us-east-1; run `squorum queue list` to see all queues\n"
    )
    assert made.counters() == (12, 0, 0)
