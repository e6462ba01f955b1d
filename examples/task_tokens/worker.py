"""Completes Step Functions tasks that arrive on a queue, until it receives SIGTERM.

Each message holds a task token and an order. The execution waits until the worker reports a result
with that token.
"""

import argparse
import json
import signal
import threading

import boto3

# An idle worker takes up to this long to shut down. In production, use the maximum of 20 seconds.
WAIT_SECONDS = 2
CREDIT_LIMIT = 100


def report(states, task: dict) -> str:
    """Decides on an order and resumes its execution. Returns the decision."""
    order, token = task["order"], task["taskToken"]
    if order["amount"] > CREDIT_LIMIT:
        cause = f"the amount exceeds {CREDIT_LIMIT}"
        states.send_task_failure(taskToken=token, error="CreditDeclined", cause=cause)
        return "declined"
    states.send_task_success(taskToken=token, output=json.dumps({"approved": order["id"]}))
    return "approved"


def work(queue_url: str, stopping: threading.Event) -> None:
    sqs, states = boto3.client("sqs"), boto3.client("stepfunctions")
    errors = states.exceptions
    while not stopping.is_set():
        response = sqs.receive_message(QueueUrl=queue_url, WaitTimeSeconds=WAIT_SECONDS)
        for message in response.get("Messages", []):
            task = json.loads(message["Body"])
            try:
                decision = report(states, task)
            except (errors.TaskTimedOut, errors.TaskDoesNotExist, errors.InvalidToken):
                # The task has ended, or this message is a duplicate. A retry could never succeed.
                decision = "skipped"
            # Delete only after reporting, so that a crash cannot leave the execution waiting.
            sqs.delete_message(QueueUrl=queue_url, ReceiptHandle=message["ReceiptHandle"])
            print(f"{decision} order {task['order']['id']}", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("queue_url")
    arguments = parser.parse_args()
    stopping = threading.Event()
    for number in (signal.SIGTERM, signal.SIGINT):
        signal.signal(number, lambda *_: stopping.set())
    work(arguments.queue_url, stopping)


if __name__ == "__main__":
    main()
