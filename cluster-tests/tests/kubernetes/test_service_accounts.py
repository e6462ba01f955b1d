"""boto3 authenticates to the chart with tokens that the API server has issued."""

import base64
import json
import sys
import time
from pathlib import Path

import pytest

from squorum_tests.kubernetes import manual

pytestmark = [pytest.mark.long("waits for a token to expire"), pytest.mark.timeout(1500)]

LEEWAY_SECONDS = 60
APPLICATION = """
import boto3, botocore.exceptions
try:
    sqs = boto3.client("sqs")
    queue = sqs.get_queue_url(QueueName="orders")["QueueUrl"]
    sqs.send_message(QueueUrl=queue, MessageBody="hello")
    print(boto3.client("sts").get_caller_identity()["Arn"].split("/")[1], "has a session")
except botocore.exceptions.ClientError as error:
    print(error.operation_name, error.response["Error"]["Code"])
"""


def run_application(release, pod: dict, token_file: Path) -> str:
    """Runs boto3 with the pod's variables, but on this machine, because no image has Python."""
    variables = {it["name"]: it["value"] for it in pod["spec"]["containers"][0]["env"]}
    variables |= {"AWS_ENDPOINT_URL": release.endpoint(), "AWS_WEB_IDENTITY_TOKEN_FILE": token_file}
    words = (f"{name}={value}" for name, value in variables.items())
    return release.kubernetes.run("env", *words, sys.executable, "-c", APPLICATION).strip()


def test_only_a_valid_token_gets_a_session(release, kubernetes, early_token):
    release.install("service-accounts.yaml")
    release.shell("kubectl label namespace default pod-security.kubernetes.io/enforce-")
    manifest = manual.block("yaml", "serviceAccountToken")
    release.apply(manifest.replace("registry.example.com/worker", "pause:local"))
    release.shell("kubectl wait pod worker --for condition=Ready --timeout 5m")
    pod = release.get("pod worker")
    projected = kubernetes.projected_volume(pod, "squorum") / "token"
    assert run_application(release, pod, projected) == "worker has a session"

    def outcome(token: str) -> str:
        (release.directory / "token").write_text(token)
        printed = run_application(release, pod, release.directory / "token")
        return printed.replace("AssumeRoleWithWebIdentity ", "rejected: ")

    def issued(arguments: str) -> str:
        return release.shell(f"kubectl create token {arguments}").strip()

    valid, invalid = issued("worker --audience squorum"), "rejected: InvalidIdentityToken"
    assert outcome(valid) == "worker has a session"
    assert outcome(issued("default --audience squorum")) == "rejected: AccessDenied"
    assert outcome(issued("worker --audience other")) == invalid
    assert outcome(issued("worker")) == invalid
    with kubernetes.other_issuer("https://other.invalid") as server:
        assert outcome(issued(f"worker --audience squorum --server {server}")) == invalid
    header, claims, _signature = valid.split(".")
    no_algorithm = base64.urlsafe_b64encode(b'{"alg":"none"}').decode().rstrip("=")
    assert outcome(f"{no_algorithm}.{claims}.") == invalid
    assert outcome(f"{header}.{claims}.") == invalid

    expiry = json.loads(base64.urlsafe_b64decode(early_token.split(".")[1] + "=="))["exp"]
    time.sleep(max(0, expiry + LEEWAY_SECONDS + 2 - time.time()))
    assert outcome(early_token) == "rejected: ExpiredTokenException"
