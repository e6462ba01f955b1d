"""`make cluster SECURE=1`: nodes founded closed, whose root key lives as long as their data."""

import re
from pathlib import Path

import boto3
import pytest
from botocore.exceptions import ClientError

from squorum_tests.nodes import docker
from squorum_tests.nodes.compose import ComposeCluster
from squorum_tests.nodes.node import NodeFailed
from squorum_tests.sqs import client


@pytest.fixture
def cluster(tmp_path, image):
    with ComposeCluster(tmp_path, image, SECURE="1") as cluster:
        cluster.start()
        yield cluster
        unexpected = cluster.unexpected_errors()
    assert unexpected == []


def test_only_the_key_that_is_printed_is_taken(cluster):
    printed = dict(re.findall(r"(AWS_\w+)=(\S+)", cluster.start_output))
    root = boto3.session.Session().client(
        "sqs",
        endpoint_url=cluster.nodes[1].endpoint.replace("http:", "https:"),
        verify=printed["AWS_CA_BUNDLE"],
        region_name=printed["AWS_DEFAULT_REGION"],
        aws_access_key_id=printed["AWS_ACCESS_KEY_ID"],
        aws_secret_access_key=printed["AWS_SECRET_ACCESS_KEY"],
    )
    root.create_queue(QueueName="orders")
    with pytest.raises(ClientError, match="not made over HTTPS"):
        client.sqs(cluster.nodes[2].endpoint).list_queues()

    # Whoever may enter a container owns its node.
    assert "shard-0" in docker.healthy_status(cluster.nodes[0].name)
    assert "Encryption at rest is enabled" in cluster.compose(
        "exec", "-T", "node1", "squorum", "keys"
    )

    cluster.down()
    cluster.start()
    assert printed["AWS_SECRET_ACCESS_KEY"] in cluster.start_output
    credentials = docker.run(docker.SCRIPTS / "root-credentials", "file", **cluster.environment)
    assert Path(credentials.strip()).stat().st_mode & 0o777 == 0o600
    cluster.down((docker.SCRIPTS / "compose", "down", "--volumes"))
    assert not Path(credentials.strip()).exists()


def test_cluster_that_was_founded_open_is_not_called_closed(tmp_path, image):
    start = docker.SCRIPTS / "start-cluster"
    with ComposeCluster(tmp_path, image) as cluster:
        cluster.start()
        assert "AWS_ACCESS_KEY_ID=anything" in cluster.start_output
        secured = {**cluster.environment, "SECURE": "1"}
        with pytest.raises(NodeFailed, match="authentication disabled"):
            docker.run(start, **secured)
        # How its containers close it.
        assert "aws_secret_access_key" in cluster.compose(
            "exec", "-T", "node1", "squorum", "secure"
        )
        cluster.down()
        with pytest.raises(NodeFailed, match="authentication disabled"):
            docker.run(start, **secured)
