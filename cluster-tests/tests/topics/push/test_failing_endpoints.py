"""Which responses count as deliveries, which are retried, and what reaches the dead-letter queue."""

import json

import pytest

from squorum_tests.programs.web_endpoint import (
    HALF_A_RESPONSE,
    HANG,
    Raw,
    Response,
    WebEndpoint,
    large_response,
)
from squorum_tests.sqs.topic import RAW, Topic, queue_arn, queue_at, sns_at, typed
from squorum_tests.sqs.web_subscriber import (
    CONFIRMATION,
    WebSubscriber,
    dead_letter,
    gaps,
    immediate_retries,
    redrive_to,
    retries,
)
from squorum_tests.waiting import wait_for

MIB = 1 << 20


@pytest.fixture
def policies(dead):
    return {"DeliveryPolicy": immediate_retries(2), "RedrivePolicy": redrive_to(dead)}


@pytest.fixture
def hook(subscriber, policies):
    """A subscriber that gets three attempts for each message."""
    return subscriber(**policies)


def assert_delivered(hook, dead, attempts: int) -> None:
    """Checks that the message was neither retried nor dead-lettered, by the time that a second
    message has used up all of its attempts."""
    hook.wait_for(attempts)
    hook.answer(Response(500))
    hook.topic.publish("marker")
    assert json.loads(dead_letter(dead)["Body"])["Message"] == "marker"
    assert (len(hook.requests()), dead.bodies()) == (attempts + 3, [])


def total(nodes, name: str, topic) -> float:
    return sum(node.metric(f"squorum_topic_{name}", topic=topic.name) for node in nodes)


@pytest.mark.sns("12.4")
@pytest.mark.parametrize(
    "answer",
    [Response(200, "error"), Response(202), Response(204), HALF_A_RESPONSE],
    ids=["200", "202", "204", "half a body"],
)
def test_a_2xx_status_is_a_delivery_whatever_the_body(topic, hook, dead, answer):
    hook.answer(answer)
    topic.publish()
    assert_delivered(hook, dead, attempts=1)


@pytest.mark.sns("12.5 12.12")
@pytest.mark.parametrize(
    "answer",
    [
        *(Response(status) for status in (429, 500, 503)),
        Raw(),
        Raw([b"HTTP/1.1 200 OK\r\nContent-Le"]),
        Raw([b"not HTTP\r\n\r\n"]),
    ],
    ids=["429", "500", "503", "no response", "half the headers", "not HTTP"],
)
def test_a_temporary_failure_is_retried_and_then_dead_lettered(topic, hook, dead, answer):
    hook.answer(answer)
    topic.publish(Subject="s", MessageAttributes=typed(a=1))
    letter = dead_letter(dead)
    assert [request.body.decode() for request in hook.requests()] == [letter["Body"]] * 3
    assert "MessageAttributes" not in letter


def test_retries_end_with_the_first_success(topic, hook, dead):
    hook.answer(Response(500), Response(200))
    topic.publish()
    assert_delivered(hook, dead, attempts=2)


@pytest.mark.sns("12.6")
@pytest.mark.parametrize("status", [400, 401, 404, 410])
def test_a_client_error_is_dead_lettered_at_once(topic, hook, dead, status):
    hook.answer(Response(status), Response(200))
    topic.publish("rejected")
    assert dead_letter(dead)["Body"].encode() == hook.requests()[0].body
    topic.publish("still subscribed")
    assert hook.messages(2) == ["rejected", "still subscribed"]


@pytest.mark.sns("12.6")
@pytest.mark.parametrize("status", [301, 307])
def test_a_redirect_is_never_followed(topic, hook, dead, route, status):
    allowed = route()
    with WebEndpoint() as forbidden:
        for target in (forbidden.url, allowed.url):
            hook.answer(Response(status, headers={"Location": target}))
            topic.publish()
            dead_letter(dead)
    assert (len(hook.requests()), forbidden.connections, allowed.requests) == (2, 0, [])


