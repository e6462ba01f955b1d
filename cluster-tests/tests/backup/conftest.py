"""Mock buckets, and the function and the settings that the sample contents of a cluster need."""

import contextlib
import os

import pytest

from squorum_tests.backup import backlog
from squorum_tests.backup.bucket import Bucket
from squorum_tests.backup.contents import FUNCTION
from squorum_tests.backup.fake_s3 import VIRTUAL_HOST, FakeS3
from squorum_tests.backup.services import S3
from squorum_tests.machines.name_server import NameServer
from squorum_tests.nodes.cluster import started
from squorum_tests.nodes.node import Node
from squorum_tests.programs.function import Function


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


@pytest.fixture(scope="module")
def ten_messages(tmp_path_factory):
    """A node that the tests of a module share. They must not change its backlog."""
    node = Node(tmp_path_factory.mktemp("source"), arguments=("--shards", "2"))
    with started(node):
        backlog.send(node, range(10))
        yield node
        assert node.unexpected_errors() == []


@pytest.fixture
def bucket_of(tmp_path):
    """Starts a mock of a service. By default, path style is used if the service allows it."""
    with contextlib.ExitStack() as stack:

        def make(service, base_path="", is_virtual=None) -> Bucket:
            bucket = Bucket(stack.enter_context(FakeS3(service, base_path)), tmp_path)
            if service.path_style if is_virtual is None else is_virtual:
                if os.geteuid() != 0:
                    pytest.skip("resolving the bucket's host name needs root")
                bucket.under = stack.enter_context(NameServer(VIRTUAL_HOST, ["127.0.0.1"])).enter
                bucket.environment["SQUORUM_S3_ADDRESSING_STYLE"] = "virtual"
            return bucket

        yield make


@pytest.fixture
def bucket(bucket_of):
    return bucket_of(S3)
