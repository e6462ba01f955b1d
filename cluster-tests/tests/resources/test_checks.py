"""What `squorum apply` finds before it changes anything."""

import json

import pytest

from squorum_tests.nodes.commands import run_as_user
from squorum_tests.programs.documents import blocks
from squorum_tests.programs.resources import EXAMPLE
from squorum_tests.sqs.web_subscriber import with_masked_path

MIGRATING = "docs/start/migrating.md"
QUEUE = {"Jobs": {"Type": "AWS::SQS::Queue"}}
(TEMPLATE,) = blocks(MIGRATING, "yaml")
SERVERLESS = """\
service: images
provider:
  name: aws
  runtime: python3.13
functions:
  resize:
    handler: app.handler
    events:
      - sqs:
          arn: !GetAtt Images.Arn
          batchSize: 5
      - sns: uploads
"""
FOREIGN_FILES = {
    "template.json": ("CloudFormation", json.dumps({"Resources": QUEUE}, indent=2)),
    "cdk.template.json": (
        "CloudFormation",
        json.dumps(
            {"AWSTemplateFormatVersion": "2010-09-09", "Parameters": {}, "Resources": QUEUE}
        ),
    ),
    "template.yaml": (
        "CloudFormation",
        "# Queues\n---\nResources:\n  A:\n    Type: AWS::SQS::Queue",
    ),
    "sam.yaml": ("CloudFormation", TEMPLATE),
    "serverless.yml": ("Serverless", SERVERLESS),
    "elasticmq.conf": ("ElasticMQ", blocks(MIGRATING, "hocon")[0]),
    "custom.conf": ("ElasticMQ", 'include classpath("application.conf")\n\nqueues {\n  a { }\n}\n'),
    "main.tf": ("Terraform", blocks("docs/develop/terraform.md", "hcl")[0]),
    "main.tf.json": ("Terraform", json.dumps({"resource": {"aws_sqs_queue": {"jobs": {}}}})),
    "queues.tf": ("Terraform", 'resource "aws_sqs_queue" "jobs" {\n  name = "jobs"\n}\n'),
}
MAPPING = "[[mappings]]\nqueue = 'jobs'\nfunction = 'resize'\n"


@pytest.mark.parametrize("name", FOREIGN_FILES)
def test_the_format_of_another_tool_is_named(user, name):
    format, text = FOREIGN_FILES[name]
    (user.home / name).write_text(text)
    result = user.run("apply", name)
    assert result.returncode == 2
    assert format.lower() in result.stderr.replace(name, "").lower()
    assert MIGRATING in result.stderr
    assert "did you mean" not in result.stderr


def test_a_node_names_the_format_too(make_node, tmp_path):
    (file := tmp_path / "template.yaml").write_text(TEMPLATE)
    node = make_node(arguments=("--resources", str(file)))
    node.spawn()
    assert node.process.wait(60) == 1
    assert MIGRATING in node.log_tail()


def test_a_resources_file_may_mention_another_format(user):
    text = "# From CloudFormation and elasticmq.conf\n[queues.Resources]\n"
    assert len(user.apply(text + "tags.Type = 'was AWS::SQS::Queue'")) == 1


def test_the_two_files_of_squorum_are_told_apart(user):
    result = user.try_apply('data-dir = "data"\nlisten = "127.0.0.1:9324"\n')
    assert result.returncode == 2
    assert "configuration file" in result.stderr
    (user.home / "a.toml").write_text(EXAMPLE)
    result = run_as_user(user.home, "config", "check", "a.toml")
    assert result.returncode == 1
    assert "resources file" in result.stderr


def test_the_migrated_template_can_be_applied(user):
    assert len(user.apply(blocks(MIGRATING, "toml")[1])) == 5


