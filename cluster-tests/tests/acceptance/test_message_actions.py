"""Deleting, releasing and redriving selected messages through the admin API."""

import json
import time

import pytest

from squorum_tests.sqs import client
from squorum_tests.sqs.queue import Queue, create_queue
from squorum_tests.sqs.redrive import ended_task, send_dead_letters
from squorum_tests.sqs.selected import Browser, dead_letter_all
from squorum_tests.waiting import wait_for
from squorum_tests.workloads.dead_letters import arn

pytestmark = [pytest.mark.core, pytest.mark.one_protocol]

KIND = {"kind": {"DataType": "String", "StringValue": "order"}}
STATES = ["in flight", "returned", "fresh", "tenant", "delayed", "scheduled", "delayed tenant"]


def fill_with_every_state(queue: Queue) -> None:
    """Sends one message for each of `STATES`, with the state as its body."""
    queue.send("in flight")
    queue.receive_one(VisibilityTimeout=600)
    queue.send("returned")
    queue.receive_one(VisibilityTimeout=0)
    queue.send("fresh")
    queue.send("tenant", group="tenant")
    queue.send("delayed", DelaySeconds=600)
    tomorrow = {"DataType": "Number", "StringValue": str(int(time.time() + 86_400) * 1000)}
    queue.send("scheduled", MessageAttributes={"squorum.deliver-at": tomorrow})
    queue.send("delayed tenant", group="tenant", DelaySeconds=600)
    assert queue.counters() == (3, 1, 3)


@pytest.mark.parametrize("action", ["delete", "redrive"])
def test_messages_are_taken_in_every_state(node, queue, action):
    jobs, other = queue(), queue()
    fill_with_every_state(jobs)
    jobs.send("kept")
    browser = Browser(node, jobs)
    selected = [browser.by_body()[state] for state in STATES]
    options = {"destination": other.arn} if action == "redrive" else {}

    assert browser.act(action, selected, **options) == ["in-flight"] + ["done"] * 6
    assert jobs.counters() == (1, 1, 0)
    again = browser.act(action, selected, include_in_flight=True, **options)
    assert again == ["done"] + ["not-found"] * 6
    assert jobs.counters() == (1, 0, 0)
    assert jobs.bodies() == ["kept"]
    expected = STATES if action == "redrive" else []
    wait_for(lambda: other.counters() == (len(expected), 0, 0))
    assert sorted(Browser(node, other).by_body()) == sorted(expected)


def test_a_release_makes_a_message_visible_and_keeps_its_receive_count(node, queue):
    jobs = queue()
    fill_with_every_state(jobs)
    browser = Browser(node, jobs)
    selected = [browser.by_body()[state] for state in STATES]

    assert browser.act("release", selected) == ["done"] + ["not-in-flight"] * 6
    assert jobs.counters() == (4, 0, 3)
    assert browser.by_body()["in flight"]["Attributes"]["ApproximateReceiveCount"] == "1"
    assert "in flight" in jobs.all_bodies(wait=0)


def test_each_dead_letter_returns_to_its_source_as_a_new_message(node, queue):
    dead, first, second = queue(), queue(), queue()
    for count, source in enumerate((first, second), 1):
        send_dead_letters(source, dead)
        source.send(source.name, MessageAttributes=KIND)
        dead_letter_all(source, dead, count)
    dead.send("sent directly")
    browser = Browser(node, dead)
    before = browser.by_body()
    selected = [before[body] for body in (first.name, "sent directly", second.name, first.name)]

    assert browser.act("redrive", selected) == ["done", "no-destination", "done", "done"]
    assert dead.counters() == (1, 0, 0)
    for source in (first, second):
        message = source.receive_one()
        assert (message["Body"], message["MessageAttributes"]) == (source.name, KIND)
        assert message["MessageId"] != before[source.name]["MessageId"]
        assert message["Attributes"]["ApproximateReceiveCount"] == "1"
        assert "DeadLetterQueueSourceArn" not in message["Attributes"]
        assert source.counters() == (0, 1, 0)
    assert browser.act("redrive", selected[:1]) == ["not-found"]


def test_a_message_stays_if_its_source_was_deleted(node, queue):
    dead, source = queue(), queue()
    send_dead_letters(source, dead)
    source.send()
    dead_letter_all(source, dead, 1)
    source.delete_queue()
    browser = Browser(node, dead)

    status, text = browser.post("redrive", browser.messages())
    (result,) = json.loads(text)["results"]
    assert (status, result["outcome"]) == (200, "no-destination")
    assert f"{source.name} no longer exists" in result["reason"]
    assert dead.counters() == (1, 0, 0)


