"""Publishes the events in an outbox table to a topic, in batches of ten.

An event is marked as published only after the topic has accepted it. If the publisher crashes
between these two steps, it publishes the event again after a restart. The queues then receive the
event twice, and consumers use the event ID to detect the duplicate.
"""

import argparse
import json
import os
import signal
import sqlite3
import time
from pathlib import Path

import boto3

BATCH = 10
SEND_ATTEMPTS = 5
UNPUBLISHED = "SELECT id, content FROM outbox WHERE published = 0 ORDER BY id LIMIT ?"


def send(sns, topic_arn: str, events: list[tuple[int, str]]) -> None:
    """Sends one batch. A batch can partially fail, so entries listed in `Failed` are retried."""
    entries = [
        {"Id": str(event), "Message": json.dumps({"id": event, "content": content})}
        for event, content in events
    ]
    for attempt in range(SEND_ATTEMPTS):
        time.sleep(attempt)
        response = sns.publish_batch(TopicArn=topic_arn, PublishBatchRequestEntries=entries)
        failed = {entry["Id"] for entry in response.get("Failed", [])}
        entries = [entry for entry in entries if entry["Id"] in failed]
        if not entries:
            return
    raise RuntimeError(f"could not send these entries: {entries}")


def publish(path: Path, topic_arn: str, crash_at: int | None) -> None:
    sns = boto3.client("sns")
    database = sqlite3.connect(path, timeout=30, isolation_level=None)
    while events := database.execute(UNPUBLISHED, (BATCH,)).fetchall():
        numbers = [event for event, _ in events]
        send(sns, topic_arn, events)
        if crash_at in numbers:
            print(f"crashing before marking {numbers} as published", flush=True)
            os.kill(os.getpid(), signal.SIGKILL)
        marks = [(event,) for event in numbers]
        database.execute("BEGIN")
        database.executemany("UPDATE outbox SET published = 1 WHERE id = ?", marks)
        database.execute("COMMIT")
        print(f"published {numbers}", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("database", type=Path)
    parser.add_argument("topic_arn")
    parser.add_argument("--crash-at", type=int, help="crash before marking this event as published")
    arguments = parser.parse_args()
    publish(arguments.database, arguments.topic_arn, arguments.crash_at)


if __name__ == "__main__":
    main()
