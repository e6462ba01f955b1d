"""Subscriptions with the protocol `lambda`."""

import json

import pytest

from squorum_tests.programs.web_endpoint import Response
from squorum_tests.sqs.queue import refused
from squorum_tests.sqs.topic import RAW, invalid, queue_arn, typed
from squorum_tests.sqs.web_subscriber import (
    dead_letter,
    function_arn,
    gaps,
    immediate_retries,
    in_turn,
    is_signed,
    redrive_to,
    retries,
    subscribe,
)
from squorum_tests.waiting import wait_for

SIGNED_FIELDS = "Message MessageId Timestamp TopicArn Type"
ERROR = Response(200, {"errorType": "KeyError"}, {"X-Amz-Function-Error": "Unhandled"})


def notification(request) -> dict:
    (record,) = request.json()["Records"]
    return record["Sns"]


@pytest.mark.sns("6.2")
def test_a_function_needs_no_confirmation(sns, topic, function):
    arn, invoked = function()
    response = sns.subscribe(TopicArn=topic.arn, Protocol="lambda", Endpoint=arn)
    made = subscribe(topic, arn)
    assert made.arn == response["SubscriptionArn"]
    assert made.attributes().items() >= {
        ("Protocol", "lambda"),
        ("Endpoint", arn),
        ("PendingConfirmation", "false"),
        ("ConfirmationWasAuthenticated", "true"),
    }
    topic.publish()
    assert [notification(it)["Type"] for it in invoked.wait_for(1)] == ["Notification"]


@pytest.mark.core
@pytest.mark.sns("8.30")
def test_the_event(node, topic, function):
    arn, invoked = function()
    made = subscribe(topic, arn)
    sent = topic.publish('é"\n', Subject="s", MessageAttributes=typed(a=1, b=b"\0\1\2"))
    (request,) = invoked.wait_for(1)
    fields = notification(request)
    assert request.json()["Records"] == [
        {
            "EventSource": "aws:sns",
            "EventVersion": "1.0",
            "EventSubscriptionArn": made.arn,
            "Sns": {
                "Type": "Notification",
                "MessageId": sent["MessageId"],
                "TopicArn": topic.arn,
                "Subject": "s",
                "Message": 'é"\n',
                "SignatureVersion": "1",
                **{name: fields[name] for name in ("Timestamp", "Signature")},
                **{name: fields[name] for name in ("SigningCertUrl", "UnsubscribeUrl")},
                "MessageAttributes": {
                    "a": {"Type": "Number", "Value": "1"},
                    "b": {"Type": "Binary", "Value": "AAEC"},
                },
            },
        }
    ]
    link = f"{node.endpoint}/?Action=Unsubscribe&SubscriptionArn={made.arn}"
    assert fields["UnsubscribeUrl"].startswith(link)


@pytest.mark.sns("8.30")
@pytest.mark.parametrize(("version", "digest"), [("1", "sha1"), ("2", "sha256")])
def test_an_event_without_subject_and_attributes(topic, function, version, digest):
    arn, invoked = function()
    topic.set(SignatureVersion=version)
    subscribe(topic, arn)
    topic.publish()
    fields = notification(invoked.wait_for(1)[0])
    assert (fields["Subject"], fields["MessageAttributes"]) == (None, {})
    assert fields["SignatureVersion"] == version
    assert is_signed(fields, SIGNED_FIELDS, digest, "SigningCertUrl")


def test_each_matching_message_is_one_invocation(topic, function):
    arn, invoked = function()
    subscribe(topic, arn, FilterPolicy={"n": [{"numeric": [">=", 5]}]})
    topic.publish_batch(*({"MessageAttributes": typed(n=n)} for n in range(10)))
    assert sorted(notification(it)["Message"] for it in invoked.wait_for(5)) == list("56789")


@pytest.mark.sns("4.27")
def test_a_function_receives_the_largest_message(topic, function):
    arn, invoked = function()
    topic.set(MaximumMessageSize=1 << 20)
    subscribe(topic, arn)
    topic.publish(message := '"' * (1 << 20))
    assert notification(invoked.wait_for(1)[0])["Message"] == message


@pytest.mark.sns("6.16-17")
def test_the_endpoint_must_be_a_configured_function(sns, topic, fifo_topic, function):
    arn, invoked = function()
    for endpoint in ("f0", invoked.url, queue_arn("q")):
        with invalid("Lambda endpoint ARN"):
            sns.subscribe(TopicArn=topic.arn, Protocol="lambda", Endpoint=endpoint)
    with refused("InvalidParameter", "…--function…"):
        subscribe(topic, function_arn("absent"))
    with invalid("Invalid protocol type: lambda"):
        subscribe(fifo_topic, arn)
    assert topic.subscriptions() == []


