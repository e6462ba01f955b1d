"""Nodes that are closed from their first request on, their root, and users whom it makes."""

import pytest

from squorum_tests.sqs import access_keys, client
from squorum_tests.sqs.access_keys import AccessKey
from squorum_tests.sqs.identities import new_user
from squorum_tests.sqs.queue import Queue


@pytest.fixture(autouse=True)
def whatever_the_option_says(monkeypatch):
    """These tests say themselves how a cluster is founded."""
    monkeypatch.setattr(access_keys, "is_secured", False)


@pytest.fixture(scope="session")
def shared_nodes(closed_node):
    return [closed_node]


@pytest.fixture
def closed_cluster(make_cluster):
    """Three nodes of the test's own."""
    cluster = make_cluster()
    for node in cluster.nodes:
        node.found_closed()
    cluster.start()
    return cluster


@pytest.fixture
def open_cluster(make_cluster):
    """Three nodes without access keys that have a cluster secret, so that they can be secured."""
    cluster = make_cluster()
    for node in cluster.nodes:
        node.use_cluster_secret()
    cluster.start()
    return cluster


@pytest.fixture
def user(iam, unique):
    """Makes users who may do what these statements say, and gives their keys."""

    def make(*statements: dict, name: str | None = None) -> AccessKey:
        return new_user(iam, name or unique(), *statements)

    return make


@pytest.fixture
def used_by(node):
    """Returns a queue as the owner of another key uses it."""
    return lambda queue, key: Queue(client.of_service("sqs", node.endpoint, key), queue.url)
