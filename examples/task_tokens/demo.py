"""Runs a state machine that waits for the worker, with moto standing in for Step Functions."""

import argparse
import contextlib
import json
import os
import socket
import subprocess
import sys
import time
import urllib.request
import uuid
from collections.abc import Iterator
from pathlib import Path
from urllib.parse import urlsplit

import boto3

WORKER = Path(__file__).with_name("worker.py")
ORDERS = [{"id": 1, "amount": 40}, {"id": 2, "amount": 250}, {"id": 3, "amount": 99}]
DEADLINE_SECONDS = 120


def definition(queue_url: str) -> dict:
    check_credit = {
        "Type": "Task",
        "Resource": "arn:aws:states:::sqs:sendMessage.waitForTaskToken",
        "Parameters": {
            "QueueUrl": queue_url,
            "MessageBody": {"order.$": "$", "taskToken.$": "$$.Task.Token"},
        },
        # Without a timeout, a task whose message is lost would wait for up to a year.
        "TimeoutSeconds": DEADLINE_SECONDS,
        "End": True,
    }
    return {"StartAt": "CheckCredit", "States": {"CheckCredit": check_credit}}


@contextlib.contextmanager
def running(command: list[str], **options) -> Iterator[subprocess.Popen]:
    with subprocess.Popen(command, **options) as process:
        try:
            yield process
        finally:
            process.terminate()


@contextlib.contextmanager
def step_functions(program: str, sqs_port: int) -> Iterator[str]:
    """Runs moto, and yields its URL. moto sends a task's requests to localhost:$MOTO_PORT."""
    with socket.create_server(("127.0.0.1", 0)) as probe:
        port = probe.getsockname()[1]
    url = f"http://127.0.0.1:{port}"
    command = [program, "--host", "127.0.0.1", "--port", str(port)]
    environment = {**os.environ, "MOTO_PORT": str(sqs_port)}
    settings = json.dumps({"stepfunctions": {"execute_state_machine": True}}).encode()
    headers = {"Content-Type": "application/json"}
    request = urllib.request.Request(f"{url}/moto-api/config", settings, headers)
    quiet = {"stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL}
    with running(command, env=environment, **quiet) as moto:
        deadline = time.monotonic() + DEADLINE_SECONDS
        while True:
            try:
                urllib.request.urlopen(request, timeout=DEADLINE_SECONDS).close()
                break
            except OSError:
                if moto.poll() is not None or time.monotonic() > deadline:
                    raise
                time.sleep(0.2)
        yield url


def execute(states, machine_arn: str, order: dict) -> str:
    """Runs one execution to its end, and describes the result."""
    arn = states.start_execution(
        stateMachineArn=machine_arn, name=f"order-{order['id']}", input=json.dumps(order)
    )["executionArn"]
    while (execution := states.describe_execution(executionArn=arn))["status"] == "RUNNING":
        time.sleep(0.2)
    return f"{execution['status']} {execution.get('error') or execution.get('output')}"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--moto", default="moto_server", help="path of moto's server")
    arguments = parser.parse_args()
    sqs = boto3.client("sqs")
    queue_url = sqs.create_queue(QueueName=f"credit-checks-{uuid.uuid4().hex[:8]}")["QueueUrl"]
    with step_functions(arguments.moto, urlsplit(sqs.meta.endpoint_url).port) as url:
        states = boto3.client("stepfunctions", endpoint_url=url)
        machine_arn = states.create_state_machine(
            name="orders",
            definition=json.dumps(definition(queue_url)),
            roleArn="arn:aws:iam::123456789012:role/orders",
        )["stateMachineArn"]
        environment = {**os.environ, "AWS_ENDPOINT_URL_SFN": url}
        with running([sys.executable, str(WORKER), queue_url], env=environment):
            results = [execute(states, machine_arn, order) for order in ORDERS]
    sqs.delete_queue(QueueUrl=queue_url)
    for order, result in zip(ORDERS, results, strict=True):
        print(f"execution {order['id']} {result}")


if __name__ == "__main__":
    main()