@pytest.mark.sns("6.20")
def test_raw_delivery_is_rejected(topic, function):
    arn, _ = function()
    with refused("InvalidParameter", "…Delivery protocol [lambda] does not support raw message…"):
        subscribe(topic, arn, **RAW)
    with refused("InvalidParameter"):
        subscribe(topic, arn).set(**RAW)


@pytest.mark.parametrize(
    "failure", [ERROR, Response(500), Response(400)], ids=["200", "500", "400"]
)
def test_function_errors_are_retried_and_then_dead_lettered(topic, function, dead, failure):
    arn, invoked = function(in_turn(failure))
    subscribe(topic, arn, DeliveryPolicy=immediate_retries(3), RedrivePolicy=redrive_to(dead))
    sent = topic.publish()
    letter = json.loads(dead_letter(dead)["Body"])
    assert (letter["Type"], letter["MessageId"]) == ("Notification", sent["MessageId"])
    assert [request.body for request in invoked.requests] == [invoked.requests[0].body] * 4


@pytest.mark.long("waits 15 seconds for the retries")
def test_by_default_a_function_error_is_retried_twice(topic, function, dead):
    arn, invoked = function(in_turn(ERROR))
    subscribe(topic, arn, RedrivePolicy=redrive_to(dead))
    topic.publish()
    dead_letter(dead)
    assert gaps(invoked.requests) == pytest.approx([5, 10], abs=1)


@pytest.mark.parametrize("status", [429, 503])
def test_an_unavailable_function_costs_no_attempt(topic, function, dead, status):
    arn, invoked = function(in_turn(*[Response(status)] * 3, ERROR))
    subscribe(topic, arn, DeliveryPolicy=retries(0), RedrivePolicy=redrive_to(dead))
    topic.publish()
    dead_letter(dead)
    assert len(invoked.requests) == 4


@pytest.mark.parametrize("status", [404, 403])
def test_a_client_error_is_a_dead_letter_without_retries(topic, invoke_function, dead, status):
    arn, invoked = invoke_function(in_turn(Response(status)))
    subscribe(topic, arn, DeliveryPolicy=retries(50, delay=60), RedrivePolicy=redrive_to(dead))
    sent = topic.publish()
    assert json.loads(dead_letter(dead)["Body"])["MessageId"] == sent["MessageId"]
    assert len(invoked.requests) == (1 if status == 404 else 2)


def test_one_denied_call_is_repeated(topic, invoke_function, dead):
    """The node's credentials may have expired."""
    arn, invoked = invoke_function(in_turn(Response(403), Response(200, "null")))
    subscribe(topic, arn, RedrivePolicy=redrive_to(dead))
    topic.publish()
    invoked.wait_for(2)
    assert dead.receive() == []


@pytest.mark.parametrize("is_named", [False, True], ids=["no queue", "missing queue"])
def test_a_backlog_waits_for_a_missing_function_until_it_has_a_dead_letter_queue(
    topic, invoke_function, queue, dead, is_named
):
    arn, invoked = invoke_function(in_turn(Response(404)))
    made = subscribe(topic, arn, DeliveryPolicy=retries(0))
    if is_named:
        made.set(RedrivePolicy=redrive_to(deleted := queue()))
        deleted.delete_queue()
    for _ in range(3):
        topic.publish_batch(*[{}] * 10)
    invoked.wait_for(4)
    made.set(RedrivePolicy=redrive_to(dead))
    letters: set[str] = set()

    def letter_count() -> int:
        received = dead.receive(maximum=10, wait=5, VisibilityTimeout=3600)
        letters.update(json.loads(it["Body"])["MessageId"] for it in received)
        return len(letters)

    wait_for(lambda: letter_count() >= 30)


def test_waiting_for_a_missing_function_costs_no_attempt(topic, invoke_function):
    arn, invoked = invoke_function(in_turn(*[Response(404)] * 3, ERROR, Response(200, "null")))
    subscribe(topic, arn, DeliveryPolicy=immediate_retries(1))
    topic.publish()
    assert len({request.body for request in invoked.wait_for(5)}) == 1


def test_unsubscribing_stops_the_invocations(topic, function):
    (arn, invoked), (witness_arn, witness) = function(), function()
    subscribe(topic, witness_arn)
    subscribe(topic, arn).end()
    topic.publish()
    witness.wait_for(1)
    assert invoked.requests == []