@pytest.mark.sns("12.5")
def test_a_refused_connection_counts_as_an_attempt(topic, route, stoppable_web, policies, dead):
    hook = WebSubscriber(topic, route(server=stoppable_web), **policies).confirm()
    stoppable_web.stop()
    try:
        topic.publish("refused")
        assert json.loads(dead_letter(dead)["Body"])["Message"] == "refused"
    finally:
        stoppable_web.start()
    topic.publish("accepted")
    assert hook.messages(1) == ["accepted"]


@pytest.mark.sns("9.5")
@pytest.mark.parametrize("certificate", ["wrong name", "unknown CA"])
def test_a_server_with_a_wrong_certificate_gets_no_request(
    topic, route, tls_servers, policies, certificate
):
    server = tls_servers[certificate]
    before = server.connections
    hook = WebSubscriber(topic, route(server=server), **policies)
    wait_for(lambda: server.connections >= before + 3)
    assert hook.requests(CONFIRMATION) == []


@pytest.mark.sns("12.5")
@pytest.mark.long("waits for two timeouts of 15 seconds")
def test_an_endpoint_that_hangs_times_out(topic, subscriber, dead):
    hook = subscriber(DeliveryPolicy=retries(1), RedrivePolicy=redrive_to(dead))
    hook.answer(HANG)
    topic.publish()
    dead_letter(dead)
    assert gaps(hook.requests()) == pytest.approx([16], abs=1)
    hook.route.wait_until(lambda: hook.route.running == 0, seconds=5)


@pytest.mark.long("waits for a timeout of 15 seconds")
def test_a_response_body_that_never_ends_blocks_nothing(topic, hook, dead):
    hook.answer(Raw([b"HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nhalf"], then_hang=True))
    for _ in range(2):
        topic.publish_batch(*[{}] * 10)
    hook.wait_for(20)
    hook.route.wait_until(lambda: hook.route.running == 0, seconds=40)
    assert_delivered(hook, dead, attempts=20)


def test_large_responses_are_not_kept_in_memory(serve, web, route):
    node = serve("--push-allow", web.url)
    topic, dead = Topic(sns_at(node.endpoint), "t"), queue_at(node.endpoint, "dead")
    topic.may_send_to(dead)
    policies = {"DeliveryPolicy": immediate_retries(2), "RedrivePolicy": redrive_to(dead)}
    hook = WebSubscriber(topic, route(), **policies).confirm()
    before = node.peak_resident_bytes()
    hook.answer(*[large_response(100, status) for status in (500, 500, 200)])
    topic.publish_batch({}, {}, {})
    hook.wait_for(5)
    hook.route.wait_until(lambda: hook.route.running == 0)
    assert_delivered(hook, dead, attempts=5)
    assert node.peak_resident_bytes() - before < 50 * MIB


@pytest.mark.sns("12.12")
def test_a_raw_dead_letter_has_the_message_attributes(topic, subscriber, policies, dead):
    subscriber(**policies, **RAW).answer(Response(400))
    topic.publish("é", MessageAttributes=typed(a=1, b=b"\0"))
    letter = dead_letter(dead)
    assert (letter["Body"], letter["MessageAttributes"]) == ("é", typed(a=1, b=b"\0"))


@pytest.mark.parametrize(
    ("message", "attributes"), [("\x01", 1), ("m", 11)], ids=["character", "attributes"]
)
def test_a_raw_message_that_sqs_cannot_hold_is_dead_lettered_as_an_envelope(
    topic, subscriber, policies, dead, message, attributes
):
    subscriber(**policies, **RAW).answer(Response(400))
    topic.publish(message, MessageAttributes=typed(**{f"a{n}": n for n in range(attributes)}))
    envelope = json.loads(dead_letter(dead)["Body"])
    assert (envelope["Message"], len(envelope["MessageAttributes"])) == (message, attributes)


@pytest.mark.sns("13.4")
def test_dead_letters_and_dropped_messages_are_counted(shared_nodes, topic, subscriber, dead):
    for policy in (redrive_to(dead), {"deadLetterTargetArn": queue_arn("absent")}, ""):
        subscriber(RedrivePolicy=policy).answer(Response(400))
    topic.publish()
    wait_for(lambda: total(shared_nodes, "notifications_dropped", topic) == 2)
    wait_for(lambda: total(shared_nodes, "dead_letters", topic) == 1)
