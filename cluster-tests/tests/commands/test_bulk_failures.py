"""A bulk command that is interrupted or loses a node loses nothing, and keeps FIFO groups in order."""

import itertools
import json
import re
import signal
import subprocess
import threading
from collections import Counter, defaultdict
from urllib.parse import quote

import pytest

from squorum_tests.faults.sqs_proxy import proxy
from squorum_tests.nodes.commands import TIMEOUT_SECONDS
from squorum_tests.nodes.shell import Shell
from squorum_tests.programs import migration
from squorum_tests.size import size
from squorum_tests.sqs import client
from squorum_tests.sqs.queue import queue_on
from squorum_tests.variants import long_variant
from squorum_tests.waiting import wait_for

COUNT, GROUPS = size(3000, 50_000), 70
SEND = ("--file", "orders.jsonl", "--group-field", "customer")
UNAVAILABLE = (503, {"__type": "ServiceUnavailable", "message": "the node is gone"})


@pytest.fixture(params=[1, long_variant(3)], ids=["one node", "three nodes"])
def nodes(request, start_cluster):
    return start_cluster(request.param)


@pytest.fixture
def shell(nodes, tmp_path) -> Shell:
    lines = (json.dumps({"customer": it * it % GROUPS, "n": it}) for it in range(COUNT))
    (tmp_path / "orders.jsonl").write_text("\n".join(lines))
    return Shell(tmp_path, nodes.nodes[0])


def stored(node, queue: str) -> list[dict]:
    """Peeks at the bodies of all messages, in the order of their sequence numbers."""
    path = f"/queues/{client.ACCOUNT}/{queue}/messages?state=all&limit=1000"
    page = node.admin_json(path)
    found = page["messages"]
    while page["next_token"]:
        page = node.admin_json(f"{path}&token={quote(page['next_token'])}")
        found += page["messages"]
    found.sort(key=lambda it: int(it["Attributes"].get("SequenceNumber", 0)))
    return [json.loads(it["Body"]) for it in found]


def assert_each_once(node, queue: str) -> None:
    wait_for(lambda: len(stored(node, queue)) >= COUNT)
    found, groups = stored(node, queue), defaultdict(list)
    assert sorted(it["n"] for it in found) == list(range(COUNT))
    for body in found if queue.endswith(".fifo") else []:
        groups[body["customer"]].append(body["n"])
    assert all(numbers == sorted(numbers) for numbers in groups.values())


def crash(nodes, queue: str) -> None:
    """Kills the leader of a queue, and starts it again."""
    leader = nodes.leader_of(queue) or 0
    nodes.kill(leader)
    nodes.start_node(leader)


def finish(process: subprocess.Popen) -> tuple[str, str]:
    try:
        output, errors = process.communicate(timeout=TIMEOUT_SECONDS)
    finally:
        process.kill()
    return output.decode(), errors.decode()


def during(shell, action: str, call: int, fault, *arguments: str) -> tuple[int, str, str]:
    """Runs a command through a proxy, which calls `fault` with the process after the node has served
    the given call of an action. The response is replaced with the result of `fault`, if it has one."""
    calls, started = itertools.count(1), threading.Event()

    def hook(name, parameters, forward):
        try:
            response = forward(parameters)
        except OSError:
            return UNAVAILABLE
        is_due = name == action and next(calls) == call and started.wait(TIMEOUT_SECONDS)
        return (is_due and fault(process)) or response

    with proxy(shell.node.endpoint, hook) as url:
        process = shell.start(*arguments, "--endpoint-url", url)
        started.set()
        output, errors = finish(process)
    return process.returncode, output, errors


def token(errors: str) -> str:
    return errors.split("--resume ")[1].strip().removesuffix('"}')


def test_an_interrupted_send_continues_exactly_where_it_stopped(shell):
    for name in ("jobs", "orders.fifo"):
        queue, send = queue_on(shell.node, name), ("queue", "send", name, *SEND, "-o", "json")
        code, output, errors = during(
            shell, "SendMessageBatch", 20, lambda it: it.send_signal(signal.SIGINT), *send
        )
        sent = len(json.loads(output)["Messages"])
        assert (code, queue.counters()[0]) == (130, sent)
        assert f"after sending {sent} messages" in errors
        assert len(json.loads(shell.run(*send, "--resume", token(errors)))["Messages"]) == (
            COUNT - sent
        )
        assert_each_once(shell.node, name)


