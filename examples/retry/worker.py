"""Handles jobs from a queue until it receives SIGTERM.

The worker does not delete a job that fails, so the queue delivers the job again. After
`maxReceiveCount` attempts, the queue moves the job to its dead-letter queue.
"""

import argparse
import signal
import threading

import boto3

WAIT_SECONDS = 2


def handle(job: str, fixed: bool) -> None:
    """Simulates a bug that makes poison jobs fail unless the worker runs with `--fixed`."""
    if job.startswith("poison") and not fixed:
        raise ValueError("unsupported job")


def work(queue_url: str, fixed: bool, stopping: threading.Event) -> None:
    sqs = boto3.client("sqs")
    while not stopping.is_set():
        response = sqs.receive_message(
            QueueUrl=queue_url,
            MaxNumberOfMessages=10,
            WaitTimeSeconds=WAIT_SECONDS,
            MessageSystemAttributeNames=["ApproximateReceiveCount"],
        )
        for message in response.get("Messages", []):
            name = f"{message['MessageId']} {message['Body']}"
            attempt = f"attempt {message['Attributes']['ApproximateReceiveCount']}"
            try:
                handle(message["Body"], fixed)
            except ValueError as error:
                # Leave the message in flight. It is retried when its visibility timeout expires.
                print(f"failed {name} {attempt}: {error}", flush=True)
                continue
            print(f"handled {name} {attempt}", flush=True)
            sqs.delete_message(QueueUrl=queue_url, ReceiptHandle=message["ReceiptHandle"])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("queue_url")
    parser.add_argument("--fixed", action="store_true")
    arguments = parser.parse_args()
    stopping = threading.Event()
    for number in (signal.SIGTERM, signal.SIGINT):
        signal.signal(number, lambda *_: stopping.set())
    work(arguments.queue_url, arguments.fixed, stopping)


if __name__ == "__main__":
    main()
