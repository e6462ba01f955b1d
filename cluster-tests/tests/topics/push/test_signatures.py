"""The signatures of requests to HTTP subscribers, as checked by OpenSSL and by AWS's validator."""

import json

import pytest

from squorum_tests.programs.validator import start_for_validator
from squorum_tests.programs.web_endpoint import Response
from squorum_tests.sqs.topic import Topic, follow, sns_at
from squorum_tests.sqs.web_subscriber import (
    CONFIRMATION,
    UNSUBSCRIBED,
    WebSubscriber,
    immediate_retries,
    is_signed,
)

CONFIRMATION_FIELDS = "Message MessageId SubscribeURL Timestamp Token TopicArn Type"
WITH_SUBJECT = "Message MessageId Subject Timestamp TopicArn Type"
WITHOUT_SUBJECT = "Message MessageId Timestamp TopicArn Type"
VERSIONS = pytest.mark.parametrize(("version", "digest"), [("1", "sha1"), ("2", "sha256")])


@pytest.mark.sns("9.10-11 9.14")
@VERSIONS
def test_notifications_are_signed(topic, subscriber, version, digest):
    topic.set(SignatureVersion=version)
    hook = subscriber()
    topic.publish('grüße\n"', Subject="s")
    first = hook.wait_for(1)[0].json()
    topic.publish()
    second = hook.wait_for(2)[1].json()
    assert first["SignatureVersion"] == second["SignatureVersion"] == version
    assert is_signed(first, WITH_SUBJECT, digest)
    assert is_signed(second, WITHOUT_SUBJECT, digest)
    assert not is_signed(first | {"Subject": "forged"}, WITH_SUBJECT, digest)


@pytest.mark.sns("9.12 9.16")
@VERSIONS
def test_both_confirmations_are_signed_with_their_tokens(topic, subscriber, version, digest):
    topic.set(SignatureVersion=version)
    hook = subscriber()
    topic.publish()
    follow(hook.wait_for(1)[0].json()["UnsubscribeURL"])
    for kind in (CONFIRMATION, UNSUBSCRIBED):
        document = hook.wait_for(1, kind)[0].json()
        assert document["SignatureVersion"] == version
        assert is_signed(document, CONFIRMATION_FIELDS, digest), kind


def test_the_message_of_each_protocol_has_its_own_signature(topic, queue, subscriber):
    hook = subscriber()
    topic.may_send_to(inbox := queue())
    topic.subscribe(inbox)
    topic.publish('{"default":"d","http":"h"}', MessageStructure="json")
    for document in (hook.wait_for(1)[0].json(), json.loads(inbox.receive_one()["Body"])):
        assert is_signed(document, WITHOUT_SUBJECT, "sha1"), document["Message"]


def test_a_retry_keeps_the_signature_of_the_first_attempt(topic, subscriber):
    hook = subscriber(DeliveryPolicy=immediate_retries(1))

    def change_version(_request):
        topic.set(SignatureVersion=2)
        return Response(500)

    hook.route.handler = change_version
    topic.publish()
    first, second = hook.wait_for(2)
    hook.route.wait_until(lambda: hook.route.running == 0)
    assert first.body == second.body


@pytest.mark.sns("9.9 9.15-16")
@pytest.mark.long("needs Node.js and a node with TLS")
def test_the_validator_of_aws_accepts_the_requests(make_node, tmp_path, web, route):
    node = make_node(arguments=("--push-allow", web.url))
    validate = start_for_validator(node, tmp_path)
    sns, bodies = sns_at(node.endpoint), []
    for version in (1, 2):
        topic = Topic(sns, f"t{version}", SignatureVersion=version)
        hook = WebSubscriber(topic, route())
        confirmation = hook.wait_for(1, CONFIRMATION)[0].json()
        assert confirmation["SubscribeURL"].startswith(f"https://127.0.0.1:{node.port}/?")
        sns.confirm_subscription(TopicArn=topic.arn, Token=confirmation["Token"])
        topic.publish_batch({"Message": 'grüße\n"'}, {"Subject": "s"})
        hook.wait_for(2)
        bodies += [request.body.decode() for request in hook.route.requests]
    # This validator omits the token of an UnsubscribeConfirmation, so it also rejects those of AWS.
    forged = json.dumps(json.loads(bodies[-1]) | {"Message": "forged"})
    assert validate(*bodies, forged) == ["valid"] * 6 + ["The message signature is invalid."]