def test_a_send_accounts_for_every_line_after_a_crash(shell, nodes):
    def fault(_):
        crash(nodes, name)
        return UNAVAILABLE

    name = queue_on(shell.node, "orders.fifo").name
    assert during(shell, "SendMessageBatch", 20, fault, "queue", "send", name, *SEND)[0] == 0
    assert_each_once(shell.node, name)

    name = queue_on(shell.node, "jobs").name
    code, _, errors = during(shell, "SendMessageBatch", 20, fault, "queue", "send", name, *SEND)
    sent, unknown = (int(it) for it in re.findall(r"(?:sending|Another) (\d+) message", errors))
    assert code == 1
    assert sent < len(stored(shell.node, name)) <= sent + unknown
    shell.run("queue", "send", name, *SEND, "--resume", token(errors))
    copies = Counter(it["n"] for it in stored(shell.node, name))
    assert sorted(copies) == list(range(COUNT))
    assert copies.total() <= COUNT + unknown


def test_a_receive_lists_the_messages_that_it_may_not_have_deleted(shell):
    jobs = queue_on(shell.node, "jobs")
    migration.fill(jobs, 50)
    receive = ("queue", "receive", "jobs", "--count", "50", "--delete", "-o", "json")
    code, output, errors = during(shell, "DeleteMessageBatch", 3, lambda _: UNAVAILABLE, *receive)
    printed = [it["MessageId"] for it in json.loads(output)["Messages"]]
    assert (code, jobs.counters()) == (1, (0, 20, 0))
    assert "30 of 50 messages" in errors
    assert [it for it in printed if it in errors] == printed[20:]


def test_a_redrive_and_a_delete_survive_an_interruption_and_a_crash(shell, nodes):
    """Each fault follows the first visible progress. A command may also have finished by then."""
    source, target = (queue_on(shell.node, it) for it in ("orders.fifo", "moved.fifo"))
    shell.run("queue", "send", source.name, *SEND)
    for queue, verb in ((source, ("redrive", "--destination", target.name)), (target, ("delete",))):
        command = ("message", *verb, queue.name, "--all", "--yes", "-o", "json")
        process = shell.start(*command)
        wait_for(lambda queue=queue: queue.counters()[0] < COUNT)
        process.send_signal(signal.SIGINT)
        left = COUNT - json.loads(finish(process)[0])["done"]
        assert queue.counters()[0] == left

        process = shell.start(*command)
        if left:
            wait_for(lambda queue=queue, left=left: queue.counters()[0] < left)
            crash(nodes, queue.name)
        output, errors = finish(process)
        assert (process.returncode, json.loads(output)["done"]) == (0, left), errors
        assert queue.counters() == (0, 0, 0)
        if queue is source:
            assert_each_once(shell.node, target.name)


def test_a_migration_of_many_groups_survives_signals_and_a_crash(shell, nodes, serve):
    """Without a proxy, the command recognizes the source and receives from it concurrently."""
    source, target = queue_on(shell.node, "orders.fifo"), serve("--shards", "2")
    shell.run("queue", "send", source.name, *SEND)
    for fault in (signal.SIGINT, signal.SIGKILL, None):
        left = sum(source.counters())
        process = migration.start(shell.node.endpoint, target.endpoint, "--visibility-timeout", "2")
        wait_for(lambda left=left: sum(source.counters()) < max(left, 1))
        if fault:
            process.send_signal(fault)
            process.communicate(timeout=TIMEOUT_SECONDS)
        else:
            crash(nodes, source.name)
            migration.finish(process)
    assert_each_once(target, source.name)


def test_an_apply_continues_after_an_interruption_and_a_crash(shell, nodes):
    count = size(40, 400)
    queues = (
        f"[queues.jobs{it}]\ndead-letter-queue = 'dead{it % 9}'\nmax-receive-count = 3\n"
        for it in range(count)
    )
    dead = (f"[queues.dead{it}]\n" for it in range(9))
    (shell.home / "file.toml").write_text("".join([*queues, *dead]))
    apply = ("apply", "file.toml")

    def fault(_):
        crash(nodes, "dead0")
        return UNAVAILABLE

    def interrupt(process):
        process.send_signal(signal.SIGINT)
        process.wait(TIMEOUT_SECONDS)

    assert during(shell, "CreateQueue", 5, interrupt, *apply)[0] == 130
    code, _, errors = during(shell, "CreateQueue", 15, fault, *apply)
    assert code == 0, errors
    assert shell.json(*apply, "--check")["unchanged"] == count + 9
