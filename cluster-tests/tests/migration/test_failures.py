"""No failure during `squorum migrate` loses a message or changes the order of a FIFO group."""

import itertools
import json
import signal
import threading
from collections import Counter

import pytest

from squorum_tests.faults.sqs_proxy import proxy
from squorum_tests.programs.migration import (
    assert_in_order,
    fill,
    find,
    finish,
    migrate,
    start,
    take_all,
)
from squorum_tests.size import size
from squorum_tests.sqs import client
from squorum_tests.sqs.queue import create_queue
from squorum_tests.variants import long_variant
from squorum_tests.waiting import wait_for

UNAVAILABLE = (503, {"__type": "ServiceUnavailable"})


def interrupt(source: str, target: str, action: str, sent: signal.Signals):
    """Sends a signal to the command during its third request for an action at the source. The
    request is dropped if the signal is SIGKILL. Returns the standard output."""
    calls, reached, signalled = itertools.count(1), threading.Event(), threading.Event()

    def hook(name, parameters, forward):
        if name == action and next(calls) == 3:
            reached.set()
            assert signalled.wait(60)
            if sent == signal.SIGKILL:
                return UNAVAILABLE
        return forward(parameters)

    with proxy(source, hook) as url:
        timeout = "2" if sent == signal.SIGKILL else "60"
        process = start(url, target, "--visibility-timeout", timeout, "-o", "json")
        try:
            assert reached.wait(60)
        finally:
            process.send_signal(sent)
            signalled.set()
        return finish(process, -sent if sent == signal.SIGKILL else 1)[0]


@pytest.mark.parametrize(
    ("source", "redelivers_in_order"),
    [
        ("squorum", True),
        long_variant("moto", False),
    ],
    indirect=["source"],
)
def test_a_kill_loses_nothing(source, redelivers_in_order, target, old, new):
    """If the visibility timeouts of several messages of a group expire together, moto skips all but
    the last one in its next response. The order that it returns is therefore already wrong."""
    count = size(200, 600)
    fill(create_queue(old, "jobs"), count)
    fill(create_queue(old, "orders.fifo"), count, groups=5)
    for action in ("DeleteMessageBatch", "ReceiveMessage") * size(1, 3):
        interrupt(source, target, action, signal.SIGKILL)
    assert migrate(source, target)["moved"] > 0
    copies = Counter(int(message["Body"]) for message in take_all(find(new, "jobs")))
    assert sorted(copies) == list(range(count))
    orders = find(new, "orders.fifo")
    if redelivers_in_order:
        assert_in_order(orders, count, groups=5)
    else:
        assert sorted(int(message["Body"]) for message in take_all(orders)) == list(range(count))


def test_a_kill_between_send_and_delete_does_not_duplicate_fifo_messages(source, target, old, new):
    fill(create_queue(old, "orders.fifo"), 40, groups=1)
    interrupt(source, target, "DeleteMessageBatch", signal.SIGKILL)
    assert find(new, "orders.fifo").counters()[0] == 30
    assert migrate(source, target)["moved"] == 20
    assert_in_order(find(new, "orders.fifo"), 40, groups=1)


def test_a_signal_stops_cleanly_with_an_exact_account(source, target, old, new):
    jobs = create_queue(old, "jobs")
    fill(jobs, 100)
    report = json.loads(interrupt(source, target, "ReceiveMessage", signal.SIGINT))
    (queue,) = report["queues"]
    assert (report["complete"], queue["state"]) == (False, "stopped")
    assert find(new, "jobs").counters() == (queue["moved"], 0, 0)
    assert jobs.counters() == (100 - queue["moved"], 0, 0)
    jobs.send(DelaySeconds=900)
    report = migrate(source, target, "--timeout", "1", exit_code=1)
    assert report["queues"]["jobs"]["remaining"]["delayed"] == 1


