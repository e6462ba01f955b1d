"""Clusters with authentication, and the root users of two accounts."""

import threading

import pytest

from squorum_tests.nodes.node import Node
from squorum_tests.programs.function import Function, write_configuration
from squorum_tests.sqs.access_keys import OTHER_ACCOUNTS, ROOT, root_of
from squorum_tests.workloads.neighbors import Tenant


@pytest.fixture
def start(start_cluster, request):
    """Returns the first node, the greedy caller and the neighbor. Long tests get three nodes."""

    def start(*arguments: str, open_files: int = 0, setup=lambda _node: None):
        def configure(node: Node) -> None:
            node.found_closed()
            node.arguments += arguments
            node.under = ("prlimit", f"--nofile={open_files}") if open_files else ()
            setup(node)

        count = 3 if request.node.get_closest_marker("long") else 1
        # With one shard, both accounts use the pools of the same leader.
        node = start_cluster(count, configure, shards=1).nodes[0]
        return node, Tenant(node, ROOT), Tenant(node, root_of(OTHER_ACCOUNTS[0]))

    return start


@pytest.fixture
def ended():
    """An event that is set when the test ends."""
    event = threading.Event()
    yield event
    event.set()


@pytest.fixture
def start_shared(start, tmp_path):
    """Like `start`, but also returns the functions `shared` and `other`."""
    with Function("shared", timeout=600) as shared, Function("other") as other:

        def start_shared(concurrency: int):
            shared.settings["concurrency"] = concurrency
            return *start(*write_configuration(tmp_path / "c.toml", [shared, other])), shared, other

        yield start_shared
