"""Processes jobs one at a time until it receives SIGTERM.

An autoscaler can stop a worker in the middle of a job. The worker finishes the job before exiting,
so the job is neither repeated nor delayed by a visibility timeout.
"""

import argparse
import signal
import threading
import time

import boto3

WAIT_SECONDS = 2


def work(queue_url: str, work_seconds: float, stopping: threading.Event) -> None:
    sqs = boto3.client("sqs")
    while not stopping.is_set():
        response = sqs.receive_message(
            QueueUrl=queue_url, MaxNumberOfMessages=1, WaitTimeSeconds=WAIT_SECONDS
        )
        for message in response.get("Messages", []):
            time.sleep(work_seconds)
            sqs.delete_message(QueueUrl=queue_url, ReceiptHandle=message["ReceiptHandle"])
            print(f"done {message['Body']}", flush=True)


def main() -> None:
    # Install the signal handlers first, because the autoscaler can stop a worker at any time.
    stopping = threading.Event()
    for number in (signal.SIGTERM, signal.SIGINT):
        signal.signal(number, lambda *_: stopping.set())
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("queue_url")
    parser.add_argument("--work-seconds", type=float, default=0.4)
    arguments = parser.parse_args()
    work(arguments.queue_url, arguments.work_seconds, stopping)


if __name__ == "__main__":
    main()
