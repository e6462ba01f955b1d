"""What queues get, and what becomes of a message that one does not take."""

import json
import re

import pytest

from squorum_tests.nodes.cluster import Cluster
from squorum_tests.nodes.load import load
from squorum_tests.nodes.stored import receive_exactly
from squorum_tests.sqs.client import ACCOUNT
from squorum_tests.sqs.queue import create_queue, md5, sha256
from squorum_tests.sqs.redrive import redrive_policy
from squorum_tests.sqs.topic import RAW, Topic, envelope_in, queue_arn, queue_at, sns_at, typed
from squorum_tests.waiting import wait_for

pytestmark = pytest.mark.core

TRACE = "Root=1-5759e988-bd862e3fe1be46a994272793"


@pytest.mark.sns("1.12 2.6 8.24 8.26-27")
def test_the_envelope(node, topic, queue):
    made = topic.subscribe(inbox := queue())
    sent = topic.publish(
        'é&<>/"\n\x01', Subject="s", MessageAttributes=typed(a=["x", 1], b=b"\0\1\2")
    )
    message = inbox.receive_one()
    fields = json.loads(message["Body"])
    assert message["Body"].split("\n") == [
        "{",
        '  "Type" : "Notification",',
        f'  "MessageId" : "{sent["MessageId"]}",',
        f'  "TopicArn" : "{topic.arn}",',
        '  "Subject" : "s",',
        r'  "Message" : "é&<>/\"\n\u0001",',
        f'  "Timestamp" : "{fields["Timestamp"]}",',
        '  "SignatureVersion" : "1",',
        f'  "Signature" : "{fields["Signature"]}",',
        f'  "SigningCertURL" : "{fields["SigningCertURL"]}",',
        f'  "UnsubscribeURL" : "{node.endpoint}/?Action=Unsubscribe&SubscriptionArn={made.arn}",',
        '  "MessageAttributes" : {',
        r'    "a" : {"Type":"String.Array","Value":"[\"x\", 1]"},',
        '    "b" : {"Type":"Binary","Value":"AAEC"}',
        "  }",
        "}",
    ]
    assert re.fullmatch(r"20\d\d-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z", fields["Timestamp"])
    assert message["MD5OfBody"] == md5(message["Body"])
    assert "MessageAttributes" not in message
    assert message["MessageId"] != sent["MessageId"]


@pytest.mark.sns("8.6 8.28-29 11.4")
def test_raw(sns, topic, queue):
    topic.publish("nobody listens")
    topic.subscribe(inbox := queue(), **RAW)
    sns.meta.events.register(
        "before-sign", lambda request, **_: request.headers.add_header("X-Amzn-Trace-Id", TRACE)
    )
    for attributes, digest in (
        (typed(attr1=99.12), "d302007e9aa062660afc85fd0a482472"),
        (typed(attr1=99.12, attr2=109.12), "9b720b3af309c1c4b0d395c53b08c502"),
    ):
        sns.publish(
            TargetArn=topic.arn,
            Message="é +\r\n",
            MessageAttributes=attributes,
            MessageGroupId="tenant",
        )
        (message,) = inbox.receive()
        assert (message["Body"], message["MD5OfBody"]) == ("é +\r\n", md5("é +\r\n"))
        assert (message["MessageAttributes"], message["MD5OfMessageAttributes"]) == (
            attributes,
            digest,
        )
        assert message["Attributes"].items() >= {
            ("AWSTraceHeader", TRACE),
            ("MessageGroupId", "tenant"),
        }


@pytest.mark.sns("4.6 4.27")
def test_the_largest_message_to_a_queue_of_another_region(topic, sqs_of):
    sqs = sqs_of(region="eu-west-1")
    topic.subscribe(inbox := create_queue(sqs, topic.name), **RAW)
    topic.set(MaximumMessageSize=1 << 20)
    topic.publish("é" * (1 << 19))
    assert inbox.receive_one()["MD5OfBody"] == md5("é" * (1 << 19))


def test_a_queue_delays_its_copy(topic, queue):
    topic.subscribe(late := queue(DelaySeconds=900), **RAW)
    topic.publish()
    assert late.counters() == (0, 0, 1)


@pytest.mark.sns("8.25 11.5-6 11.8-9")
def test_a_fifo_topic(fifo_topic, fifo, queue):
    fifo_topic.subscribe(ordered := fifo())
    fifo_topic.subscribe(standard := queue(), **RAW)
    sent = [
        fifo_topic.publish(*it) for it in (("a", "g", "1"), ("again", "h", "1"), ("b", "g", "2"))
    ]
    first, again, second = ((it["SequenceNumber"], it["MessageId"]) for it in sent)
    assert first == again
    assert first[0] < second[0]
    assert len(first[0]) == 20
    one, _ = ordered.receive()
    fields = json.loads(one["Body"])
    assert (
        " ".join(fields)
        == "Type MessageId SequenceNumber TopicArn Message Timestamp UnsubscribeURL"
    )
    assert (fields["SequenceNumber"], fields["MessageId"]) == first
    assert one["Attributes"].items() >= {("MessageGroupId", "g"), ("MessageDeduplicationId", "1")}
    one, _ = standard.receive()
    assert not one["Attributes"].keys() & {"MessageGroupId", "MessageDeduplicationId"}


