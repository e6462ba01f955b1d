"""`squorum bench --queue` deletes only the messages that a benchmark has sent."""

import json

import pytest

from squorum_tests.faults.sqs_proxy import proxy
from squorum_tests.sqs import access_keys
from squorum_tests.sqs.redrive import redrive_policy

SMALL = ("--messages", "20", "--connections", "4", "--idle-timeout", "1s")
needs_proxy = pytest.mark.skipif(access_keys.is_secured, reason="the proxy cannot sign requests")


@pytest.mark.parametrize("mode", ["pipeline", "send", "drain"])
def test_a_queue_with_real_messages_is_refused_and_untouched(shell, queue, mode):
    orders = queue()
    orders.send("1" * 64)
    assert "was not used" in shell.error("bench", mode, "--queue", orders.name, *SMALL)
    assert orders.counters() == (1, 0, 0)
    assert orders.receive_one()["Attributes"]["ApproximateReceiveCount"] == "1"
    # A message that is in flight belongs to an application too.
    error = shell.error("bench", mode, "--queue", orders.name, *SMALL, "-o", "json")
    assert orders.name in json.loads(error)["error"]


@pytest.mark.core
def test_the_messages_of_an_earlier_run_can_be_drained(shell, queue):
    own = queue(RedrivePolicy=redrive_policy(queue()))
    assert shell.json("bench", "send", "--queue", own.name, *SMALL)["sent"] == 20
    assert shell.json("bench", "drain", "--queue", own.name, *SMALL[:4])["deleted"] == 20


@needs_proxy
@pytest.mark.parametrize("has_dead_letters", [False, True])
def test_a_queue_is_also_refused_without_an_admin_port(shell, node, queue, has_dead_letters):
    orders = queue(**({"RedrivePolicy": redrive_policy(queue())} if has_dead_letters else {}))
    orders.send("order")
    with proxy(node.endpoint, lambda _, parameters, forward: forward(parameters)) as endpoint:
        error = shell.error("bench", "--endpoint", endpoint, "--queue", orders.name, *SMALL)
    assert "was not used" in error
    assert orders.receive_one()["Body"] == "order"


@needs_proxy
def test_a_message_that_arrives_during_the_run_ends_it_and_is_kept(shell, node, queue):
    orders, unsent = queue(), ["order"]

    def interfere(action, parameters, forward):
        if action == "SendMessage" and unsent:
            orders.send(unsent.pop())
        return forward(parameters)

    flags = ("--producers", "1", "--consumers", "4", "--messages", "200")
    with proxy(node.endpoint, interfere) as endpoint:
        error = shell.error("bench", "--endpoint", endpoint, "--queue", orders.name, *flags)
    assert "that message was kept" in error
    peeked = shell.json("queue", "peek", orders.name, "--body", "order")["messages"]
    assert [it["Attributes"]["ApproximateReceiveCount"] for it in peeked] == ["1"]
