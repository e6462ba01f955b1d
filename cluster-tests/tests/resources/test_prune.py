"""The resources file is the truth: differences, the file's name and `--prune`."""

import json

from squorum_tests.programs.documents import blocks
from squorum_tests.programs.resources import BARE, EVERYTHING, PAGE, User
from squorum_tests.sqs.policies import allow, document, trust
from squorum_tests.sqs.schedule import trusting_scheduler
from squorum_tests.sqs.topic import follow
from squorum_tests.sqs.web_subscriber import with_masked_path

USER = next(it for it in blocks(PAGE, "toml") if "[users." in it)
CONTROL = "squorum:control:"
NEVER = "cron(0 3 1 1 ? 2090)"


def undeclared(user: User, file: str, *flags: str, status: int = 0) -> dict[str, list[str]]:
    """Returns the settings that would be reset for each resource, which are none for a deletion."""
    result = user.try_apply(file, "-o", "json", *flags)
    assert result.returncode == status, result.stderr
    return {
        f"{it['kind']} {it['name']}": [difference["setting"] for difference in it["differences"]]
        for it in json.loads(result.stdout)["undeclared"]
    }


def scheduler_role(user: User) -> dict:
    return {
        user.region: {
            "assume-role-policy": trusting_scheduler(),
            "policy": document(allow("sqs:SendMessage")),
        }
    }


def test_what_leaves_the_file_is_a_difference_that_only_prune_removes(user, web_server):
    route, sqs = web_server.route(f"/hook/{user.region}"), user.client("sqs")
    schedule = {"expression": NEVER, "queue": "jobs", "role": user.region, "description": "a"}
    small = {"name": user.region, "queues": {"jobs": {}}, "topics": {"t": {}}}
    large = small | {
        "queues": {
            "jobs": {"policy": document(allow("sqs:*", Principal="*")), "max-rate": "5/s"},
            "old": {},
        },
        "topics": {"t": {"subscriptions": [{"url": route.url}, {"queue": "jobs"}]}, "old": {}},
        "mappings": [{"queue": "jobs", "function": "resize", "enabled": False}],
        "users": {user.region: {"policy": document(allow("sqs:*"))}},
        "roles": scheduler_role(user),
        "schedule-groups": {"g": {}},
        "schedules": {"g/s": schedule},
    }
    small, large = json.dumps(small), json.dumps(large)
    user.apply(large)
    follow(route.wait_for(1)[0].json()["SubscribeURL"])
    assert undeclared(user, large, "--check") == {}
    user.apply("name = 'other'\n[queues.of-another-file]")
    sqs.create_queue(QueueName="by-hand")
    jobs = user.queue_url("jobs")
    sqs.tag_queue(QueueUrl=jobs, Tags={CONTROL + "max-messages": "9", CONTROL + "paused": "true"})
    sqs.set_queue_attributes(QueueUrl=jobs, Attributes={"MessageRetentionPeriod": "1209600"})
    for delay in (0, 900):
        sqs.send_message(QueueUrl=user.queue_url("old"), MessageBody="a", DelaySeconds=delay)
    user.client("iam").create_access_key(UserName=user.region)

    deleted = [f"subscription t -> {it}" for it in (with_masked_path(route.url), "jobs")]
    deleted += ["queue old", "topic old", "mapping jobs -> resize", "schedule g/s"]
    deleted += ["schedule-group g", f"user {user.region}", f"role {user.region}"]
    expected = {"queue jobs": ["policy", "max-rate", "max-messages"]}
    expected |= {name: [] for name in deleted}
    before = user.export()
    assert undeclared(user, small, "--check", status=1) == expected
    assert undeclared(user, small, "--yes") == expected
    assert undeclared(user, small, "--prune", "--dry-run") == expected
    refused = user.try_apply(small, "--prune")
    assert refused.returncode == 2
    assert "delete queue old and its 2 messages" in refused.stderr
    assert user.export() == before

    assert undeclared(user, small, "--prune", "--yes") == expected
    checked = user.try_apply(small, "--check")
    assert checked.returncode == 0, checked.stdout
    assert "queue jobs is paused" in checked.stderr
    assert user.queue_names() == ["by-hand", "jobs", "of-another-file"]
    assert user.attributes("jobs")["MessageRetentionPeriod"] == "1209600"
    assert "Policy" not in user.attributes("jobs")
    assert sqs.list_queue_tags(QueueUrl=jobs)["Tags"][CONTROL + "paused"] == "true"


