"""Searching all states of a queue by ID or by body, and listing the groups of a FIFO queue."""

import json
import uuid

import pytest

from squorum_tests.nodes.leaders import wait_for_leader
from squorum_tests.nodes.released import newest_below
from squorum_tests.sqs.bulk import send_all
from squorum_tests.sqs.queue import queue_on
from squorum_tests.sqs.selected import Browser

pytestmark = pytest.mark.one_protocol
SEARCH_LEVEL = 18


def test_all_states_are_listed_and_found_by_id(node, queue):
    jobs = queue(VisibilityTimeout=600)
    ids = {"in-flight": jobs.send("in-flight")["MessageId"]}
    jobs.receive_one()
    ids["delayed"] = jobs.send("delayed", DelaySeconds=600)["MessageId"]
    ids["visible"] = jobs.send("visible")["MessageId"]
    browser = Browser(node, jobs)

    listed = browser.messages(limit=1)
    assert sorted((it["Body"], it["State"]) for it in listed) == [(it, it) for it in sorted(ids)]
    assert len({message["Position"] for message in listed}) == 3
    for message in listed:
        (page,) = browser.pages("messages", id=ids[message["State"]])
        assert page["messages"] == [message]
        assert browser.messages(state=message["State"]) == [message]
    assert browser.messages(id=ids["delayed"], state="visible") == []
    assert browser.messages(id=uuid.uuid4()) == []
    for name in ("id", "search"):
        assert [it["Body"] for it in browser.messages(**{name: ids["delayed"][:8]})] == ["delayed"]
    refusal = "id must be a message ID, or at least its first eight characters\n"
    assert browser.get("messages", id="17") == (400, refusal)


def test_a_search_counts_each_message_once(node, queue):
    """The console shows the sum of `scanned` as its progress."""
    jobs = queue()
    ids = send_all(node.endpoint, jobs, (f"m{number}" for number in range(300)), size_bytes=0)
    expected = sorted(id for tag, id in ids.items() if tag.endswith("7"))
    browser = Browser(node, jobs)
    for condition, matches in (
        ({"body": "7|"}, expected),
        ({"attribute.ApproximateReceiveCount": "0", "body": "7|"}, expected),
        ({"attribute.kind": "none"}, []),
    ):
        pages = browser.pages("messages", state="all", limit=7, time_limit_ms=50, **condition)
        assert sorted(it["MessageId"] for page in pages for it in page["messages"]) == matches
        assert sum(page["scanned"] for page in pages) == 300


@pytest.mark.released_binary
@pytest.mark.long("upgrades one node of a cluster")
def test_a_leader_that_cannot_search_gives_the_same_results(make_local_cluster):
    cluster = make_local_cluster()
    for member in cluster.nodes:
        member.program = newest_below(SEARCH_LEVEL).binary()
    cluster.start()
    jobs = queue_on(cluster.nodes[0], "jobs.fifo", FifoQueue="true")
    wanted = jobs.send(json.dumps({"city": "Köln"}), group="g", id="1")["MessageId"]
    jobs.send("other", group="g", id="2")
    upgraded = cluster.others(wait_for_leader(cluster, jobs.name))[0]
    cluster.kill(upgraded)
    cluster.nodes[upgraded].program = None
    cluster.start_node(upgraded)
    assert wait_for_leader(cluster, jobs.name) != upgraded
    browser = Browser(cluster.nodes[upgraded], jobs)
    for condition in ({"search": "KÖLN"}, {"search": wanted[:8]}, {"id": wanted[:8]}):
        assert [it["MessageId"] for it in browser.messages(**condition)] == [wanted]


def test_a_notification_is_searched_as_consumers_see_it(node, queue, topic):
    """The stored message has neither the ID nor the body that the queue delivers."""
    jobs = queue()
    topic.subscribe(jobs)
    topic.publish('a "quoted" word')
    received = jobs.receive_one()
    browser = Browser(node, jobs)
    for condition in (
        {"id": received["MessageId"]},
        {"id": received["MessageId"][:8]},
        {"body": 'a \\"quoted\\" word'},
        {"search": 'A "Quoted" word'},
    ):
        assert [message["Body"] for message in browser.messages(**condition)] == [received["Body"]]


def test_groups_show_their_first_message_and_their_lock(node, fifo):
    orders = fifo(ContentBasedDeduplication="true", VisibilityTimeout=600)
    for body in ("head", "second"):
        orders.send(body, group="<blocked>")
    head = orders.receive_one()
    others = {f"g{n}": orders.send(str(n), group=f"g{n}")["MessageId"] for n in range(7)}
    browser = Browser(node, orders)
    (in_flight,) = browser.messages(state="in-flight")

    locked = {
        "group_id": "<blocked>",
        "messages": 2,
        "is_locked": True,
        "locked_until_ms": in_flight["VisibleAt"],
        "head_message_id": head["MessageId"],
        "head_receive_count": 1,
        "head_sent_at_ms": int(head["Attributes"]["SentTimestamp"]),
    }
    assert browser.groups(locked="true") == [locked]
    groups = browser.groups(limit=3)
    groups.remove(locked)
    assert sorted((it["group_id"], it["head_message_id"]) for it in groups) == list(others.items())
    assert {(it["is_locked"], it["locked_until_ms"]) for it in groups} == {(False, None)}
    assert browser.act("release", [in_flight]) == ["done"]
    assert browser.groups(locked="true") == []


def test_invalid_group_requests_are_explained(node, queue, fifo):
    orders, other = fifo(ContentBasedDeduplication="true"), fifo()
    for group in "ab":
        orders.send(group, group=group)
    token = json.loads(Browser(node, orders).get("groups", limit=1)[1])["next_token"]
    for target, parameters, text in (
        (queue(), {}, "only a FIFO queue has message groups"),
        (other, {"token": token}, "the token was issued for a different queue"),
        (orders, {"token": "x"}, "invalid pagination token"),
        (orders, {"limit": 0}, "limit must be a number from 1 to 1000"),
        (orders, {"locked": "yes"}, "locked must be true or false"),
    ):
        assert Browser(node, target).get("groups", **parameters) == (400, f"{text}\n")
