"""Runs `make cluster` in one checkout that moves from the previous release to this one, and back."""

import functools
import re

import boto3
import pytest

from squorum_tests.nodes import docker
from squorum_tests.nodes.compose import ComposeCluster
from squorum_tests.nodes.released import RELEASES
from squorum_tests.repository import ROOT

pytestmark = [pytest.mark.long("restarts every container twice"), pytest.mark.timeout(900)]

PREVIOUS = RELEASES[-1]
FILES = ("scripts", "docker-compose.yml", "docker-compose.secure.yml")


@pytest.fixture
def previous_image(image):
    name = f"{image}-previous"
    binary = str(PREVIOUS.binary())
    docker.run(docker.SCRIPTS / "build-image", SQUORUM_IMAGE=name, SQUORUM_BINARY=binary)
    yield name
    docker.run("docker", "image", "rm", "--force", name)


def connector(start_output: str):
    printed = dict(re.findall(r"(AWS_\w+)=(\S+)", start_output))
    scheme = printed["AWS_ENDPOINT_URL"].partition(":")[0]
    return lambda url: boto3.session.Session().client(
        "sqs",
        endpoint_url=url.replace("http", scheme, 1),
        verify=printed.get("AWS_CA_BUNDLE"),
        region_name=printed["AWS_DEFAULT_REGION"],
        aws_access_key_id=printed["AWS_ACCESS_KEY_ID"],
        aws_secret_access_key=printed["AWS_SECRET_ACCESS_KEY"],
    )


def enable_authentication(cluster) -> str:
    """Returns the root key as variables."""
    printed = cluster.compose("exec", "-T", "node1", "squorum", "secure")
    pairs = re.findall(r"(aws_\w+) = (\S+)", printed)
    return " ".join(f"{name.upper()}={value}" for name, value in pairs)


@pytest.mark.released_binary
@pytest.mark.parametrize("kind", ["open", "secured", "secured-later"])
def test_upgrade_and_rollback(tmp_path, image, previous_image, kind):
    secure = "1" if kind == "secured" else ""
    checkout = tmp_path / "checkout"
    checkout.mkdir()
    archive = tmp_path / "previous.tar"
    docker.run("git", "-C", ROOT, "archive", f"--output={archive}", PREVIOUS.commit, *FILES)
    check_out_previous = functools.partial(docker.run, "tar", "-xf", archive, "-C", checkout)

    def versions() -> set[str]:
        return {docker.run("docker", "exec", it.name, "squorum", "-V").split()[1] for it in nodes}

    check_out_previous()
    with ComposeCluster(tmp_path, previous_image, checkout / "scripts", SECURE=secure) as cluster:
        cluster.start()
        key = enable_authentication(cluster) if kind == "secured-later" else ""
        nodes, connect = cluster.containers, connector(f"{cluster.start_output} {key}")
        url = connect(nodes[0].endpoint).create_queue(QueueName="kept")["QueueUrl"]
        connect(nodes[0].endpoint).send_message(QueueUrl=url, MessageBody="kept")

        docker.run("cp", "--recursive", *(ROOT / name for name in FILES), checkout)
        cluster.upgrade(image)
        assert PREVIOUS.version not in versions()
        modes = [it.stat().st_mode & 0o777 for it in checkout.glob(".cluster/*.credentials")]
        assert modes == ([0o600] if secure else [])

        check_out_previous()
        cluster.upgrade(previous_image)
        assert versions() == {PREVIOUS.version}
        received = connect(nodes[1].endpoint).receive_message(QueueUrl=url, WaitTimeSeconds=10)
        assert [message["Body"] for message in received["Messages"]] == ["kept"]
        assert cluster.unexpected_errors() == []
