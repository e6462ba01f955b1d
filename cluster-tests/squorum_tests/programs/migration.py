"""Runs `squorum migrate`, and fills and empties the queues that it moves."""

import json
import os
import subprocess
from collections import defaultdict

from squorum_tests.nodes.node import FIXED_ENVIRONMENT, binary
from squorum_tests.sqs.access_keys import ANY
from squorum_tests.sqs.bulk import delete_all
from squorum_tests.sqs.queue import Queue

DEADLINE_SECONDS = 240


def environment(**more: str) -> dict[str, str]:
    """Returns an environment that has none of the user's AWS settings."""
    files = dict.fromkeys(("AWS_CONFIG_FILE", "AWS_SHARED_CREDENTIALS_FILE"), os.devnull)
    inherited = {name: value for name, value in os.environ.items() if not name.startswith("AWS_")}
    return {**inherited, **FIXED_ENVIRONMENT, **files, **ANY.environment, **more}


def start(source: str, target: str, *arguments: str, **variables: str) -> subprocess.Popen:
    program = str(binary("squorum", "SQUORUM_BINARY"))
    quiet = () if "--quiet-period" in arguments else ("--quiet-period", "0")
    return subprocess.Popen(
        [program, "migrate", "--from", source, "--to", target, *quiet, *arguments],
        env=environment(**variables),
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
    )


def finish(process: subprocess.Popen, exit_code: int = 0) -> tuple[str, str]:
    """Returns the standard output and the standard error."""
    try:
        output, errors = process.communicate(timeout=DEADLINE_SECONDS)
    finally:
        process.kill()
    assert process.returncode == exit_code, output + errors
    return output, errors


def migrate(
    source: str, target: str, *arguments: str, exit_code: int = 0, **variables: str
) -> dict:
    """Returns the JSON report, with its queues indexed by name."""
    process = start(source, target, "-o", "json", *arguments, **variables)
    report = json.loads(finish(process, exit_code)[0])
    return {**report, "queues": {queue["name"]: queue for queue in report["queues"]}}


def find(sqs, name: str) -> Queue:
    return Queue(sqs, sqs.get_queue_url(QueueName=name)["QueueUrl"])


def fill(queue: Queue, count: int, groups: int = 0) -> None:
    """Sends the numbers below `count`, spread over `groups` message groups if it is not zero."""
    for first in range(0, count, 10):
        entries = []
        for number in range(first, min(count, first + 10)):
            entries.append({"Id": str(number), "MessageBody": str(number)})
            if groups:
                entries[-1]["MessageGroupId"] = f"group{number % groups}"
                entries[-1]["MessageDeduplicationId"] = str(number)
        assert not queue.send_batch(entries).get("Failed")


def take_all(queue: Queue) -> list[dict]:
    taken: list[dict] = []
    while messages := queue.receive():
        taken += messages
        delete_all(queue, messages)
    return taken


def assert_in_order(queue: Queue, count: int, groups: int) -> None:
    """Checks that a FIFO queue holds exactly what `fill` sent, in the same order."""
    found = defaultdict(list)
    for message in take_all(queue):
        found[message["Attributes"]["MessageGroupId"]].append(int(message["Body"]))
    assert found == {f"group{n}": list(range(n, count, groups)) for n in range(groups)}
