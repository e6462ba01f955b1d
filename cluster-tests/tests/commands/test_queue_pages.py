"""Runs the commands on the pages about managing queues, delivery controls and dead letters."""

import re
import subprocess
from collections.abc import Callable

import pytest

from squorum_tests.nodes.node import binary
from squorum_tests.nodes.shell import Shell
from squorum_tests.programs.documents import blocks, commands
from squorum_tests.sqs import client
from squorum_tests.sqs.queue import Queue
from squorum_tests.waiting import wait_for

MANAGING = "docs/operate/managing-queues.md"
CONTROLS = "docs/operate/delivery-controls.md"
DEAD_LETTERS = "docs/concepts/dead-letter-queues.md"


@pytest.fixture
def run(own_node, shell) -> Callable[..., str]:
    """Runs commands in one Bash script, and returns their output."""
    home = shell.home
    (home / "squorum").symlink_to(binary("squorum", "SQUORUM_BINARY"))
    environment = Shell(home, own_node, shell.variables).environment
    environment["PATH"] = f"{home}:{environment['PATH']}"

    def run(*lines: str) -> str:
        script = ["bash", "-euo", "pipefail", "-c", "\n".join(lines)]
        done = subprocess.run(
            script, cwd=home, env=environment, capture_output=True, text=True, input="", timeout=120
        )
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout

    return run


def without_details(text: str) -> str:
    """Removes the parts of the output that differ from run to run."""
    text = re.sub(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", "ID", text)
    text = re.sub(r"\b[0-9a-f]{10}\b", "CAUSE", text)
    text = re.sub(r"\d{4}-\d\d-\d\dT[\d:]+Z|\w+ ago", "TIME", text)
    text = re.sub(r"http://[^/]+", "HOST", text)
    return "\n".join(" ".join(line.split()) for line in text.splitlines())


def assert_as_shown(page: str, output: str) -> None:
    for block in blocks(page, "text"):
        assert without_details(block) in without_details(output)


def test_managing_queues(run):
    assert_as_shown(MANAGING, run(*commands(MANAGING)))


def test_pausing_a_queue(run):
    *pause, resume = commands(CONTROLS)
    assert_as_shown(CONTROLS, run(*pause))
    is_paused = re.compile(r"Problem: +paused").search
    assert is_paused(run("squorum queue show emails"))
    assert not is_paused(run(resume, "squorum queue show emails"))


def test_redriving_one_cause_and_then_the_rest(run, own_node):
    *create, causes, peek, redrive = commands(DEAD_LETTERS)
    time_out = ["squorum queue receive jobs --visibility-timeout 0"] * 3
    run(*create, "squorum queue send jobs slow", *time_out, "squorum queue receive jobs --wait 1s")
    sqs = client.sqs(own_node.endpoint)
    jobs, dead = (
        Queue(sqs, sqs.get_queue_url(QueueName=name)["QueueUrl"]) for name in ("jobs", "jobs-dead")
    )
    errors = ["HTTP 500: the database is read-only"] * 12
    errors += ["HTTP 422: order 15 has no address"] * 3
    snippet = {}
    exec(blocks(DEAD_LETTERS, "python")[0], snippet)
    for error in errors:
        jobs.send()
        for _ in range(3):
            snippet["report_error"](sqs, jobs.url, jobs.receive_one(), error)
    wait_for(lambda: not jobs.receive() and dead.counters()[0] == len(errors) + 1)

    listed = run(causes)
    printed_id, actual_id = peek.split()[-1], listed.splitlines()[1].split()[0]
    peeked, moved = (run(it.replace(printed_id, actual_id)) for it in (peek, redrive))
    assert "timed out" in listed
    assert "HTTP 500" in peeked
    assert "HTTP 422" not in peeked
    assert_as_shown(DEAD_LETTERS, listed + moved)
    assert actual_id not in run(causes)
    assert "Moved 4 messages from jobs-dead to the source" in run("squorum queue redrive jobs-dead")
