"""Dead-letter queues: policies, moves, what a moved message keeps."""

import base64
import json
import time

import pytest

from squorum_tests.sqs import client
from squorum_tests.sqs.queue import create_queue, refused
from squorum_tests.sqs.redrive import ended_task, redrive_policy
from squorum_tests.waiting import wait_for

pytestmark = pytest.mark.core

KIND = {"kind": {"DataType": "String", "StringValue": "poison"}}


def until_moved(source, dead):
    """Receives from a source that gives nothing any more, then the message that was moved."""
    assert source.receive() == []
    return dead.receive_one(wait=5)


@pytest.mark.fact(
    "dead-letter.when", "dead-letter.kept", "message.id", "dead-letter.age", "message.fair-queues"
)
def test_moved_when_received_once_too_often(queue):
    """`maxReceiveCount` receives are answered; the next one moves instead."""
    dead = queue()
    source = queue(RedrivePolicy=redrive_policy(dead, 2), VisibilityTimeout=0)
    sent = source.send("a", group="tenant", MessageAttributes=KIND)
    first, second = source.receive_one(), source.receive_one()
    assert first["Body"] == second["Body"] == "a"
    moved = until_moved(source, dead)
    assert moved["MessageId"] == sent["MessageId"]
    assert moved["Body"] == "a"
    assert moved["MD5OfMessageAttributes"] == sent["MD5OfMessageAttributes"]
    attributes = moved["Attributes"]
    assert attributes["ApproximateReceiveCount"] == "3"
    assert attributes["MessageGroupId"] == "tenant"
    for name in ("SentTimestamp", "ApproximateFirstReceiveTimestamp"):
        assert attributes[name] == first["Attributes"][name]
    assert attributes["DeadLetterQueueSourceArn"] == source.arn


@pytest.mark.fact("dead-letter.age")
def test_fifo_dead_letters_show_their_original_time_of_sending(fifo):
    dead = fifo()
    source = fifo(
        RedrivePolicy=redrive_policy(dead), VisibilityTimeout=0, ContentBasedDeduplication="true"
    )
    source.send("a", group="g")
    first = source.receive_one()["Attributes"]
    time.sleep(0.3)
    moved = until_moved(source, dead)["Attributes"]
    assert moved["SentTimestamp"] == first["SentTimestamp"]
    assert moved["ApproximateReceiveCount"] == "2"


@pytest.mark.fact("fifo.dead-letter-frees-group", "fifo.dead-letter-kind")
def test_fifo_goes_to_fifo(fifo):
    """The group goes on without the message that left."""
    dead = fifo()
    source = fifo(
        RedrivePolicy=redrive_policy(dead), VisibilityTimeout=0, ContentBasedDeduplication="true"
    )
    for body in "ab":
        source.send(body, group="g")
    assert source.bodies(maximum=1) == ["a"]
    assert source.bodies(maximum=1) == ["b"]
    moved = until_moved(source, dead)
    assert moved["Body"] == "a"
    assert moved["Attributes"]["MessageGroupId"] == "g"
    assert moved["Attributes"]["MessageDeduplicationId"] == moved["MessageId"]
    assert moved["Attributes"]["DeadLetterQueueSourceArn"] == source.arn


@pytest.mark.fact("fifo.dead-letter-frees-group")
def test_deduplication_does_not_swallow_dead_letters(fifo):
    """A message of the same id was sent to the dead-letter queue before: both are there."""
    dead = fifo()
    dead.send("sent", group="g", id="same")
    source = fifo(RedrivePolicy=redrive_policy(dead), VisibilityTimeout=0)
    message_id = source.send("moved", group="g", id="same")["MessageId"]
    source.receive_one()
    assert source.receive() == []
    # In the order in which they came, of one group.
    found = [dead.receive_one(VisibilityTimeout=600)]
    dead.delete(found[0])
    found.append(dead.receive_one())
    assert [message["Body"] for message in found] == ["sent", "moved"]
    assert found[1]["MessageId"] == message_id


@pytest.mark.fact("attribute.redrive-removal", "attribute.redrive-allow")
def test_policies_are_echoed_and_removed(queue):
    """A redrive policy is written anew, the count a number however it was set."""
    dead = queue(RedriveAllowPolicy='{"redrivePermission": "allowAll"}')
    shown = redrive_policy(dead, 3).replace(" ", "")
    for count in (3, "3"):
        source = queue(RedrivePolicy=redrive_policy(dead, count))
        assert source.attributes("RedrivePolicy") == {"RedrivePolicy": shown}
        source.set(RedrivePolicy="")
        assert source.attributes("RedrivePolicy") == {}
    allow = {"RedriveAllowPolicy": '{"redrivePermission": "allowAll"}'}
    assert dead.attributes("RedriveAllowPolicy") == allow
    dead.set(RedriveAllowPolicy="")
    assert dead.attributes("RedriveAllowPolicy") == {}


