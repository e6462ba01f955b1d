"""How messages are gathered into batches, and how a batch is kept within 6 MB."""

import time

import pytest

from squorum_tests.programs.function import receive_count
from squorum_tests.sqs.bulk import send_all, wait_until_empty
from squorum_tests.waiting import wait_for

MIB = 1024 * 1024
EVENT_BYTES_MAX = 6 * MIB


def wait_until_in_flight(source, count):
    wait_for(lambda: source.counters() == (0, count, 0))


@pytest.mark.core
@pytest.mark.lambda_fact("7.1 8.1")
@pytest.mark.parametrize("size", [1, 4, 10])
def test_a_backlog_is_delivered_in_batches_and_deleted(node, connect, queue, function, size):
    ids = send_all(node.endpoint, source := queue(), map(str, range(30)))
    connect(source, function, BatchSize=size)
    wait_until_empty(source)
    assert sorted(record["messageId"] for record in function.records) == sorted(ids.values())
    assert max(len(event) for event in function.events) == size


@pytest.mark.lambda_fact("7.1")
def test_a_delayed_message_waits_for_its_time(connect, queue, function):
    connect(source := queue(DelaySeconds=1), function)
    started = time.monotonic()
    source.send()
    assert function.route.wait_for(1)[0].time - started > 0.99


@pytest.mark.lambda_fact("7.2")
def test_a_window_starts_with_the_first_message(connect, queue, function):
    connect(source := queue(), function, MaximumBatchingWindowInSeconds=1)
    time.sleep(0.5)
    started = time.monotonic()
    source.send()
    assert function.route.wait_for(1)[0].time - started > 0.99


@pytest.mark.lambda_fact("7.2")
def test_a_full_batch_does_not_wait_for_the_window(connect, queue, function):
    connect(source := queue(), function, BatchSize=25, MaximumBatchingWindowInSeconds=300)
    for number in range(24):
        source.send(str(number))
    wait_until_in_flight(source, 24)
    assert function.events == []
    source.send("24")
    wait_until_empty(source)
    assert [len(event) for event in function.events] == [25]


@pytest.mark.lambda_fact("7.6")
def test_messages_stay_hidden_during_a_window_longer_than_the_queues_timeout(connect, queue, take):
    source, function = queue(VisibilityTimeout=1), take("impatient")
    connect(source, function, MaximumBatchingWindowInSeconds=300)
    source.send()
    wait_until_in_flight(source, 1)
    assert source.receive(wait=2) == []
    assert function.events == []


def test_disabling_a_mapping_does_not_strand_a_waiting_batch(connect, queue, function):
    mapping = connect(source := queue(), function, MaximumBatchingWindowInSeconds=300)
    source.send()
    wait_until_in_flight(source, 1)
    mapping.update(Enabled=False)
    assert source.receive_one(wait=20)["Attributes"]["ApproximateReceiveCount"] == "1"
    assert function.events == []


@pytest.mark.lambda_fact("7.2-4")
@pytest.mark.parametrize(
    ("character", "count"), [("x", 7), ('"', 4), ("é", 7)], ids=["plain", "escaped", "utf-8"]
)
def test_no_event_exceeds_6_mb(connect, queue, function, character, count):
    """Quotation marks double in JSON, and other text must not be escaped."""
    source, body = queue(), character * (MIB // len(character.encode()))
    for _ in range(count):
        source.send(body)
    connect(source, function, BatchSize=count, MaximumBatchingWindowInSeconds=1)
    wait_until_empty(source)
    sizes = [len(request.body) for request in function.route.requests]
    assert max(sizes) <= EVENT_BYTES_MAX
    assert sum(sizes) < count * (2 if character == '"' else 1) * MIB * 1.01
    records = function.records
    assert [(record["body"] == body, receive_count(record)) for record in records] == [
        (True, 1)
    ] * count


@pytest.mark.lambda_fact("7.2-3")
def test_a_batch_at_the_size_limit_does_not_wait_for_the_window(connect, queue, function):
    connect(source := queue(), function, BatchSize=100, MaximumBatchingWindowInSeconds=300)
    for _ in range(6):
        source.send("x" * MIB)
    function.route.wait_for(1)
    assert len(function.events[0]) == 5


@pytest.mark.long("sends 18,000 messages one at a time")
def test_batches_that_fill_slowly_do_not_lock_out_other_consumers(connect, queue, take):
    """Each message arrives in its own receive, and a node can leave only 8,192 unconfirmed."""
    sources, functions = [queue() for _ in range(3)], [take() for _ in range(3)]
    for source, function in zip(sources, functions, strict=True):
        connect(source, function, BatchSize=6001, MaximumBatchingWindowInSeconds=300)
    other = queue()
    for number in range(6000):
        for source in sources:
            source.send(str(number))
        if number % 100 == 99:
            other.send()
            other.delete(other.receive_one())
    for source, function in zip(sources, functions, strict=True):
        source.send("6000")
        wait_until_empty(source)
        assert sorted(map(int, function.bodies)) == list(range(6001))
