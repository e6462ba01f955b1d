"""Confirming an HTTP subscription, and deleting it through the link in a notification."""

import re

import pytest

from squorum_tests.faults.wall_clock import WallClock
from squorum_tests.programs.web_endpoint import Response
from squorum_tests.sqs.client import ACCOUNT
from squorum_tests.sqs.queue import refused
from squorum_tests.sqs.topic import RAW, Topic, follow, invalid, sns_at
from squorum_tests.sqs.web_subscriber import (
    CONFIRMATION,
    TYPE_HEADER,
    UNSUBSCRIBED,
    WebSubscriber,
    dead_letter,
    immediate_retries,
    in_turn,
    redrive_to,
)
from squorum_tests.waiting import wait_for

FIELDS = (
    "Type MessageId Token TopicArn Message SubscribeURL Timestamp SignatureVersion Signature "
    "SigningCertURL"
)


def listed_arns(topic) -> list[str]:
    return [it["SubscriptionArn"] for it in topic.subscriptions()]


def unsubscribe_by_link(hook) -> dict:
    """Returns the UnsubscribeConfirmation."""
    hook.topic.publish("first")
    assert follow(hook.wait_for(1)[0].json()["UnsubscribeURL"])[0] == 200
    return hook.wait_for(1, UNSUBSCRIBED)[0].json()


@pytest.mark.sns("6.3-4 7.9")
def test_a_new_subscription_is_pending(sns, topic, route, pending):
    response = sns.subscribe(TopicArn=topic.arn, Protocol="http", Endpoint=route().url)
    assert response["SubscriptionArn"] == "pending confirmation"
    made = pending().subscription
    assert made.arn.startswith(f"{topic.arn}:")
    assert made.attributes()["PendingConfirmation"] == "true"
    assert listed_arns(topic) == ["PendingConfirmation"] * 2
    assert topic.attributes()["SubscriptionsPending"] == "2"
    with invalid("SubscriptionArn Reason: Cannot unsubscribe a subscription that is pending…"):
        made.end()


@pytest.mark.sns("9.2-4 9.6-7 9.9")
@pytest.mark.parametrize("attributes", [{}, RAW], ids=["enveloped", "raw"])
def test_the_confirmation_request(node, topic, pending, attributes):
    (request,) = pending(**attributes).wait_for(1, CONFIRMATION)
    document = request.json()
    assert " ".join(document) == FIELDS
    assert (request.method, document["Type"]) == ("POST", CONFIRMATION)
    assert document["Message"] == (
        f"You have chosen to subscribe to the topic {topic.arn}.\n"
        "To confirm the subscription, visit the SubscribeURL included in this message."
    )
    assert re.fullmatch("[0-9a-f]{32,}", document["Token"])
    assert document["SubscribeURL"] == (
        f"{node.endpoint}/?Action=ConfirmSubscription&TopicArn={topic.arn}&Token={document['Token']}"
    )
    assert {k.lower(): v for k, v in request.headers.items() if "amz-sns" in k.lower()} == {
        TYPE_HEADER: CONFIRMATION,
        "x-amz-sns-message-id": document["MessageId"],
        "x-amz-sns-topic-arn": topic.arn,
    }
    assert request.headers["Content-Type"] == "text/plain; charset=UTF-8"


@pytest.mark.sns("6.4 6.9-10")
def test_only_messages_after_the_confirmation_are_delivered(topic, pending):
    hook = pending()
    topic.publish("too early")
    hook.confirm()
    topic.publish("in time")
    assert hook.messages(1) == ["in time"]
    shown = hook.subscription.attributes()
    assert shown.pop("EffectiveDeliveryPolicy")
    assert shown == {
        "SubscriptionArn": hook.subscription.arn,
        "TopicArn": topic.arn,
        "Owner": ACCOUNT,
        "Protocol": "http",
        "Endpoint": hook.url,
        "PendingConfirmation": "false",
        "ConfirmationWasAuthenticated": "false",
        "RawMessageDelivery": "false",
        "SubscriptionPrincipal": f"arn:aws:iam::{ACCOUNT}:root",
    }


def test_an_endpoint_can_confirm_before_it_responds(topic, route):
    def confirm(request):
        if request.headers[TYPE_HEADER] == CONFIRMATION:
            assert follow(request.json()["SubscribeURL"])[0] == 200

    hook = WebSubscriber(topic, route(confirm))
    wait_for(lambda: listed_arns(topic) == [hook.subscription.arn])


