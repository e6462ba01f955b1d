"""The two endpoints of a migration."""

import pytest

from squorum_tests.programs import moto
from squorum_tests.sqs import client


@pytest.fixture
def start_node(serve):
    def start() -> str:
        node = serve("--shards", "2")
        return node.endpoint

    return start


@pytest.fixture
def source(request, start_node):
    """The source's URL. It is a Squorum node unless the test is parametrized with `moto`."""
    if getattr(request, "param", "squorum") == "squorum":
        yield start_node()
        return
    with moto.running() as server:
        yield server.endpoint


@pytest.fixture
def target(start_node):
    return start_node()


@pytest.fixture
def old(source):
    return client.sqs(source)


@pytest.fixture
def new(target):
    return client.sqs(target)
