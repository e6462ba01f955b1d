"""Limits and the state of failing subscriptions while nodes are killed."""

import math
import os
import time

import pytest

from squorum_tests.nodes.leaders import wait_for_leader
from squorum_tests.programs.web_endpoint import Response
from squorum_tests.sqs import client
from squorum_tests.sqs.bulk import send_all
from squorum_tests.sqs.controls import (
    FULL,
    burst_used,
    first_receive_ms,
    get,
    now_ms,
    set_controls,
    through,
)
from squorum_tests.sqs.queue import Queue, code_of
from squorum_tests.sqs.selected import Browser
from squorum_tests.sqs.web_subscriber import WebSubscriber, retries
from squorum_tests.waiting import wait_for
from squorum_tests.workloads.pollers import Pollers

CONSUMERS = 20
KILLS = 3
CALM_SECONDS = 15
BACKLOG_SECONDS = 180
SHARE_MIN = 0.9


@pytest.fixture
def cluster(shared_cluster, node):  # noqa: ARG001 (the fixture checks the logs afterwards)
    """The shared cluster, whose nodes are all running again after the test."""
    wait_for(shared_cluster.is_balanced)
    yield shared_cluster
    for index, each in enumerate(shared_cluster.nodes):
        if not each.is_running():
            shared_cluster.start_node(index)
    shared_cluster.wait_until_well()


def kill_leader(cluster, queue: Queue) -> int:
    """Kills the leader of the first partition, and returns its index once it has a successor."""
    dying = wait_for_leader(cluster, queue.name)
    dead_id, survivor = cluster.nodes[dying].status()["this_node"], cluster.others(dying)[0]
    cluster.kill(dying)
    wait_for(lambda: cluster.partitions(queue.name, survivor)[0]["leader"] not in (None, dead_id))
    return dying


@pytest.mark.long("measures rates for two minutes")
@pytest.mark.timeout(900)
@pytest.mark.parametrize("rate", [1, 14, 500])
def test_consumers_reach_the_rate_and_never_exceed_it(cluster, queue, rate):
    jobs, calm = queue(), []
    set_controls(jobs, max_rate=f"{rate}/s")
    send_all(cluster.endpoints[0], jobs, map(str, range(rate * BACKLOG_SECONDS)), size_bytes=16)

    def measure() -> None:
        began = now_ms()
        time.sleep(CALM_SECONDS)
        calm.append(range(began, now_ms()))

    with Pollers(cluster.nodes, jobs, CONSUMERS, wait=5, tolerates_failures=True) as pollers:
        wait_for(lambda: pollers.received)
        measure()
        for _ in range(KILLS):
            dead = kill_leader(cluster, jobs)
            measure()
            cluster.start_node(dead)
            cluster.wait_until_well()
            measure()
    assert jobs.counters()[0] > 0, "the backlog ran out"

    # A receive whose response was lost in a kill counts too.
    unanswered = Browser(cluster.nodes[0], jobs).messages(state="in-flight")
    delivered = {it["MessageId"]: first_receive_ms(it) for it in pollers.received + unanswered}
    assert len({it["MessageId"] for it in pollers.received}) == len(pollers.received)
    used, burst = burst_used(delivered.values(), rate), math.ceil(rate / 5)
    times = pollers.times_ms
    shares = [sum(it in period for it in times) * 1000 / len(period) / rate for period in calm]
    overall = len(times) * 1000 / (max(times) - min(times)) / rate
    print(
        f"{rate}/s: {len(delivered)} deliveries used {float(used):.3f} of a burst of {burst}; "
        f"{', '.join(f'{it:.1%}' for it in shares)} of the rate between failovers, "
        f"{overall:.1%} overall; load {os.getloadavg()[0]:.1f}"
    )
    assert used <= burst
    assert min(shares) >= SHARE_MIN


def test_a_new_leader_continues_with_the_same_controls(cluster, queue):
    jobs = queue(VisibilityTimeout=3600)
    set_controls(jobs, max_rate="1/h burst=3", max_messages=5, retry_delay="min=1h")
    for _ in range(5):
        jobs.send()
    jobs.change(jobs.receive_one(), 0)
    jobs.receive_one()
    survivor = cluster.nodes[cluster.others(kill_leader(cluster, jobs))[0]]
    jobs = through(survivor, jobs)
    jobs.receive_one(wait=20)
    assert (jobs.receive(), code_of(jobs.send), jobs.counters()) == ([], FULL, (2, 2, 1))


@pytest.mark.long("a runner saves its state at most once a minute")
def test_a_failing_webhook_stays_failing_when_its_runner_is_killed(cluster, topic, route):
    """The next attempt is far away, so the new runner cannot learn of the failure by itself."""
    # A runner needs two seconds to save a new failure, so the job must not move before the kill.
    leads = None
    while leads != (leads := [it["leader_count"] for it in cluster.nodes[0].status()["nodes"]]):
        time.sleep(CALM_SECONDS)
    policy = retries(10, delay=300, numNoDelayRetries=3)
    hook = WebSubscriber(topic, route(), DeliveryPolicy=policy).confirm()
    hook.answer(Response(503))
    topic.publish()
    hook.wait_for(4)

    def subscription(node) -> dict:
        (found,) = get(node, f"/topics/{client.ACCOUNT}/{topic.name}")["subscriptions"]
        return found

    wait_for(lambda: subscription(cluster.nodes[0])["problem"] == "failing")
    time.sleep(65)
    before = subscription(cluster.nodes[0])["delivery"]
    assert before["state"] == "failing"
    dying = cluster.index_of(before["runner"])
    cluster.kill(dying)
    survivor = cluster.nodes[cluster.others(dying)[0]]

    def taken_over() -> dict | None:
        found = subscription(survivor)
        assert found["delivery"]["state"] != "running"
        return found if found["delivery"]["runner"] not in (None, before["runner"]) else None

    after = wait_for(taken_over)
    cluster.start_node(dying)
    assert (after["problem"], after["delivery"]["state"]) == ("failing", "failing")
    for field in ("failing_since_ms", "last_error"):
        assert after["delivery"][field] == before[field]
    assert len(hook.requests()) == 4

    hook.answer(Response(200))
    cluster.wait_until_well()
    topic.publish()
    wait_for(lambda: subscription(survivor)["delivery"]["state"] == "running")
