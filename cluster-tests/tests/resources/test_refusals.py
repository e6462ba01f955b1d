"""What a resources file must not do silently, and what must not stop it."""

import json
import signal
import subprocess

import pytest

from squorum_tests.nodes.commands import environment_of_user, run_as_user
from squorum_tests.nodes.node import binary
from squorum_tests.programs.resources import EXAMPLE, User, wait_for_findings
from squorum_tests.programs.web_endpoint import HANG, Response, WebEndpoint
from squorum_tests.sqs.policies import allow, document

QUEUE = "arn:aws:sqs:${region}:${account}:"
ROLE = """
[roles.scheduler.assume-role-policy.Statement]
Effect = "Allow"
Principal.Service = "scheduler.amazonaws.com"
Action = "sts:AssumeRole"
"""
SCHEDULE = ROLE + "[schedules.s]\nexpression = 'rate(1 day)'\n"
PAIR = "[queues.jobs]\ndead-letter-queue = 'dead'\nmax-receive-count = 3\n[queues.dead]\n"
STRANGER = document(allow("sqs:*", Principal={"AWS": "arn:aws:iam::${account}:user/stranger"}))
REFUSED = {
    "queue typo does not exist": f"[[topics.t.subscriptions]]\nqueue = '{QUEUE}typo'",
    "queue gone does not exist": SCHEDULE + f"queue = '{QUEUE}gone'",
    "topic gone does not exist": SCHEDULE + f"topic = '{QUEUE.replace('sqs', 'sns')}gone'",
    "role/nobody does not exist": SCHEDULE + "queue = 'first'\nrole = 'nobody'",
    "does not allow scheduler": SCHEDULE.replace("scheduler.am", "sns.am") + "queue = 'first'",
    "KmsKeyArn": SCHEDULE + f"queue = 'first'\nkms-key-arn = '{QUEUE.replace('sqs', 'kms')}key/a'",
    "cannot have HTTP": "[topics.t]\nmaximum-message-size = 300000\nsubscriptions = [{url = 'http://127.0.0.1:1'}]",
    "user stranger": f"policy = '{STRANGER}'",
    "expire on arrival": PAIR + "message-retention-period = '4d'",
}


@pytest.mark.parametrize("cause", REFUSED)
def test_a_dry_run_fails_like_the_real_run(user, cause):
    for flags in (("--dry-run",), ()):
        result = user.try_apply("[queues.first]\n" + REFUSED[cause], *flags)
        assert result.returncode == 2, result.stdout
        assert cause in result.stderr
    assert user.queue_names() == []


def test_a_dry_run_knows_that_squorum_has_no_archives(node, tmp_path, user):
    (tmp_path / "file").write_text("[topics.'t.fifo']\narchive-policy.Period = 1")
    admin = f"http://{node.place.host}:{node.admin_port}"
    result = user.run("apply", "file", "--dry-run", "--admin", admin)
    assert result.returncode == 2
    assert "does not support message archives" in result.stderr


def test_a_schedule_that_has_ended_stops_nothing(user):
    file = (
        "[queues.jobs]\n"
        + SCHEDULE.removeprefix(ROLE)
        + "queue = 'jobs'\nend-date = '2020-01-01T00:00:00Z'"
    )
    for flags in (("--dry-run",), (), ("--check",)):
        result = user.try_apply(file, *flags)
        assert result.returncode == 0, result.stderr
        assert "schedule s has no runs left" in result.stderr


def test_a_queue_that_is_given_by_its_arn_gets_the_grant(user):
    user.apply("[queues.jobs]")
    file = (
        f"[[topics.t.subscriptions]]\nqueue = '{user.attributes('jobs')['QueueArn']}'\nraw = true"
    )
    assert user.apply(file)[0] == ("update", "jobs", ["policy"])
    assert user.publish_and_receive("t", "jobs") == ["hello"]
    assert user.apply(file, "--check") == []


def test_a_mapping_honors_the_list_of_failures_by_default(user):
    user.apply("[queues.a]\n[[mappings]]\nqueue = 'a'\nfunction = 'resize'")
    [mapping] = user.client("lambda").list_event_source_mappings()["EventSourceMappings"]
    assert mapping["FunctionResponseTypes"] == ["ReportBatchItemFailures"]


