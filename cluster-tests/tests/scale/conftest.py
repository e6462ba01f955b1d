"""The cluster that the tests of one module share. It stops with the module, so that it cannot disturb
the measurements in other modules."""

from collections.abc import Iterator

import pytest

from squorum_tests.nodes.large_cluster import ZONES, LargeCluster
from squorum_tests.nodes.node import Node
from squorum_tests.programs.function import Function, write_configuration


@pytest.fixture
def start_settled(make_large_cluster):
    """Starts a cluster for one test, and waits until no replica has to move."""

    def start(count: int, *arguments: str, **options) -> LargeCluster:
        cluster = make_large_cluster(count, arguments=arguments, **options)
        cluster.start()
        cluster.wait_until_settled()
        return cluster

    return start


@pytest.fixture(scope="module")
def function() -> Iterator[Function]:
    with Function("worker") as function:
        yield function


@pytest.fixture(scope="module")
def shared_cluster(tmp_path_factory, function) -> Iterator[LargeCluster]:
    directory = tmp_path_factory.mktemp("scale")
    arguments = write_configuration(directory / "squorum.toml", [function])
    cluster = LargeCluster(directory, 6, zones=ZONES, arguments=arguments)
    try:
        cluster.start()
        cluster.wait_until_settled()
        yield cluster
    finally:
        for node in cluster.nodes:
            node.remove()


@pytest.fixture(scope="module")
def shared_nodes(shared_cluster) -> list[Node]:
    return shared_cluster.nodes


@pytest.fixture
def six(request, shared_cluster) -> LargeCluster:
    """Six nodes in three zones. The `node` fixture checks their logs after the test."""
    request.getfixturevalue("node")
    return shared_cluster