def test_every_setting_in_seconds_accepts_a_duration(user, other_user):
    file = """
        [queues.jobs]
        visibility-timeout = {}
        message-retention-period = {}
        delay-seconds = {}
        receive-message-wait-time-seconds = {}
        kms-data-key-reuse-period-seconds = {}
        [[mappings]]
        queue = "jobs"
        function = "resize"
        maximum-batching-window-in-seconds = {}
        [roles.{}]
        max-session-duration = {}
        assume-role-policy.Statement = [
          {{ Effect = "Allow", Action = "sts:AssumeRole", Principal.AWS = "000000000000" }},
        ]"""
    role = user.region
    durations = file.format("'1h30m'", "'4d'", "'15m'", "'20s'", "'1h'", "'1m5s'", role, "'2h'")
    user.apply(durations)
    assert user.apply(file.format(5400, 345600, 900, 20, 3600, 65, role, 7200)) == []
    assert user.apply(durations) == []
    other_user.apply('{"queues": {"jobs": {"visibility-timeout": "2m"}}}')
    assert other_user.attributes("jobs")["VisibilityTimeout"] == "120"


@pytest.mark.parametrize(
    "line",
    [
        "visibility-timeout = '13h'",
        "visibility-timeout = '5x'",
        "delay-seconds = '1500ms'",
        "maximum-message-size = '1h'",
    ],
)
def test_an_unusable_duration_is_located(user, line):
    result = user.try_apply(f"[queues.a]\n{line}")
    assert result.returncode == 2
    assert f"resources:2: queue a: {line.split()[0]}" in result.stderr


def assert_nothing_is_applied(user, file: str, *words: str) -> None:
    before = user.export()
    for flags in (("--dry-run",), ("--check",), ()):
        result = user.try_apply("[queues.first]\n" + file, *flags)
        assert result.returncode == 2, (flags, result.stdout, result.stderr)
        for word in words:
            assert word in result.stderr
    assert user.export() == before


def test_a_url_outside_push_allow_is_found_first(user, web_server):
    url = web_server.route("/elsewhere").url
    file = f"[[topics.events.subscriptions]]\nurl = '{url}?token=sesame'"
    assert_nothing_is_applied(user, file, "push-allow", with_masked_path(url))
    assert "sesame" not in user.try_apply(file, "--dry-run").stderr


def test_a_dry_run_does_not_call_a_permitted_url(user, web_server):
    route = web_server.route("/hook/dry-run")
    file = f"[[topics.events.subscriptions]]\nurl = '{route.url}'"
    assert len(user.apply(file, "--dry-run")) == 2
    assert route.requests == []
    assert user.client("sns").list_topics()["Topics"] == []


def test_a_function_timeout_above_the_visibility_timeout_is_found_first(user):
    """The timeout of the function is 30 seconds."""
    short = "[queues.jobs]\nvisibility-timeout = 29\n"
    assert_nothing_is_applied(user, short + MAPPING, "29", "30", "resize")

    user.apply(short)
    assert_nothing_is_applied(user, "[queues.jobs]\n" + MAPPING, "29", "30")
    assert len(user.apply(short.replace("29", "30") + MAPPING)) == 2


@pytest.mark.parametrize(
    ("name", "arn"),
    [
        ("jobs", "arn:aws:sqs:${region}:${account}:jobs"),
        ("resize", "arn:aws:lambda:${region}:${account}:function:resize"),
    ],
    ids=["queue", "function"],
)
def test_the_timeouts_are_also_compared_for_an_arn(user, name, arn):
    user.apply("[queues.jobs]\nvisibility-timeout = 29")
    declared = "" if name == "jobs" else "[queues.jobs]\n"
    assert_nothing_is_applied(user, declared + MAPPING.replace(name, arn), "29", "30")


def test_check_fails_on_any_difference_and_changes_nothing(user):
    missing = user.try_apply(EXAMPLE, "--check")
    assert missing.returncode == 1
    assert "+ queue orders" in missing.stdout
    assert user.queue_names() == []

    user.apply(EXAMPLE)
    assert user.apply(EXAMPLE, "--check") == []
    differs = user.try_apply(EXAMPLE.replace("= 60", "= 61"), "--check", "-o", "json")
    assert differs.returncode == 1
    assert [it["name"] for it in json.loads(differs.stdout)["changes"]] == ["orders"]
    assert user.attributes("orders")["VisibilityTimeout"] == "60"
