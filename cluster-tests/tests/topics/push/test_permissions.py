"""Who may subscribe endpoints and functions when authentication is enabled."""

import copy
import json

import pytest

from squorum_tests.programs.web_endpoint import Response
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import OTHER_ACCOUNTS, root_of
from squorum_tests.sqs.identities import new_user
from squorum_tests.sqs.policies import allow, deny, document
from squorum_tests.sqs.queue import code_of, create_queue, refused
from squorum_tests.sqs.topic import SERVICE, Subscription, Topic, envelope_in, follow
from squorum_tests.sqs.web_subscriber import (
    CONFIRMATION,
    UNSUBSCRIBED,
    WebSubscriber,
    dead_letter,
    function_arn,
    redrive_to,
    subscribe,
)
from squorum_tests.waiting import wait_for

DENIED = "AuthorizationError"
OTHER = OTHER_ACCOUNTS[0]
CONFIGURATION = """
push-allow = ["{url}"]
[functions.shared]
url = "{url}/secured/shared"
[functions.private]
url = "{url}/secured/private"
accounts = ["{account}"]
"""


@pytest.fixture(scope="module")
def shared_nodes(start_closed_for_module, tmp_path_factory, web):
    file = tmp_path_factory.mktemp("secured") / "squorum.toml"
    file.write_text(CONFIGURATION.format(url=web.url, account=OTHER))
    return [start_closed_for_module("--config", str(file))]


@pytest.fixture
def seen_by(node, topic):
    """Returns the topic with a client that signs with the given key."""

    def make(key) -> Topic:
        view = copy.copy(topic)
        view.sns = client.of_service("sns", node.endpoint, key)
        return view

    return make


@pytest.fixture
def user(iam, unique, seen_by):
    """Returns the topic as seen by a new user with the given policy statements."""
    return lambda *statements: seen_by(new_user(iam, unique(), *statements))


def test_subscribing_an_endpoint_needs_permission(user, route):
    made = route()
    with refused(DENIED, status=403):
        subscribe(user(allow("sns:Publish")), made.url)
    WebSubscriber(user(allow("sns:Subscribe")), made).confirm()
    assert len(made.requests) == 1


@pytest.mark.sns("5.9")
def test_a_policy_can_restrict_the_protocol_and_the_url(user, web):
    condition = {"StringLike": {"sns:Protocol": "http", "sns:Endpoint": f"{web.url}/team-a/*"}}
    restricted = user(allow(["sns:Subscribe", "lambda:*"], Condition=condition))
    subscribe(restricted, f"{web.url}/team-a/orders")
    for endpoint in (
        f"{web.url}/team-b/orders",
        f"{web.url}/team-a/../team-b/orders",
        function_arn("shared"),
    ):
        assert code_of(lambda it=endpoint: subscribe(restricted, it)) == DENIED, endpoint


def test_delivery_needs_no_permission_on_queues(user, route):
    restricted = user(allow("sns:*"), deny("sqs:*"))
    hook = WebSubscriber(restricted, route()).confirm()
    restricted.publish()
    assert hook.messages(1) == ["m"]


def test_subscribing_a_function_needs_permission_to_invoke_it(topic, user, web):
    arn, may_subscribe = function_arn("shared"), allow("sns:Subscribe")
    for others in ((), (allow("lambda:InvokeFunction", function_arn("other")),)):
        with refused(DENIED, "…lambda:InvokeFunction…", 403):
            subscribe(user(may_subscribe, *others), arn)
    assert topic.subscriptions() == []
    subscribe(user(may_subscribe, allow("lambda:InvokeFunction", arn)), arn)
    topic.publish()
    web.route("/secured/shared").wait_for(1)


