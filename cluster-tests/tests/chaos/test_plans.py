"""`squorum chaos` with an existing server and the user's own fault commands."""

import itertools
import os
import signal

import pytest

from squorum_tests.faults.sqs_proxy import proxy
from squorum_tests.programs.chaos import Chaos, write_plan
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import ROOT
from squorum_tests.variants import long_variant


def start(directory, endpoint, faults, *arguments, **options):
    plan = ("--plan", write_plan(directory, *faults), "--fault-duration", "1s")
    return Chaos(directory, "--endpoint", endpoint, "--rate", 60, *plan, *arguments, **options)


def test_a_fault_that_does_nothing_is_inconclusive(tmp_path, own_node):
    sqs = client.sqs(own_node.endpoint)
    url = sqs.create_queue(QueueName="unrelated")["QueueUrl"]
    faults = [{"name": "nothing", "inject": "true hunter2"}] * 3
    result = start(tmp_path, own_node.endpoint, faults).result("inconclusive")
    (reason,) = result["inconclusive_reasons"]
    assert '"nothing" left no trace' in reason
    assert sqs.list_queues()["QueueUrls"] == [url]
    assert all(
        "hunter2" not in (tmp_path / result[file]).read_text() for file in ("report", "history")
    )


def test_a_real_fault_passes_with_authentication(tmp_path, serve):
    node = serve("--name", "only", closed=True)
    inject = f'test "$CHAOS_LEADER" = only && kill -STOP {node.pid}'
    fault = {"name": "freeze", "inject": inject, "heal": f"kill -CONT {node.pid}"}
    fault.update(majority=False, duration="4s")
    keys = {"AWS_ACCESS_KEY_ID": ROOT.id, "AWS_SECRET_ACCESS_KEY": ROOT.secret}
    admin = ("--admin", f"http://127.0.0.1:{node.admin_port}")
    result = start(tmp_path, node.endpoint, [fault], *admin, environment=keys).result("passed")
    assert result["faults"][0]["stall"] > 3


@pytest.mark.core
def test_a_faulty_server_is_caught(tmp_path, own_node):
    sends = itertools.count()

    def misbehave(action, parameters, forward):
        is_standard_send = action == "SendMessageBatch" and ".fifo" not in parameters["QueueUrl"]
        number = next(sends) if is_standard_send else -1
        if number in range(5, 10):
            parameters["Entries"][0]["MessageBody"] += "!"
        if number in range(10, 15):
            forward(parameters)
        if number in range(15, 20):
            return 400, {"__type": "com.amazonaws.sqs#QueueDoesNotExist", "message": "No queue."}
        return forward(parameters)

    with proxy(own_node.endpoint, misbehave) as endpoint:
        result = start(tmp_path, endpoint, [{"name": "nothing"}]).result("violated")
    assert result["rules"] == {"lost", "unexpected", "doubled", "honest errors"}


@pytest.mark.parametrize(
    "number",
    [signal.SIGINT, long_variant(signal.SIGHUP), signal.SIGKILL],
    ids=lambda number: number.name,
)
def test_the_fault_is_healed_when_the_run_is_stopped(tmp_path, own_node, number):
    fault = {"name": "slow", "inject": "touch injected; sleep 600", "heal": "echo done >> healed"}
    # The tests themselves may run under `nohup`.
    options = {"preexec_fn": lambda: signal.signal(signal.SIGHUP, signal.SIG_DFL)}
    with start(tmp_path, own_node.endpoint, [fault], **options) as chaos:
        chaos.wait_until((tmp_path / "injected").exists)
        os.killpg(chaos.process.pid, number)
        chaos.wait_until(lambda: not chaos.processes())
    assert (tmp_path / "healed").read_text() == "done\n"
    assert number == signal.SIGKILL or not client.sqs(own_node.endpoint).list_queues().get(
        "QueueUrls"
    )


def test_a_plan_that_needs_the_leader_requires_the_admin_port(tmp_path, node):
    with start(tmp_path, node.endpoint, [{"name": "a", "inject": "echo $CHAOS_LEADER"}]) as chaos:
        assert chaos.process.wait(60) == 2
    assert "requires --admin" in chaos.log


def test_a_failed_injection_is_healed_and_ends_the_run(tmp_path, own_node):
    failing = {"name": "typo", "inject": "echo no such container; exit 7", "heal": "touch healed"}
    chaos = start(tmp_path, own_node.endpoint, [failing, {"name": "never"}])
    result = chaos.result("inconclusive")
    assert "exited with code 7" in result["inconclusive_reasons"][0]
    assert [fault["name"] for fault in result["faults"]] == ["typo"]
    assert "no such container" in chaos.log
    assert (tmp_path / "healed").exists()