@pytest.mark.fact("queue.create-again")
def test_create_compares_what_policies_say(queue, sqs):
    """Not how they are written: a number or a text, and any spaces."""
    dead = queue()
    made = queue(
        RedrivePolicy=redrive_policy(dead, 3), RedriveAllowPolicy='{"redrivePermission":"denyAll"}'
    )

    def create(**attributes):
        return sqs.create_queue(QueueName=made.name, Attributes=attributes)["QueueUrl"]

    target = dead.arn
    for text in (
        redrive_policy(dead, "3"),
        f'{{ "maxReceiveCount":3,"deadLetterTargetArn":"{target}"}}',
    ):
        assert create(RedrivePolicy=text) == made.url
    assert create(RedriveAllowPolicy='{ "redrivePermission" : "denyAll" }') == made.url
    for name, text in (
        ("RedrivePolicy", redrive_policy(dead, 4)),
        ("RedrivePolicy", redrive_policy(queue(), 3)),
        ("RedrivePolicy", ""),
        ("RedriveAllowPolicy", '{"redrivePermission":"allowAll"}'),
    ):
        with refused("QueueAlreadyExists", f"…different value for attribute {name}…"):
            create(**{name: text})
    made.set(RedriveAllowPolicy="")
    assert create(RedriveAllowPolicy='{"redrivePermission":"allowAll"}') == made.url


@pytest.mark.fact("dead-letter.allow", "attribute.redrive-allow")
def test_a_queue_says_who_may_use_it(queue):
    """Asked when a source sets its policy."""
    source, other = queue(), queue()
    allow = {"redrivePermission": "byQueue", "sourceQueueArns": [source.arn]}
    dead = queue(RedriveAllowPolicy=json.dumps(allow))
    source.set(RedrivePolicy=redrive_policy(dead))
    with refused("InvalidParameterValue", "…attribute prevents you from…"):
        other.set(RedrivePolicy=redrive_policy(dead))
    dead.set(RedriveAllowPolicy='{"redrivePermission":"denyAll"}')
    with refused("InvalidParameterValue", "…attribute prevents you from…"):
        queue(RedrivePolicy=redrive_policy(dead))


@pytest.mark.fact("dead-letter.sources", "json.lower-case-names", "limit.lists")
def test_sources_are_listed(queue, sqs):
    """In pages."""
    dead = queue()
    sources = sorted(queue(RedrivePolicy=redrive_policy(dead)).url for _ in range(3))
    listed = sqs.list_dead_letter_source_queues(QueueUrl=dead.url)
    assert sorted(listed["queueUrls"]) == sources
    pages = sqs.get_paginator("list_dead_letter_source_queues")
    pages = list(pages.paginate(QueueUrl=dead.url, PaginationConfig={"PageSize": 2}))
    assert [len(page["queueUrls"]) for page in pages] == [2, 1]
    assert sorted(url for page in pages for url in page["queueUrls"]) == sources
    assert "queueUrls" not in sqs.list_dead_letter_source_queues(QueueUrl=sources[0])
    sqs.set_queue_attributes(QueueUrl=sources[0], Attributes={"RedrivePolicy": ""})
    assert sorted(sqs.list_dead_letter_source_queues(QueueUrl=dead.url)["queueUrls"]) == sources[1:]


def test_messages_stay_when_the_dead_letter_queue_is_gone(queue, sqs):
    """What AWS keeps, stays: it is delivered on."""
    dead = queue()
    source = queue(RedrivePolicy=redrive_policy(dead), VisibilityTimeout=0)
    source.send("a")
    source.receive_one()
    sqs.delete_queue(QueueUrl=dead.url)
    assert source.receive_one(wait=5)["Body"] == "a"


@pytest.fixture
def dead_one(queue):
    """A dead-letter queue with one message, and the message's source."""
    dead = queue()
    source = queue(RedrivePolicy=redrive_policy(dead), VisibilityTimeout=0)
    source.send("a")
    source.receive_one()
    assert source.receive() == []
    dead.receive_one(VisibilityTimeout=0)
    return dead, source


@pytest.mark.fact("move.destination", "move.handle", "move.list", "message.id")
def test_messages_go_back_to_where_they_came_from(dead_one, sqs):
    """As new ones: the count begins anew."""
    dead, source = dead_one
    handle = sqs.start_message_move_task(SourceArn=dead.arn)["TaskHandle"]
    assert json.loads(base64.b64decode(handle))["sourceArn"] == dead.arn
    task = ended_task(sqs, dead.arn)
    assert task["Status"] == "COMPLETED"
    assert task["ApproximateNumberOfMessagesMoved"] == 1
    assert task["ApproximateNumberOfMessagesToMove"] == 1
    assert "TaskHandle" not in task
    assert "DestinationArn" not in task
    with refused("InvalidParameterValue", "Only active tasks can be cancelled."):
        sqs.cancel_message_move_task(TaskHandle=handle)
    attributes = source.receive_one()["Attributes"]
    assert attributes["ApproximateReceiveCount"] == "1"
    assert "DeadLetterQueueSourceArn" not in attributes


