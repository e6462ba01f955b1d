"""How many calls run at once."""

import time

import pytest

from squorum_tests.programs.function import ERROR, THROTTLED, receive_count
from squorum_tests.programs.migration import fill
from squorum_tests.programs.web_endpoint import Response
from squorum_tests.sqs.bulk import wait_until_empty
from squorum_tests.sqs.mapping import PARTIAL_RESPONSES
from squorum_tests.waiting import wait_for

# Calls beyond the limit would start within this time, unless the machine is very busy.
SETTLE_SECONDS = 0.3


def running(function, at_least):
    """Returns the number of calls that a held function gets."""
    function.wait_until_running(at_least)
    time.sleep(SETTLE_SECONDS)
    return function.route.running


def warm_up(source):
    fill(source, 20)
    wait_until_empty(source)


@pytest.mark.lambda_fact("7.7")
def test_concurrency_starts_at_five_and_rises_to_the_functions_limit(connect, queue, function):
    connect(source := queue(), function, BatchSize=1)
    for expected in (5, 10):
        function.hold()
        fill(source, 20)
        assert running(function, expected) == expected
        function.release()
        wait_until_empty(source)
    assert function.route.peak_concurrency == 10


@pytest.mark.lambda_fact("7.8")
def test_messages_beyond_maximum_concurrency_stay_visible(connect, queue, function):
    limit = {"ScalingConfig": {"MaximumConcurrency": 2}}
    mapping = connect(source := queue(), function, BatchSize=1, **limit)
    warm_up(source)
    function.hold()
    fill(source, 20)
    assert running(function, 2) == 2
    assert source.counters() == (18, 2, 0)
    # The calls that are running still count after a change.
    mapping.update(ScalingConfig={"MaximumConcurrency": 3})
    assert running(function, 2) <= 3
    function.release()
    wait_until_empty(source)
    assert function.route.peak_concurrency <= 3
    assert {receive_count(record) for record in function.records} == {1}


@pytest.mark.lambda_fact("12.10")
def test_mappings_share_the_concurrency_of_their_function(connect, queue, take):
    function, sources = take("narrow"), [queue() for _ in range(4)]
    function.hold()
    for source in sources:
        fill(source, 5)
        connect(source, function, BatchSize=1)
    assert running(function, 3) == 3
    assert sum(source.counters()[1] for source in sources) == 3
    function.release()
    wait_until_empty(*sources)
    assert function.route.peak_concurrency == 3
    assert [receive_count(record) for record in function.records] == [1] * 20


@pytest.mark.lambda_fact("12.2 12.5")
def test_the_emulator_gets_one_call_at_a_time_and_idle_queues_do_not_take_it(connect, queue, take):
    function, busy = take("emulator"), queue()
    for _ in range(5):
        connect(queue(), function)
    connect(busy, function, BatchSize=1)
    function.hold()
    fill(busy, 10)
    assert running(function, 1) == 1
    function.release()
    wait_until_empty(busy)
    assert function.route.peak_concurrency == 1


def test_a_backlog_does_not_starve_another_mapping(connect, queue, take):
    function, busy, quiet = take("emulator"), queue(), queue()
    function.hold()
    fill(busy, 100)
    connect(busy, function, BatchSize=1)
    function.wait_until_running(1)
    connect(quiet, function)
    quiet.send("quiet")
    time.sleep(SETTLE_SECONDS)
    function.release()
    wait_until_empty(busy, quiet)
    assert function.bodies.index("quiet") < 90


@pytest.mark.lambda_fact("7.9")
@pytest.mark.parametrize(
    ("settings", "expected"), [({}, 1), (PARTIAL_RESPONSES, 10)], ids=["plain", "partial"]
)
def test_errors_lower_the_concurrency_without_partial_responses(
    connect, queue, function, settings, expected
):
    connect(source := queue(VisibilityTimeout=900), function, BatchSize=1, **settings)
    warm_up(source)
    function.answer(then=ERROR)
    # One at a time, so that each error is a separate signal.
    for count in range(21, 27):
        source.send()
        function.route.wait_for(count)
        time.sleep(0.05)
    function.hold()
    fill(source, 20)
    assert running(function, expected) == expected


@pytest.mark.lambda_fact("7.9")
def test_each_mapping_probes_a_throttled_function_with_one_call(connect, queue, function):
    sources = [queue(), queue()]
    function.answer(then=THROTTLED)
    function.hold()
    for source in sources:
        fill(source, 10)
        connect(source, function, BatchSize=1)
    function.wait_until_running(10)
    function.release()
    # The first ten calls have been throttled by the time that the fourth probe arrives.
    function.route.wait_for(14)
    function.hold()
    function.answer()
    assert running(function, 2) == 2
    assert [source.counters() for source in sources] == [(9, 1, 0)] * 2
    function.release()
    wait_until_empty(*sources)


def test_a_throttled_mapping_does_not_delay_the_others(connect, queue, function):
    throttled, healthy = queue(), queue()
    function.answer(Response(429, "", {"Retry-After": "30"}))
    connect(throttled, function)
    connect(healthy, function)
    throttled.send("throttled")
    function.wait_for_records(1)
    wait_for(lambda: throttled.counters() == (1, 0, 0))
    healthy.send("healthy")
    function.wait_for_records(2)
    assert function.bodies[:2] == ["throttled", "healthy"]


@pytest.mark.lambda_fact("7.11")
def test_mappings_of_one_queue_compete_for_its_messages(connect, queue, take):
    source, functions = queue(), [take(), take()]
    for function in functions:
        function.hold()
        connect(source, function, BatchSize=1)
    fill(source, 20)
    for function in functions:
        function.wait_until_running(1)
    for function in functions:
        function.release()
    wait_until_empty(source)
    assert sorted(int(body) for it in functions for body in it.bodies) == list(range(20))
