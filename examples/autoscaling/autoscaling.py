"""Scales workers according to the length of a queue, like KEDA's aws-sqs-queue scaler.

To run it against a local Squorum node:

    export AWS_ENDPOINT_URL=http://localhost:9324
    export AWS_ACCESS_KEY_ID=anything AWS_SECRET_ACCESS_KEY=anything AWS_DEFAULT_REGION=us-east-1
    python autoscaling.py
"""

import argparse
import collections
import math
import signal
import subprocess
import sys
import time
import uuid
from pathlib import Path

import boto3

WORKER = Path(__file__).with_name("worker.py")
VISIBILITY_TIMEOUT_SECONDS = 10
DELAY_SECONDS = 12
# These match KEDA's defaults, except that KEDA polls every 30 seconds and allows 100 replicas.
QUEUE_LENGTH = 5
SCALE_ON_IN_FLIGHT = True
SCALE_ON_DELAYED = False
POLL_SECONDS = 0.5
WORKERS_MIN, WORKERS_MAX = 0, 4
# Scale down only after this many consecutive reads call for fewer workers. The equivalent in
# Kubernetes is the stabilization window, which defaults to 300 seconds.
STABILIZATION_READS = 4
BATCH = 10
SEND_ATTEMPTS = 5
DEADLINE_SECONDS = 300
VISIBLE = "ApproximateNumberOfMessages"
IN_FLIGHT = "ApproximateNumberOfMessagesNotVisible"
DELAYED = "ApproximateNumberOfMessagesDelayed"


class Workers:
    def __init__(self, queue_url: str):
        self._command = [sys.executable, str(WORKER), queue_url]
        self.running: list[subprocess.Popen] = []
        self.stopping: list[subprocess.Popen] = []

    def scale(self, desired: int) -> None:
        while len(self.running) < desired:
            self.running.append(subprocess.Popen(self._command))
        while len(self.running) > desired:
            self.stopping.append(self.running.pop())
            self.stopping[-1].terminate()

    def stop(self) -> bool:
        """Stops all workers, and returns False if any of them failed."""
        self.scale(0)
        # A worker is killed by SIGTERM if it has not installed its signal handler yet.
        return {worker.wait() for worker in self.stopping} <= {0, -signal.SIGTERM}


def send(sqs, queue_url: str, jobs: range, delay_seconds: int = 0) -> None:
    """Sends one batch. A batch can partially fail, so entries listed in `Failed` are retried."""
    entries = [
        {"Id": str(n), "MessageBody": f"job-{n}", "DelaySeconds": delay_seconds} for n in jobs
    ]
    for attempt in range(SEND_ATTEMPTS):
        time.sleep(attempt)
        response = sqs.send_message_batch(QueueUrl=queue_url, Entries=entries)
        failed = {entry["Id"] for entry in response.get("Failed", [])}
        entries = [entry for entry in entries if entry["Id"] in failed]
        if not entries:
            return
    raise RuntimeError(f"could not send these entries: {entries}")


def counters(sqs, queue_url: str) -> dict[str, int]:
    names = [VISIBLE, IN_FLIGHT, DELAYED]
    response = sqs.get_queue_attributes(QueueUrl=queue_url, AttributeNames=names)
    return {name: int(response["Attributes"][name]) for name in names}


def desired(found: dict[str, int]) -> int:
    """Returns the number of workers needed, including those busy with in-flight messages."""
    length = found[VISIBLE]
    length += found[IN_FLIGHT] if SCALE_ON_IN_FLIGHT else 0
    length += found[DELAYED] if SCALE_ON_DELAYED else 0
    return max(WORKERS_MIN, min(WORKERS_MAX, math.ceil(length / QUEUE_LENGTH)))


def control(sqs, queue_url: str, workers: Workers) -> bool:
    """Adjusts the number of workers until the queue is empty and all workers have been stopped.

    Scales up immediately and scales down after a delay. Returns False if the deadline passes.
    """
    recent = collections.deque([0], maxlen=STABILIZATION_READS)
    deadline = time.monotonic() + DEADLINE_SECONDS
    while time.monotonic() < deadline:
        found = counters(sqs, queue_url)
        recent.append(desired(found))
        workers.scale(max(recent))
        print(
            f"visible {found[VISIBLE]}, in flight {found[IN_FLIGHT]}, delayed {found[DELAYED]}:"
            f" {recent[-1]} desired, {len(workers.running)} running",
            flush=True,
        )
        if not any(found.values()) and not workers.running:
            return True
        time.sleep(POLL_SECONDS)
    return False


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--jobs", type=int, default=40)
    parser.add_argument("--keep", action="store_true", help="do not delete the queue on exit")
    arguments = parser.parse_args()
    sqs = boto3.client("sqs")
    queue_url = sqs.create_queue(
        QueueName=f"jobs-{uuid.uuid4().hex[:8]}",
        Attributes={"VisibilityTimeout": str(VISIBILITY_TIMEOUT_SECONDS)},
    )["QueueUrl"]
    print(f"queue {queue_url}", flush=True)
    for first in range(0, arguments.jobs, BATCH):
        # Delay the last batch to show that delayed messages do not keep workers running.
        last = first + BATCH >= arguments.jobs
        jobs = range(first, min(first + BATCH, arguments.jobs))
        send(sqs, queue_url, jobs, DELAY_SECONDS if last else 0)
    workers = Workers(queue_url)
    try:
        drained = control(sqs, queue_url, workers)
    finally:
        exited_cleanly = workers.stop()
    if not arguments.keep:
        sqs.delete_queue(QueueUrl=queue_url)
    print(
        "all jobs were processed" if drained and exited_cleanly else "timed out or a worker failed"
    )
    return 0 if drained and exited_cleanly else 1


if __name__ == "__main__":
    sys.exit(main())
