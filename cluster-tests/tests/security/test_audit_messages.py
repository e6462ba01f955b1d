"""The audit log names the messages that an operator peeked at, deleted, released or redrove."""

import json

import pytest

from squorum_tests.nodes.cluster import Cluster, peers_on_loopback
from squorum_tests.nodes.shell import Shell
from squorum_tests.sqs import client
from squorum_tests.sqs.selected import Browser, dead_letter_all
from squorum_tests.waiting import wait_for
from squorum_tests.workloads.dead_letters import make

SECRET = "no-line-has-this"
HIDDEN = "HIDDEN_DUE_TO_SECURITY_REASONS"


def with_audit_log(node):
    node.arguments += ("--audit-log", str(node.directory / "audit.json"))
    return node


def events_of(node, route: str, count: int = 1) -> list[dict]:
    """Waits for `count` events of a route."""

    def read() -> list[dict]:
        text = (node.directory / "audit.json").read_text()
        assert SECRET not in text
        events = map(json.loads, text.split("\n")[:-1])
        return [event for event in events if event["eventName"].endswith(route)]

    wait_for(lambda: len(read()) >= count)
    return read()


def outcomes(event: dict) -> list[tuple[str, str]]:
    results = event["responseElements"]["results"]
    assert event["requestParameters"]["messageIds"] == [it["messageId"] for it in results]
    return [(it["messageId"], it["outcome"]) for it in results]


@pytest.fixture
def audited(make_node):
    node = with_audit_log(make_node())
    node.start()
    return node


def test_a_peek_records_its_search_and_the_messages_that_it_returned(audited):
    jobs = make(client.sqs(audited.endpoint), "jobs.fifo")
    attributes = {"customer": {"DataType": "String", "StringValue": SECRET}}
    first = jobs.send("other", group="a", id="1")["MessageId"]
    found = jobs.send(SECRET, group="a", id="2", MessageAttributes=attributes)["MessageId"]
    browser = Browser(audited, jobs)
    browser.messages(body=SECRET, search=SECRET, **{"attribute.customer": SECRET})
    browser.messages(id=first)
    browser.groups()

    search, by_id = events_of(audited, "/messages", 2)
    assert search["requestParameters"] == {
        "state": "all",
        "limit": "1000",
        "body": HIDDEN,
        "search": HIDDEN,
        "attributeNames": ["customer"],
    }
    assert search["responseElements"] == {"count": 1, "messageIds": [found]}
    assert by_id["requestParameters"]["id"] == first
    for event in (by_id, *events_of(audited, "/groups")):
        assert event["responseElements"] == {"count": 1, "messageIds": [first]}


def test_a_full_page_is_recorded_completely(audited):
    jobs = make(client.sqs(audited.endpoint), "jobs")
    for _ in range(100):
        jobs.send_batch([{"Id": str(number), "MessageBody": SECRET} for number in range(10)])
    pages = Browser(audited, jobs).pages("messages", limit=1000)
    logged = [it["responseElements"] for it in events_of(audited, "/messages", len(pages))]
    ids = [[message["MessageId"] for message in page["messages"]] for page in pages]
    assert [it["messageIds"] for it in logged] == ids


def test_the_commands_record_the_id_of_each_message(audited, tmp_path):
    sqs, shell = client.sqs(audited.endpoint), Shell(tmp_path, audited)
    dead = make(sqs, "dead")
    jobs = make(sqs, "jobs", "dead")
    sent = jobs.send(SECRET)["MessageId"]
    dead_letter_all(jobs, dead, 1)
    shell.run("message", "redrive", "dead", sent)
    # A redriven message has a new ID.
    moved = jobs.receive_one()["MessageId"]
    shell.run("message", "release", "jobs", moved)
    shell.run("message", "delete", "jobs", "--all", "--body", SECRET, "--yes")

    for action, expected in (("redrive", sent), ("release", moved), ("delete", moved)):
        assert [outcomes(it) for it in events_of(audited, f"/{action}")] == [[(expected, "done")]]


def test_every_node_learns_the_ids_from_the_leader(make_node):
    peers = peers_on_loopback(3)
    cluster = Cluster([with_audit_log(make_node(arguments=(*it, "--shards", "1"))) for it in peers])
    cluster.start()
    cluster.wait_until_well()
    jobs = make(client.sqs(cluster.nodes[0].endpoint), "jobs")
    for node in cluster.nodes:
        sent, browser = jobs.send(SECRET)["MessageId"], Browser(node, jobs)
        selected = browser.messages()
        assert browser.act("delete", selected) + browser.act("delete", selected) == [
            "done",
            "not-found",
        ]
        logged = [outcomes(event) for event in events_of(node, "/delete", 2)]
        assert logged == [[(sent, "done")], [(None, "not-found")]]
