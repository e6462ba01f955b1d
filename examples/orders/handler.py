"""Processes each order exactly once, even if its message is delivered more than once.

A queue and a database cannot share a transaction, so a crash can occur after one has been updated
but before the other. The handler therefore commits the payment first and deletes the message
afterwards. It stores the order ID in the same transaction as the payment, which lets it detect and
skip a redelivered order. The handler runs until it receives SIGTERM.
"""

import argparse
import json
import os
import signal
import sqlite3
import threading
from pathlib import Path

import boto3

WAIT_SECONDS = 2
LOCK_SECONDS = 30


def handle(database: sqlite3.Connection, order: dict) -> bool:
    """Records the order ID and the payment in one transaction. Returns False for a duplicate."""
    with database:
        database.execute("BEGIN IMMEDIATE")
        added = database.execute("INSERT OR IGNORE INTO handled VALUES (?)", (order["id"],))
        if added.rowcount == 0:
            return False
        database.execute(
            "INSERT INTO payments (order_id, customer, number, cents) VALUES (?, ?, ?, ?)",
            (order["id"], order["customer"], order["number"], order["cents"]),
        )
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


def work(queue_url: str, path: Path, crash_after: int | None, stopping: threading.Event) -> None:
    sqs = boto3.client("sqs")
    database = sqlite3.connect(path, timeout=LOCK_SECONDS, isolation_level=None)
    handled = 0
    while not stopping.is_set():
        # Each customer's orders arrive in sequence. No other handler receives orders from these
        # customers until the messages are deleted or their visibility timeout expires.
        response = sqs.receive_message(
            QueueUrl=queue_url, MaxNumberOfMessages=10, WaitTimeSeconds=WAIT_SECONDS
        )
        messages = response.get("Messages", [])
        for message in messages:
            order = json.loads(message["Body"])
            new = handle(database, order)
            print("handled" if new else "skipped duplicate", order["id"], flush=True)
            handled += new
            if handled == crash_after:
                print("crashing after the commit and before the delete", flush=True)
                os.kill(os.getpid(), signal.SIGKILL)
        if messages:
            delete(sqs, queue_url, messages)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("queue_url")
    parser.add_argument("database", type=Path)
    parser.add_argument("--crash-after", type=int, help="crash after this number of payments")
    arguments = parser.parse_args()
    stopping = threading.Event()
    for number in (signal.SIGTERM, signal.SIGINT):
        signal.signal(number, lambda *_: stopping.set())
    work(arguments.queue_url, arguments.database, arguments.crash_after, stopping)


if __name__ == "__main__":
    main()
