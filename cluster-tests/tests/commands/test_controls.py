"""The commands that pause queues and mappings, and that set delivery controls."""

import pytest

from squorum_tests.nodes.shell import Shell
from squorum_tests.programs.web_endpoint import WebEndpoint
from squorum_tests.sqs.mapping import Mapping, lambda_at
from squorum_tests.sqs.queue import queue_on
from squorum_tests.waiting import wait_for


def controls(shell: Shell, name: str) -> dict[str, str]:
    return shell.json("queue", "show", name).get("controls", {})


@pytest.mark.core
def test_a_paused_queue_delivers_nothing_until_it_is_resumed(shell, queue):
    jobs = queue()
    jobs.send("a")
    assert "for 10m0s, until" in shell.run("queue", "pause", jobs.name, "--for", "10m")
    assert jobs.receive() == []
    listed = shell.run("queue", "list", "--search", jobs.name, "--tag", "squorum:control:paused")
    assert listed.splitlines()[1].split()[:2] == [jobs.name, "paused"]
    assert "Resumed" in shell.run("queue", "resume", jobs.name)
    assert jobs.receive_one()["Body"] == "a"
    assert "was not paused" in shell.run("queue", "resume", jobs.name)


def test_controls_are_set_shown_and_turned_off(shell, unique):
    name = unique()
    create = ("queue", "create", name, "--max-rate", "14/s")
    shell.run(*create)
    assert "already exists" in shell.run(*create)
    assert "another max-messages" in shell.error(*create, "--max-messages", "5")
    assert "max-rate: 14/s" in shell.run("queue", "show", name)
    assert "--max-rate" in shell.error("queue", "set", name, "--max-rate", "14", code=2)
    shell.run("queue", "set", name, "--max-rate", "off", "--max-in-flight", "20", "--delay", "1")
    assert controls(shell, name) == {"max-in-flight": "20"}


def test_a_release_ends_a_retry_delay_but_no_other_delay(shell, queue):
    jobs = queue()
    shell.run("queue", "set", jobs.name, "--retry-delay", "min=1h")
    jobs.send("failed")
    jobs.send("scheduled", DelaySeconds=900)
    jobs.change(jobs.receive_one(), 0)
    assert jobs.counters() == (0, 0, 2)
    release = ("message", "release", jobs.name, "--all", "--state", "delayed", "--yes")
    assert shell.json(*release)["done"] == 1
    assert jobs.receive_one()["Body"] == "failed"


def test_the_mappings_of_a_function_are_paused_and_resumed(serve, tmp_path):
    with WebEndpoint() as server:
        node = serve("--function", f"resize={server.route('/').url}")
        shell, api = Shell(tmp_path, node), lambda_at(node.endpoint)
        assert "no event source mappings" in shell.error("function", "pause", "resize")
        for name in "ab":
            Mapping(api, queue_on(node, name).arn, "resize")

        def enabled() -> list[str]:
            (function,) = shell.json("function", "list")["functions"]
            return [it["source"][-1] for it in function["triggers"] if it["is_enabled"]]

        shell.run("function", "pause", "resize")
        assert enabled() == []
        shell.run("function", "resume", "resize", "--queue", "b", "--endpoint-url", node.endpoint)
        assert enabled() == ["b"]
        shell.run("queue", "pause", "b")
        wait_for(lambda: "queue paused" in shell.run("function", "list"))
