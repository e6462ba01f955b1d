"""A function backs off by changing the visibility timeout of a message before it fails."""

import time

import pytest

from squorum_tests.programs.function import ERROR, THROTTLED, failures, receive_count
from squorum_tests.programs.web_endpoint import HANG, Raw, Response
from squorum_tests.sqs import client
from squorum_tests.sqs.bulk import wait_until_empty
from squorum_tests.sqs.mapping import PARTIAL_RESPONSES
from squorum_tests.sqs.queue import Queue
from squorum_tests.waiting import wait_for

FAILURES = {
    "reported": lambda records: failures(*records),
    "error": lambda _: ERROR,
    "malformed": lambda _: Response(200, "not JSON"),
    "disconnected": lambda _: Raw(),
    "timeout": lambda _: HANG,
    "throttled": lambda _: THROTTLED,
    "overloaded": lambda _: Response(503),
}


@pytest.fixture
def back_off(connect, queue, fifo, take, shared_nodes):
    """Fails a message in every way, on both kinds of queue, after changing its timeout.

    Returns the failure, the queue and the time and receive count of each call.
    """
    patient, impatient = take(), take("impatient")
    # The function uses another node than the test, if there is one.
    sqs = client.sqs(shared_nodes[-1].endpoint)
    runs: dict[str, tuple[str, Queue, list[tuple[float, int]]]] = {}

    def back_off(queue_seconds: int, handler_seconds: int):
        def handle(records):
            failure, source, calls = runs[records[0]["eventSourceARN"]]
            calls.append((time.monotonic(), receive_count(records[0])))
            if len(calls) > 1:
                return Response()
            message = {"ReceiptHandle": records[0]["receiptHandle"]}
            Queue(sqs, source.url).change(message, handler_seconds)
            return FAILURES[failure](records)

        for function in (patient, impatient):
            function.answer(then=handle)
        for failure in FAILURES:
            for source, group in ((queue(), None), (fifo(), "group")):
                runs[source.arn] = (failure, source, [])
                connect(source, impatient if failure == "timeout" else patient, **PARTIAL_RESPONSES)
                source.set(VisibilityTimeout=queue_seconds)
                source.send(group=group, id=group)
        return list(runs.values())

    return back_off


def test_a_longer_timeout_holds_after_every_failure(back_off):
    runs = back_off(queue_seconds=2, handler_seconds=600)
    wait_for(lambda: all(calls for _, _, calls in runs))
    time.sleep(3)
    assert [failure for failure, _, calls in runs if len(calls) > 1] == []


@pytest.mark.parametrize("seconds", [pytest.param(0, marks=pytest.mark.long("is slow")), 2])
def test_a_shorter_timeout_holds_after_every_failure(back_off, seconds):
    runs = back_off(queue_seconds=600, handler_seconds=seconds)
    wait_until_empty(*(source for _, source, _ in runs))
    for failure, _, ((first, _), (second, _), *_) in runs:
        assert seconds - 0.1 < second - first < 30, failure


@pytest.mark.long("waits for the handler's timeouts")
@pytest.mark.parametrize("seconds", [12, 35], ids=["longer", "equal-to-the-lease"])
def test_a_message_returns_at_the_handlers_time_and_an_outage_does_not_count(back_off, seconds):
    runs = back_off(queue_seconds=3, handler_seconds=seconds)
    wait_until_empty(*(source for _, source, _ in runs))
    for failure, _, ((first, _), (second, count)) in runs:
        assert seconds - 0.1 < second - first < seconds + 10, failure
        assert count == (1 if failure in ("throttled", "overloaded") else 2), failure
