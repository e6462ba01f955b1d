"""Commands say what would be lost and ask, unless nothing would be lost."""

import json
import re
import signal
from datetime import UTC, datetime, timedelta

import pytest

from squorum_tests.nodes.shell import Shell
from squorum_tests.sqs.redrive import redrive_policy
from squorum_tests.waiting import wait_for

FOURTEEN_DAYS = "1209600"


def retention(shell, name: str) -> str:
    return shell.json("queue", "attributes", name)["Attributes"]["MessageRetentionPeriod"]


@pytest.mark.parametrize(
    "command",
    [
        ("purge",),
        ("delete",),
        ("set", "--retention", "1m"),
        ("set", "--attribute", "MessageRetentionPeriod=60"),
    ],
)
def test_only_a_queue_with_messages_needs_confirmation(shell, queue, command):
    shell.run("queue", *command, queue().name)
    jobs = queue()
    jobs.send()
    error = shell.error("queue", *command, jobs.name)
    assert re.search(r"in the cluster [0-9a-f]{12} at http://.*holds 1 message .*--yes", error)
    assert (jobs.counters(), retention(shell, jobs.name)) == ((1, 0, 0), "345600")
    shell.run("queue", *command, jobs.name, "--yes")


def test_a_retention_period_that_keeps_every_message_needs_none(shell, queue):
    jobs = queue()
    jobs.send()
    shell.run("queue", "set", jobs.name, "--retention", "1d")
    assert retention(shell, jobs.name) == "86400"


def test_an_empty_queue_with_a_subscription_needs_confirmation(shell, queue, topic):
    jobs = queue()
    shell.run("topic", "subscribe", topic.arn, jobs.name)
    assert "leave 1 subscription without a queue" in shell.error("queue", "delete", jobs.name)


def test_the_target_of_a_schedule_needs_confirmation(own_node, shell):
    shell = Shell(shell.home, own_node, shell.variables)
    for kind in ("queue", "topic"):
        shell.run(kind, "create", "target")
        shell.run("schedule", "create", kind, "--in", "30d", f"--{kind}", "target")
        assert "leave 1 schedule without a target" in shell.error(kind, "delete", "target")


def test_a_scheduled_message_can_outlive_a_long_retention_period(shell, queue):
    jobs, due = queue(), datetime.now(UTC) + timedelta(days=3)
    attribute = f"squorum.deliver-at={due:%Y-%m-%dT%H:%M:%SZ}"
    shell.run("queue", "send", jobs.name, "body", "--attribute", attribute)
    error = shell.error("queue", "set", jobs.name, "--retention", "2d")
    assert re.search(r"within 2d0h of being sent .* 1 delayed", error)


def test_a_failed_create_leaves_no_dead_letter_queue(shell, queue, unique):
    dead = unique()
    shell.error("queue", "create", queue().name, "--dead-letter-queue", dead)
    assert ".fifo" in shell.error("queue", "create", unique(".fifo"), "--dead-letter-queue", dead)
    assert "does not exist" in shell.error("queue", "show", dead)


@pytest.mark.parametrize("suffix", ["", ".fifo"])
def test_a_missing_dead_letter_queue_is_created_for_14_days(shell, unique, suffix):
    dead = unique(suffix)
    note = shell.outputs("queue", "create", unique(suffix), "--dead-letter-queue", dead)[1]
    assert f"Created the dead-letter queue {dead}" in note
    assert retention(shell, dead) == FOURTEEN_DAYS


def test_a_pairing_whose_dead_letters_can_expire_is_refused(shell, queue, unique):
    short, week, jobs = queue(), queue(MessageRetentionPeriod=604800), queue()
    shell.run("queue", "set", jobs.name, "--dead-letter-queue", week.name)
    policy = redrive_policy(short, 3)
    name = unique()
    for command in (
        ("create", name, "--dead-letter-queue", short.name),
        ("create", name, "--attribute", f"RedrivePolicy={policy}"),
        ("create", name, "--dead-letter-queue", week.name, "--retention", "7d"),
        ("set", jobs.name, "--dead-letter-queue", short.name),
        ("set", jobs.name, "--retention", "8d"),
        ("set", week.name, "--retention", "4d", "--yes"),
    ):
        assert "can expire on arrival" in shell.error("queue", *command), command
    assert "does not exist" in shell.error("queue", "show", name)
    assert [retention(shell, it.name) for it in (jobs, week)] == ["345600", "604800"]


def test_an_existing_pairing_is_only_reported(shell, queue):
    dead = queue()
    jobs = queue(RedrivePolicy=redrive_policy(dead, 5))
    for command in (("create", "--dead-letter-queue", dead.name), ("set", "--max-receives", "2")):
        assert "can expire on arrival" in shell.outputs("queue", *command, jobs.name)[1]


def test_an_invalid_policy_is_rejected_with_its_cause(shell, queue, unique):
    jobs, statement = queue(), {"Principal": "*", "Action": "sqs:SendMessage", "Resource": "*"}
    invalid = json.dumps({"Statement": [statement | {"Effect": "Permit"}]})
    (shell.home / "policy.json").write_text(invalid)
    for command in (
        ("policy", jobs.name, "--set", "policy.json"),
        ("set", jobs.name, "--policy", "policy.json"),
        ("set", jobs.name, "--attribute", f"Policy={invalid}"),
        ("create", unique(), "--policy", "policy.json"),
    ):
        assert "Effect" in shell.error("queue", *command), command
    assert shell.json("queue", "policy", jobs.name) is None
    assert "Effect" in shell.error("topic", "create", unique(), "--attribute", f"Policy={invalid}")

    valid = {"Statement": [statement | {"Effect": "Deny", "Action": "sqs:TagQueue"}]}
    for encoding in ("utf-8-sig", "utf-16"):
        text = json.dumps(valid, indent=2).replace("\n", "\r\n")
        (shell.home / "policy.json").write_bytes(text.encode(encoding))
        shell.run("queue", "set", jobs.name, "--policy", "policy.json")
        assert shell.json("queue", "policy", jobs.name) == valid
        shell.run("queue", "policy", jobs.name, "--remove")


@pytest.mark.parametrize(
    ("command", "flag", "value", "limit"),
    [
        (("queue", "set", "jobs"), "--retention", "15d", "1209600"),
        (("queue", "create", "jobs"), "--visibility-timeout", "13h", "43200"),
        (("queue", "create", "jobs"), "--max-message-size", "5", "1024"),
        (("queue", "create", "jobs"), "--max-receives", "0", "1000"),
        (("queue", "send", "jobs", "body"), "--delay", "16m", "900"),
        (("queue", "receive", "jobs"), "--wait", "21s", "20"),
        (("top",), "--interval", "0s", "86400"),
    ],
)
def test_a_value_out_of_range_gets_the_flag_and_the_range(shell, command, flag, value, limit):
    error = shell.error(*command, flag, value, code=2)
    assert flag in error
    assert limit in error


def test_an_interrupted_send_says_where_to_continue(shell, queue):
    jobs = queue()
    (shell.home / "orders.jsonl").write_text("1\n" * 300_000)
    with shell.start("queue", "send", jobs.name, "--file", "orders.jsonl") as process:
        wait_for(lambda: jobs.counters()[0] > 0)
        process.send_signal(signal.SIGINT)
        error = process.communicate()[1].decode()
    assert process.returncode == 130
    assert f"after sending {jobs.counters()[0]} message" in error
    assert "--resume " in error
