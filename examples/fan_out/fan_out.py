"""Delivers events to two consumers through a topic, despite a publisher crash.

To run it against a local Squorum node:

    export AWS_ENDPOINT_URL=http://localhost:9324
    export AWS_ACCESS_KEY_ID=anything AWS_SECRET_ACCESS_KEY=anything AWS_DEFAULT_REGION=us-east-1
    python fan_out.py
"""

import argparse
import json
import signal
import sqlite3
import subprocess
import sys
import tempfile
import time
import uuid
from pathlib import Path

import boto3

HERE = Path(__file__).parent
CONSUMERS = ("billing", "shipping")
VISIBILITY_TIMEOUT_SECONDS = 5
PUBLISHER_STARTS_MAX = 3
DEADLINE_SECONDS = 300
COUNTERS = ["ApproximateNumberOfMessages", "ApproximateNumberOfMessagesNotVisible"]
# For simplicity, all processes share one file. In a real system, each would have its own database.
# The `effects` table has no unique constraint, so it would reveal an event processed twice.
TABLES = """
CREATE TABLE outbox (id INTEGER PRIMARY KEY, content TEXT, published INTEGER DEFAULT 0);
CREATE TABLE seen (consumer TEXT, event INTEGER, PRIMARY KEY (consumer, event));
CREATE TABLE effects (consumer TEXT, event INTEGER, content TEXT);
"""


def create_database(path: Path, events: int) -> sqlite3.Connection:
    """Creates the database and fills the outbox with events.

    A real application would insert each event in the transaction that causes the event.
    """
    database = sqlite3.connect(path, isolation_level=None)
    database.executescript(TABLES)
    rows = [(f"event {number}",) for number in range(events)]
    with database:
        database.execute("BEGIN")
        database.executemany("INSERT INTO outbox (content) VALUES (?)", rows)
    return database


def subscribe(sns, sqs, topic_arn: str, queue_url: str) -> None:
    """Subscribes a queue to a topic.

    With raw message delivery, consumers receive the event without the SNS JSON envelope. The queue
    policy is required when authentication is enabled.
    """
    response = sqs.get_queue_attributes(QueueUrl=queue_url, AttributeNames=["QueueArn"])
    queue_arn = response["Attributes"]["QueueArn"]
    statement = {
        "Effect": "Allow",
        "Principal": {"Service": "sns.amazonaws.com"},
        "Action": "sqs:SendMessage",
        "Resource": queue_arn,
        "Condition": {"ArnEquals": {"aws:SourceArn": topic_arn}},
    }
    policy = json.dumps({"Version": "2012-10-17", "Statement": [statement]})
    sqs.set_queue_attributes(QueueUrl=queue_url, Attributes={"Policy": policy})
    raw = {"RawMessageDelivery": "true"}
    sns.subscribe(TopicArn=topic_arn, Protocol="sqs", Endpoint=queue_arn, Attributes=raw)


def start(program: str, *arguments: str) -> subprocess.Popen:
    return subprocess.Popen([sys.executable, str(HERE / program), *arguments])


def publish(path: Path, topic_arn: str, crash_at: int) -> None:
    """Runs a publisher that crashes partway through, and restarts it as a supervisor would."""
    more = ["--crash-at", str(crash_at)]
    for _ in range(PUBLISHER_STARTS_MAX):
        exit_code = start("publisher.py", str(path), topic_arn, *more).wait()
        if exit_code == 0:
            return
        if exit_code != -signal.SIGKILL:
            break
        print("the publisher crashed; restarting it", flush=True)
        more = []
    raise RuntimeError(f"the publisher exited with status {exit_code}")


def wait_until_empty(sqs, queue_urls: list[str]) -> None:
    deadline = time.monotonic() + DEADLINE_SECONDS
    for queue_url in queue_urls:
        left = None
        while left != 0:
            if time.monotonic() > deadline:
                raise TimeoutError(f"{left} messages left in {queue_url}")
            time.sleep(0.3)
            response = sqs.get_queue_attributes(QueueUrl=queue_url, AttributeNames=COUNTERS)
            left = sum(int(response["Attributes"][name]) for name in COUNTERS)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--events", type=int, default=30)
    parser.add_argument("--database", type=Path, help="SQLite file to create (default: temporary)")
    parser.add_argument(
        "--keep", action="store_true", help="do not delete the topic and queues on exit"
    )
    options = parser.parse_args()
    path = options.database or Path(tempfile.mkdtemp(prefix="fan-out-")) / "events.sqlite"
    database = create_database(path, options.events)

    sns, sqs = boto3.client("sns"), boto3.client("sqs")
    run = uuid.uuid4().hex[:8]
    attributes = {"VisibilityTimeout": str(VISIBILITY_TIMEOUT_SECONDS)}
    queue_urls = [
        sqs.create_queue(QueueName=f"{name}-{run}", Attributes=attributes)["QueueUrl"]
        for name in CONSUMERS
    ]
    topic_arn = sns.create_topic(Name=f"events-{run}")["TopicArn"]
    for queue_url in queue_urls:
        subscribe(sns, sqs, topic_arn, queue_url)
    consumers = [
        start("consumer.py", name, queue_url, str(path))
        for name, queue_url in zip(CONSUMERS, queue_urls, strict=True)
    ]
    try:
        publish(path, topic_arn, crash_at=options.events // 2)
        wait_until_empty(sqs, queue_urls)
    finally:
        for consumer in consumers:
            consumer.terminate()
        exit_codes = [consumer.wait() for consumer in consumers]
    if not options.keep:
        sns.delete_topic(TopicArn=topic_arn)
        for queue_url in queue_urls:
            sqs.delete_queue(QueueUrl=queue_url)
    correct = set(exit_codes) == {0}
    for name in CONSUMERS:
        query = "SELECT event FROM effects WHERE consumer = ? ORDER BY event"
        events = [event for (event,) in database.execute(query, (name,))]
        correct = correct and events == list(range(1, options.events + 1))
        print(f"{name}: processed {len(events)} events, {len(set(events))} distinct")
    print(f"{'check passed' if correct else 'check failed'}, see {path}")
    return 0 if correct else 1


if __name__ == "__main__":
    sys.exit(main())
