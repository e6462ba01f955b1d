"""A web server, and a cluster that calls it and that the tests of one module share."""

import pytest

from squorum_tests.nodes.cluster import on_loopback, started
from squorum_tests.programs.web_endpoint import WebEndpoint


@pytest.fixture(scope="module")
def web():
    with WebEndpoint() as endpoint:
        yield endpoint


@pytest.fixture(scope="module")
def healthy_cluster(tmp_path_factory, node_arguments):
    """The module must define the fixture `node_arguments`."""
    cluster = on_loopback(tmp_path_factory.mktemp("shared"), tuple(node_arguments))
    with started(*cluster.nodes):
        cluster.wait_until_well()
        yield cluster