@pytest.mark.sns("11.5 11.7")
def test_deduplication_by_content_and_by_group(fifo_topic, fifo):
    fifo_topic.set(ContentBasedDeduplication=True, FifoThroughputScope="MessageGroup")
    fifo_topic.subscribe(inbox := fifo(DeduplicationScope="messageGroup"), **RAW)
    ids = [
        fifo_topic.publish("Test", group, MessageAttributes=typed(n=n))["MessageId"]
        for n, group in enumerate("ggh")
    ]
    assert ids[0] == ids[1] != ids[2]
    received = receive_exactly(inbox, 2)
    assert [it["Attributes"]["MessageDeduplicationId"] for it in received] == [sha256("Test")] * 2


@pytest.mark.sns("12.3 12.11-12")
def test_a_queue_that_is_not_there_yet(node, fifo_topic, fifo):
    dead = fifo()
    fifo_topic.subscribe(
        queue_arn(fifo_topic.name),
        RedrivePolicy={"deadLetterTargetArn": dead.arn},
        FilterPolicy={"a": [1]},
        **RAW,
    )
    fifo_topic.publish("filtered out", "g", "0")
    fifo_topic.publish("early", "g", "1", MessageAttributes=typed(a=1))
    inbox = queue_at(node.endpoint, fifo_topic.name)
    fifo_topic.publish("in time", "g", "2", MessageAttributes=typed(a=1))
    (letter,) = dead.receive()
    assert (letter["Body"], letter["MessageAttributes"]) == ("early", typed(a=1))
    assert letter["Attributes"].items() >= {
        ("MessageGroupId", "g"),
        ("MessageDeduplicationId", "1"),
    }
    assert inbox.bodies() == ["in time"]


@pytest.mark.sns("8.17 13.4")
def test_every_fate_is_counted(node, topic, queue):
    dead = queue()
    topic.subscribe(inbox := queue())
    topic.subscribe(queue(), FilterPolicy={"a": [1]})
    topic.subscribe(f"{dead.arn}-absent", RedrivePolicy={"deadLetterTargetArn": dead.arn})
    topic.subscribe(raw := queue(), **RAW)
    topic.publish(MessageAttributes=typed(**{f"a{n}": n for n in range(11)}))
    assert [len(envelope_in(it)["MessageAttributes"]) for it in (inbox, dead)] == [11, 11]
    assert raw.bodies() == []
    fates = ("notifications_delivered", "notifications_filtered_out", "notifications_dropped")
    for name in ("messages_published", "dead_letters", *fates):
        assert node.metric(f"squorum_topic_{name}", topic=topic.name) == 1
    assert node.metric("squorum_requests", action="sns:Publish") > 0
    node.wait_for_log("has more than 10 attributes")


def test_a_raw_message_that_sqs_rejects_is_a_dead_letter_in_an_envelope(topic, queue):
    dead = queue()
    topic.subscribe(raw := queue(), RedrivePolicy={"deadLetterTargetArn": dead.arn}, **RAW)
    topic.publish(MessageAttributes=typed(**{f"a{n}": n for n in range(11)}))
    envelope = envelope_in(dead)
    assert len(envelope["MessageAttributes"]) == 11
    assert envelope["Signature"]
    assert raw.bodies() == []


def test_a_copy_is_the_same_when_peeked_at_dead_and_redriven(node, sqs, topic, queue):
    dead = queue()
    inbox = queue(RedrivePolicy=redrive_policy(dead))
    topic.subscribe(inbox)
    topic.publish()
    first = inbox.receive_one(VisibilityTimeout=0)
    assert inbox.receive() == []
    wait_for(lambda: dead.counters() == (1, 0, 0))
    (peeked,) = json.loads(node.admin_get(f"/queues/{ACCOUNT}/{dead.name}/messages")[1])["messages"]
    sqs.start_message_move_task(SourceArn=dead.arn)
    assert first["Body"] == peeked["Body"] == inbox.receive_one(wait=20)["Body"]


def test_the_command_line_says_why_a_queue_gets_nothing(own_node):
    def lines(*arguments):
        done = Cluster([own_node]).command(0, "topic", *arguments)
        return [" ".join(line.split()) for line in (done.stdout + done.stderr).splitlines()]

    assert lines("list") == ["There are no topics."]
    assert lines("show", "t100") == [
        'squorum: the topic does not exist: there is no topic "t100" in account 000000000000 '
        "and region us-east-1; run `squorum topic list` to see all topics"
    ]
    sns = sns_at(own_node.endpoint)
    *_, topic = [Topic(sns, f"t{n:03}") for n in range(101)]
    topic.subscribe(queue_at(own_node.endpoint, "billing"), FilterPolicy={"a": [1]}, **RAW)
    topic.subscribe(queue_arn("typo"), RedrivePolicy={"deadLetterTargetArn": queue_arn("dead")})
    assert (len(listed := lines("list")), listed[1]) == (102, f"{topic.arn} 2 1")
    shown = lines("show", "t100")
    assert shown[1 : shown.index("")] == [
        "billing raw MessageAttributes - -",
        "typo enveloped - dead (the queue does not exist) the queue does not exist",
    ]
    assert "Next step: Create the queue again, or delete the subscription." in shown


def test_the_bench_finds_all_copies(node):
    arguments = ("send", "--fan-out", "3", "--messages", "200", "--endpoint", node.endpoint)
    done = Cluster([node]).command(0, "bench", *arguments)
    assert done.returncode == 0, done.stdout + done.stderr


def test_the_bench_sends_to_each_queue_without_a_topic(serve):
    node = serve()
    report = load("send", node, fan_out=3, without_topic=None, messages=200)
    assert (report["sent"], report["errors"]) == (200, 0)
    assert node.metric("squorum_requests", action="SendMessage") == 600
