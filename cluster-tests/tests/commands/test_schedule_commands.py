"""`squorum schedule`."""

import json

import pytest

from squorum_tests.nodes.cluster import started
from squorum_tests.nodes.node import Node
from squorum_tests.nodes.shell import Shell
from squorum_tests.sqs import access_keys, client
from squorum_tests.sqs.policies import allow, document
from squorum_tests.sqs.queue import queue_on
from squorum_tests.sqs.schedule import Group, fill, scheduler_at
from squorum_tests.sqs.topic import queue_arn
from squorum_tests.waiting import wait_for

FAR = ("--cron", "0 3 * * ? 2090")


@pytest.fixture(scope="module")
def shell(tmp_path_factory):
    """A user of a node without authentication."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(access_keys, "is_secured", False)
        node = Node(tmp_path_factory.mktemp("open"))
        with started(node):
            user = Shell(tmp_path_factory.mktemp("home"), node)
            for name in ("jobs", "a", "a.fifo", "dead"):
                user.run("queue", "create", name)
            user.run("topic", "create", "events")
            yield user


def wait_for_last_run(shell: Shell, name: str) -> dict:
    return wait_for(lambda: shell.json("schedule", "show", name), until=lambda it: it["last_run"])


def test_a_missing_target_is_refused(shell):
    for flags in ("--queue jbos", "--topic jbos", "--queue jobs --dead-letter-queue jbos"):
        refusal = shell.error("schedule", "create", "typo", *FAR, *flags.split())
        assert "does not exist" in refusal
        assert "jbos" in refusal
    assert "does not exist" in shell.error("schedule", "show", "typo")


def test_a_schedule_is_disabled_enabled_and_run(shell):
    shell.run("queue", "create", "manual.fifo")
    (shell.home / "input").write_text("<aws.scheduler.schedule-arn>", encoding="utf-8-sig")
    flags = "--rate 1h --start 2090-01-01T01:00:00+0100 --window 5m --description d --max-age 1h"
    flags += " --queue manual.fifo --message-group-id m --input file://input"
    arn = shell.json("schedule", "create", "manual", *flags.split())["ScheduleArn"]
    before = shell.json("schedule", "show", "manual")
    assert before["next_runs"][0]["local"] == "2090-01-01T00:00:00+00:00"

    assert shell.json("schedule", "disable", "manual") == {"arn": arn, "state": "disabled"}
    shell.run("schedule", "run", "manual")
    assert shell.json("schedule", "show", "manual")["state"] == "disabled"
    shell.run("schedule", "enable", "manual")
    shell.json("schedule", "run", "manual")
    peek = ("queue", "peek", "manual.fifo")
    wait_for(lambda: [it["Body"] for it in shell.json(*peek)["messages"]] == [arn] * 2)
    after = shell.json("schedule", "show", "manual")
    changed = {key for key in before if before[key] != after[key]}
    of_last_run = {"last_run", "last_run_at_ms", "last_run_ended_at_ms", "last_outcome"}
    assert changed == {"modified_at_ms", "counts", *of_last_run}

    shell.run("queue", "delete", "manual.fifo", "--yes")
    for command in ("run", "enable"):
        assert "does not exist" in shell.error("schedule", command, "manual")
        assert "the schedule does not exist" in shell.error("schedule", command, "other")
    assert shell.json("schedule", "show", "manual")["counts"] == after["counts"]


def test_disabling_asks_if_it_cancels_a_due_run(shell):
    shell.run("queue", "create", "full")
    fill(queue_on(shell.node, "full"))
    shell.run("schedule", "create", "blocked", "--rate", "1h", "--queue", "full")
    wait_for(lambda: shell.json("schedule", "show", "blocked")["retry"] is not None)
    assert "nothing was sent" in shell.error("schedule", "run", "blocked")
    assert "--yes" in shell.error("schedule", "disable", "blocked")
    shell.run("schedule", "disable", "blocked", "--yes")


def test_a_time_can_have_any_form_of_offset(shell):
    for number, text in enumerate(("T18:00:00+0100", " 18:00+01", "T17:00Z", "T17:00:00")):
        create = ("schedule", "create", f"at{number}", "--at", f"2090-01-31{text}")
        assert shell.json(*create, "--queue", "jobs")["NextRun"] == "2090-01-31T17:00:00+00:00"


@pytest.mark.core
def test_a_schedule_is_created_shown_listed_and_deleted(shell):
    create = ("schedule", "create", "nightly", *FAR, "--time-zone", "Europe/Berlin")
    create = (*create, "--queue", "jobs", "--input", "a\nRuns: forged", "--description", "\x1b")
    assert "Next run: 2090-01-01T03:00:00+01:00 (in " in shell.run(*create)
    assert "squorum schedule delete nightly" in shell.error(*create)

    shown = shell.run("schedule", "show", "nightly")
    assert "2090-01-05T03:00:00+01:00" in shown
    assert "0 enqueued, 0 failed, 0 skipped" in shown
    assert shown.count("\nRuns:") == 1
    assert "\x1b" not in shown
    _, row = shell.run("schedule", "list", "--prefix", "night").splitlines()
    assert row.split()[:2] == ["nightly", "enabled"]
    assert "queue jobs" in row
    assert "2090-01-01T03:00:00+01:00" in row

    arn = shell.json("schedule", "show", "default/nightly")["arn"]
    assert "add --yes" in shell.error("schedule", "delete", arn)
    assert shell.json("schedule", "delete", arn, "--yes") == {"ScheduleArn": arn}
    assert "does not exist" in shell.error("schedule", "show", "nightly")
    assert "does not exist" in shell.error("schedule", "delete", "nightly", "--yes")


def test_every_flag_reaches_the_schedule(shell):
    flags = "--rate 90m --start 2090-01-01T01:00:00+01:00 --end 2091-01-01T00:00:00Z --window 15m"
    flags += " --queue a.fifo --message-group-id m --dead-letter-queue dead --role r --input -"
    flags += " --max-retries 3 --max-age 1h --description d --delete-after-completion --group g"
    create = ("schedule", "create", "full", *flags.split())
    assert "create-schedule-group --name g" in shell.error(*create, stdin=b"body")
    client.of_service("scheduler", shell.node.endpoint, access_keys.ANY).create_schedule_group(
        Name="g"
    )
    assert shell.json(*create, stdin=b"body")["NextRun"] == "2090-01-01T00:00:00+00:00"
    assert {
        "expression": "rate(90 minutes)",
        "end_ms": 3818448000000,
        "window_minutes": 15,
        "message_group_id": "m",
        "dead_letter_queue": "arn:aws:sqs:us-east-1:000000000000:dead",
        "role": "arn:aws:iam::000000000000:role/r",
        "input": "body",
        "retries_max": 3,
        "age_max_seconds": 3600,
        "description": "d",
        "is_deleted_after_completion": True,
    }.items() <= shell.json("schedule", "show", "g/full").items()

    shell.run("schedule", "create", "g/other", "--in", "30d", "--topic", "events")
    assert len(shell.json("schedule", "list", "--group", "g")["schedules"]) == 2
    assert "More schedules follow" in shell.run("schedule", "list", "--group", "g", "--limit", "1")
    assert "There are no schedules" in shell.run("schedule", "list", "--region", "eu-west-1")


def test_show_reports_the_outcome_of_the_last_run(shell):
    shell.run("queue", "create", "due")
    past = ("--at", "2020-01-01T00:00:00Z")
    on_sqs_port = ("--endpoint-url", shell.node.endpoint)
    shell.run("schedule", "create", "sent", *past, "--queue", "due", "--input", "a", *on_sqs_port)
    Group(scheduler_at(shell.node.endpoint)).create("lost", queue_arn("missing"))
    assert shell.json("queue", "receive", "due", "--wait", "20")["Messages"][0]["Body"] == "a"
    assert wait_for_last_run(shell, "sent")["state"] == "completed"
    shell.run("schedule", "delete", "sent")
    failure = wait_for_last_run(shell, "lost")["last_run"]["failure"]
    shown = shell.run("schedule", "show", "lost")
    assert "dropped" in shown
    assert failure["code"] in shown
    assert "0 enqueued, 1 failed" in shown


def test_a_mistake_is_explained(shell):
    for code, advice, *flags in (
        (2, "--cron '0 9 ? * MON-FRI *'", "--cron", "0 9 * * 1-5", "--queue", "a"),
        (2, "whole number of minutes", "--rate", "30s", "--queue", "a"),
        (2, "--queue", *FAR),
        (2, "--cron", "--queue", "a"),
        (1, "2027-01-31T18:00:00", "--at", "tomorrow", "--queue", "a"),
        (1, "IANA", *FAR, "--time-zone", "Berlin", "--queue", "a"),
        (1, "add --message-group-id", *FAR, "--queue", "a.fifo"),
        (1, "never schedule", "--cron", "0 3 * * ? 2001", "--queue", "a"),
    ):
        assert advice in shell.error("schedule", "create", "wrong", *flags, code=code)
    assert "not a valid schedule name" in shell.error("schedule", "show", "a?b")


def test_a_role_that_may_send_is_required_with_authentication(serve, tmp_path):
    node = serve(closed=True)
    root = Shell(tmp_path, node, access_keys.ROOT.environment)
    jobs, _ = (root.json("queue", "create", it)["QueueArn"] for it in ("jobs", "dead"))
    create = ("schedule", "create", "a", *FAR, "--queue", "jobs")
    assert "add --role" in root.error(*create)
    assert "add --role" in root.error(*create, "--endpoint-url", node.endpoint)
    principal = {"Service": "scheduler.amazonaws.com"}
    trust = {"Statement": {"Effect": "Allow", "Principal": principal, "Action": "sts:AssumeRole"}}
    iam = client.of_service("iam", node.endpoint, access_keys.ROOT)
    role = iam.create_role(RoleName="r", AssumeRolePolicyDocument=json.dumps(trust))["Role"]
    assert "does not exist" in root.error(*create, "--role", "missing")
    assert "sqs:sendmessage" in root.error(*create, "--role", "r").lower()
    policy = document(allow("sqs:SendMessage", jobs))
    iam.put_role_policy(RoleName="r", PolicyName="p", PolicyDocument=policy)
    assert ":dead" in root.error(*create, "--role", "r", "--dead-letter-queue", "dead")
    root.run(*create, "--role", "r")
    root.run("schedule", "run", "a")
    iam.delete_role_policy(RoleName="r", PolicyName="p")
    root.run("schedule", "disable", "a")
    for command in ("run", "enable"):
        assert "not authorized" in root.error("schedule", command, "a")
    assert root.json("schedule", "show", "a")["role"] == role["Arn"]
    root.run("schedule", "delete", "a", "--yes")
