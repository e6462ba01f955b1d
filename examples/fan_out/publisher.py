"""Publishes the events of an outbox to a topic, ten at a time, until none is left.

An event is marked once the topic has it. A publisher that dies in between finds it unmarked when it
starts again, and publishes it again: queues then have it twice, and its id tells consumers.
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
    """A batch may succeed in part: what the answer lists in `Failed` is sent again."""
    entries = [
        {"Id": str(event), "Message": json.dumps({"id": event, "content": content})}
        for event, content in events
    ]
    for attempt in range(SEND_ATTEMPTS):
        time.sleep(attempt)
        answer = sns.publish_batch(TopicArn=topic_arn, PublishBatchRequestEntries=entries)
        failed = {entry["Id"] for entry in answer.get("Failed", [])}
        entries = [entry for entry in entries if entry["Id"] in failed]
        if not entries:
            return
    raise RuntimeError(f"not sent: {entries}")


def publish(path: Path, topic_arn: str, die_at: int | None) -> None:
    sns = boto3.client("sns")
    database = sqlite3.connect(path, timeout=30, isolation_level=None)
    while events := database.execute(UNPUBLISHED, (BATCH,)).fetchall():
        numbers = [event for event, _ in events]
        send(sns, topic_arn, events)
        if die_at in numbers:
            print(f"dies, {numbers} published and not marked", flush=True)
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
    parser.add_argument("--die-at", type=int, help="SIGKILL before this event is marked")
    arguments = parser.parse_args()
    publish(arguments.database, arguments.topic_arn, arguments.die_at)


if __name__ == "__main__":
    main()
