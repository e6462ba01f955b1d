"""`squorum top` and `squorum queue history`."""

import json
import signal

import pytest

from squorum_tests.nodes.shell import Shell
from squorum_tests.sqs import client
from squorum_tests.waiting import wait_for

LEAVE_SCREEN = "\x1b[?25h\x1b[?1049l"


def test_top_shows_problems_first_and_survives_a_restart(own_node, shell):
    shell, sqs = Shell(shell.home, own_node, shell.variables), client.sqs(own_node.endpoint)
    for name in ("a-idle", "z-busy"):
        shell.run("queue", "create", name)
    shell.run("queue", "create", "m-broken", "--dead-letter-queue", "dead")
    sqs.delete_queue(QueueUrl="dead")
    shell.run("queue", "send", "z-busy", "a")
    with shell.terminal("top", "--interval", "1") as terminal:
        terminal.expect("1 sent")
        frame = wait_for(lambda: shell.run("top"), until=lambda it: "1 with a problem" in it)
        assert "\x1b" not in frame
        rows = [line.split()[0] for line in frame.splitlines()[-3:]]
        assert rows == ["m-broken", "z-busy", "a-idle"]
        assert "dead-letter queue" in frame.splitlines()[-3]
        assert json.loads(shell.run("top", "-o", "json"))["queues"]["totals"]["visible"] == 1

        terminal.type("n")
        terminal.expect("sorted by name")
        own_node.kill()
        terminal.expect("STALE")
        assert "cannot connect" in shell.error("top")
        own_node.start()
        terminal.expect("HEALTHY")
        terminal.type("q")
        terminal.expect(LEAVE_SCREEN)
        assert terminal.exit_code() == 0
        assert terminal.has_original_settings()


def test_top_restores_the_terminal_after_a_signal(shell):
    with shell.terminal("top") as terminal:
        terminal.expect("q quit")
        assert not terminal.has_original_settings()
        terminal.process.send_signal(signal.SIGTERM)
        terminal.expect(LEAVE_SCREEN)
        assert terminal.exit_code() == 143
        assert terminal.has_original_settings()


@pytest.mark.long("waits for the node to record a sample")
def test_history_charts_a_queue(shell, queue):
    jobs = queue()
    jobs.send()
    wait_for(
        lambda: 1 in shell.json("queue", "history", jobs.name)["visible"], seconds=120, interval=1
    )
    visible = shell.run("queue", "history", jobs.name).splitlines()[1]
    assert visible.split()[:3] == ["Visible", "1", "1"]
    assert visible.endswith("█")
