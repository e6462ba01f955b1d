"""The two endpoints of a migration."""

import pytest

from squorum_tests.programs import moto
from squorum_tests.sqs import client


@pytest.fixture
def source(request, serve):
    """The source's URL. It is a Squorum node unless the test is parametrized with `moto`."""
    if getattr(request, "param", "squorum") == "squorum":
        yield serve("--shards", "2").endpoint
        return
    with moto.running() as server:
        yield server.endpoint


@pytest.fixture
def target(serve):
    return serve("--shards", "2").endpoint


@pytest.fixture
def old(source):
    return client.sqs(source)


@pytest.fixture
def new(target):
    return client.sqs(target)