def test_dead_letters_are_kept_longer_and_an_old_pairing_is_only_reported(serve, tmp_path):
    (file := tmp_path / "declared.toml").write_text(PAIR)
    node = serve("--resources", str(file))
    user = User(tmp_path, node.endpoint)
    assert user.attributes("dead")["MessageRetentionPeriod"] == "1209600"
    short = "message-retention-period = '4d'\n"
    assert user.try_apply(PAIR + short, "--yes").returncode == 2
    attributes = {"MessageRetentionPeriod": "345600"}
    user.client("sqs").set_queue_attributes(QueueUrl=user.queue_url("dead"), Attributes=attributes)
    reported = user.try_apply(PAIR, "--check")
    assert (reported.returncode, "expire on arrival" in reported.stderr) == (0, True)
    # This node has no root keys.
    assert "squorum secure" in user.try_apply("[users.shop]", "--dry-run").stderr

    node.stop()
    file.write_text(PAIR + "[queues.new]\ndead-letter-queue = 'dead'\nmax-receive-count = 3")
    node.start()
    text = wait_for_findings(node, "resources-differ", "resources-failed")
    assert "its source jobs" in text
    assert "queue new: the dead-letter queue dead" in text
    assert user.queue_names() == ["dead", "jobs"]


@pytest.mark.parametrize(
    ("line", "status", "words"),
    [
        ("dead-letter-queue = 'a'\nmax-receive-count = '5'\ndelay-seconds = 5.0", 0, ""),
        ("paused = '2090-01-01T00:00:00+0100'", 0, ""),
        ("paused = '2090-01-01T00:00:00'", 2, "2027-01-31T18:00:00Z"),
        ("tags.'squorum:controls:paused' = 'true'", 2, "key `paused`"),
        ("policy.Statement = { Effect = 'Permit', Principal = '*', Action = '*' }", 2, "Permit"),
    ],
)
def test_a_file_is_validated_without_a_cluster(tmp_path, line, status, words):
    text = f"\ufeff[queues.a]\n{line}\n".replace("\n", "\r\n")
    (tmp_path / "file").write_bytes(text.encode())
    flags = ("--validate", "--endpoint-url", "http://127.0.0.1:1")
    result = run_as_user(tmp_path, "apply", "file", *flags)
    assert result.returncode == status, result.stderr
    assert words in result.stderr


def test_the_configuration_file_takes_the_same_notations(tmp_path):
    text = "shards = '4'\nmemtable-mib = 64.0\nauto-create-queues = 'True'\nreplace-after = 600.0\n"
    function = "[functions.f]\nurl = 'http://127.0.0.1:1'\nconcurrency = '5'"
    (tmp_path / "file").write_text(text + function)
    result = run_as_user(tmp_path, "config", "check", "file")
    assert result.returncode == 0, result.stderr
    (tmp_path / "file").write_text("shards = 4.5")
    assert (
        "file:1: shards must be a whole" in run_as_user(tmp_path, "config", "check", "file").stderr
    )


def test_another_web_server_is_named(tmp_path):
    with WebEndpoint() as server:
        user = User(tmp_path, server.route("/", lambda _: Response(body={})).url)
        for result in (user.try_apply("{}", "-o", "json"), user.run("export", "-o", "json")):
            assert result.returncode != 0
            assert server.url.removeprefix("http://") in json.loads(result.stderr)["error"]


def test_an_interrupt_says_how_to_continue(tmp_path):
    (tmp_path / "file").write_text(EXAMPLE)
    with WebEndpoint() as server:
        route = server.route("/", lambda _: HANG)
        command = [binary("squorum", "SQUORUM_BINARY"), "apply", tmp_path / "file"]
        environment = environment_of_user(tmp_path, **User(tmp_path, route.url).key.environment)
        with subprocess.Popen(
            [*command, "--endpoint-url", route.url],
            env=environment,
            stderr=subprocess.PIPE,
            text=True,
        ) as process:
            route.wait_for(1)
            process.send_signal(signal.SIGINT)
            expected = "after 0 changes, and up to 32 more may have been made; apply the file again"
            assert expected in process.communicate(timeout=60)[1]
    assert process.returncode == 130