def test_a_function_is_visible_only_to_its_accounts(sns, topic, seen_by, web):
    with refused("InvalidParameter", "…--function…"):
        subscribe(topic, function_arn("private"))
    theirs = function_arn("private", OTHER)
    assert code_of(lambda: subscribe(topic, theirs)) in (DENIED, "InvalidParameter")
    sns.add_permission(
        TopicArn=topic.arn, Label="l", AWSAccountId=[OTHER], ActionName=["Subscribe"]
    )
    subscribe(seen_by(root_of(OTHER)), theirs)
    topic.publish()
    web.route("/secured/private").wait_for(1)


def test_another_account_cannot_read_the_endpoint(subscriber, seen_by):
    stranger = Subscription(seen_by(root_of(OTHER)).sns, subscriber().subscription.arn)
    assert code_of(stranger.attributes) == code_of(stranger.end) == DENIED


@pytest.mark.sns("7.10")
def test_the_links_work_only_with_their_tokens(node, topic, subscriber):
    hook = subscriber()
    topic.publish()
    fields = hook.wait_for(1)[0].json()
    assert follow(fields["SigningCertURL"])[0] == 200
    bare = f"{node.endpoint}/?Action=Unsubscribe&SubscriptionArn={hook.subscription.arn}"
    assert (follow(bare)[0], follow(fields["UnsubscribeURL"])[0]) == (403, 200)
    assert follow(hook.wait_for(1, UNSUBSCRIBED)[0].json()["SubscribeURL"])[0] == 200
    assert hook.subscription.attributes()["PendingConfirmation"] == "false"


def test_only_a_link_that_needs_no_signature_has_a_token(
    node, topic, queue, route, subscriber, web
):
    def has_token(fields, name="UnsubscribeURL"):
        return "Token=" in fields[name]

    topic.may_send_to(own := queue())
    topic.subscribe(own)
    topic.publish()
    assert not has_token(envelope_in(own))

    sqs = client.of_service("sqs", node.endpoint, root_of(OTHER))
    topic.may_send_to(foreign := create_queue(sqs, own.name))
    topic.subscribe(foreign)
    assert follow(envelope_in(foreign)["SubscribeURL"])[0] == 200
    by_link, signed = subscriber(), WebSubscriber(topic, route())
    token = signed.wait_for(1, CONFIRMATION)[0].json()["Token"]
    topic.sns.confirm_subscription(
        TopicArn=topic.arn, Token=token, AuthenticateOnUnsubscribe="true"
    )
    subscribe(topic, function_arn("shared"))
    function = web.route("/secured/shared")
    calls = len(function.requests)
    topic.publish()
    assert not has_token(envelope_in(own))
    assert not has_token(signed.wait_for(1)[0].json())
    function.wait_for(calls + 1)
    assert not has_token(function.requests[-1].json()["Records"][0]["Sns"], "UnsubscribeUrl")
    for fields in (envelope_in(foreign), by_link.wait_for(1)[0].json()):
        assert has_token(fields)
        assert follow(fields["UnsubscribeURL"])[0] == 200


def test_a_queue_that_accepts_only_the_topic_can_be_subscribed(topic, user, queue):
    """The policy denies the user too, but is meant to keep out senders other than the topic."""
    target, dead = queue(), queue()
    others = {"ArnNotEquals": {"aws:SourceArn": topic.arn}}
    policy = document(
        allow("sqs:SendMessage", Principal=SERVICE),
        deny("sqs:SendMessage", Principal="*", Condition=others),
    )
    for it in (target, dead):
        it.set(Policy=policy)
    user(allow("sns:*")).subscribe(target, RedrivePolicy=redrive_to(dead))
    topic.publish()
    assert envelope_in(target)["Message"] == "m"


@pytest.mark.sns("12.11")
def test_the_dead_letter_queue_must_allow_the_topic(node, topic, queue, subscriber):
    dead = queue()
    subscriber(RedrivePolicy=redrive_to(dead)).answer(Response(400))
    topic.publish("dropped")
    wait_for(lambda: node.metric("squorum_topic_notifications_dropped", topic=topic.name) == 1)
    topic.may_send_to(dead)
    topic.publish("kept")
    assert json.loads(dead_letter(dead)["Body"])["Message"] == "kept"
    assert dead.bodies() == []