@pytest.mark.sns("6.6 6.8")
def test_subscribing_again_sends_a_new_token_only_while_pending(topic, pending):
    hook = pending()
    hook.wait_for(1, CONFIRMATION)
    assert WebSubscriber(topic, hook.route).subscription.arn == hook.subscription.arn
    older, newer = (request.json() for request in hook.wait_for(2, CONFIRMATION))
    assert older["Token"] != newer["Token"]
    assert follow(older["SubscribeURL"])[0] == 200
    assert WebSubscriber(topic, hook.route).subscription.arn == hook.subscription.arn
    topic.publish()
    hook.wait_for(1)
    assert len(hook.requests(CONFIRMATION)) == 2


@pytest.mark.sns("12.11")
def test_a_confirmation_is_retried_but_never_dead_lettered(topic, route, dead):
    policies = {"DeliveryPolicy": immediate_retries(2), "RedrivePolicy": redrive_to(dead)}
    hook = WebSubscriber(topic, route(in_turn(Response(500))), **policies)
    assert len({request.body for request in hook.wait_for(3, CONFIRMATION)}) == 1
    hook.confirm()
    topic.publish()
    assert '"Type" : "Notification"' in dead_letter(dead)["Body"]
    assert (dead.bodies(), len(hook.requests(CONFIRMATION))) == ([], 3)


@pytest.mark.sns("7.10 9.2 9.6 9.8")
def test_the_unsubscribe_link_sends_a_confirmation(topic, subscriber):
    hook = subscriber()
    document, arn = unsubscribe_by_link(hook), hook.subscription.arn
    assert " ".join(document) == FIELDS
    assert (document["Type"], document["TopicArn"]) == (UNSUBSCRIBED, topic.arn)
    assert document["Message"] == (
        f"You have chosen to deactivate subscription {arn}.\nTo cancel this operation and restore "
        "the subscription, visit the SubscribeURL included in this message."
    )
    assert hook.requests(UNSUBSCRIBED)[0].headers["x-amz-sns-subscription-arn"] == arn
    assert listed_arns(topic) == ["Deleted"]
    with refused("NotFound", "Subscription does not exist", 404):
        hook.subscription.attributes()


@pytest.mark.sns("7.10")
def test_the_confirmation_restores_the_subscription(topic, subscriber):
    hook = subscriber(DeliveryPolicy=immediate_retries(1))
    before = hook.subscription.attributes()
    document = unsubscribe_by_link(hook)
    topic.publish("missed")
    status, text = follow(document["SubscribeURL"])
    assert (status, hook.subscription.arn in text) == (200, True)
    assert hook.subscription.attributes() == before
    topic.publish("restored")
    assert hook.messages(2) == ["first", "restored"]


def test_an_endpoint_that_used_the_link_can_subscribe_again(topic, subscriber):
    unsubscribe_by_link(first := subscriber())
    again = WebSubscriber(topic, first.route)
    again.wait_for(2, CONFIRMATION)
    again.confirm()
    assert listed_arns(topic).count(again.subscription.arn) == 1
    topic.publish("second")
    assert again.messages(2) == ["first", "second"]


@pytest.mark.sns("7.6 7.11")
def test_a_signed_unsubscribe_sends_nothing(sns, topic, pending, subscriber):
    hook, witness = pending(), subscriber()
    token = hook.wait_for(1, CONFIRMATION)[0].json()["Token"]
    sns.confirm_subscription(TopicArn=topic.arn, Token=token, AuthenticateOnUnsubscribe="true")
    topic.publish()
    assert follow(hook.wait_for(1)[0].json()["UnsubscribeURL"])[0] == 403
    hook.subscription.end()
    assert listed_arns(topic) == [witness.subscription.arn]
    topic.publish()
    witness.wait_for(2)
    assert len(hook.route.requests) == 2


@pytest.mark.sns("6.4 7.1")
def test_links_expire_after_two_days(make_node, tmp_path, web, route):
    node, clock = make_node(arguments=("--push-allow", web.url)), WallClock(tmp_path / "clock")
    node.environment |= clock.environment
    node.start()
    topic = Topic(sns_at(node.endpoint), "t")
    documents = (
        WebSubscriber(topic, route()).wait_for(1, CONFIRMATION)[0].json(),
        unsubscribe_by_link(WebSubscriber(topic, route()).confirm()),
    )
    clock.set(48 * 3600 + 1)
    wait_for(lambda: topic.subscriptions() == [])
    assert [follow(document["SubscribeURL"])[0] for document in documents] == [400, 400]
