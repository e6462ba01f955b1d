"""`squorum apply` asks or stops before a change that would lose messages as a side effect."""

import json

from squorum_tests.sqs.policies import allow, document
from squorum_tests.sqs.schedule import trusting_scheduler


def test_a_policy_that_cuts_off_a_subscription_needs_confirmation(user):
    user.apply("queues.jobs = {}")
    for command in (("create", "events"), ("subscribe", "events", "jobs", "--raw")):
        assert user.run("topic", *command).returncode == 0
    policy = document(allow("sqs:ReceiveMessage", Principal={"AWS": "111122223333"}))
    for refused in (
        user.try_apply(json.dumps({"queues": {"jobs": {"policy": policy}}})),
        user.try_apply("queues.jobs = {}", "--prune"),
        user.run("queue", "policy", "jobs", "--remove"),
        user.run("queue", "set", "jobs", "--attribute", "Policy="),
    ):
        assert refused.returncode != 0
        assert "remove the permission of 1 subscription" in refused.stderr
    assert user.publish_and_receive("events", "jobs") == ["hello"]


def test_a_filter_for_a_backlog_needs_confirmation(user):
    user.apply("queues.jobs = {}")
    user.client("sqs").send_message(QueueUrl=user.queue_url("jobs"), MessageBody='{"a": 2}')
    mapping = {"queue": "jobs", "function": "resize", "filters": [{"body": {"a": [1]}}]}
    refused = user.try_apply(json.dumps({"queues": {"jobs": {}}, "mappings": [mapping]}))
    assert refused.returncode == 2
    assert "do not match, up to 1 message" in refused.stderr


def test_prune_names_what_depends_on_a_queue(user):
    user.apply(f'name = "{user.region}"\nqueues.dead.message-retention-period = "14d"')
    assert user.run("queue", "create", "outside", "--dead-letter-queue", "dead").returncode == 0
    refused = user.try_apply(f'name = "{user.region}"\nqueues.other = {{}}', "--prune")
    assert "leave 1 queue without a dead-letter queue" in refused.stderr


def test_a_schedule_whose_role_may_not_send_is_an_error(user):
    role = {"assume-role-policy": trusting_scheduler()}
    schedule = {"expression": "cron(0 3 1 1 ? 2090)", "queue": "jobs", "role": user.region}
    file = {"queues": {"jobs": {}}, "roles": {user.region: role}, "schedules": {"a": schedule}}
    first = user.try_apply(json.dumps(file))
    assert first.returncode == 2
    assert "was applied, but the runs of schedule" in first.stderr

    file["schedules"] = {"b": schedule}
    for flags in (("--dry-run",), ()):
        refused = user.try_apply(json.dumps(file), *flags)
        assert refused.returncode == 2
        assert "nothing was changed" in refused.stderr
    role["policy"] = document(allow("sqs:SendMessage"))
    assert [name for _, name, _ in user.apply(json.dumps(file))] == [user.region, "b"]
