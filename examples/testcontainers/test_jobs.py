"""Integration tests that start their own Squorum node with Testcontainers."""

import os
import secrets

import boto3
import pytest
from testcontainers.core.container import DockerContainer
from testcontainers.core.wait_strategies import HttpWaitStrategy

PORT = 9324


@pytest.fixture(scope="session")
def endpoint():
    """Starts one container for the whole test session, and removes it afterwards."""
    container = (
        DockerContainer(os.environ.get("SQUORUM_IMAGE", "squorum"))
        .with_env("SQUORUM_ALLOW_UNAUTHENTICATED", "true")
        .with_env("SQUORUM_AUTO_CREATE_QUEUES", "true")
        .with_env("SQUORUM_IMMEDIATE_RECREATE_AND_PURGE", "true")
        .with_exposed_ports(PORT)
        .waiting_for(HttpWaitStrategy(PORT, "/health"))
    )
    with container:
        yield f"http://{container.get_container_host_ip()}:{container.get_exposed_port(PORT)}"


@pytest.fixture
def sqs(endpoint):
    """Returns a client with an account of its own, so that tests cannot see each other's queues."""
    return boto3.client(
        "sqs",
        endpoint_url=endpoint,
        region_name="us-east-1",
        aws_access_key_id=f"{secrets.randbelow(10**12):012}",
        aws_secret_access_key="anything",
    )


def test_a_job_is_delivered(sqs):
    url = sqs.get_queue_url(QueueName="jobs")["QueueUrl"]
    sqs.send_message(QueueUrl=url, MessageBody="job 1")
    messages = sqs.receive_message(QueueUrl=url, WaitTimeSeconds=5)["Messages"]
    assert [message["Body"] for message in messages] == ["job 1"]


def test_each_test_starts_without_queues(sqs):
    assert sqs.list_queues().get("QueueUrls", []) == []