def test_failed_entries_and_lost_responses_keep_the_order(source, target, old, new):
    fill(create_queue(old, "orders.fifo"), 60, groups=3)
    calls = itertools.count()

    def unreliable(action, parameters, forward):
        turn = next(calls) % 8 if action == "SendMessageBatch" else None
        if turn == 0:
            first, *rest = parameters["Entries"]
            output = forward({**parameters, "Entries": rest})[1] if rest else {}
            return 200, {**output, "Failed": [{"Id": first["Id"], "Code": "InternalError"}]}
        response = forward(parameters)
        return UNAVAILABLE if turn == 4 else response

    with proxy(target, unreliable) as url:
        assert migrate(source, url)["moved"] == 60
    assert_in_order(find(new, "orders.fifo"), 60, groups=3)


def test_a_slow_send_does_not_delay_the_deletes_of_other_batches(source, target, old, new):
    jobs, sends = create_queue(old, "jobs"), itertools.count(1)
    fill(jobs, 30)

    def slow(action, parameters, forward):
        if action == "SendMessageBatch" and next(sends) == 3:
            wait_for(lambda: sum(jobs.counters()) == 10)
        return forward(parameters)

    with proxy(target, slow) as url:
        assert migrate(source, url)["moved"] == 30
    assert (next(sends), find(new, "jobs").counters()) == (4, (30, 0, 0))


def test_an_occasional_crash_of_the_source_is_retried(source, target, old, new):
    """moto occasionally responds to a valid receive with the status 500 and no error code."""
    fill(create_queue(old, "jobs"), 30)
    receives = itertools.count()

    def crashing(action, parameters, forward):
        if action == "ReceiveMessage" and next(receives) < 2:
            return 500, {}
        return forward(parameters)

    with proxy(source, crashing) as url:
        assert migrate(url, target)["moved"] == 30
    assert len(take_all(find(new, "jobs"))) == 30


def test_a_rejected_message_stays_and_holds_back_only_its_group(source, target, old, new):
    orders = create_queue(old, "orders.fifo")
    create_queue(new, "orders.fifo", MaximumMessageSize="1024")
    orders.send("a1", "a", "1")
    large = orders.send("x" * 2000, "a", "2")["MessageId"]
    orders.send("a3", "a", "3")
    orders.send("b1", "b", "4")
    queue = migrate(source, target, "--messages-only", exit_code=1)["queues"]["orders.fifo"]
    assert (queue["state"], list(queue["rejected"])) == ("blocked", [large])
    assert sum(orders.counters()) == 2
    assert sorted(message["Body"] for message in take_all(find(new, "orders.fifo"))) == ["a1", "b1"]


def test_nothing_is_deleted_without_an_acknowledgement(source, target, old):
    queues = {name: create_queue(old, name) for name in ("denied", "corrupted", "working")}
    for queue in queues.values():
        fill(queue, 5)

    def broken(action, parameters, forward):
        name = parameters["QueueUrl"].rsplit("/")[-1] if action == "SendMessageBatch" else None
        if name == "denied":
            return 403, {"__type": "AccessDenied", "message": "no\x1b[2J"}
        if name == "corrupted":
            parameters["Entries"][0]["MessageBody"] = "changed"
        return forward(parameters)

    with proxy(target, broken) as url:
        output, errors = finish(start(source, url), 1)
    assert "Incomplete: moved 5 messages, and the source still has 10 messages" in output
    assert "AccessDenied" in output
    assert "checksum" in output
    assert "\x1b" not in output + errors
    assert [sum(queue.counters()) for queue in queues.values()] == [5, 5, 0]


@pytest.mark.long("moves a large backlog while both endpoints are killed")
def test_both_endpoints_can_be_killed(make_node):
    nodes, count = [make_node(), make_node()], 20_000
    for node in nodes:
        node.start()
    old, new = (client.sqs(node.endpoint) for node in nodes)
    jobs, orders = create_queue(old, "jobs"), create_queue(old, "orders.fifo")
    fill(jobs, count)
    fill(orders, count, groups=50)
    process = start(*(node.endpoint for node in nodes), "--visibility-timeout", "5")
    for node in nodes:
        left = sum(orders.counters())
        wait_for(lambda left=left: sum(orders.counters()) < left - 100)
        assert process.poll() is None
        node.kill()
        node.start()
    finish(process)
    assert {int(message["Body"]) for message in take_all(find(new, "jobs"))} == set(range(count))
    assert_in_order(find(new, "orders.fifo"), count, groups=50)