def test_pruning_gives_every_omitted_setting_its_default(user, other_user):
    user.apply(EVERYTHING.read_text())
    assert undeclared(user, EVERYTHING.read_text(), "--check") == {}
    assert undeclared(user, user.export(), "--check") == {}
    user.apply(BARE, "--prune", "--yes")
    assert undeclared(user, BARE, "--check") == {}
    other_user.apply(BARE)
    kept = ("message-retention-period", "paused", "enabled", "tags", "fifo-throughput-scope")
    kept += ('redrive-permission = "allowAll"',)
    pruned, fresh = (
        [line for line in it.export().splitlines() if not line.startswith(kept)]
        for it in (user, other_user)
    )
    # A topic reports a default only if it was set explicitly.
    defaults = ("sample-rate = 0", "size = 262144", "signature-version = 1", '"PassThrough"')
    assert [line for line in pruned if not line.endswith(defaults)] == fresh


def test_pruning_keeps_what_the_file_did_not_create_or_still_needs(user):
    scheduler = user.client("scheduler")
    user.client("sqs").create_queue(QueueName="older")
    file = {"name": user.region, "roles": scheduler_role(user)}
    schedule = {"expression": NEVER, "queue": "jobs", "role": user.region}
    queues = {"jobs": {}, "older": {}}
    user.apply(json.dumps(file | {"queues": queues, "schedule-groups": {"g": {}}}))
    role = user.client("iam").get_role(RoleName=user.region)["Role"]["Arn"]
    scheduler.create_schedule(
        Name="reminder",
        GroupName="g",
        ScheduleExpression="at(2090-01-01T00:00:00)",
        FlexibleTimeWindow={"Mode": "OFF"},
        Target={"Arn": user.attributes("jobs")["QueueArn"], "RoleArn": role},
    )
    schedule["queue"] = user.attributes("jobs")["QueueArn"]
    file = json.dumps({"name": user.region, "schedules": {"s": schedule}})
    assert undeclared(user, file, "--prune") == {}
    assert user.try_apply(file, "--check").stderr.count("but is kept because") == 3
    assert user.queue_names() == ["jobs", "older"]


def test_a_declared_user_has_only_the_declared_permissions(user):
    iam, name = user.client("iam"), user.region
    file = USER.replace("users.shop", f"users.{name}")
    assert user.apply(file) == [("create", name, ["policy"])]
    stored = iam.get_user_policy(UserName=name, PolicyName="declared")["PolicyDocument"]
    assert stored["Statement"]["Resource"].endswith(":shop-*")
    assert iam.list_access_keys(UserName=name)["AccessKeyMetadata"] == []
    iam.put_user_policy(UserName=name, PolicyName="more", PolicyDocument=document(allow("*")))
    iam.attach_user_policy(UserName=name, PolicyArn="arn:aws:iam::aws:policy/AdministratorAccess")
    assert undeclared(user, file, "--prune", "--yes") == {f"user {name}": ["other-policies"]}
    assert iam.list_user_policies(UserName=name)["PolicyNames"] == ["declared"]
    assert iam.list_attached_user_policies(UserName=name)["AttachedPolicies"] == []
    assert "holds no secrets" in user.try_apply("users.a.secret-key = 'a'", "--validate").stderr
    named = {"assume-role-policy": trust(f"arn:aws:iam::${{account}}:user/{name}")}
    assert len(user.apply(json.dumps({"roles": {name: named}}))) == 1
