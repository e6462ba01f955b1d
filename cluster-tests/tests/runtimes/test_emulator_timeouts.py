"""A call that times out keeps its slot at the Runtime Interface Emulator's path, because a second
call would crash the emulator. A web server takes the place of the emulator here."""

import time

import pytest

from squorum_tests.programs.function import SUCCESS, Function, receive_count, write_configuration
from squorum_tests.programs.web_endpoint import Raw
from squorum_tests.sqs.mapping import Mapping, lambda_at
from squorum_tests.sqs.queue import queue_on
from squorum_tests.sqs.topic import Topic, sns_at
from squorum_tests.sqs.web_subscriber import dead_letter, redrive_to, retries, subscribe
from squorum_tests.waiting import wait_for

PATH = "/2015-03-31/functions/function/invocations"
# A node that has freed the slot makes its next call within this time, unless the machine is busy.
NEXT_CALL_SECONDS = 1.0


@pytest.fixture
def function():
    with Function("resize", PATH, timeout=1) as function:
        function.hold()
        yield function


@pytest.fixture
def node(function, serve, tmp_path):
    return serve(*write_configuration(tmp_path / "squorum.toml", [function]))


@pytest.mark.parametrize(
    "ending",
    [
        pytest.param(SUCCESS, id="answered"),
        pytest.param(Raw(), id="closed", marks=pytest.mark.long("waits for a timeout")),
    ],
)
def test_a_mapping_waits_for_the_end_of_a_call_that_timed_out(node, function, ending):
    function.answer(ending)
    source = queue_on(node, "photos", VisibilityTimeout="1")
    source.send()
    Mapping(lambda_at(node.endpoint), source.arn, function.name)
    function.wait_for_records(1)
    wait_for(lambda: source.counters() == (1, 0, 0) or len(function.records) > 1)
    time.sleep(NEXT_CALL_SECONDS)
    assert len(function.records) == 1
    function.release()
    wait_for(lambda: source.counters() == (0, 0, 0))
    # The late response does not delete the message.
    assert [receive_count(record) for record in function.records][:2] == [1, 2]


@pytest.mark.long("waits for a timeout")
def test_a_subscription_waits_for_the_end_of_a_call_that_timed_out(node, function):
    topic, dead = Topic(sns_at(node.endpoint), "photos"), queue_on(node, "dead")
    topic.may_send_to(dead)
    subscribe(topic, function.arn, DeliveryPolicy=retries(0), RedrivePolicy=redrive_to(dead))
    topic.publish("first")
    dead_letter(dead)
    topic.publish("second")
    time.sleep(NEXT_CALL_SECONDS)
    assert len(function.records) == 1
    function.release()
    assert function.wait_for_records(2)[1]["Sns"]["Message"] == "second"
