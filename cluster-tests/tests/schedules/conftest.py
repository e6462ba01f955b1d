"""A node that the tests of one module share, and a schedule group for each test."""

import pytest

from squorum_tests.nodes.cluster import started
from squorum_tests.nodes.node import Node
from squorum_tests.sqs import access_keys
from squorum_tests.sqs.schedule import Group, scheduler_at


@pytest.fixture(scope="module", autouse=True)
def without_authentication():
    """Most tests name a role that does not exist. The others enable authentication themselves."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(access_keys, "is_secured", False)
        yield


@pytest.fixture(scope="module")
def shared_nodes(tmp_path_factory):
    node = Node(tmp_path_factory.mktemp("schedules"), arguments=("--shards", "2"))
    with started(node) as nodes:
        yield nodes


@pytest.fixture
def scheduler(node):
    return scheduler_at(node.endpoint)


@pytest.fixture
def group(scheduler, unique):
    """The group is deleted afterwards, so that its runs do not outlast the test."""
    made = Group(scheduler, unique())
    yield made
    made.delete_group()
