"""Peeks and actions on selected messages while a cluster is being upgraded from a release."""

import pytest

from squorum_tests.nodes.leaders import settled, wait_for_leaders
from squorum_tests.nodes.released import MESSAGE_ACTIONS_LEVEL, newest_below
from squorum_tests.sqs import client
from squorum_tests.sqs.selected import Browser
from squorum_tests.workloads.dead_letters import make

RELEASE = newest_below(MESSAGE_ACTIONS_LEVEL)
QUEUES_TRIED_MAX = 20


def upgrade(cluster, index: int) -> None:
    node = cluster.nodes[index]
    assert node.stop() == 0
    node.program = None
    node.start()
    cluster.wait_until_well()


def queue_led_by_the_release(cluster, suffix: str):
    sqs = client.sqs(cluster.endpoints[0])
    for number in range(QUEUES_TRIED_MAX):
        queue = make(sqs, f"jobs{number}{suffix}", VisibilityTimeout="600")
        if wait_for_leaders(cluster, queue.name)[0] != 0:
            return queue
    raise AssertionError("the upgraded node leads every queue")


@pytest.mark.timeout(1800)
def test_peeks_work_during_an_upgrade_and_actions_after_it(make_cluster):
    cluster = make_cluster(program=RELEASE.binary())
    cluster.start()
    upgrade(cluster, 0)
    jobs, orders = (queue_led_by_the_release(cluster, suffix) for suffix in ("", ".fifo"))
    states = {jobs.send()["MessageId"]: "in-flight"}
    jobs.receive_one()
    for _ in range(3):
        states[jobs.send(DelaySeconds=600)["MessageId"]] = "delayed"
        states[jobs.send()["MessageId"]] = "visible"
    orders.send(group="a", id="1")
    browser, groups = Browser(cluster.nodes[0], jobs), Browser(cluster.nodes[0], orders)

    for limit in (1, 2, 100):
        listed = browser.messages(limit=limit)
        assert sorted((it["MessageId"], it["State"]) for it in listed) == sorted(states.items())
    for message in listed:
        assert browser.messages(id=message["MessageId"]) == [message]
    settled(lambda: len(groups.groups()) == 1 or None, "the group is not listed")
    for action in ("delete", "release", "redrive"):
        status, text = browser.post(action, listed)
        assert status == 409
        assert f"feature level {MESSAGE_ACTIONS_LEVEL}" in text
    assert jobs.counters() == (3, 1, 3)

    for index in (1, 2):
        upgrade(cluster, index)
    assert browser.post("delete", listed)[0] == 409
    assert cluster.command(0, "upgrade", "finish").returncode == 0

    def is_deleted() -> bool | None:
        browser.post("delete", listed, include_in_flight=True)
        return jobs.counters() == (0, 0, 0) or None

    settled(is_deleted, "the messages were not deleted after the upgrade")
