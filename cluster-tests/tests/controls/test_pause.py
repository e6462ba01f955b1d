"""A paused queue delivers nothing to any kind of consumer, and everything else continues."""

import datetime
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from botocore.exceptions import ClientError

from squorum_tests.size import LONG, size
from squorum_tests.sqs.bulk import wait_until_empty
from squorum_tests.sqs.controls import (
    controls_of,
    first_receive_ms,
    now_ms,
    remove_controls,
    set_controls,
    through,
)
from squorum_tests.sqs.redrive import move_back, send_dead_letters
from squorum_tests.sqs.selected import Browser, dead_letter_all
from squorum_tests.waiting import wait_for
from squorum_tests.workloads.pollers import Pollers

RESUME_MS_MAX = 1000
# Background work also writes entries, but not during every one of these attempts.
ATTEMPTS = 5


def total(nodes, name: str) -> float:
    return sum(node.metric(name) for node in nodes)


@pytest.mark.core
def test_waiting_consumers_get_nothing_until_the_queue_is_resumed(
    shared_nodes, queue, function, connect, run
):
    queues = {"polls": queue(), "mapping": queue(), "function run": queue()}
    name, route = function()
    connect(queues["mapping"], name)
    runner = run(queues["function run"])
    for kind in ("mapping", "function run"):
        queues[kind].send("warm-up")
        wait_until_empty(queues[kind])
    clients = [through(node, queues["polls"]) for node in shared_nodes]
    delays_ms = {kind: [] for kind in queues}

    for number in range(size(1, 10)):
        body = f"round {number}"
        with ThreadPoolExecutor(len(clients)) as pool:
            polls = [pool.submit(each.receive_one, wait=20) for each in clients]
            wait_for(lambda: total(shared_nodes, "squorum_polls_waiting") > len(clients))
            for each in queues.values():
                set_controls(each, paused="true")
                for node in shared_nodes:
                    through(node, each).send(body)
            time.sleep(1)
            assert not any(poll.done() for poll in polls)
            assert [each.counters() for each in queues.values()] == [(3, 0, 0)] * 3
            began = {}
            for kind, each in queues.items():
                began[kind] = now_ms()
                set_controls(each, paused="false")
            delivered = {"polls": [poll.result() for poll in polls]}
        for message in delivered["polls"]:
            queues["polls"].delete(message)
        wait_until_empty(*queues.values())
        called = [record for request in route.requests for record in request.json()["Records"]]
        delivered["mapping"] = [it for it in called if it["body"] == body]
        delivered["function run"] = [it for it in runner.records if it["body"] == body]
        for kind, messages in delivered.items():
            times = [first_receive_ms(message) for message in messages]
            assert len(times) == 3, kind
            assert min(times) >= began[kind], kind
            delays_ms[kind].append(max(times) - began[kind])

    print(f"milliseconds from the start of the resuming call to the last delivery: {delays_ms}")
    assert not LONG or max(map(max, delays_ms.values())) < RESUME_MS_MAX


def test_no_receive_commits_after_the_call_has_returned(shared_nodes, queue):
    jobs, pauses = queue(), []
    clients = [through(node, jobs) for node in shared_nodes]
    entries = [{"Id": str(number), "MessageBody": "m"} for number in range(10)]
    rounds = size(6, 60)
    with Pollers(shared_nodes, jobs, 6) as pollers:
        for number in range(rounds):
            operator = clients[number % 3]
            with ThreadPoolExecutor(len(clients)) as pool:
                sends = [pool.submit(each.send_batch, entries) for each in clients * 3]
                set_controls(operator, paused="true")
                paused = now_ms()
                sends += [pool.submit(each.send_batch, entries) for each in clients]
                assert not any(send.result().get("Failed") for send in sends)
            assert operator.counters()[0] >= 30
            pauses.append(range(paused + 1, now_ms()))
            remove_controls(operator, "paused")
            wait_until_empty(jobs)
    assert len(pollers.received) == rounds * 120
    assert [it for it in pollers.times_ms if any(it in pause for pause in pauses)] == []


def test_a_pause_ends_at_its_end_time(node, queue):
    jobs = queue()
    end = datetime.datetime.now(datetime.timezone(datetime.timedelta(hours=2)))
    end = end.replace(microsecond=0) + datetime.timedelta(seconds=3)
    set_controls(jobs, paused=end.isoformat())
    jobs.send()
    delay_ms = first_receive_ms(jobs.receive_one(wait=20)) - end.timestamp() * 1000
    assert 0 <= delay_ms < (RESUME_MS_MAX if LONG else 15_000)
    assert controls_of(node, jobs) == {}


def test_a_mistyped_end_time_does_not_resume_the_queue(node, queue):
    jobs = queue()
    set_controls(jobs, paused="true")
    with pytest.raises(ClientError, match="The end of the pause is in the past"):
        set_controls(jobs, paused="2017-01-03T18:00:00Z")
    assert controls_of(node, jobs) == {"paused": "true"}


def test_messages_in_flight_can_still_be_finished(fifo):
    orders = fifo()
    for group in "abc":
        orders.send(group, group=group, id=group)
    done, returned, extended = (orders.receive_one() for _ in range(3))
    set_controls(orders, paused="true")
    orders.delete(done)
    orders.change(returned, 0)
    orders.change(extended, 600)
    assert (orders.receive(), orders.counters()) == ([], (1, 1, 0))
    set_controls(orders, paused="off")
    assert orders.bodies() == [returned["Body"]]


@pytest.mark.parametrize(
    "controls",
    [{"paused": "true"}, {"max_in_flight": 1}, {"max_rate": "1/h"}],
    ids=lambda controls: next(iter(controls)),
)
def test_polls_that_can_get_nothing_write_no_log_entries(shared_nodes, queue, controls):
    jobs = queue(VisibilityTimeout=3600)
    set_controls(jobs, **controls)
    for _ in range(5):
        jobs.send()
    if "paused" not in controls:
        jobs.receive_one()
    clients = [through(node, jobs) for node in shared_nodes]

    def poll(each) -> list[dict]:
        return [message for wait in (0, 0, 0, 1) for message in each.receive(wait=wait)]

    written = []
    while 0 not in written:
        assert len(written) < ATTEMPTS, f"the polls wrote {written} entries"
        before = total(shared_nodes, "squorum_entries_proposed")
        with ThreadPoolExecutor(len(clients)) as pool:
            assert list(pool.map(poll, clients)) == [[], [], []]
        written.append(total(shared_nodes, "squorum_entries_proposed") - before)


@pytest.mark.parametrize("kind", ["standard", "fifo"])
def test_controls_do_not_stop_a_redrive(node, queue, fifo, kind):
    make = fifo if kind == "fifo" else queue
    source, dead = make(), make()
    send_dead_letters(source, dead)
    for body in "abcd":
        source.send(body, **({"group": body, "id": body} if kind == "fifo" else {}))
    dead_letter_all(source, dead, 4)
    for each in (source, dead):
        set_controls(each, paused="true", max_rate="1/h", max_in_flight=1)
    browser = Browser(node, dead)
    assert browser.act("redrive", browser.messages(body="a")) == ["done"]
    move_back(dead)
    wait_for(lambda: source.counters() == (4, 0, 0))
    assert (source.receive(), dead.counters()) == ([], (0, 0, 0))


@pytest.mark.long("waits for the shortest retention period")
def test_messages_expire_during_a_pause(queue):
    jobs = queue(MessageRetentionPeriod=60)
    set_controls(jobs, paused="true")
    jobs.send()
    assert jobs.counters() == (1, 0, 0)
    wait_until_empty(jobs)
