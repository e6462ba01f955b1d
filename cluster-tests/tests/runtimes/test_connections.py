"""How `squorum function run` authenticates, and how it fails over between nodes."""

import json
from datetime import UTC, datetime, timedelta

import pytest

from squorum_tests.nodes.node import free_port
from squorum_tests.programs.lambda_runtimes import function_run, python
from squorum_tests.sqs import access_keys, client, encryption
from squorum_tests.sqs.identities import new_user
from squorum_tests.sqs.policies import allow
from squorum_tests.sqs.queue import Queue, create_queue

ACTIONS = [
    "sqs:GetQueueUrl",
    "sqs:GetQueueAttributes",
    "sqs:ReceiveMessage",
    "sqs:DeleteMessage",
    "sqs:ChangeMessageVisibility",
]


def test_requests_are_signed_and_need_only_the_documented_actions(serve, host):
    node = serve(closed=True)
    iam, sqs = (client.of_service(it, node.endpoint, access_keys.ROOT) for it in ("iam", "sqs"))
    source = create_queue(sqs, "jobs", VisibilityTimeout=1)
    source.send("raise")
    command = function_run("jobs", python(), "--timeout", "900")

    stranger = new_user(iam, "stranger", allow("sqs:ListQueues"))
    denied = host(command, node.endpoint, **stranger.environment)
    assert denied.exit_code() == 1
    assert "squorum: cannot open the queue jobs" in denied.log

    worker = new_user(iam, "worker", allow(ACTIONS, source.arn))
    runner = host(command, node.endpoint, **worker.environment)
    runner.wait_until(lambda: len(runner.calls) == 2 and source.counters() == (0, 0, 0))


def test_processing_continues_while_each_node_is_down_in_turn(host, make_local_cluster):
    cluster = make_local_cluster()
    cluster.start()
    url = create_queue(client.sqs_of_users(cluster.endpoints[1]), "jobs", VisibilityTimeout=1).url
    flags = ("--endpoint-url", ",".join(cluster.endpoints), "--timeout", "3")
    cluster.kill(0)
    runner = host(function_run(url, python(), *flags), cluster.endpoints[0])
    runner.wait_until(lambda: "starting the function" in runner.log)
    cluster.start_node(0)
    for index in range(len(cluster.nodes)):
        cluster.kill(index)
        sqs = client.sqs_of_users(cluster.endpoints[index - 1])
        source = Queue(sqs, sqs.get_queue_url(QueueName="jobs")["QueueUrl"])
        source.send(body := f"without node {index}")
        runner.wait_until(lambda: body in runner.bodies and source.counters() == (0, 0, 0))  # noqa: B023
        cluster.start_node(index)


def test_the_command_survives_an_outage_of_every_node(own_node, host):
    source = create_queue(client.sqs_of_users(own_node.endpoint), "jobs", VisibilityTimeout=1)
    runner = host(function_run("jobs", python()), own_node.endpoint)
    runner.wait_until(lambda: "starting the function" in runner.log)
    own_node.kill()
    runner.wait_until(lambda: "cannot receive from the queue" in runner.log)
    own_node.start()
    source.send("after the restart")
    runner.wait_until(lambda: runner.bodies == ["after the restart"])


@pytest.mark.long("waits for the timeout of a long poll")
def test_a_node_that_hangs_is_abandoned(cluster, host):
    source = create_queue(client.sqs_of_users(cluster.endpoints[1]), "jobs", VisibilityTimeout=1)
    flags = ("--endpoint-url", ",".join(cluster.endpoints), "--timeout", "3")
    runner = host(function_run("jobs", python(), *flags), cluster.endpoints[0])
    runner.wait_until(lambda: "starting the function" in runner.log)
    cluster.pause(0)
    source.send("while a node hangs")
    runner.wait_until(lambda: runner.bodies)
    cluster.resume(0)


@pytest.mark.long("waits 15 seconds for a node")
def test_the_command_exits_if_no_node_answers_at_startup(host):
    endpoint = f"{encryption.scheme()}://127.0.0.1:{free_port()}"
    runner = host(function_run("jobs", python()), endpoint)
    assert runner.exit_code() == 1
    assert f"cannot open the queue jobs: {endpoint}: cannot connect" in runner.log


@pytest.mark.long("credentials are checked every ten seconds")
def test_expiring_credentials_are_renewed(serve, host, tmp_path):
    node = serve(closed=True)
    iam, sqs = (client.of_service(it, node.endpoint, access_keys.ROOT) for it in ("iam", "sqs"))
    source = create_queue(sqs, "jobs", VisibilityTimeout=1)
    old, new = (new_user(iam, name, allow(ACTIONS)) for name in ("old", "new"))

    def provide(key) -> None:
        expiry = (datetime.now(UTC) + timedelta(seconds=30)).strftime("%Y-%m-%dT%H:%M:%SZ")
        fields = {"AccessKeyId": key.id, "SecretAccessKey": key.secret, "Expiration": expiry}
        (tmp_path / "key").write_text(json.dumps({"Version": 1, **fields}))

    provide(old)
    (tmp_path / "config").write_text(f"[default]\ncredential_process = cat {tmp_path}/key\n")
    command = ["env", "-u", "AWS_ACCESS_KEY_ID", "-u", "AWS_SECRET_ACCESS_KEY"]
    command += function_run("jobs", python(), "--timeout", "3")
    runner = host(command, node.endpoint, AWS_CONFIG_FILE=str(tmp_path / "config"))
    runner.wait_until(lambda: "starting the function" in runner.log)
    provide(new)
    iam.delete_access_key(UserName="old", AccessKeyId=old.id)
    source.send()
    runner.wait_until(lambda: runner.calls and source.counters() == (0, 0, 0))


def test_connection_flags_may_precede_the_subcommands(node, host):
    program, *words = function_run("missing", python())
    unused = f"{encryption.scheme()}://127.0.0.1:{free_port()}"
    for position in (0, 1):
        flag = ("--endpoint-url", node.endpoint)
        runner = host([program, *words[:position], *flag, *words[position:]], unused)
        assert runner.exit_code() == 1
        assert runner.log == "squorum: the queue missing does not exist in the region us-east-1\n"
    admin = f"{encryption.scheme()}://{node.place.host}:{node.admin_port}"
    assert host([program, "--admin", admin, "function", "list"], unused).exit_code() == 0
