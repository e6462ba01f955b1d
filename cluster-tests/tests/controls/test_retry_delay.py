"""A failed message waits before its next delivery.

Most tests read the end of a long wait from a peek, and then end the wait by releasing the message.
"""

import pytest

from squorum_tests.programs.function import ERROR, SUCCESS, receive_count
from squorum_tests.sqs.bulk import wait_until_empty
from squorum_tests.sqs.controls import first_receive_ms, now_ms, set_controls
from squorum_tests.sqs.queue import code_of
from squorum_tests.sqs.selected import Browser
from squorum_tests.sqs.web_subscriber import in_turn
from squorum_tests.waiting import wait_for
from squorum_tests.workloads.dead_letters import policy

JITTER = 1.2


@pytest.fixture(params=["standard", "fifo"])
def make(request, queue, fifo):
    if request.param == "standard":
        return queue
    return lambda **attributes: fifo(ContentBasedDeduplication="true", **attributes)


def send(queue, body: str = "body") -> None:
    queue.send(body, group=body if queue.name.endswith(".fifo") else None)


def waiting(browser: Browser) -> dict:
    (message,) = browser.messages()
    assert message["State"] == "delayed"
    return message


def test_the_wait_grows_with_each_return_up_to_its_maximum(node, make):
    jobs = make()
    set_controls(jobs, retry_delay="min=100s max=20m factor=3")
    send(jobs)
    browser = Browser(node, jobs)
    for count, seconds in enumerate((100, 300, 900, 1200, 1200), 1):
        message = jobs.receive_one()
        assert message["Attributes"]["ApproximateReceiveCount"] == str(count)
        before = now_ms()
        jobs.change(message, 0)
        after, peeked = now_ms(), waiting(browser)
        assert before + seconds * 1000 <= peeked["VisibleAt"] <= after + seconds * 1000 * JITTER
        assert (jobs.receive(), jobs.counters()) == ([], (0, 0, 1))
        assert browser.act("release", [peeked]) == ["done"]


def test_the_wait_begins_when_the_visibility_timeout_ends(node, make):
    jobs = make()
    set_controls(jobs, retry_delay="min=100s")
    send(jobs)
    timed_out = first_receive_ms(jobs.receive_one(VisibilityTimeout=1)) + 1000
    assert jobs.receive(wait=2) == []
    assert jobs.counters() == (0, 0, 1)
    visible_at = waiting(Browser(node, jobs))["VisibleAt"]
    assert timed_out + 100_000 <= visible_at <= now_ms() + 100_000 * JITTER


@pytest.mark.core
def test_a_waiting_poll_gets_the_message_when_its_wait_ends(make):
    jobs = make(VisibilityTimeout=3600)
    set_controls(jobs, retry_delay="min=1s")
    send(jobs)
    message = jobs.receive_one()
    returned = now_ms()
    jobs.change(message, 0)
    assert jobs.receive_one(wait=20)["MessageId"] == message["MessageId"]
    assert now_ms() >= returned + 1000


def test_a_repeated_return_does_not_end_the_wait(node, make):
    jobs = make()
    set_controls(jobs, retry_delay="min=100s")
    send(jobs)
    message, browser = jobs.receive_one(), Browser(node, jobs)
    jobs.change(message, 0)
    first = waiting(browser)
    # As without a retry delay, a FIFO queue accepts a receipt handle only while it is in flight.
    expected = "InvalidParameterValue" if jobs.name.endswith(".fifo") else None
    assert code_of(lambda: jobs.change(message, 0)) == expected
    assert waiting(browser) == first


def test_messages_that_fail_together_return_at_different_times(node, queue):
    jobs = queue()
    set_controls(jobs, retry_delay="min=100s")
    jobs.send_batch([{"Id": str(number), "MessageBody": "m"} for number in range(10)])
    before = now_ms()
    for message in jobs.receive():
        jobs.change(message, 0)
    elapsed = now_ms() - before
    ends = [message["VisibleAt"] for message in Browser(node, jobs).messages(state="delayed")]
    assert len(ends) == 10
    assert max(ends) - min(ends) > elapsed


def test_a_waiting_message_holds_back_only_its_own_group(node, fifo):
    orders = fifo(ContentBasedDeduplication="true")
    set_controls(orders, retry_delay="min=100s")
    for body in ("a1", "a2"):
        orders.send(body, group="a")
    orders.change(orders.receive_one(), 0)
    orders.send("b1", group="b")
    assert (orders.bodies(), orders.bodies()) == (["b1"], [])
    browser = Browser(node, orders)
    assert browser.act("release", browser.messages(body="a1")) == ["done"]
    assert orders.bodies() == ["a1", "a2"]


def test_a_returned_batch_of_one_group_keeps_its_order(fifo):
    """Each message has its own jitter, so a later one can finish waiting first."""
    orders, bodies = fifo(ContentBasedDeduplication="true"), list("abcdefgh")
    set_controls(orders, retry_delay="min=1s")
    for body in bodies:
        orders.send(body, group="g")
    for message in reversed(orders.receive()):
        orders.change(message, 0)
    again = []
    while len(again) < len(bodies):
        messages = orders.receive(wait=20)
        assert messages
        for message in messages:
            again.append(message["Body"])
            orders.delete(message)
    assert again == bodies


def test_a_message_that_is_due_for_the_dead_letter_queue_does_not_wait(make):
    dead = make()
    jobs = make(RedrivePolicy=policy(dead.name, 1))
    set_controls(jobs, retry_delay="min=1h")
    send(jobs)
    jobs.change(jobs.receive_one(), 0)
    wait_for(lambda: jobs.receive() == [] and dead.counters() == (1, 0, 0))


def test_waiting_messages_do_not_count_as_in_flight(make):
    jobs = make()
    set_controls(jobs, retry_delay="min=1h", max_in_flight=1)
    for body in "abc":
        send(jobs, body)
    for _ in range(3):
        jobs.change(jobs.receive_one(), 0)
    assert jobs.counters() == (0, 0, 3)


def test_a_mapping_retries_after_the_delay_instead_of_the_visibility_timeout(
    queue, function, connect
):
    jobs = queue(VisibilityTimeout=3600)
    set_controls(jobs, retry_delay="min=1s")
    name, route = function(in_turn(ERROR, ERROR, SUCCESS))
    connect(jobs, name)
    jobs.send()
    first, second, third = route.wait_for(3)
    assert second.time - first.time >= 1
    assert third.time - second.time >= 2
    assert receive_count(third.json()["Records"][0]) == 3
    wait_until_empty(jobs)


def test_function_run_retries_after_the_delay_instead_of_the_visibility_timeout(node, queue, run):
    jobs = queue(VisibilityTimeout=3600)
    set_controls(jobs, retry_delay="min=100s")
    jobs.send("raise")
    runner, browser = run(jobs), Browser(node, jobs)
    runner.wait_until(lambda: jobs.counters() == (0, 0, 1))
    message = waiting(browser)
    assert first_receive_ms(message) + 100_000 <= message["VisibleAt"]
    assert message["VisibleAt"] <= now_ms() + 100_000 * JITTER
    assert browser.act("release", [message]) == ["done"]
    wait_until_empty(jobs)
    assert [receive_count(record) for record in runner.records] == [1, 2]
