"""Schedules and their groups in a resources file."""

import json
import tomllib

from squorum_tests.programs.documents import blocks
from squorum_tests.programs.resources import PAGE, User, wait_for_findings
from squorum_tests.programs.web_endpoint import Response, WebEndpoint
from squorum_tests.repository import ROOT
from squorum_tests.sqs import access_keys
from squorum_tests.sqs.identities import new_user

SCHEDULES = next(it for it in blocks(PAGE, "toml") if "[schedules." in it)
ROLE = next(it for it in blocks(PAGE, "toml") if "[roles.scheduler." in it)
ANY_TARGET = ROLE.partition('Action = "sqs:')[0] + 'Action = ["sqs:*", "sns:*"]\nResource = "*"'
EVERY_KEY = {
    "g/full": {
        "expression": "cron(0 3 * * ? *)",
        "time-zone": "Europe/Berlin",
        "start-date": "2090-01-01T00:00:00Z",
        "end-date": "2091-01-01T00:00:00Z",
        "enabled": False,
        "description": "é & <b>",
        "queue": "a.fifo",
        "input": "'''\n${account} <aws.scheduler.execution-id>",
        "message-group-id": "m",
        "role": "scheduler",
        "dead-letter-queue": "jobs",
        "maximum-retry-attempts": 0,
        "maximum-event-age-in-seconds": 60,
        "maximum-window-in-minutes": 15,
        "action-after-completion": "DELETE",
    },
    "topic": {"expression": "cron(0 3 1 1 ? 2090)", "topic": "t"},
    "universal": {
        "expression": "cron(0 3 1 1 ? 2090)",
        "universal-target": "sns:publish",
        "input": '{"TopicArn": "arn:aws:sns:us-east-1:000000000000:t", "Message": "a"}',
    },
}


def file_with(schedules: dict, **tags: str) -> str:
    return json.dumps(
        {
            "queues": {"a.fifo": {}, "jobs": {}},
            "topics": {"t": {}},
            "schedule-groups": {"g": {"tags": tags}},
            "schedules": schedules,
        }
    )


def receive(user: User, queue: str) -> str:
    output = user.client("sqs").receive_message(QueueUrl=user.queue_url(queue), WaitTimeSeconds=20)
    return output["Messages"][0]["Body"]


def test_the_example_of_the_manual_runs_as_its_role(user):
    planned = user.apply(SCHEDULES + ROLE, "--dry-run")
    assert user.client("scheduler").list_schedules()["Schedules"] == []
    assert user.apply(SCHEDULES + ROLE) == planned
    assert [name for _, name, _ in planned][-3:] == ["billing", "billing/invoices", "heartbeat"]
    assert user.apply(SCHEDULES + ROLE) == []
    assert receive(user, "jobs") == "{}"


def test_every_key_is_applied_exported_and_copied_to_another_account(user, other_user):
    schema = json.loads((ROOT / "docs/reference/resources.schema.json").read_text())
    used = {key for settings in EVERY_KEY.values() for key in settings}
    assert used ^ schema["definitions"]["schedule"]["properties"].keys() == {"kms-key-arn"}
    for it in (user, other_user):
        it.apply(ANY_TARGET)
    user.apply(file_with(EVERY_KEY, team="shop"))
    assert user.apply(file_with(EVERY_KEY, team="shop")) == []
    exported = user.export()
    parsed = tomllib.loads(exported)
    assert parsed == json.loads(user.export("-o", "json"))
    assert parsed["schedule-groups"] == {"g": {"tags": {"team": "shop"}}}
    for name, settings in EVERY_KEY.items():
        assert settings.items() <= parsed["schedules"][name].items()
    assert user.apply(exported) == []
    other_user.apply(exported)
    assert other_user.export() == exported
    assert user.apply(user.export("--no-topics")) == []
    assert "schedule" not in user.export("--no-schedules")


def test_an_update_keeps_the_settings_that_the_file_omits(user):
    user.apply(ROLE)
    user.apply(file_with({"g/full": EVERY_KEY["g/full"]}))
    before = tomllib.loads(user.export())["schedules"]["g/full"]
    changed = {"end-date": "", "topic": "t", "maximum-window-in-minutes": 0}
    file = file_with({"g/full": {"expression": before["expression"], **changed}}, team="a")
    assert user.apply(file) == [("update", "g", ["tags"]), ("update", "g/full", list(changed))]
    assert user.apply(file) == []
    for key in ("end-date", "queue", "message-group-id", "maximum-window-in-minutes"):
        del before[key]
    assert tomllib.loads(user.export())["schedules"]["g/full"] == before | {"topic": "t"}


