"""Demonstrates retries, a dead-letter queue and redrive.

Some jobs always fail and are moved to the dead-letter queue. The program lists those jobs, starts a
fixed version of the worker, and moves the jobs back to their source queue.

To run it against a local Squorum node:

    export AWS_ENDPOINT_URL=http://localhost:9324
    export AWS_ACCESS_KEY_ID=anything AWS_SECRET_ACCESS_KEY=anything AWS_DEFAULT_REGION=us-east-1
    python retry.py
"""

import argparse
import contextlib
import json
import subprocess
import sys
import time
import uuid
from pathlib import Path

import boto3

HERE = Path(__file__).parent
MAX_RECEIVE_COUNT = 3
# The visibility timeout is also the delay between attempts. It must be longer than a job takes,
# so a real application would typically use several minutes.
VISIBILITY_TIMEOUT_SECONDS = 2
POISON_EVERY = 5
BATCH = 10
SEND_ATTEMPTS = 5
DEADLINE_SECONDS = 300
# SQS message counts are approximate and can lag, so require several consecutive matching reads.
QUIET_READS = 3
COUNTERS = ["ApproximateNumberOfMessages", "ApproximateNumberOfMessagesNotVisible"]


def create_queues(sqs, run: str) -> tuple[str, str]:
    """Creates a queue and its dead-letter queue, and returns their URLs."""
    # A dead letter keeps its age, so this queue must keep messages longer than their source does.
    retention = {"MessageRetentionPeriod": str(14 * 24 * 3600)}
    dead_url = sqs.create_queue(QueueName=f"jobs-{run}-dead", Attributes=retention)["QueueUrl"]
    found = sqs.get_queue_attributes(QueueUrl=dead_url, AttributeNames=["QueueArn"])
    policy = {
        "deadLetterTargetArn": found["Attributes"]["QueueArn"],
        "maxReceiveCount": MAX_RECEIVE_COUNT,
    }
    attributes = {
        "RedrivePolicy": json.dumps(policy),
        "VisibilityTimeout": str(VISIBILITY_TIMEOUT_SECONDS),
    }
    url = sqs.create_queue(QueueName=f"jobs-{run}", Attributes=attributes)["QueueUrl"]
    return url, dead_url


def send(sqs, queue_url: str, jobs: list[str]) -> None:
    """Sends one batch. A batch can partially fail, so entries listed in `Failed` are retried."""
    entries = [{"Id": str(n), "MessageBody": job} for n, job in enumerate(jobs)]
    for attempt in range(SEND_ATTEMPTS):
        time.sleep(attempt)
        response = sqs.send_message_batch(QueueUrl=queue_url, Entries=entries)
        failed = {entry["Id"] for entry in response.get("Failed", [])}
        entries = [entry for entry in entries if entry["Id"] in failed]
        if not entries:
            return
    raise RuntimeError(f"could not send these entries: {entries}")


def count(sqs, queue_url: str) -> int:
    found = sqs.get_queue_attributes(QueueUrl=queue_url, AttributeNames=COUNTERS)["Attributes"]
    return sum(int(found[name]) for name in COUNTERS)


def wait(sqs, url: str, dead_url: str, dead_min: int, dead_max: int | None = None) -> None:
    """Waits until the queue is empty and the size of its dead-letter queue is within the range."""
    deadline = time.monotonic() + DEADLINE_SECONDS
    quiet = 0
    while quiet < QUIET_READS:
        if time.monotonic() > deadline:
            raise TimeoutError(f"timed out after {DEADLINE_SECONDS} s")
        time.sleep(0.3)
        left, dead = count(sqs, url), count(sqs, dead_url)
        done = left == 0 and dead >= dead_min and (dead_max is None or dead <= dead_max)
        quiet = quiet + 1 if done else 0


@contextlib.contextmanager
def worker(queue_url: str, *more: str):
    """Runs a worker during a `with` block, then stops it and checks its exit code."""
    process = subprocess.Popen([sys.executable, str(HERE / "worker.py"), queue_url, *more])
    try:
        yield
    finally:
        process.terminate()
        exit_code = process.wait()
    if exit_code != 0:
        raise RuntimeError(f"the worker exited with status {exit_code}")


def run_dead_letters(action: str, *arguments: str) -> None:
    command = [sys.executable, str(HERE / "dead_letters.py"), action, *arguments]
    subprocess.run(command, check=True)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--jobs", type=int, default=20)
    parser.add_argument("--rate", type=int, default=10, help="redrive limit in messages per second")
    parser.add_argument("--keep", action="store_true", help="do not delete the queues on exit")
    arguments = parser.parse_args()
    numbers = range(arguments.jobs)
    jobs = [f"{'job' if n % POISON_EVERY else 'poison'}-{n}" for n in numbers]
    poisons = sum(job.startswith("poison") for job in jobs)

    sqs = boto3.client("sqs")
    url, dead_url = create_queues(sqs, uuid.uuid4().hex[:8])
    print(f"queues {url} {dead_url}", flush=True)
    for first in range(0, len(jobs), BATCH):
        send(sqs, url, jobs[first : first + BATCH])
    print(f"sent {len(jobs)} jobs, including {poisons} poison messages", flush=True)
    with worker(url):
        wait(sqs, url, dead_url, dead_min=poisons)
    run_dead_letters("inspect", dead_url)
    print("starting the fixed worker", flush=True)
    with worker(url, "--fixed"):
        run_dead_letters("redrive", dead_url, "--rate", str(arguments.rate))
        wait(sqs, url, dead_url, dead_min=0, dead_max=0)
    if not arguments.keep:
        for queue_url in (url, dead_url):
            sqs.delete_queue(QueueUrl=queue_url)
    print("all jobs were handled and both queues are empty")
    return 0


if __name__ == "__main__":
    sys.exit(main())
