"""Subscriptions, their attributes, and their confirmation."""

import json
import re

import pytest

from squorum_tests.faults.wall_clock import WallClock
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import OTHER_ACCOUNTS
from squorum_tests.sqs.client import ACCOUNT, REGION
from squorum_tests.sqs.queue import Queue, create_queue, refused
from squorum_tests.sqs.topic import RAW, Topic, envelope_in, follow, invalid, queue_arn, sns_at
from squorum_tests.waiting import wait_for

pytestmark = pytest.mark.core


@pytest.mark.sns("1.6 1.9-10 6.1-2 6.9-10 6.21-22")
def test_attributes(topic):
    made = topic.subscribe(queue_arn("q"))
    assert re.fullmatch(topic.arn + r":[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", made.arn)
    always = {
        "SubscriptionArn": made.arn,
        "TopicArn": topic.arn,
        "Owner": ACCOUNT,
        "Protocol": "sqs",
        "Endpoint": queue_arn("q"),
        "PendingConfirmation": "false",
        "ConfirmationWasAuthenticated": "true",
        "RawMessageDelivery": "false",
        "SubscriptionPrincipal": f"arn:aws:iam::{ACCOUNT}:root",
    }
    made.set(FilterPolicyScope="MessageBody")
    assert made.attributes() == always
    redrive = json.dumps({"deadLetterTargetArn": queue_arn("dead")})
    for nothing in ("", "{}"):
        made.set(FilterPolicy='{"b": ["x y"], "a": [1.0e2]}', RedrivePolicy=redrive)
        assert made.attributes() == always | {
            "FilterPolicy": '{"b":["x y"],"a":[1.0e2]}',
            "FilterPolicyScope": "MessageBody",
            "RedrivePolicy": redrive,
        }
        made.set(FilterPolicy=nothing)
        topic.sns.set_subscription_attributes(
            SubscriptionArn=made.arn, AttributeName="RedrivePolicy"
        )
        assert made.attributes() == always


@pytest.mark.sns("6.6-7")
def test_subscribe_again(topic):
    arn = topic.subscribe(queue_arn("q"), **RAW).arn
    for same in (
        {},
        {"RawMessageDelivery": "True"},
        {"FilterPolicyScope": "MessageAttributes", "FilterPolicy": ""},
    ):
        assert topic.subscribe(queue_arn("q"), **same).arn == arn
    with invalid("Attributes Reason: Subscription already exists with different attributes"):
        topic.subscribe(queue_arn("q"), RawMessageDelivery="false")
    assert topic.attributes()["SubscriptionsConfirmed"] == "1"


@pytest.mark.sns("1.23 6.14-16")
def test_endpoints_that_are_refused(sns, topic, fifo_topic, queue):
    with invalid("SQS endpoint ARN"):
        topic.subscribe(queue().url)
    with invalid(
        "Invalid parameter: Endpoint Reason: FIFO SQS Queues can not be subscribed to standard "
        "SNS topics"
    ):
        topic.subscribe(queue_arn("q.fifo"))
    for protocol in ("application", "email", "email-json", "firehose", "sms"):
        with invalid(f"Squorum does not support the protocol {protocol}…"):
            sns.subscribe(TopicArn=topic.arn, Protocol=protocol, Endpoint="x")
    with invalid("Amazon SNS does not support this protocol string: nope"):
        sns.subscribe(TopicArn=topic.arn, Protocol="nope", Endpoint="x")
    with invalid("Invalid protocol type: http"):
        sns.subscribe(TopicArn=fifo_topic.arn, Protocol="http", Endpoint="x")


@pytest.mark.sns("6.20 6.22-26 6.29 10.14")
def test_attributes_that_are_refused(fifo_topic):
    made = fifo_topic.subscribe(queue_arn("q.fifo"))
    target = "deadLetterTargetArn"
    redrives = {
        "x": f"{target} is an invalid arn",
        queue_arn("d"): "must use a FIFO queue as DLQ for a FIFO Subscription to a FIFO Topic.",
        queue_arn(
            "d.fifo", region="eu-west-1"
        ): f"{target} must be in the same region as the subscription",
        queue_arn(
            "d.fifo", OTHER_ACCOUNTS[0]
        ): f"{target} must belong to the same account as the subscription",
    }
    for name, value, text in (
        (
            "RawMessageDelivery",
            "x",
            "RawMessageDelivery: Invalid value [x]. Must be true or false.",
        ),
        (
            "FilterPolicyScope",
            "x",
            "FilterPolicyScope: Invalid value [x]. Please use either MessageBody or MessageAttributes",
        ),
        (
            "FilterPolicy",
            {"a": {"b": [1]}},
            "Filter policy scope MessageAttributes does not support nested filter policy",
        ),
        ("RedrivePolicy", "{", "RedrivePolicy: failed to parse JSON. …"),
        *(
            ("RedrivePolicy", {target: arn}, f"RedrivePolicy: {text}")
            for arn, text in redrives.items()
        ),
        (
            "ReplayPolicy",
            {"PointType": "Timestamp"},
            "ReplayPolicy: Squorum does not support message replay",
        ),
    ):
        with invalid(text):
            made.set(**{name: value})
        with invalid(f"Attributes Reason: {text}"):
            fifo_topic.subscribe(queue_arn("other.fifo"), **{name: value})
    with invalid("AttributeName"):
        made.set(Nope="x")