def test_one_time_schedules_are_neither_declared_nor_exported(user):
    once = "at(2090-01-01T00:00:00)"
    result = user.try_apply(file_with({"a": {"expression": once, "queue": "jobs"}}))
    assert result.returncode == 2
    assert "at() is not allowed" in result.stderr

    user.apply(ROLE + "[queues.jobs]")
    scheduler, queue = user.client("scheduler"), user.attributes("jobs")["QueueArn"]
    role = user.client("iam").get_role(RoleName="scheduler")["Role"]["Arn"]
    common = {"FlexibleTimeWindow": {"Mode": "OFF"}, "Target": {"Arn": queue, "RoleArn": role}}
    for number in range(101):
        scheduler.create_schedule(Name=f"a{number}", ScheduleExpression=once, **common)
    scheduler.create_schedule(Name="z", ScheduleExpression="cron(0 3 1 1 ? 2090)", **common)
    assert list(tomllib.loads(user.export())["schedules"]) == ["z"]
    assert user.apply(user.export()) == []
    scheduler.get_schedule(Name="a100")


def test_a_user_without_scheduler_permissions_can_export_and_apply(user):
    actions = ["sqs:*", "sns:*", "lambda:*"]
    statement = {"Effect": "Allow", "Action": actions, "Resource": "*"}
    key = new_user(user.client("iam"), "no-schedules", statement)
    limited = User(user.home, user.endpoint, key, user.region)
    limited.apply("[queues.a]")
    result = limited.run("export")
    assert result.returncode == 0, result.stderr
    assert "no schedules were exported" in result.stderr
    assert limited.apply(result.stdout) == []
    assert limited.run("export", "--no-schedules").stderr == ""
    (user.home / "named.toml").write_text('name = "shop"\n[queues.a]')
    unchecked = limited.run("apply", "--check", "named.toml")
    assert unchecked.returncode == 2
    assert "may have more than the file says" in unchecked.stderr


def test_export_reads_each_schedule_if_the_list_has_no_expressions(tmp_path):
    scope = "eu-west-1:111111111111"
    schedules = {
        "daily": ("rate(1 day)", f"arn:aws:sqs:{scope}:deleted"),
        "once": ("at(2090-01-01T00:00:00)", f"arn:aws:sqs:{scope}:deleted"),
        "ended": ("cron(0 3 1 1 ? 2001)", f"arn:aws:sqs:{scope}:deleted"),
        "function": ("rate(1 day)", f"arn:aws:lambda:{scope}:function:f"),
    }

    def respond(request) -> Response:
        name = request.path.partition("?")[0].removeprefix("/schedules/")
        listed = [{"Name": it, "GroupName": "default"} for it in schedules]
        output: dict = {"QueueUrls": [], "ScheduleGroups": [], "Schedules": listed}
        if name in schedules:
            output = {
                "Arn": f"arn:aws:scheduler:{scope}:schedule/default/{name}",
                "ScheduleExpression": schedules[name][0],
                "Target": {"Arn": schedules[name][1]},
            }
        return Response(body=output, headers={"x-amzn-RequestId": "1"})

    with WebEndpoint() as server:
        for path in ("/schedule-groups", "/schedules", *(f"/schedules/{it}" for it in schedules)):
            server.route(path, respond)
        user = User(tmp_path, server.route("/", respond).url)
        result = user.run("export", "--no-topics", "--no-mappings")
    queue = "arn:aws:sqs:${region}:${account}:deleted"
    daily = {"expression": "rate(1 day)", "enabled": True, "queue": queue}
    assert tomllib.loads(result.stdout) == {"schedules": {"daily": daily}}, result.stderr
    assert result.stderr.count("was left out") == 2


def test_a_missing_default_role_is_reported_before_anything_changes(serve, tmp_path):
    node = serve(closed=True)
    user = User(tmp_path, node.endpoint, access_keys.ROOT)
    assert "default role `scheduler` does not exist" in user.try_apply(SCHEDULES).stderr
    assert user.queue_names() == []


def test_a_node_creates_the_schedules_when_it_starts(serve, tmp_path):
    (tmp_path / "declared.toml").write_text(SCHEDULES + (ROLE if access_keys.is_secured else ""))
    node = serve("--resources", str(tmp_path / "declared.toml"))
    user = User(tmp_path, node.endpoint)
    assert user.apply(SCHEDULES, "--check") == []
    assert receive(user, "jobs") == "{}"
    wait_for_findings(node)