@pytest.mark.fact("move.destination", "move.list")
def test_messages_go_to_a_destination(dead_one, queue, sqs):
    dead, source = dead_one
    other = queue()
    more = {"DestinationArn": other.arn, "MaxNumberOfMessagesPerSecond": 100}
    sqs.start_message_move_task(SourceArn=dead.arn, **more)
    task = ended_task(sqs, dead.arn)
    assert {name: task[name] for name in more} == more
    assert other.receive_one()["Body"] == "a"
    assert source.receive() == []


@pytest.mark.fact("move.one-at-a-time", "move.handle", "move.cancel", "limit.move-task")
def test_one_task_at_a_time(queue, sqs):
    """Cancelled, it is not listed with a handle any more."""
    dead = queue()
    queue(RedrivePolicy=redrive_policy(dead))
    for number in range(20):
        dead.send(str(number))
    rate = {"MaxNumberOfMessagesPerSecond": 1, "DestinationArn": queue().arn}
    handle = sqs.start_message_move_task(SourceArn=dead.arn, **rate)["TaskHandle"]
    with refused("InvalidParameterValue", "There is already a task running. …"):
        sqs.start_message_move_task(SourceArn=dead.arn)
    (running,) = sqs.list_message_move_tasks(SourceArn=dead.arn)["Results"]
    assert (running["TaskHandle"], running["Status"]) == (handle, "RUNNING")
    sqs.cancel_message_move_task(TaskHandle=handle)
    task = ended_task(sqs, dead.arn)
    assert task["Status"] == "CANCELLED"
    with refused("InvalidParameterValue", "Only active tasks can be cancelled."):
        sqs.cancel_message_move_task(TaskHandle=handle)


@pytest.mark.fact("move.list", "move.destination")
def test_a_task_fails_when_its_destination_goes_away(queue, sqs):
    """What was moved before stays moved, and the rest stays."""
    dead, destination = queue(), queue()
    queue(RedrivePolicy=redrive_policy(dead))
    for number in range(10):
        dead.send(str(number))
    rate = {"MaxNumberOfMessagesPerSecond": 1, "DestinationArn": destination.arn}
    sqs.start_message_move_task(SourceArn=dead.arn, **rate)
    destination.delete_queue()
    task = ended_task(sqs, dead.arn)
    assert task["Status"] == "FAILED"
    assert task["FailureReason"] == "AWS.SimpleQueueService.NonExistentQueue"
    assert task["ApproximateNumberOfMessagesToMove"] == 10
    assert "TaskHandle" not in task


@pytest.mark.fact("move.destination")
def test_each_goes_back_to_its_own_source(queue, sqs):
    """One dead-letter queue, two sources."""
    dead = queue()
    sources = [queue(RedrivePolicy=redrive_policy(dead), VisibilityTimeout=0) for _ in range(2)]
    for source in sources:
        for body in ("a", "b"):
            source.send(f"{source.name} {body}")
        while source.receive():
            pass
    wait_for(lambda: dead.counters()[0] >= 4)
    sqs.start_message_move_task(SourceArn=dead.arn)
    assert ended_task(sqs, dead.arn)["ApproximateNumberOfMessagesMoved"] == 4
    for source in sources:
        found = source.bodies(maximum=1, wait=5, VisibilityTimeout=600)
        found += source.bodies(maximum=1, wait=5, VisibilityTimeout=600)
        assert sorted(found) == [f"{source.name} {body}" for body in ("a", "b")]


@pytest.mark.fact("move.destination")
@pytest.mark.parametrize("fifo", [False, True])
def test_a_source_made_again_takes_its_messages_back(serve, protocol, fifo):
    """[9] DeadLetterQueueSourceArn is a name: whose it is now is asked when the message moves."""
    node = serve("--immediate-recreate-and-purge")
    sqs = client.sqs(node.endpoint, protocol=protocol)
    ending = ".fifo" if fifo else ""
    dead = create_queue(sqs, f"dead{ending}")
    attributes = {"RedrivePolicy": redrive_policy(dead), "VisibilityTimeout": "0"}
    source = create_queue(sqs, f"source{ending}", **attributes)
    source.send("a", **({"group": "g", "id": "1"} if fifo else {}))
    source.receive_one()
    assert source.receive() == []
    wait_for(lambda: dead.counters()[0] >= 1)
    source.delete_queue()
    again = create_queue(sqs, f"source{ending}", **attributes)
    sqs.start_message_move_task(SourceArn=dead.arn)
    task = ended_task(sqs, dead.arn)
    assert task["Status"] == "COMPLETED", task
    assert task["ApproximateNumberOfMessagesMoved"] == 1
    assert again.receive_one(wait=5)["Body"] == "a"
    assert dead.receive() == []
