"""A failed run is retried, sent to a dead-letter queue or reported. It is never silent."""

import time

from squorum_tests.sqs.client import ACCOUNT, REGION
from squorum_tests.sqs.controls import get
from squorum_tests.sqs.schedule import at, attributes_of, fill, take_one, unblock, utc
from squorum_tests.sqs.topic import queue_arn
from squorum_tests.waiting import wait_for

RUNS = "squorum_schedule_runs"
MISSING = queue_arn("missing")


def warning_about(node, name: str) -> str:
    """Returns the first warning that names the schedule."""
    wait_for(lambda: any("WARN" in line for line in node.wait_for_log(name)))
    return next(line for line in node.wait_for_log(name) if "WARN" in line)


def test_a_missing_target_gives_a_dead_letter(node, group, queue, unique):
    dead, due = queue(), int(time.time()) - 60
    for target in (MISSING, f"arn:aws:sns:{REGION}:{ACCOUNT}:missing"):
        name = unique()
        settings = {"Input": "reminder", "DeadLetterConfig": {"Arn": dead.arn}}
        arn = group.create(name, target, at(due), ActionAfterCompletion="DELETE", **settings)
        letter = take_one(dead)
        found = attributes_of(letter)
        assert letter["Body"] == "reminder"
        assert (found["SCHEDULE_ARN"], found["SCHEDULED_TIME"]) == (arn, utc(due))
        assert found["ERROR_CODE"] == ("QueueDoesNotExist" if target == MISSING else "NotFound")
        assert "does not exist" in found["ERROR_MESSAGE"]
        assert "does not exist" in warning_about(node, name)
    assert group.names() == []
    wait_for(lambda: node.metric(RUNS, outcome="dead_lettered") >= 2)


def test_a_run_without_a_dead_letter_queue_is_counted_logged_and_reported(node, group, unique):
    before, names = node.metric(RUNS, outcome="dropped"), [unique(), unique()]
    group.create(names[0], MISSING)
    group.create(names[1], MISSING, DeadLetterConfig={"Arn": queue_arn("missing-too")})
    wait_for(lambda: node.metric(RUNS, outcome="dropped") == before + 2)
    for name in names:
        assert "does not exist" in warning_about(node, name)

    def finding() -> dict:
        return {it["code"]: it for it in node.status()["findings"]}.get("schedule-runs-lost", {})

    wait_for(lambda: f"{group.arn} lost 2 runs" in finding().get("why", ""))
    assert any(name in finding()["why"] for name in names)
    wait_for(lambda: group.arn in [it["resource"] for it in get(node, "/problems")["problems"]])
    shown = get(node, f"/schedules/{group.name}/{names[0]}")
    assert (shown["state"], shown["last_outcome"]) == ("completed", "dropped")
    assert shown["last_run"]["failure"]["code"] == "QueueDoesNotExist"


def test_a_run_for_a_full_queue_is_retried(node, group, queue):
    jobs, dead = queue(), queue()
    fill(jobs)
    settings = {"Input": "<aws.scheduler.attempt-number>", "DeadLetterConfig": {"Arn": dead.arn}}
    group.create("s", jobs.arn, **settings)
    wait_for(lambda: get(node, f"/schedules/{group.name}/s")["retry"] is not None)
    assert int(unblock(jobs)) >= 2
    assert node.metric("squorum_schedule_retries") >= 1
    assert dead.counters() == (0, 0, 0)


def test_a_run_for_a_full_queue_is_dead_lettered_without_retries(group, queue):
    jobs, dead = queue(), queue()
    fill(jobs)
    before = jobs.counters()
    settings = {"RetryPolicy": {"MaximumRetryAttempts": 0}, "DeadLetterConfig": {"Arn": dead.arn}}
    group.create("s", jobs.arn, Input="<aws.scheduler.attempt-number>", **settings)
    letter = take_one(dead)
    assert (letter["Body"], attributes_of(letter)["ERROR_CODE"]) == ("1", "QueueFull")
    assert jobs.counters() == before


def test_an_update_that_cancels_a_due_run_reports_it(node, group, queue, unique):
    jobs, name, before = queue(), unique(), node.metric(RUNS, outcome="skipped")
    fill(jobs)
    group.create(name, jobs.arn, "rate(1 hour)")
    wait_for(lambda: get(node, f"/schedules/{group.name}/{name}")["retry"] is not None)
    group.update(name, jobs.arn, "rate(1 hour)", State="DISABLED")
    assert get(node, f"/schedules/{group.name}/{name}")["counts"]["skipped"] == 1
    assert node.metric(RUNS, outcome="skipped") == before + 1
    wait_for(lambda: any(name in it for it in node.wait_for_log("canceled by an update")))
