"""Mappings that are paused, changed or deleted, that lose their queue or function, or whose node
restarts."""

import signal
import time

import pytest

from squorum_tests.programs.function import Function
from squorum_tests.sqs import client
from squorum_tests.sqs.bulk import wait_until_empty
from squorum_tests.sqs.mapping import PARTIAL_RESPONSES, Mapping, filters, lambda_at
from squorum_tests.sqs.queue import Queue, create_queue


def assert_left_alone(source, function):
    """Sends a message, checks that nothing receives it, and leaves it in the queue."""
    calls = len(function.events)
    source.send("waiting")
    time.sleep(0.3)
    assert (source.counters(), len(function.events)) == ((1, 0, 0), calls)


def new_queue(node, name="jobs") -> Queue:
    return create_queue(client.sqs(node.endpoint, attempts=3), name)


@pytest.mark.lambda_fact("2.3")
def test_pausing_and_resuming(connect, queue, function):
    mapping = connect(source := queue(), function, Enabled=False)
    for _ in range(2):
        assert_left_alone(source, function)
        mapping.update(Enabled=True)
        wait_until_empty(source)
        mapping.update(Enabled=False)
    assert function.bodies == ["waiting"] * 2


@pytest.mark.lambda_fact("8.7")
@pytest.mark.parametrize("change", ["disable", "delete"])
def test_a_running_call_still_deletes_its_messages(connect, queue, function, change):
    mapping = connect(source := queue(VisibilityTimeout=900), function)
    function.hold()
    source.send("running")
    function.wait_until_running(1)
    if change == "delete":
        mapping.delete()
    else:
        mapping.update(Enabled=False)
    function.release()
    wait_until_empty(source)
    assert_left_alone(source, function)


@pytest.mark.lambda_fact("2.2")
def test_a_mapping_can_move_to_another_function(connect, queue, take):
    old, new = take(), take()
    mapping = connect(source := queue(), old)
    source.send("first")
    wait_until_empty(source)
    mapping.update(FunctionName=new.name)
    source.send("second")
    wait_until_empty(source)
    assert (old.bodies, new.bodies) == (["first"], ["second"])


def test_a_mapping_outlives_its_queue(sqs, connect, queue, function):
    mapping = connect(source := queue(), function)
    function.hold()
    source.send("old")
    function.wait_until_running(1)
    source.delete_queue()
    function.release()
    assert mapping.get()["State"] == "Enabled"
    sqs.create_queue(QueueName=source.name)
    source.send("new")
    wait_until_empty(source)
    assert function.bodies == ["old", "new"]
    source.delete_queue()
    assert mapping.update(Enabled=False)["State"] == "Disabling"
    assert mapping.delete()["State"] == "Deleting"


@pytest.mark.lambda_fact("3.4")
def test_mappings_survive_restarts_and_outlive_their_function(node_with):
    node = node_with(function := Function("resize"))
    node.start()
    api, source, paused = lambda_at(node.endpoint), new_queue(node), new_queue(node, "paused")
    settings = {**filters({"body": ["waiting"]}), **PARTIAL_RESPONSES, "Tags": {"team": "a"}}
    mappings = [
        Mapping(api, source.arn, "resize", **settings),
        Mapping(api, paused.arn, "resize", Enabled=False),
    ]
    before = [(mapping.get(), mapping.tags()) for mapping in mappings]
    node.kill()
    with_function, node.arguments = node.arguments, ()
    node.start()
    assert [(mapping.get(), mapping.tags()) for mapping in mappings] == before
    assert_left_alone(source, function)
    node.stop()
    node.arguments = with_function
    node.start()
    source.send("filtered")
    wait_until_empty(source)
    assert function.bodies == ["waiting"]
    assert_left_alone(paused, function)


def with_a_running_call(node_with):
    node = node_with(function := Function("resize"))
    node.start()
    source = new_queue(node)
    Mapping(lambda_at(node.endpoint), source.arn, "resize")
    function.hold()
    source.send()
    function.wait_until_running(1)
    return node, function, source


def test_a_stopping_node_waits_for_running_calls(node_with):
    node, function, source = with_a_running_call(node_with)
    node.process.send_signal(signal.SIGTERM)
    time.sleep(0.5)
    function.release()
    assert node.process.wait(30) == 0
    node.start()
    assert (source.counters(), len(function.events)) == ((0, 0, 0), 1)


@pytest.mark.long("waits for the grace period and for a visibility timeout")
def test_a_hanging_call_delays_a_stop_by_at_most_ten_seconds(node_with):
    node, function, source = with_a_running_call(node_with)
    assert node.stop(deadline_seconds=20) == 0
    function.release()
    node.start()
    wait_until_empty(source)
    assert len(function.events) == 2
