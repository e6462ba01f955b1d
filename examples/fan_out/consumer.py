"""Processes each event from a queue exactly once, even if it is delivered more than once.

The consumer stores the event ID and the result in one transaction, and deletes the message after
the commit. It runs until it receives SIGTERM.
"""

import argparse
import json
import signal
import sqlite3
import threading
from pathlib import Path

import boto3

WAIT_SECONDS = 2


def process(database: sqlite3.Connection, consumer: str, event: dict) -> bool:
    """Records the event ID and the result in one transaction. Returns False for a duplicate."""
    with database:
        database.execute("BEGIN IMMEDIATE")
        key = (consumer, event["id"])
        if database.execute("INSERT OR IGNORE INTO seen VALUES (?, ?)", key).rowcount == 0:
            return False
        values = (consumer, event["id"], event["content"])
        database.execute("INSERT INTO effects VALUES (?, ?, ?)", values)
    return True


def delete(sqs, queue_url: str, messages: list[dict]) -> None:
    """Deletes messages. If a delete fails, the message is redelivered and then skipped."""
    entries = [
        {"Id": str(n), "ReceiptHandle": message["ReceiptHandle"]}
        for n, message in enumerate(messages)
    ]
    response = sqs.delete_message_batch(QueueUrl=queue_url, Entries=entries)
    for entry in response.get("Failed", []):
        print(f"could not delete a message: {entry['Message']}", flush=True)


def consume(consumer: str, queue_url: str, path: Path, stopping: threading.Event) -> None:
    sqs = boto3.client("sqs")
    database = sqlite3.connect(path, timeout=30, isolation_level=None)
    while not stopping.is_set():
        response = sqs.receive_message(
            QueueUrl=queue_url, MaxNumberOfMessages=10, WaitTimeSeconds=WAIT_SECONDS
        )
        messages = response.get("Messages", [])
        for message in messages:
            event = json.loads(message["Body"])
            new = process(database, consumer, event)
            print(consumer, "processed" if new else "skipped duplicate", event["id"], flush=True)
        if messages:
            delete(sqs, queue_url, messages)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("name")
    parser.add_argument("queue_url")
    parser.add_argument("database", type=Path)
    arguments = parser.parse_args()
    stopping = threading.Event()
    for number in (signal.SIGTERM, signal.SIGINT):
        signal.signal(number, lambda *_: stopping.set())
    consume(arguments.name, arguments.queue_url, arguments.database, stopping)


if __name__ == "__main__":
    main()
