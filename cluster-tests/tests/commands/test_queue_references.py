"""Every command accepts a name, a URL, an ARN and the forms that the commands print."""

import pytest

from squorum_tests.nodes.shell import Shell
from squorum_tests.sqs import access_keys

ACCOUNT, REGION = "111122223333", "eu-west-1"


def test_every_form_names_the_same_queue(shell, sqs_of, unique):
    shell = shell.having(**access_keys.of_account(ACCOUNT).environment)
    name = unique()
    url = sqs_of(ACCOUNT, REGION).create_queue(QueueName=name)["QueueUrl"]
    arn = f"arn:aws:sqs:{REGION}:{ACCOUNT}:{name}"
    listed = shell.run("queue", "list", "--account", ACCOUNT, "--limit", "10000")
    (printed,) = [word for word in listed.split() if word.endswith(name)]
    forms = [(printed,), (arn,), (url, "--region", REGION), (name, "--region", REGION)]
    for number, form in enumerate(forms, 1):
        shell.run("queue", "send", *form, "body")
        assert len(shell.json("queue", "peek", *form)["messages"]) == number
        assert shell.json("queue", "show", *form)["region"] == REGION
        assert shell.json("status", "--queue", *form)["account"] == ACCOUNT
    explain = ("policy", "explain", "--anonymous", "--action", "SendMessage", "--queue", arn)
    assert shell.json(*explain, code=1)["resource"] == arn
    shell.run("queue", "purge", arn, "--yes")
    bench = ("bench", "send", "--endpoint", shell.node.endpoint, "--duration", "100ms")
    shell.run(*bench, "--connections", "1", "--rate", "100", "--warm-up", "0s", "--queue", arn)
    assert len(shell.json("queue", "peek", arn)["messages"]) > 0


@pytest.mark.parametrize("source", ["AWS_REGION", "AWS_DEFAULT_REGION", "profile"])
def test_a_name_is_in_the_region_of_the_user(shell, sqs, sqs_of, unique, source):
    config = shell.home / "config"
    config.write_text(f"[default]\nregion = {REGION}\n")
    variables = {"AWS_CONFIG_FILE": str(config)} if source == "profile" else {source: REGION}
    shell, name = shell.having(**variables), unique()
    sqs.create_queue(QueueName=name)
    shell.run("queue", "create", name)
    assert sqs_of(None, REGION).get_queue_url(QueueName=name)
    assert shell.json("queue", "show", name)["region"] == REGION
    listed = shell.run("queue", "list", "--limit", "10000").split()
    assert {it for it in listed if it.endswith(name)} == {name, f"000000000000/us-east-1/{name}"}


def test_only_reads_fall_back_to_the_default_region(shell, queue):
    shell, jobs = shell.having(AWS_REGION=REGION), queue()
    jobs.send()
    output, note = shell.outputs("queue", "peek", jobs.name)
    assert "body" in output
    assert f"000000000000/us-east-1/{jobs.name}" in note
    error = shell.error("queue", "purge", jobs.name, "--yes")
    assert f"did you mean 000000000000/us-east-1/{jobs.name}?" in error
    assert jobs.counters() == (1, 0, 0)


def test_contradictions_and_other_resources_are_rejected(shell, queue, topic):
    assert "remove --region" in shell.error("queue", "show", queue().arn, "--region", REGION)
    assert "does not identify a queue" in shell.error("queue", "delete", topic.arn, "--yes")
    assert "is not a valid queue name" in shell.error("queue", "create", "a b")
    assert "--queue" in shell.error("status", "--region", REGION, code=2)
    assert shell.json("topic", "show", topic.arn)["arn"] == topic.arn


def test_a_url_never_selects_a_namesake_in_another_region(own_node, shell):
    shell, abroad = Shell(shell.home, own_node, shell.variables), f"000000000000/{REGION}/jobs"
    created = shell.run("queue", "create", "jobs", "--region", REGION)
    assert f"Full name: {abroad}\n" in created
    url = created.split()[-1]
    assert abroad in shell.outputs("queue", "send", url, "abroad")[1]
    assert shell.json("queue", "show", url)["region"] == REGION

    shell.run("queue", "create", "jobs")
    shell.run("queue", "send", "jobs", "home")
    shell.run("topic", "create", "events")
    for command in (
        ("queue", "purge", url, "--yes"),
        ("queue", "receive", url, "--delete"),
        ("message", "delete", url, "--all", "--yes"),
        ("message", "redrive", abroad, "--all", "--yes", "--destination", url),
        ("topic", "subscribe", "events", url),
    ):
        assert {abroad, "000000000000/us-east-1/jobs"} <= set(shell.error(*command).split())
    direct = ("--endpoint-url", own_node.endpoint)
    assert abroad in shell.error("queue", "purge", url, "--yes", *direct)
    assert abroad in shell.outputs("queue", "peek", url)[1]
    shell.run("queue", "purge", url, "--region", REGION, "--yes")
    assert [len(shell.json("queue", "peek", it)["messages"]) for it in ("jobs", abroad)] == [1, 0]
