"""Functions that fail, hang or cannot be reached, and which of them cause dead letters."""

import itertools
import time

import pytest

from squorum_tests.programs.function import ERROR, THROTTLED, Function, receive_count
from squorum_tests.programs.web_endpoint import HANG, Raw, Response, large_response
from squorum_tests.size import size
from squorum_tests.sqs import client
from squorum_tests.sqs.bulk import wait_until_empty
from squorum_tests.sqs.mapping import PARTIAL_RESPONSES, Mapping, lambda_at
from squorum_tests.sqs.queue import create_queue
from squorum_tests.sqs.redrive import send_dead_letters
from squorum_tests.waiting import wait_for

MIB = 1024 * 1024


@pytest.mark.lambda_fact("8.2")
def test_a_failed_message_returns_when_the_queues_visibility_timeout_ends(connect, queue, function):
    function.answer(ERROR)
    connect(source := queue(), function)
    source.set(VisibilityTimeout=2)
    started = time.monotonic()
    source.send()
    _, second = function.route.wait_for(2)
    # Until the error, the message was hidden for 35 seconds.
    assert 1.9 < second.time - started < 30


@pytest.mark.lambda_fact("8.6 8.8")
def test_the_queues_redrive_policy_limits_the_attempts(connect, queue, function):
    source, dead = queue(), queue()
    send_dead_letters(source, dead, 2)
    function.answer(then=ERROR)
    connect(source, function, quick_retries=True)
    sent = source.send("poison")
    letter = dead.receive_one(wait=20)
    assert (letter["MessageId"], letter["Body"]) == (sent["MessageId"], "poison")
    assert [receive_count(record) for record in function.records] == [1, 2]


@pytest.mark.lambda_fact("8.5")
def test_a_function_can_delete_its_messages_itself(connect, queue, function):
    def delete_and_fail(records):
        source.delete({"ReceiptHandle": records[0]["receiptHandle"]})
        return ERROR

    function.answer(delete_and_fail)
    connect(source := queue(), function, quick_retries=True)
    for body in ("deleted", "next"):
        source.send(body)
        wait_until_empty(source)
    assert function.bodies == ["deleted", "next"]


@pytest.mark.lambda_fact("11.5")
def test_a_message_that_hangs_the_function_becomes_a_dead_letter(connect, queue, take):
    endless_body = Raw([b"HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\nnu"], then_hang=True)
    runs = []
    for answer in (HANG, endless_body):
        source, dead, function = queue(VisibilityTimeout=1), queue(), take("impatient")
        send_dead_letters(source, dead)
        function.answer(then=answer)
        connect(source, function)
        source.send("poison")
        runs.append((dead, function))
    for dead, function in runs:
        assert dead.receive_one(wait=20)["Body"] == "poison"
        assert function.bodies == ["poison"]
        # The node has closed the connection.
        function.route.wait_until(lambda route=function.route: route.running == 0)


def test_an_unavailable_function_causes_no_dead_letters(connect, queue, take):
    down, throttled, overloaded = functions = [take() for _ in range(3)]
    down.endpoint.stop()
    throttled.answer(then=THROTTLED)
    overloaded.answer(then=Response(503))
    sources, dead = [queue() for _ in functions], queue()
    for source, function in zip(sources, functions, strict=True):
        send_dead_letters(source, dead)
        connect(source, function, quick_retries=True, BatchSize=2)
        source.send_batch([{"Id": str(n), "MessageBody": str(n)} for n in range(10)])
    time.sleep(size(1.3, 60))
    down.endpoint.start()
    delivered = {function: [] for function in functions}
    for function, records in delivered.items():
        function.answer(then=lambda event, records=records: records.extend(event) or Response())
    wait_until_empty(*sources)
    assert dead.counters() == (0, 0, 0)
    for function, records in delivered.items():
        assert sorted(int(record["body"]) for record in records) == list(range(10))
        assert {receive_count(record) for record in function.records} == {1}


def test_the_pause_after_a_throttle_doubles(connect, queue, function):
    function.answer(*[THROTTLED] * 4)
    connect(source := queue(), function)
    source.send()
    wait_until_empty(source)
    times = [request.time for request in function.route.requests]
    pauses = [later - earlier for earlier, later in itertools.pairwise(times)]
    assert [pause > 0.095 * 2**n for n, pause in enumerate(pauses)] == [True] * 4, pauses


@pytest.mark.lambda_fact("11.9 13.8")
def test_retry_after_is_respected(connect, queue, function):
    function.answer(Response(429, "", {"Retry-After": "1"}))
    connect(source := queue(), function)
    source.send()
    first, second = function.route.wait_for(2)
    assert second.time - first.time > 0.99


@pytest.mark.long("waits for the longest pause")
def test_retry_after_is_limited_to_30_seconds(connect, queue, function):
    function.answer(Response(503, "", {"Retry-After": "86400"}))
    connect(source := queue(), function)
    source.send()
    first, second = function.route.wait_for(2)
    assert 29.9 < second.time - first.time < 40


def test_https_needs_a_trusted_certificate_for_the_right_name(connect, queue, take):
    trusted = connect(source := queue(), take("https"))
    source.send()
    wait_until_empty(source)
    trusted.delete()
    for function in (take("wrong-name"), take("wrong-ca")):
        mapping = connect(source, function)
        source.send()
        wait_for(lambda it=function: it.endpoint.connections >= 3)
        mapping.delete()
        message = source.receive_one(wait=20)
        assert message["Attributes"]["ApproximateReceiveCount"] == "1"
        assert function.events == []
        source.delete(message)


def test_huge_responses_do_not_fill_the_nodes_memory(node_with):
    node = node_with(function := Function("huge"))
    node.start()
    sqs = client.sqs(node.endpoint)
    source = create_queue(sqs, "jobs")
    Mapping(lambda_at(node.endpoint), source.arn, function.name, BatchSize=1, **PARTIAL_RESPONSES)
    source.set(VisibilityTimeout=1)
    before = node.peak_resident_bytes()
    count = size(5, 100)
    function.answer(
        then=lambda records: large_response(100) if receive_count(records[0]) == 1 else Response()
    )
    for _ in range(count):
        source.send()
    wait_until_empty(source)
    assert sorted(map(receive_count, function.records)) == [1] * count + [2] * count
    assert node.peak_resident_bytes() - before < size(100, 200) * MIB