@pytest.mark.sns("1.8 6.11 7.7-8 7.11")
def test_unsubscribe(sns, topic, queue):
    made = topic.subscribe(inbox := queue())
    made.end()
    made.end()
    topic.publish()
    assert inbox.bodies() == []
    for call in (made.attributes, lambda: made.set(**RAW)):
        with refused("NotFound", "Subscription does not exist", 404):
            call()
    with invalid("SubscriptionArn Reason: An ARN must have at least 6 elements, not 1"):
        sns.unsubscribe(SubscriptionArn="x")
    with invalid("SubscriptionId"):
        sns.unsubscribe(SubscriptionArn=topic.arn)


@pytest.mark.sns("3.5 10.48 13.1")
def test_quotas(topic, fifo_topic):
    for n in range(200):
        topic.subscribe(queue_arn(f"q{n}"), FilterPolicy={"a": [n]})
    with refused(
        "FilterPolicyLimitExceeded", "Could not complete request: filter policy quota exceeded", 403
    ):
        topic.subscribe(queue_arn("more")).set(FilterPolicy={"a": [1]})
    for n in range(100):
        fifo_topic.subscribe(queue_arn(f"q{n}"))
    with refused("SubscriptionLimitExceeded", status=403):
        fifo_topic.subscribe(queue_arn("more"))


def foreign_queue(node, name: str) -> Queue:
    return create_queue(client.sqs(node.endpoint, account=OTHER_ACCOUNTS[0]), name)


@pytest.mark.sns("2.3 6.3-5 7.9 9.6-7 9.9")
def test_a_queue_of_another_account_confirms_by_the_link(node, sns, topic):
    inbox = foreign_queue(node, topic.name)
    answer = sns.subscribe(TopicArn=topic.arn, Protocol="sqs", Endpoint=inbox.arn)
    assert answer["SubscriptionArn"] == "pending confirmation"
    assert topic.subscriptions()[0]["SubscriptionArn"] == "PendingConfirmation"
    assert topic.attributes()["SubscriptionsPending"] == "1"
    asked = envelope_in(inbox)
    assert " ".join(asked) == (
        "Type MessageId Token TopicArn Message SubscribeURL Timestamp SignatureVersion Signature "
        "SigningCertURL"
    )
    assert asked["Message"] == (
        f"You have chosen to subscribe to the topic {topic.arn}.\n"
        "To confirm the subscription, visit the SubscribeURL included in this message."
    )
    link = (
        f"{node.endpoint}/?Action=ConfirmSubscription&TopicArn={topic.arn}&Token={asked['Token']}"
    )
    assert asked["SubscribeURL"] == link
    with invalid(
        "SubscriptionArn Reason: Cannot unsubscribe a subscription that is pending confirmation"
    ):
        topic.subscribe(inbox).end()
    assert envelope_in(inbox)["Type"] == "SubscriptionConfirmation"
    topic.publish("too early")
    assert follow(link)[0] == 200
    topic.publish("in time")
    (told,) = map(json.loads, inbox.bodies())
    assert told["Message"] == "in time"
    assert follow(told["UnsubscribeURL"])[0] == 200
    assert topic.subscriptions() == []


@pytest.mark.sns("1.7 6.8 7.2-5")
def test_tokens(node, sns, topic):
    inbox = foreign_queue(node, topic.name)
    (arn,) = {topic.subscribe(inbox, **RAW).arn for _ in range(2)}
    one, other = (envelope_in(inbox)["Token"] for _ in range(2))
    for name in (topic.arn + "x", topic.arn):
        assert sns.confirm_subscription(TopicArn=name, Token=one)["SubscriptionArn"] == arn
    for name, token, refusal in (
        (topic.arn, "xyz", refused("InvalidParameter", "Invalid token")),
        (topic.arn, "0" * 16 + one[16:], invalid("Token")),
        ("x", one, invalid("Topic")),
        (topic.arn.replace(REGION, "eu-west-1"), one, invalid("Topic")),
        (topic.arn, other, refused("AuthorizationError", "Subscription already confirmed", 403)),
    ):
        with refusal:
            sns.confirm_subscription(TopicArn=name, Token=token)
    sns.unsubscribe(SubscriptionArn=arn)
    with refused("NotFound", "Subscription does not exist", 404):
        sns.confirm_subscription(TopicArn=topic.arn, Token=one)


@pytest.mark.sns("7.3-4")
def test_a_link_must_name_the_region_of_its_topic(node, topic):
    """A link is not signed, so only its token shows which region is right."""
    inbox = foreign_queue(node, topic.name)
    topic.subscribe(inbox)
    link = envelope_in(inbox)["SubscribeURL"]
    status, text = follow(link.replace(REGION, "eu-central-1"))
    assert status == 400
    assert "<Code>InvalidParameter</Code>" in text
    assert "<Message>Invalid parameter: Topic</Message>" in text
    assert topic.attributes()["SubscriptionsPending"] == "1"
    assert follow(link.replace(topic.arn, f"{topic.arn}x"))[0] == 200
    assert topic.attributes()["SubscriptionsConfirmed"] == "1"


@pytest.mark.sns("6.4 7.1")
def test_what_nobody_confirms_is_gone_after_two_days(make_node, tmp_path):
    node, clock = make_node(), WallClock(tmp_path / "clock")
    node.environment |= clock.environment
    node.start()
    topic, inbox = Topic(sns_at(node.endpoint), "t"), foreign_queue(node, "q")
    first = topic.subscribe(inbox)
    link = envelope_in(inbox)["SubscribeURL"]
    clock.set(48 * 3600 + 1)
    wait_for(lambda: topic.subscriptions() == [])
    assert follow(link)[0] == 400
    assert topic.subscribe(inbox).arn != first.arn
