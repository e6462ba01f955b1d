"""Inspects or redrives the messages in a dead-letter queue.

`inspect` prints the messages and leaves them in the queue. `redrive` moves each message back to its
source queue, where its receive count starts again from zero.
"""

import argparse
import sys
import time

import boto3
from botocore.exceptions import ClientError

INSPECT_SECONDS = 10
WAIT_SECONDS = 2
BATCH = 10
DEADLINE_SECONDS = 300
OLDER_TASKS_MAX = 10


def within_deadline():
    """Yields repeatedly to drive a polling loop, and raises TimeoutError at the deadline."""
    deadline = time.monotonic() + DEADLINE_SECONDS
    while time.monotonic() < deadline:
        yield
    raise TimeoutError(f"timed out after {DEADLINE_SECONDS} s")


def attribute(sqs, queue_url: str, name: str) -> str:
    found = sqs.get_queue_attributes(QueueUrl=queue_url, AttributeNames=[name])
    return found["Attributes"][name]


def inspect(sqs, queue_url: str) -> None:
    total = int(attribute(sqs, queue_url, "ApproximateNumberOfMessages"))
    print(f"the dead-letter queue contains {total} messages", flush=True)
    seen: dict[str, str] = {}
    for _ in within_deadline():
        if len(seen) >= total:
            break
        response = sqs.receive_message(
            QueueUrl=queue_url,
            MaxNumberOfMessages=BATCH,
            VisibilityTimeout=INSPECT_SECONDS,
            WaitTimeSeconds=WAIT_SECONDS,
            MessageSystemAttributeNames=["DeadLetterQueueSourceArn"],
        )
        for message in response.get("Messages", []):
            source = message["Attributes"]["DeadLetterQueueSourceArn"]
            if message["MessageId"] not in seen:
                name = f"{message['MessageId']} {message['Body']}"
                print(f"dead-lettered {name} from {source}", flush=True)
            seen[message["MessageId"]] = message["ReceiptHandle"]
    release(sqs, queue_url, list(seen.values()))


def release(sqs, queue_url: str, handles: list[str]) -> None:
    """Makes messages visible again. An entry fails only if its timeout has already expired."""
    for first in range(0, len(handles), BATCH):
        entries = [
            {"Id": str(n), "ReceiptHandle": handle, "VisibilityTimeout": 0}
            for n, handle in enumerate(handles[first : first + BATCH])
        ]
        sqs.change_message_visibility_batch(QueueUrl=queue_url, Entries=entries)


def redrive(sqs, queue_url: str, rate: dict) -> bool:
    """Runs a message move task, and returns True if it moved all the messages."""
    arn = attribute(sqs, queue_url, "QueueArn")
    try:
        sqs.start_message_move_task(SourceArn=arn, **rate)
    except ClientError as error:
        # The SDK retries a call if the response is lost. In that case the first attempt has already
        # started the task, and the retry can be rejected.
        (newest,) = sqs.list_message_move_tasks(SourceArn=arn)["Results"] or [{"Status": "NONE"}]
        if newest["Status"] != "RUNNING":
            raise
        print(f"waiting for the task that is already running: {error}", flush=True)
    for _ in within_deadline():
        tasks = sqs.list_message_move_tasks(SourceArn=arn, MaxResults=OLDER_TASKS_MAX)["Results"]
        if all(task["Status"] != "RUNNING" for task in tasks):
            break
        time.sleep(0.5)
    moved = sum(task["ApproximateNumberOfMessagesMoved"] for task in tasks)
    print(f"move task {tasks[0]['Status']}, moved {moved} messages", flush=True)
    return tasks[0]["Status"] == "COMPLETED"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("action", choices=["inspect", "redrive"])
    parser.add_argument("queue_url")
    parser.add_argument("--rate", type=int, help="redrive limit in messages per second")
    arguments = parser.parse_args()
    sqs = boto3.client("sqs")
    if arguments.action == "inspect":
        inspect(sqs, arguments.queue_url)
        return 0
    rate = {"MaxNumberOfMessagesPerSecond": arguments.rate} if arguments.rate else {}
    return 0 if redrive(sqs, arguments.queue_url, rate) else 1


if __name__ == "__main__":
    sys.exit(main())
