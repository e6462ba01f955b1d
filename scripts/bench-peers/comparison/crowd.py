"""Fills the nodes of `scripts/with-nodes` with queues, messages and groups, then runs a command:

scripts/with-nodes 3 python3 -m comparison.crowd COMMAND…

The command finds the nodes in CROWDED_ENDPOINTS and CROWDED_PIDS.
"""

import json
import os
import subprocess
import sys
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from comparison.systems import BENCH

QUEUES = 10_000
MESSAGES = 5_000_000
GROUPS = 1_000_000
# What a backlog costs others depends on its rows; with 1 KiB it would need 18 GB of disk.
BODY_BYTES = 100
TIMEOUT_S = 3600


def main() -> int:
    endpoints, pids = os.environ["AWS_ENDPOINT_URL_SQS"], os.environ["SQUORUM_SERVER_PIDS"]
    with ThreadPoolExecutor(32) as pool:
        list(pool.map(make_queue, [endpoints.split(",")[0]] * QUEUES, range(QUEUES)))
    tell_memory(f"{QUEUES:,} queues", pids)
    step = MESSAGES // 5
    for sent in range(step, MESSAGES + 1, step):
        send("backlog", step)
        tell_memory(f"{sent:,} messages", pids)
    send("groups.fifo", GROUPS, "--groups", str(GROUPS))
    tell_memory(f"{GROUPS:,} groups", pids)
    crowded = {"CROWDED_ENDPOINTS": endpoints, "CROWDED_PIDS": pids}
    return subprocess.call(sys.argv[1:], env=os.environ | crowded)


def make_queue(endpoint: str, number: int) -> None:
    """With a message, so that a shard has to look after it."""
    made = call(endpoint, "CreateQueue", QueueName=f"queue-{number}")
    call(endpoint, "SendMessage", QueueUrl=made["QueueUrl"], MessageBody="waits")


def call(endpoint: str, action: str, **parameters: str) -> dict[str, str]:
    headers = {"Content-Type": "application/x-amz-json-1.0", "X-Amz-Target": f"AmazonSQS.{action}"}
    request = urllib.request.Request(endpoint, json.dumps(parameters).encode(), headers)
    with urllib.request.urlopen(request, timeout=TIMEOUT_S) as response:
        return json.load(response)


def send(queue: str, messages: int, *arguments: str) -> None:
    command = (*BENCH, "send", "--json", "--batch", "10", "--connections", "256", "--queue", queue)
    command += ("--messages", str(messages), "--size", str(BODY_BYTES), *arguments)
    subprocess.run(command, check=True, stdout=subprocess.DEVNULL, timeout=TIMEOUT_S)


def tell_memory(added: str, pids: str) -> None:
    pages = [int(Path(f"/proc/{pid}/statm").read_text().split()[1]) for pid in pids.split(",")]
    mebibytes = max(pages) * os.sysconf("SC_PAGE_SIZE") >> 20
    print(f"with {added}: the largest node has {mebibytes} MiB resident", flush=True)


if __name__ == "__main__":
    sys.exit(main())
