"""Runs `make cluster` and the container commands from the README and the manual."""

import re
import subprocess

import pytest

from squorum_tests.nodes import docker
from squorum_tests.nodes.cluster import health_of
from squorum_tests.nodes.compose import ComposeCluster
from squorum_tests.nodes.node import free_port
from squorum_tests.nodes.replicas import wait_until_equal, wait_until_voters
from squorum_tests.programs.chaos import Chaos
from squorum_tests.programs.documents import commands, shown
from squorum_tests.repository import ROOT
from squorum_tests.sqs import client
from squorum_tests.sqs.queue import queue_on
from squorum_tests.waiting import wait_for

COMPOSE_PAGE, TUTORIAL = "docs/deploy/docker-compose.md", "docs/start/three-nodes.md"
PROJECT_SHOWN, SUBNET_SHOWN, NODE_SHOWN = "squorum_", "172.30.26.", "squorum-node2"


def make(target: str) -> tuple:
    """What is to be built was built."""
    return ("make", "-C", ROOT, "-o", "build", target)


@pytest.fixture
def cluster(tmp_path, image):
    assert shown("README.md", "make cluster") == shown(TUTORIAL, "make cluster") == "make cluster"
    with ComposeCluster(tmp_path, image) as cluster:
        cluster.start(make("cluster"))
        yield cluster
        unexpected = cluster.unexpected_errors()
    assert unexpected == []


@pytest.mark.long("starts the containers three times")
@pytest.mark.documented("make cluster", "scripts/compose exec -T node1 squorum queue list")
def test_data_outlives_the_containers_until_it_is_destroyed(cluster):
    queue_on(cluster.nodes[0], "kept").send("kept")

    cluster.down(make("cluster-down"))
    cluster.start(make("cluster"))

    assert queue_on(cluster.nodes[1], "kept").bodies(wait=10) == ["kept"]
    list_queues = shown(COMPOSE_PAGE, "scripts/compose exec -T node1 squorum queue list")
    assert "kept" in docker.run(*as_here(cluster, list_queues), **cluster.environment)

    cluster.down(make("cluster-destroy"))
    for kind in ("volume", "network"):
        assert cluster.project not in docker.run("docker", kind, "ls")


def take_off_the_network_and_put_back(cluster) -> None:
    off, on = (c for c in commands(COMPOSE_PAGE) if c.startswith("docker network"))
    cluster.wait_until_well()
    docker.run(*as_here(cluster, off))
    wait_for(lambda: {health_of(node) for node in cluster.nodes} != {"healthy"})
    docker.run(*as_here(cluster, on))
    cluster.wait_until_well()
    status = shown(COMPOSE_PAGE, "scripts/compose exec -T node1 squorum status")
    assert docker.run(*as_here(cluster, status), **cluster.environment).startswith("HEALTHY")


@pytest.mark.long("repeats the faults of tests/cluster in containers")
def test_the_chaos_plan_passes(tmp_path, image):
    line = shown("docs/develop/chaos-testing.md", "squorum chaos --plan")
    line = line.replace("deploy/", f"{ROOT}/deploy/")
    # The published ports must be fixed, because Docker assigns new ones when a container restarts.
    ports = {port: str(free_port()) for port in sorted(re.findall(r"(?<=localhost:)\d+", line))}
    line = re.sub(r"(?<=localhost:)\d+", lambda port: ports[port[0]], line)
    names = [f"SQUORUM_NODE{n}_{kind}PORT" for n in (1, 2, 3) for kind in ("", "ADMIN_")]
    with ComposeCluster(
        tmp_path, image, **dict(zip(names, ports.values(), strict=True))
    ) as cluster:
        cluster.start()
        cluster.wait_until_well()
        chaos = Chaos(tmp_path, *line.split()[2:], environment=cluster.environment)
        result = chaos.result("passed")
    print(result["summary"])
    assert len(result["faults"]) == 5


@pytest.mark.documented(
    "docker rm",
    "docker volume rm",
    "scripts/compose up",
    "scripts/compose exec -T node1 squorum node replace",
)
@pytest.mark.documented("docker network", "scripts/compose exec -T node1 squorum status")
def test_node_is_reconnected_and_then_replaced_when_its_volume_is_lost(cluster):
    take_off_the_network_and_put_back(cluster)
    shown_here = commands(COMPOSE_PAGE)
    begin = next(n for n, c in enumerate(shown_here) if c.startswith("docker rm"))
    remove, forget, start, replace = shown_here[begin : begin + 4]
    cluster.wait_until_well()
    lost = cluster.nodes[1].status()["this_node"]
    docker.run(*as_here(cluster, remove))
    docker.run(*as_here(cluster, forget))
    docker.run(*as_here(cluster, start), **cluster.environment)
    wait_for(lambda: cluster.nodes[0].status()["waiting"])
    said = docker.run(*as_here(cluster, replace), **cluster.environment)
    assert "is a member" in said
    cluster.find_containers()
    for node in cluster.nodes:
        wait_until_voters(node, {node.status()["this_node"] for node in cluster.nodes})
    wait_until_equal(cluster.nodes[0])
    assert lost not in {node.status()["this_node"] for node in cluster.nodes}


@pytest.mark.long("starts further containers")
def test_compose_alone_starts_the_cluster(tmp_path, image):
    with ComposeCluster(tmp_path, image) as cluster:
        cluster.start((docker.SCRIPTS / "compose", "up", "--detach"))
        docker.healthy_status(cluster.nodes[0].name)


def test_the_image_serves_any_client_only_with_the_documented_variable(image):
    refused = subprocess.run(
        ["docker", "run", "--rm", "--network=none", image],
        capture_output=True,
        text=True,
        timeout=60,
    )
    assert refused.returncode != 0
    assert "allow-unauthenticated" in refused.stderr

    words = shown("docs/deploy/install.md", "docker run").replace(":9324:", "::").split()
    words = [word.removeprefix("squorum-data:") for word in words[2:-1]]
    container = docker.run("docker", "run", "--detach", *words, image).strip()
    try:
        docker.healthy_status(container)
        address = docker.run("docker", "port", container, "9324").strip()
        client.sqs_of_users(f"http://{address}").create_queue(QueueName="jobs")
    finally:
        docker.run("docker", "rm", "--force", "--volumes", container)


def as_here(cluster, command: str) -> list[str]:
    """For the test's own project, subnet and container."""
    command = command.replace(NODE_SHOWN, cluster.nodes[1].name)
    command = command.replace(PROJECT_SHOWN, f"{cluster.project}_")
    command = command.replace("scripts/compose", str(ROOT / "scripts/compose"))
    subnet = cluster.peers_address(1).rsplit(".", 1)[0]
    return command.replace(SUBNET_SHOWN, f"{subnet}.").split()
