"""A cluster for one test, and a cluster that the tests of one module share."""

from dataclasses import replace

import pytest

from squorum_tests.nodes.cluster import on_loopback, started


@pytest.fixture
def cluster(make_cluster):
    """Gives nodes on the loopback interface one SQS port on an address each, so that one host name
    leads to all of them, as it does in network namespaces."""
    made = make_cluster()
    for number, node in enumerate(made.nodes, start=1):
        if not node.place.enter:
            node.place = replace(node.place, host=f"127.0.0.{number}", port=made.places[0].port)
    made.start()
    return made


@pytest.fixture(scope="module")
def node_arguments():
    return ()


@pytest.fixture(scope="module")
def healthy_cluster(tmp_path_factory, node_arguments):
    cluster = on_loopback(tmp_path_factory.mktemp("shared"), tuple(node_arguments))
    with started(*cluster.nodes):
        cluster.wait_until_well()
        yield cluster


@pytest.fixture(scope="module")
def shared_nodes(healthy_cluster):
    return healthy_cluster.nodes


@pytest.fixture
def three(request, healthy_cluster):
    """The module's cluster. The `node` fixture checks its logs after the test."""
    request.getfixturevalue("node")
    return healthy_cluster
