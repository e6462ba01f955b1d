"""Schedules are stored like messages: encrypted and backed up. However, they are not a backlog."""

import secrets
import time

from squorum_tests.faults.wall_clock import WallClock
from squorum_tests.nodes import keys
from squorum_tests.nodes.exposure import DiskCopy
from squorum_tests.sqs.controls import get
from squorum_tests.sqs.queue import queue_on
from squorum_tests.sqs.schedule import (
    FUTURE,
    Group,
    assert_no_run,
    at,
    scheduler_at,
    take,
    take_one,
)
from squorum_tests.waiting import wait_for


def master_key(node) -> None:
    keys.use_master_keys(node, "one")


def test_schedules_are_not_counted_or_listed_as_messages(start_node):
    node = start_node()
    jobs, group = queue_on(node, "jobs"), Group(scheduler_at(node.endpoint), "reminders")
    group.create("pending", jobs.arn, FUTURE)
    group.create("disabled", jobs.arn, State="DISABLED")
    group.create("completed", jobs.arn)
    group.create("removed", jobs.arn, ActionAfterCompletion="DELETE")
    take(jobs, 2)
    # Once this message is counted, so is everything that was stored before it.
    jobs.send(DelaySeconds=900)
    wait_for(lambda: node.metric("squorum_queue_messages", queue="jobs", state="delayed") == 1)
    assert node.metric("squorum_messages") == node.metric("squorum_queue_messages") == 1
    assert node.metric("squorum_partitions_with_messages") == 1
    assert jobs.sqs.list_queues()["QueueUrls"] == [jobs.url]
    listed = get(node, "/queues")
    assert ([it["name"] for it in listed["queues"]], listed["queue_count"]) == (["jobs"], 1)
    assert [listed["totals"][it] for it in ("visible", "in_flight", "delayed")] == [0, 0, 1]
    assert get(node, "/problems")["problems"] == get(node, "/functions")["functions"] == []
    assert node.status()["health"] == "healthy"
    jobs.purge()
    wait_for(lambda: node.metric("squorum_messages") == 0)
    assert node.metric("squorum_oldest_message_age_seconds") == 0


def test_inputs_and_descriptions_are_encrypted(start_node):
    node = start_node(master_key)
    keys.wait_until_sealed(node, "one")
    jobs, group = queue_on(node, "jobs"), Group(scheduler_at(node.endpoint))
    name, body, description = (secrets.token_hex(24) for _ in range(3))
    group.create(name, jobs.arn, FUTURE, Input=body, Description=description)
    group.create("large", jobs.arn, Input=body * 5000, Description=description)
    assert take_one(jobs)["Body"] == body * 5000
    assert node.stop() == 0
    disk = DiskCopy(node)
    # Names are not encrypted, so the first check shows that the search works.
    assert [disk.has(it) for it in (name, body, description)] == [True, False, False]
    assert not any(it in node.log_path.read_text() for it in (body, description))
    node.start()
    found = Group(scheduler_at(node.endpoint)).get(name)
    assert (found["Target"]["Input"], found["Description"]) == (body, description)


def test_restored_schedules_run(start_node, repository, tmp_path):
    source = start_node(master_key)
    keys.wait_until_sealed(source, "one")
    jobs, tags = queue_on(source, "jobs"), [{"Key": "team", "Value": "billing"}]
    group = Group(scheduler_at(source.endpoint), "reminders", Tags=tags)
    soon = at(time.time() + 1200)
    group.create("completed", jobs.arn, Input="completed")
    take_one(jobs)
    group.create("due", jobs.arn, soon, Input="due")
    group.create("disabled", jobs.arn, soon, Input="disabled", State="DISABLED")
    group.create("pending", jobs.arn, FUTURE, Input="pending", Description="next century")
    before = {name: group.get(name) for name in group.names()}
    created = repository.create(source)["backup"]
    assert (created["queues"], created["messages"]) == (1, 0)

    # The runners would wait if the clock were ahead by more than an hour.
    (clock := WallClock(tmp_path / "clock")).set(1800)
    target = start_node(master_key, lambda it: it.environment.update(clock.environment))
    repository.restore(target)
    jobs, group.api = queue_on(target, "jobs"), scheduler_at(target.endpoint)
    assert take_one(jobs)["Body"] == "due"
    assert_no_run(group, jobs)
    assert {name: group.get(name) for name in group.names()} == before
    assert group.tags() == {"team": "billing"}