def test_a_redrive_keeps_the_order_of_a_group(node, fifo):
    orders, other = (fifo(ContentBasedDeduplication="true") for _ in range(2))
    for body in "1234":
        orders.send(body, group="a")
    browser = Browser(node, orders)
    one, two, three, four = browser.messages()
    to_other = {"destination": other.arn}

    assert browser.act("redrive", [two], **to_other) == ["not-first-in-group"]
    outcomes = browser.act("redrive", [four, two, one], **to_other)
    assert outcomes == ["not-first-in-group", "done", "done"]
    assert browser.act("redrive", [four, three], **to_other) == ["done", "done"]
    wait_for(lambda: other.counters() == (4, 0, 0))
    assert other.bodies() == list("1234")


def test_deleting_a_poison_message_unblocks_its_group(node, fifo):
    orders = fifo(ContentBasedDeduplication="true", VisibilityTimeout=600)
    for body in ("poison", "first", "unwanted", "second"):
        orders.send(body, group="a")
    orders.receive_one()
    browser = Browser(node, orders)
    found = browser.by_body()

    assert browser.act("delete", [found["unwanted"]]) == ["done"]
    assert orders.receive() == []
    assert browser.act("delete", [found["poison"]], include_in_flight=True) == ["done"]
    assert orders.bodies(wait=5) == ["first", "second"]


def test_large_messages_are_redriven_in_one_request(node, fifo):
    """Together they exceed the number of bytes that one log entry may move."""
    orders, other = (fifo(ContentBasedDeduplication="true") for _ in range(2))
    bodies = [str(number) * 1_000_000 for number in range(7)]
    for body in bodies:
        orders.send(body, group="a")
    browser = Browser(node, orders)

    assert browser.act("redrive", browser.messages(), destination=other.arn) == ["done"] * 7
    wait_for(lambda: other.counters() == (7, 0, 0))
    assert list(Browser(node, other).by_body()) == bodies


def test_a_redrive_does_not_count_toward_a_running_move_task(node, queue):
    dead, source, other = queue(), queue(), queue()
    send_dead_letters(source, dead)
    dead.send_batch([{"Id": str(n), "MessageBody": str(n)} for n in range(10)])
    browser = Browser(node, dead)
    selected = browser.messages()
    dead.sqs.start_message_move_task(
        SourceArn=dead.arn, DestinationArn=source.arn, MaxNumberOfMessagesPerSecond=1
    )
    wait_for(lambda: source.counters()[0] > 0)

    redriven = browser.act("redrive", selected, destination=other.arn).count("done")

    task = ended_task(dead.sqs, dead.arn)
    assert task["Status"] == "COMPLETED"
    assert task["ApproximateNumberOfMessagesMoved"] == source.counters()[0] == 10 - redriven
    wait_for(lambda: other.counters()[0] == redriven)


def test_a_position_never_names_another_message(serve):
    node = serve("--immediate-recreate-and-purge")
    sqs = client.sqs(node.endpoint)

    def create(name: str) -> Queue:
        created = create_queue(sqs, name)
        created.send()
        return created

    jobs, other = create("jobs"), create("other")
    browser = Browser(node, jobs)
    old = browser.messages()
    assert Browser(node, other).act("delete", old) == ["not-found"]
    jobs.purge()
    jobs.send()
    assert browser.act("delete", old) == ["not-found"]
    assert jobs.counters() == (1, 0, 0)
    jobs.delete_queue()
    assert browser.post("delete", old)[0] == 404
    create("jobs")
    assert browser.act("delete", old) == ["not-found"]
    assert jobs.counters() == other.counters() == (1, 0, 0)


def test_invalid_requests_change_nothing(node, queue, fifo):
    jobs, other = queue(), queue()
    jobs.send()
    browser = Browser(node, jobs)
    valid = browser.messages()
    elsewhere = other.arn.replace(client.REGION, "eu-west-1")
    for action, messages, options, status, text in (
        ("delete", [], {}, 400, "1 to 100"),
        ("delete", valid * 101, {}, 400, "1 to 100"),
        ("delete", [*valid, {"Position": valid[0]["MessageId"]}], {}, 400, "positions[1]"),
        ("delete", valid, {"destination": other.arn}, 400, "only a redrive"),
        ("delete", valid, {"include_inflight": True}, 400, "unknown field"),
        ("delete?body=x", valid, {}, 400, "unknown parameter body"),
        ("delete?region=eu-west-1", valid, {}, 404, "the queue does not exist"),
        ("redrive", valid, {"destination": other.name}, 400, "the ARN of a queue"),
        ("redrive", valid, {"destination": jobs.arn}, 400, "must differ"),
        ("redrive", valid, {"destination": fifo().arn}, 400, "both be FIFO"),
        ("redrive", valid, {"destination": elsewhere}, 400, "the same region"),
        ("redrive", valid, {"destination": arn("missing")}, 404, "missing does not exist"),
    ):
        response = browser.post(action, messages, **options)
        assert (response[0], text in response[1]) == (status, True), (action, options, response)
    assert jobs.counters() == (1, 0, 0)
