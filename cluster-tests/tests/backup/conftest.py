"""Clusters on loopback, and a repository for their backups."""

import pytest

from squorum_tests.backup.contents import FUNCTION
from squorum_tests.backup.repository import Directory
from squorum_tests.nodes.cluster import Cluster, peers_on_loopback
from squorum_tests.programs.function import Function


@pytest.fixture
def repository(tmp_path):
    return Directory(tmp_path / "repository")


@pytest.fixture
def start_cluster(make_node):
    """Starts a new cluster. Each function in `setup` is applied to every node before it starts."""

    def start(count, *setup, shards=2) -> Cluster:
        peers = peers_on_loopback(count) if count > 1 else [()]
        cluster = Cluster([make_node(arguments=(*own, "--shards", str(shards))) for own in peers])
        for node in cluster.nodes:
            for configure in setup:
                configure(node)
        cluster.start()
        cluster.wait_until_well()
        return cluster

    return start


@pytest.fixture
def start_node(start_cluster):
    return lambda *setup, **options: start_cluster(1, *setup, **options).nodes[0]


@pytest.fixture
def function():
    with Function(FUNCTION) as running:
        yield running


@pytest.fixture
def secured(function):
    """Configures a node as `contents.fill` and `contents.check` require."""

    def configure(node):
        node.found_closed()
        node.arguments += ("--function", f"{function.name}={function.url}")

    return configure
