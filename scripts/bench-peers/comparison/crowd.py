"""Fills a cluster with queues, messages and FIFO groups, and then runs a command.

    scripts/with-nodes 3 python3 -m comparison.crowd PERCENT COMMAND...

PERCENT scales the amount of data. The command receives the nodes in CROWDED_ENDPOINTS and
CROWDED_PIDS, and their memory usage after each step in CROWDED_RESIDENT_MIB.
"""

import json
import os
import subprocess
import sys
import urllib.request
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

from comparison import machine
from comparison.systems import BENCH

QUEUES = 10_000
MESSAGES = 5_000_000
MESSAGE_STEPS = 5
GROUPS = 1_000_000
# The effect on other queues depends on the number of rows. Bodies of 1 KiB would need 18 GB of disk.
BODY_BYTES = 100
TIMEOUT_S = 3600


def main() -> None:
    percent, *command = sys.argv[1:]
    resident_mib = {}
    for step in fill(int(percent)):
        resident_mib[step] = max(server.resident_mib for server in machine.server_usage())
        print(f"added {step}: the largest node uses {resident_mib[step]:.0f} MiB", file=sys.stderr)
    crowded = {
        "CROWDED_ENDPOINTS": os.environ["AWS_ENDPOINT_URL_SQS"],
        "CROWDED_PIDS": os.environ["SQUORUM_SERVER_PIDS"],
        "CROWDED_RESIDENT_MIB": json.dumps(resident_mib),
    }
    os.execvpe(command[0], command, os.environ | crowded)


def fill(percent: int) -> Iterator[str]:
    """Fills the cluster in steps, and yields a description after each one."""
    queues, messages, groups = (count * percent // 100 for count in (QUEUES, MESSAGES, GROUPS))
    create_queues(queues)
    yield f"{queues:,} queues"
    step = messages // MESSAGE_STEPS
    for sent in range(step, messages + 1, step):
        send("backlog", step)
        yield f"{sent:,} messages"
    send("groups.fifo", groups, "--groups", str(groups))
    yield f"{groups:,} groups"


def create_queues(count: int) -> None:
    with ThreadPoolExecutor(32) as pool:
        list(pool.map(create_queue, range(count)))


def create_queue(number: int) -> None:
    """Creates a queue with one message, so that a shard holds state for it."""
    created = call("CreateQueue", QueueName=f"queue-{number}")
    call("SendMessage", QueueUrl=created["QueueUrl"], MessageBody="waiting")


def call(action: str, **parameters: str) -> dict[str, str]:
    endpoint = os.environ["AWS_ENDPOINT_URL_SQS"].split(",")[0]
    headers = {"Content-Type": "application/x-amz-json-1.0", "X-Amz-Target": f"AmazonSQS.{action}"}
    request = urllib.request.Request(endpoint, json.dumps(parameters).encode(), headers)
    with urllib.request.urlopen(request, timeout=TIMEOUT_S) as response:
        return dict(json.load(response))


def send(queue: str, messages: int, *arguments: str) -> None:
    command = [*BENCH, "send", "--json", "--batch", "10", "--connections", "256", "--queue", queue]
    command += ["--messages", str(messages), "--size", str(BODY_BYTES), *arguments]
    subprocess.run(command, check=True, stdout=subprocess.DEVNULL, timeout=TIMEOUT_S)


if __name__ == "__main__":
    main()
