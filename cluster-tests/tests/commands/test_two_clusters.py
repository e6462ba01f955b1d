"""A command reaches the cluster that the user means, or stops."""

import pytest

from squorum_tests.nodes.commands import run_as_user
from squorum_tests.nodes.node import Node, free_port
from squorum_tests.nodes.shell import Shell


@pytest.fixture
def staging(own_node, shell) -> Shell:
    return Shell(shell.home, own_node, shell.variables)


def admin_url(node: Node) -> str:
    return f"http://{node.place.host}:{node.admin_port}"


def test_the_url_of_another_cluster_is_refused(shell, staging, queue):
    jobs = queue()
    jobs.send()
    url = staging.json("queue", "create", jobs.name)["QueueUrl"]
    unreachable = f"http://127.0.0.1:{free_port()}/000000000000/{jobs.name}"
    for foreign in (url, unreachable):
        for command in (
            ("queue", "purge", foreign, "--yes"),
            ("queue", "delete", foreign, "--yes"),
            ("queue", "delete", foreign, "--yes", "--endpoint-url", shell.node.endpoint),
            ("queue", "receive", foreign, "--delete"),
            ("queue", "show", foreign),
            ("queue", "set", queue().name, "--dead-letter-queue", foreign),
            ("message", "delete", foreign, "--all", "--yes"),
            ("function", "run", "--queue", foreign, "--", "true"),
        ):
            with shell.start(*command) as process:
                errors = process.communicate()[1].decode()
            assert process.returncode != 0, command
            assert "is not a known address of the cluster" in errors, command
    assert jobs.counters() == (1, 0, 0)
    shell.run("queue", "purge", jobs.url.replace("127.0.0.1", "localhost"), "--yes")
    assert jobs.counters() == (0, 0, 0)


def test_the_public_url_is_accepted_although_it_is_unreachable(serve, shell):
    node = serve("--public-url", f"http://127.0.0.1:{free_port()}")
    shell = Shell(shell.home, node, shell.variables)
    shell.run("queue", "send", shell.json("queue", "create", "jobs")["QueueUrl"], "body")
    assert len(shell.json("queue", "peek", "jobs")["messages"]) == 1


def test_variables_must_agree_and_a_flag_overrides_both(shell, staging, queue):
    jobs = queue()
    jobs.send()
    mixed = shell.having(AWS_ENDPOINT_URL=staging.node.endpoint)
    for command, code in ((("queue", "purge", jobs.name, "--yes"), 1), (("status",), 2)):
        error = mixed.error(*command, code=code)
        assert "SQUORUM_ADMIN names the cluster" in error
        assert "AWS_ENDPOINT_URL names the cluster" in error
    both = f"{shell.node.endpoint},{staging.node.endpoint}"
    purge = ("queue", "purge", jobs.name, "--yes")
    assert "names the cluster" in shell.error(*purge, "--endpoint-url", both)
    assert "_SNS names" in shell.having(AWS_ENDPOINT_URL_SNS=staging.node.endpoint).error(*purge)
    config = shell.home / "config"
    config.write_text(f"[profile staging]\nendpoint_url = {staging.node.endpoint}\n")
    other = shell.having(AWS_CONFIG_FILE=str(config), AWS_ENDPOINT_URL=shell.node.endpoint)
    assert jobs.name not in other.outputs("queue", "list", "--profile", "staging")[0]
    assert jobs.counters() == (1, 0, 0)
    assert jobs.name in mixed.run("export", "--admin", admin_url(shell.node))
    assert jobs.name not in mixed.run("queue", "list", "--endpoint-url", staging.node.endpoint)


def test_either_variable_selects_the_cluster_for_every_command(node, shell, queue):
    name = queue().name
    for variable in ({"AWS_ENDPOINT_URL": node.endpoint}, {"SQUORUM_ADMIN": admin_url(node)}):
        for command in (("queue", "show", name), ("queue", "attributes", name), ("export",)):
            done = run_as_user(shell.home, *command, **variable, **shell.variables)
            assert name in done.stdout, (variable, done.stderr)


def test_a_profile_supplies_the_endpoint_and_the_region(node, shell, sqs_of, unique):
    config, name = shell.home / "config", unique()
    settings = {"endpoint_url": node.endpoint, "region": "eu-west-1"}
    settings |= {key.lower(): value for key, value in shell.variables.items()}
    config.write_text("[profile eu]\n" + "".join(f"{k} = {v}\n" for k, v in settings.items()))
    words = ("--profile", "eu", "queue", "create", name)
    done = run_as_user(shell.home, *words, AWS_CONFIG_FILE=str(config))
    assert done.returncode == 0, done.stderr
    assert sqs_of(None, "eu-west-1").get_queue_url(QueueName=name)
