"""Processes orders exactly once and in order, despite duplicate sends and a handler crash.

To run it against a local Squorum node:

    export AWS_ENDPOINT_URL=http://localhost:9324
    export AWS_ACCESS_KEY_ID=anything AWS_SECRET_ACCESS_KEY=anything AWS_DEFAULT_REGION=us-east-1
    python orders.py
"""

import argparse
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
QUEUE = "OrderQueue.fifo"
# The timeout must be longer than it takes to handle ten orders. If a handler crashes, its orders
# and all later orders from the same customers are delayed until the timeout expires.
VISIBILITY_TIMEOUT_SECONDS = 5
DEADLINE_SECONDS = 300
COUNTERS = ["ApproximateNumberOfMessages", "ApproximateNumberOfMessagesNotVisible"]
# The `payments` table has no unique constraint on the order, so it would reveal a double payment.
TABLES = """
CREATE TABLE IF NOT EXISTS handled (order_id TEXT PRIMARY KEY);
CREATE TABLE IF NOT EXISTS payments (
    sequence INTEGER PRIMARY KEY AUTOINCREMENT,
    order_id TEXT, customer TEXT, number INTEGER, cents INTEGER
);
"""


def start(program: str, *arguments: str) -> subprocess.Popen:
    return subprocess.Popen([sys.executable, str(HERE / program), *arguments])


def payments(database: sqlite3.Connection, run: str) -> list[tuple[str, int]]:
    """Returns the customer and order number of each payment in this run, in commit order."""
    query = "SELECT customer, number FROM payments WHERE order_id LIKE ? ORDER BY sequence"
    return database.execute(query, (f"{run}-%",)).fetchall()


def is_empty(sqs, queue_url: str) -> bool:
    found = sqs.get_queue_attributes(QueueUrl=queue_url, AttributeNames=COUNTERS)["Attributes"]
    return all(found[name] == "0" for name in COUNTERS)


def process_orders(sqs, queue_url: str, path: Path, options: argparse.Namespace) -> bool:
    """Runs the producer and one handler, and starts two more handlers when the first one crashes.

    Returns False if a process failed or the producer did not finish before the deadline.
    """
    size = ["--customers", str(options.customers), "--orders", str(options.orders)]
    producer = start("producer.py", queue_url, "--run", options.run, *size)
    handler = ["handler.py", queue_url, str(path)]
    half = str(options.customers * options.orders // 2)
    handlers = [start(*handler, "--crash-after", half)]
    deadline = time.monotonic() + DEADLINE_SECONDS
    try:
        while time.monotonic() < deadline:
            if handlers[0].poll() == -signal.SIGKILL:
                print("the handler crashed; starting two new handlers", flush=True)
                handlers = [start(*handler), start(*handler)]
            if producer.poll() is not None and is_empty(sqs, queue_url):
                break
            time.sleep(0.5)
    finally:
        for process in (producer, *handlers):
            process.terminate()
        exit_codes = [process.wait() for process in (producer, *handlers)]
    # A handler is killed by SIGTERM if it has not installed its signal handler yet.
    return exit_codes[0] == 0 and set(exit_codes) <= {0, -signal.SIGTERM}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--customers", type=int, default=5)
    parser.add_argument("--orders", type=int, default=10, help="number of orders per customer")
    parser.add_argument("--database", type=Path, help="SQLite file (default: temporary)")
    options = parser.parse_args()
    options.run = uuid.uuid4().hex[:8]
    path = options.database or Path(tempfile.mkdtemp(prefix="orders-")) / "orders.sqlite"
    database = sqlite3.connect(path)
    database.executescript(TABLES)

    sqs = boto3.client("sqs")
    timeout = str(VISIBILITY_TIMEOUT_SECONDS)
    queue_url = sqs.create_queue(
        QueueName=QUEUE, Attributes={"FifoQueue": "true", "VisibilityTimeout": timeout}
    )["QueueUrl"]
    exited_cleanly = process_orders(sqs, queue_url, path, options)

    found = payments(database, options.run)
    correct = True
    for customer in (f"customer-{index}" for index in range(options.customers)):
        numbers = [number for name, number in found if name == customer]
        in_order = numbers == list(range(options.orders))
        print(f"{customer}: {len(numbers)} payments, {'in order' if in_order else numbers}")
        correct = correct and in_order
    print(f"{'check passed' if exited_cleanly and correct else 'check failed'}, see {path}")
    return 0 if exited_cleanly and correct else 1


if __name__ == "__main__":
    sys.exit(main())
