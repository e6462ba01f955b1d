"""The diagnosis of queues that have controls, and the history of topics and functions."""

import time

import pytest

from squorum_tests.programs.function import ERROR, SUCCESS
from squorum_tests.programs.web_endpoint import Response
from squorum_tests.sqs import client
from squorum_tests.sqs.bulk import send_all, wait_until_empty
from squorum_tests.sqs.controls import FULL, diagnosed, get, problems_of, set_controls
from squorum_tests.sqs.mapping import filters
from squorum_tests.sqs.queue import code_of
from squorum_tests.sqs.topic import sns_at
from squorum_tests.sqs.web_subscriber import WebSubscriber, immediate_retries, in_turn, redrive_to
from squorum_tests.waiting import wait_for
from squorum_tests.workloads.dead_letters import policy
from squorum_tests.workloads.pollers import Pollers

OUTCOMES = ("published", "delivered", "filtered", "failed", "dead_letters", "dropped")


def exported(nodes, metric: str, *labels: str) -> bool:
    lines = [line for node in nodes for line in node.admin_get("/metrics", 30)[1].splitlines()]
    series = [line for line in lines if line.startswith(f"{metric}{{") and not line.endswith(" 0")]
    return any(all(label in line for label in labels) for line in series)


def test_a_paused_queue_is_reported_until_it_is_resumed(shared_nodes, queue):
    jobs = queue()
    label = f'queue="{jobs.name}"'
    jobs.send()
    set_controls(jobs, paused="true")
    for node in shared_nodes:
        found = diagnosed(node, jobs, "paused")
        assert (found["title"], found["severity"]) == ("paused", "warning")
        assert found["command"].startswith("squorum queue resume ")
        listed = get(node, "/problems")["problems"]
        assert [it["kind"] for it in listed if it["resource"] == jobs.arn] == ["paused"]
    wait_for(lambda: exported(shared_nodes, "squorum_queue_paused", label))
    start_time = "squorum_queue_problem_start_time_seconds"
    wait_for(lambda: exported(shared_nodes, start_time, label, 'problem="paused"'))
    set_controls(jobs, paused="false")
    wait_for(lambda: not any(problems_of(node, jobs) for node in shared_nodes))
    wait_for(lambda: not exported(shared_nodes, "squorum_queue_paused", label))


def test_a_full_queue_is_reported_until_it_has_room(node, queue):
    jobs = queue()
    set_controls(jobs, max_messages=2)
    assert [code_of(jobs.send) for _ in range(3)] == [None, None, FULL]
    assert "2" in diagnosed(node, jobs, "queue-full")["cause"]
    jobs.purge()
    wait_for(lambda: not problems_of(node, jobs))


def test_a_retry_delay_that_outlasts_retention_is_reported(node, queue):
    dead = queue()
    jobs = queue(MessageRetentionPeriod=3600, RedrivePolicy=policy(dead.name, 10))
    set_controls(jobs, retry_delay="min=2h")
    jobs.send()
    jobs.change(jobs.receive_one(), 0)
    assert "waits for 18 hours" in diagnosed(node, jobs, "expiry-risk")["cause"]
    set_controls(jobs, retry_delay="min=1s max=10s")
    jobs.purge()
    wait_for(lambda: not problems_of(node, jobs))


@pytest.mark.long("waits for a minute")
def test_controls_are_named_instead_of_the_consumers(shared_nodes, node, queue):
    paused, slow, narrow, unlimited = queues = [queue(VisibilityTimeout=3600) for _ in range(4)]
    set_controls(paused, paused="true")
    set_controls(slow, max_rate="1/s")
    set_controls(narrow, max_in_flight=1)
    for each in queues:
        send_all(node.endpoint, each, map(str, range(500)))

    def work_slowly() -> bool:
        message = narrow.receive_one()
        time.sleep(1)
        is_done = "no-consumer" in problems_of(node, unlimited)
        if not is_done:
            narrow.delete(message)
        return is_done

    with Pollers(shared_nodes, slow, 3):
        wait_for(work_slowly)
        for each, kind in ((paused, "paused"), (slow, "limited"), (narrow, "limited")):
            diagnosed(node, each, kind)
            assert list(problems_of(node, each)) == [kind]
        assert "1/s" in diagnosed(node, slow, "limited")["cause"]


@pytest.mark.long("waits for most of a retention period")
def test_a_pause_is_reported_before_it_lets_messages_expire(node, queue):
    jobs = queue(MessageRetentionPeriod=90)
    set_controls(jobs, paused="true")
    jobs.send()
    assert "pause" in diagnosed(node, jobs, "expiry-risk")["cause"]
    assert jobs.counters() == (1, 0, 0)


def test_topics_and_functions_have_a_history(
    shared_nodes, node, topic, route, queue, function, connect
):
    # A node counts a member's messages from the first report that it gets from that member.
    wait_for(lambda: all(not get(it, "/queues")["unreachable_nodes"] for it in shared_nodes))
    topic.subscribe(queue())
    topic.subscribe(queue(), FilterPolicy={"a": [1]})
    WebSubscriber(topic, route()).confirm()
    policies = {"DeliveryPolicy": immediate_retries(2), "RedrivePolicy": redrive_to(queue())}
    WebSubscriber(topic, route(), **policies).confirm().answer(Response(500))
    WebSubscriber(topic, route()).confirm().answer(Response(410))
    for each in shared_nodes:
        sns_at(each.endpoint).publish(TopicArn=topic.arn, Message="m")

    jobs = queue()
    set_controls(jobs, retry_delay="min=1s")
    name, _route = function(in_turn(ERROR, SUCCESS))
    connect(jobs, name, BatchSize=1, **filters({"body": ["wanted"]}))
    for body in ("wanted", "wanted", "wanted", "unwanted", "unwanted"):
        jobs.send(body)
    wait_until_empty(jobs)

    of_topic = f"/topics/{client.ACCOUNT}/{topic.name}"
    expected = {of_topic: (3, 6, 3, 12, 3, 3), f"/functions/{name}": (0, 3, 2, 1, 0, 0)}

    def totals(each, path: str) -> tuple[int, ...]:
        history = get(each, f"{path}/history")
        assert len({len(history[outcome]) for outcome in OUTCOMES}) == 1
        return tuple(sum(history[outcome]) for outcome in OUTCOMES)

    for path in expected:
        for each in shared_nodes:
            wait_for(lambda each=each, path=path: totals(each, path) == expected[path])
    (details,) = (it for it in get(node, "/functions")["functions"] if it["name"] == name)
    (listed,) = (it for it in get(node, "/topics")["topics"] if it["arn"] == topic.arn)
    recent = [it["last_minute"] for it in (get(node, of_topic), listed, details)]
    wanted = [expected[of_topic], *expected.values()]
    assert [tuple(it[outcome] for outcome in OUTCOMES) for it in recent] == wanted


def test_the_history_of_a_missing_topic_is_not_found(node):
    assert node.admin_get(f"/topics/{client.ACCOUNT}/absent/history", 30)[0] == 404
