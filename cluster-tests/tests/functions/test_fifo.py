"""FIFO queues: each message group is delivered in order, whatever fails."""

import time
from collections import Counter

import pytest

from squorum_tests.programs.function import ERROR, SUCCESS, THROTTLED, failures, receive_count
from squorum_tests.sqs.bulk import wait_until_empty
from squorum_tests.sqs.mapping import PARTIAL_RESPONSES
from squorum_tests.sqs.redrive import send_dead_letters

MIB = 1024 * 1024


def fill(source, size=0, **counts):
    """Sends a1, a2 and so on to group a, padded with spaces."""
    for group, count in counts.items():
        for number in range(1, count + 1):
            source.send(f"{group}{number}".ljust(size), group=group, id=f"{group}{number}")


def names(records) -> list[str]:
    return [record["attributes"]["MessageDeduplicationId"] for record in records]


class Ledger:
    """A handler that checks that every call continues each group after its last success."""

    def __init__(self, *first):
        self.first = list(first)
        self.done = Counter()

    def __call__(self, records):
        seen = Counter()
        for name in names(records):
            seen[name[0]] += 1
            assert int(name[1:]) == self.done[name[0]] + seen[name[0]], names(records)
        if self.first:
            return self.first.pop(0)
        for group, count in seen.items():
            self.done[group] += count
        return SUCCESS


@pytest.fixture
def backlog(connect, function):
    """Connects a queue that already has messages, with failed messages returning after a second."""

    def start(source, **settings):
        function.hold()
        connect(source, function, quick_retries=True, **settings)
        function.release()

    return start


@pytest.mark.lambda_fact("10.1")
def test_a_group_has_one_call_at_a_time(connect, fifo, function):
    fill(source := fifo(), a=5, b=5, c=5)
    function.answer(then=(ledger := Ledger()))
    function.hold()
    connect(source, function, BatchSize=1)
    function.wait_until_running(3)
    time.sleep(0.2)
    assert sorted(function.bodies) == ["a1", "b1", "c1"]
    function.release()
    wait_until_empty(source)
    assert (ledger.done, function.route.peak_concurrency) == ({"a": 5, "b": 5, "c": 5}, 3)


@pytest.mark.lambda_fact("10.2")
def test_a_failed_group_waits_while_the_others_continue(connect, fifo, function):
    fill(source := fifo(VisibilityTimeout=900), a=3, b=3)
    function.answer(then=lambda records: ERROR if names(records) == ["a1"] else SUCCESS)
    connect(source, function, BatchSize=1)
    function.wait_for_records(4)
    time.sleep(0.2)
    assert sorted(function.bodies) == ["a1", "b1", "b2", "b3"]


@pytest.mark.lambda_fact("10.1-2")
def test_order_survives_throttles_and_errors(backlog, fifo, function):
    fill(source := fifo(), a=12, b=7, c=1)
    function.answer(then=(ledger := Ledger(THROTTLED, ERROR, THROTTLED)))
    backlog(source, BatchSize=5)
    wait_until_empty(source)
    assert ledger.done == {"a": 12, "b": 7, "c": 1}


@pytest.mark.lambda_fact("10.4")
def test_reported_messages_return_in_order_until_they_are_dead_letters(backlog, fifo, function):
    source, dead = fifo(), fifo()
    send_dead_letters(source, dead, 2)
    fill(source, a=4)
    function.answer(lambda records: failures(*records[1:]), lambda records: failures(records[-1]))
    backlog(source, **PARTIAL_RESPONSES)
    assert dead.receive_one(wait=20)["Body"] == "a4"
    assert [names(event) for event in function.events] == [
        ["a1", "a2", "a3", "a4"],
        ["a2", "a3", "a4"],
    ]
    assert [receive_count(record) for record in function.events[1]] == [2, 2, 2]


@pytest.mark.lambda_fact("10.3")
def test_later_messages_that_are_not_reported_are_deleted(backlog, fifo, function):
    fill(source := fifo(), a=3)
    function.answer(lambda records: failures(records[1]))
    backlog(source, **PARTIAL_RESPONSES)
    wait_until_empty(source)
    assert function.bodies == ["a1", "a2", "a3", "a2"]


@pytest.mark.lambda_fact("7.3")
@pytest.mark.parametrize("answer", [ERROR, THROTTLED], ids=["error", "throttle"])
def test_the_rest_of_a_split_batch_waits_for_a_group_that_failed(backlog, fifo, function, answer):
    fill(source := fifo(), MIB, a=7, b=1)
    function.answer(then=(ledger := Ledger(answer)))
    backlog(source)
    wait_until_empty(source)
    assert ledger.done == {"a": 7, "b": 1}
    assert max(len(request.body) for request in function.route.requests) <= 6 * MIB


def test_sqsd_keeps_a_group_in_order(connect, fifo, take):
    connect(source := fifo(), function := take("sqsd"), quick_retries=True)
    function.answer(SUCCESS, THROTTLED)
    fill(source, a=3)
    wait_until_empty(source)
    assert [request.body for request in function.route.requests] == [b"a1", b"a2", b"a2", b"a3"]
