"""Subscribes a webhook receiver to a topic, publishes orders and sends a forged notification.

To run it against a local Squorum node that has `--push-allow http://127.0.0.1:8080/`:

    export AWS_ENDPOINT_URL=http://localhost:9324
    export AWS_ACCESS_KEY_ID=anything AWS_SECRET_ACCESS_KEY=anything AWS_DEFAULT_REGION=us-east-1
    python demo.py
"""

import argparse
import contextlib
import json
import socket
import sqlite3
import subprocess
import sys
import tempfile
import time
import urllib.error
import urllib.request
import uuid
from collections.abc import Callable
from pathlib import Path

import boto3
from receiver import TABLE

HERE = Path(__file__).parent
DEADLINE_SECONDS = 300
# The default policy gives up after a minute. This one retries for about half an hour.
RETRIES = {
    "numRetries": 50,
    "minDelayTarget": 1,
    "maxDelayTarget": 60,
    "numMinDelayRetries": 10,
    "numMaxDelayRetries": 25,
    "backoffFunction": "exponential",
}


def wait_until(is_done: Callable[[], bool], goal: str) -> None:
    deadline = time.monotonic() + DEADLINE_SECONDS
    while not is_done():
        if time.monotonic() > deadline:
            raise TimeoutError(f"timed out waiting for {goal}")
        time.sleep(0.1)


def is_listening(address: str) -> bool:
    host, port = address.rsplit(":", 1)
    with socket.socket() as probe:
        return probe.connect_ex((host, int(port))) == 0


def subscribe(sns, topic_arn: str, url: str) -> None:
    """Waits for the confirmation, because a pending subscription receives no notifications."""
    arn = sns.subscribe(
        TopicArn=topic_arn,
        Protocol="http",
        Endpoint=url,
        Attributes={"DeliveryPolicy": json.dumps({"healthyRetryPolicy": RETRIES})},
        ReturnSubscriptionArn=True,
    )["SubscriptionArn"]

    def is_confirmed() -> bool:
        attributes = sns.get_subscription_attributes(SubscriptionArn=arn)["Attributes"]
        return attributes["PendingConfirmation"] == "false"

    wait_until(is_confirmed, "the confirmation")


def stored_messages(path: Path) -> set[str]:
    with contextlib.closing(sqlite3.connect(path)) as database:
        database.execute(TABLE)
        return {message for (message,) in database.execute("SELECT message FROM notifications")}


def send_forgery(url: str, topic_arn: str) -> int:
    """Posts a notification that names another server's certificate, and returns the status."""
    forged = {
        "Type": "Notification",
        "MessageId": str(uuid.uuid4()),
        "TopicArn": topic_arn,
        "Message": "refund everything",
        "SignatureVersion": "2",
        "Signature": "AAAA",
        "SigningCertURL": f"{url}/certificate.pem",
    }
    try:
        with urllib.request.urlopen(url, json.dumps(forged).encode(), timeout=30) as response:
            return response.status
    except urllib.error.HTTPError as error:
        return error.code


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--orders", type=int, default=3)
    parser.add_argument("--listen", default="127.0.0.1:8080", metavar="HOST:PORT")
    options = parser.parse_args()
    path = Path(tempfile.mkdtemp(prefix="webhook-")) / "notifications.sqlite"
    url = f"http://{options.listen}/orders"
    orders = [f"order {number}" for number in range(1, options.orders + 1)]

    sns = boto3.client("sns")
    name = f"orders-{uuid.uuid4().hex[:8]}"
    topic_arn = sns.create_topic(Name=name, Attributes={"SignatureVersion": "2"})["TopicArn"]
    command = [sys.executable, str(HERE / "receiver.py"), topic_arn, "--database", str(path)]
    command += ["--squorum-url", sns.meta.endpoint_url, "--listen", options.listen]
    receiver = subprocess.Popen(command)
    try:
        wait_until(lambda: is_listening(options.listen), "the receiver")
        subscribe(sns, topic_arn, url)
        for order in orders:
            sns.publish(TopicArn=topic_arn, Message=order)
        wait_until(lambda: stored_messages(path) >= set(orders), "the notifications")
        status = send_forgery(url, topic_arn)
    finally:
        receiver.terminate()
        receiver.wait()
        sns.delete_topic(TopicArn=topic_arn)
    correct = status == 403 and stored_messages(path) == set(orders)
    print(f"{'check passed' if correct else 'check failed'}, see {path}")
    return 0 if correct else 1


if __name__ == "__main__":
    sys.exit(main())
