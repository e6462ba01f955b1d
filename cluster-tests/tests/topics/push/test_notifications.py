"""The requests that an HTTP subscriber receives: headers, envelopes, raw messages and filters."""

import json

import pytest

from squorum_tests.sqs.topic import RAW, invalid, typed
from squorum_tests.sqs.web_subscriber import TYPE_HEADER, WebSubscriber


def sns_headers(request) -> dict[str, str]:
    return {k.lower(): v for k, v in request.headers.items() if k.lower().startswith("x-amz-sns")}


@pytest.mark.core
@pytest.mark.sns("9.1-4")
def test_the_request_and_its_headers(web, topic, route):
    made, query = route(), "?a=1&b=%2F+x"
    hook = WebSubscriber(topic, made, made.url + query).confirm()
    sent = topic.publish()
    (request,) = hook.wait_for(1)
    assert (request.method, web.url + request.target) == ("POST", made.url + query)
    assert sns_headers(request) == {
        TYPE_HEADER: "Notification",
        "x-amz-sns-message-id": sent["MessageId"],
        "x-amz-sns-topic-arn": topic.arn,
        "x-amz-sns-subscription-arn": hook.subscription.arn,
    }
    expected = {
        "Host": f"{web.host}:{web.port}",
        "Content-Type": "text/plain; charset=UTF-8",
        "User-Agent": "Amazon Simple Notification Service Agent",
        "Accept-Encoding": "gzip,deflate",
        "Connection": "Keep-Alive",
    }
    assert {name: request.headers[name] for name in expected} == expected


@pytest.mark.sns("9.1")
def test_the_envelope_is_the_one_that_a_queue_receives(topic, queue, subscriber):
    hook = subscriber()
    topic.may_send_to(inbox := queue())
    topic.subscribe(inbox)
    topic.publish('é&<>/"\n\x01', Subject="s", MessageAttributes=typed(a=["x", 1], b=b"\0\1\2"))
    (request,) = hook.wait_for(1)
    in_queue = inbox.receive_one()["Body"]
    own_link, other_link = request.json()["UnsubscribeURL"], json.loads(in_queue)["UnsubscribeURL"]
    assert f"/?Action=Unsubscribe&SubscriptionArn={hook.subscription.arn}" in own_link
    assert request.body.decode() == in_queue.replace(other_link, own_link)


@pytest.mark.core
@pytest.mark.sns("9.1 9.3")
def test_raw_delivery_sends_only_the_message(topic, subscriber):
    hook = subscriber(**RAW)
    sent = topic.publish("é +\r\n", Subject="s", MessageAttributes=typed(a="x"))
    (request,) = hook.wait_for(1)
    assert request.body == "é +\r\n".encode()
    assert sns_headers(request) == {
        TYPE_HEADER: "Notification",
        "x-amz-sns-message-id": sent["MessageId"],
        "x-amz-sns-topic-arn": topic.arn,
        "x-amz-sns-subscription-arn": hook.subscription.arn,
        "x-amz-sns-rawdelivery": "true",
    }


def test_raw_delivery_is_not_limited_to_what_sqs_accepts(topic, subscriber):
    hook = subscriber(**RAW)
    topic.publish("\x01\uffff", MessageAttributes=typed(**{f"a{n}": n for n in range(11)}))
    assert hook.wait_for(1)[0].body == "\x01\uffff".encode()


def test_raw_delivery_can_be_switched_on_and_off(topic, subscriber):
    hook = subscriber()
    hook.subscription.set(**RAW)
    topic.publish("raw")
    assert hook.wait_for(1)[0].body == b"raw"
    hook.subscription.set(RawMessageDelivery="false")
    topic.publish("enveloped")
    assert hook.wait_for(2)[1].json()["Message"] == "enveloped"


def test_the_largest_message_arrives_intact(topic, subscriber):
    enveloped, raw = subscriber(), subscriber(**RAW)
    topic.publish(message := "\x01" * 262_144)
    assert enveloped.messages(1) == [message]
    assert raw.wait_for(1)[0].body == message.encode()


def test_each_entry_of_a_batch_is_one_request(topic, subscriber):
    hook = subscriber()
    sent = topic.publish_batch(*[{}] * 10)["Successful"]
    assert hook.messages(10) == [str(number) for number in range(10)]
    ids = {request.headers["x-amz-sns-message-id"] for request in hook.requests()}
    assert ids == {entry["MessageId"] for entry in sent}


def test_a_message_group_does_not_change_the_delivery(topic, subscriber):
    hook = subscriber()
    topic.publish_batch(*[{"MessageGroupId": "tenant"}] * 3)
    assert hook.messages(3) == ["0", "1", "2"]


def test_filter_policies_select_the_messages(topic, subscriber):
    by_attribute = subscriber(FilterPolicy={"kind": ["physical"]})
    by_body = subscriber(
        FilterPolicy={"total": [{"numeric": [">", 100]}]}, FilterPolicyScope="MessageBody"
    )
    small, large, both = '{"total":1}', '{"total":200}', '{"total":300}'
    topic.publish("neither")
    topic.publish(small, MessageAttributes=typed(kind="physical"))
    topic.publish(large, MessageAttributes=typed(kind="digital"))
    topic.publish(both, MessageAttributes=typed(kind="physical"))
    assert by_attribute.messages(2) == [small, both]
    assert by_body.messages(2) == [large, both]


@pytest.mark.sns("8.4")
def test_each_protocol_gets_its_own_message(topic, queue, route, tls_servers, subscriber, function):
    plain, raw = subscriber(), subscriber(**RAW)
    secure = WebSubscriber(topic, route(server=tls_servers["valid"])).confirm()
    arn, invoked = function()
    topic.sns.subscribe(TopicArn=topic.arn, Protocol="lambda", Endpoint=arn)
    topic.may_send_to(inbox := queue())
    topic.subscribe(inbox, **RAW)
    texts = {name: f"for {name}" for name in ("default", "http", "https", "lambda", "sqs")}
    topic.publish(json.dumps(texts), MessageStructure="json")
    assert (plain.messages(1), secure.messages(1)) == (["for http"], ["for https"])
    assert raw.wait_for(1)[0].body == b"for http"
    assert invoked.wait_for(1)[0].json()["Records"][0]["Sns"]["Message"] == "for lambda"
    assert inbox.receive_one()["Body"] == "for sqs"


@pytest.mark.sns("8.4")
def test_a_protocol_without_its_own_message_gets_the_default(topic, subscriber):
    hook = subscriber()
    topic.publish('{"default":"d","https":"x","sqs":"x"}', MessageStructure="json")
    assert hook.messages(1) == ["d"]


@pytest.mark.sns("10.15")
def test_a_body_filter_reads_the_message_of_its_protocol(topic, subscriber):
    hook = subscriber(FilterPolicy={"k": ["yes"]}, FilterPolicyScope="MessageBody")
    yes, no = '{"k":"yes"}', '{"k":"no"}'
    for for_http, for_others in ((no, yes), (yes, no)):
        texts = {"default": for_others, "sqs": for_others, "http": for_http}
        topic.publish(json.dumps(texts), MessageStructure="json")
    assert hook.messages(1) == [yes]


@pytest.mark.sns("4.27")
def test_a_topic_with_larger_messages_cannot_have_http_subscribers(topic, pending):
    topic.set(MaximumMessageSize=262_145)
    with invalid("…"):
        pending()
    topic.set(MaximumMessageSize=262_144)
    pending().confirm()
    with invalid("MaximumMessageSize…"):
        topic.set(MaximumMessageSize=262_145)
