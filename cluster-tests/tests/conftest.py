"""Fixtures: one shared node, or with `--squorum-nodes 3` any node of a shared cluster, for tests that
only speak the protocol; own nodes for tests that break something. Every test fails when its nodes
logged an ERROR line or a panic that was not expected."""

import contextlib
import logging
import os
import random
import re
import uuid

import pytest

from squorum_tests.backup.repository import Directory
from squorum_tests.faults.fake_kms import FakeKms
from squorum_tests.machines import network
from squorum_tests.nodes import keys
from squorum_tests.nodes.cluster import (
    Cluster,
    in_namespaces,
    on_loopback,
    peers_on_loopback,
    started,
)
from squorum_tests.nodes.large_cluster import LargeCluster
from squorum_tests.nodes.node import Node, binary
from squorum_tests.programs.web_endpoint import WebEndpoint
from squorum_tests.sqs import access_keys, client, encryption
from squorum_tests.sqs.queue import create_queue
from squorum_tests.sqs.topic import Topic, sns_at

LOG_LINES_SHOWN = 40
# A test can use both kinds of nodes, and only its own are removed when it ends.
SHARED_NODES: pytest.StashKey[list[Node]] = pytest.StashKey()
OWN_NODES: pytest.StashKey[list[Node]] = pytest.StashKey()


def pytest_configure(config):
    # A client with many threads warns about every extra connection, which buries the failure report.
    logging.getLogger("urllib3.connectionpool").setLevel(logging.ERROR)
    if config.getoption("--squorum-encrypted"):
        encryption.turn_on(binary("squorum", "SQUORUM_BINARY"))
    access_keys.is_secured = config.getoption("--squorum-secured")
    if access_keys.is_secured:
        # Commands of the binary sign with it.
        os.environ.update(access_keys.ROOT.environment)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item):
    """A failed test shows what its nodes logged last."""
    report = yield
    if report.failed:
        for node in item.stash.get(SHARED_NODES, []) + item.stash.get(OWN_NODES, []):
            title = f"log of the node at {node.endpoint}"
            text = f"{node.log_tail(LOG_LINES_SHOWN)}\n{node.describe_process()}"
            report.sections.append((title, text))
    return report


@pytest.fixture(scope="session")
def shared_nodes(request, tmp_path_factory):
    directory = tmp_path_factory.mktemp("shared")
    if (count := request.config.getoption("--squorum-nodes")) == 1:
        cluster = Node(directory)
    else:
        cluster = LargeCluster(directory, count) if count > 3 else on_loopback(directory)
    nodes = [cluster] if count == 1 else cluster.nodes
    if access_keys.is_secured:
        # With authentication, KmsMasterKeyId requires a master key.
        for node in nodes:
            keys.use_master_keys(node, "shared")
    cluster.start()
    if count > 3:
        cluster.wait_until_settled()
    yield nodes
    for node in nodes:
        node.stop()
        node.remove()


@pytest.fixture(scope="session")
def closed_node(tmp_path_factory):
    """A shared node that requires authentication."""
    node = Node(tmp_path_factory.mktemp("closed"))
    node.found_closed()
    with started(node):
        yield node
        assert_no_errors([node])


@pytest.fixture(scope="module")
def start_closed_for_module(tmp_path_factory):
    """Starts a node with authentication and the given arguments for the tests of one module."""
    with contextlib.ExitStack() as running:

        def start(*arguments: str) -> Node:
            node = Node(tmp_path_factory.mktemp("module"), arguments=arguments)
            node.found_closed()
            running.enter_context(started(node))
            return node

        yield start


@pytest.fixture
def node(request, shared_nodes):
    """A shared node. All are alive and without error lines after the test as before it."""
    request.node.stash[SHARED_NODES] = shared_nodes
    yield random.choice(shared_nodes)
    for node in shared_nodes:
        assert node.is_running(), f"the node died:\n{node.log_tail()}"
    assert_no_errors(shared_nodes)


def assert_no_errors(nodes: list[Node]) -> None:
    unexpected = [line for node in nodes for line in node.unexpected_errors()]
    assert not unexpected, "unexpected error lines:\n" + "\n".join(unexpected)


def remove(nodes: list[Node]) -> None:
    """Ends a test's own nodes. Those that logged errors fail it."""
    try:
        assert_no_errors(nodes)
    finally:
        for node in nodes:
            node.remove()
        nodes.clear()


@pytest.fixture
def make_node(request, tmp_path):
    """Makes nodes of the test's own. Arguments are those of `Node`, the directory excepted."""
    nodes = request.node.stash.setdefault(OWN_NODES, [])

    def make(**arguments) -> Node:
        nodes.append(Node(tmp_path / f"node{len(nodes)}", **arguments))
        return nodes[-1]

    yield make
    remove(nodes)


@pytest.fixture
def make_cluster(request, tmp_path):
    """Creates a cluster of three nodes without starting it. Each node has a network namespace, so
    links can be cut. A core test runs without root and gets nodes on the loopback interface."""
    is_core = request.node.get_closest_marker("core")
    if not is_core and (reason := network.why_not_available()):
        pytest.skip(reason)
    nodes = request.node.stash.setdefault(OWN_NODES, [])
    with contextlib.ExitStack() as networks:

        def make(**more) -> Cluster:
            directory = tmp_path / f"cluster{len(nodes)}"
            if is_core:
                cluster = on_loopback(directory, **more)
            else:
                machines = networks.enter_context(network.Network(3))
                cluster = in_namespaces(directory, machines, **more)
            nodes.extend(cluster.nodes)
            return cluster

        yield make
        remove(nodes)


@pytest.fixture
def make_local_cluster(make_node):
    """Creates three nodes on the loopback interface without starting them."""
    return lambda *arguments: Cluster(
        [make_node(arguments=(*peers, *arguments)) for peers in peers_on_loopback(3)]
    )


@pytest.fixture
def make_large_cluster(request, tmp_path):
    """Creates a `LargeCluster` without starting it. With `machines`, the nodes run in that many
    network namespaces instead of on the loopback interface."""
    nodes = request.node.stash.setdefault(OWN_NODES, [])
    with contextlib.ExitStack() as networks:

        def make(count: int, machines: int = 0, **more) -> LargeCluster:
            if machines:
                if reason := network.why_not_available():
                    pytest.skip(reason)
                more["network"] = networks.enter_context(network.Network(machines))
            directory = tmp_path / f"cluster{len(nodes)}"
            return LargeCluster(directory, count, on_node=nodes.append, **more)

        yield make
        remove(nodes)


@pytest.fixture
def cluster(make_cluster):
    """A started cluster of the test's own, of which all nodes are ready."""
    made = make_cluster()
    made.start()
    return made


@pytest.fixture
def serve(make_node):
    """Starts a node of the test's own. With `closed`, it requires authentication."""

    def start(*arguments: str, closed: bool = False) -> Node:
        node = make_node(arguments=arguments)
        if closed:
            node.found_closed()
        node.start()
        return node

    return start


@pytest.fixture
def own_node(serve):
    return serve()


@pytest.fixture(scope="module")
def web():
    with WebEndpoint() as endpoint:
        yield endpoint


@pytest.fixture
def kms():
    with FakeKms() as fake:
        yield fake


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


def is_closed(node: Node) -> bool:
    """Whether the node has authentication although the run as a whole does not."""
    return node.proves_ownership and not access_keys.is_secured


@pytest.fixture
def sqs(node):
    if is_closed(node):
        return client.of_service("sqs", node.endpoint, access_keys.ROOT)
    return client.sqs(node.endpoint)


@pytest.fixture
def iam(node):
    return client.of_service("iam", node.endpoint, access_keys.ROOT)


@pytest.fixture
def sqs_of(node):
    """Makes clients of other accounts and regions."""

    def make(account: str | None = None, region: str = client.REGION):
        return client.sqs(node.endpoint, account=account, region=region)

    return make


@pytest.fixture
def unique(request):
    """Makes queue names that no other test uses."""
    test = re.sub(r"[^A-Za-z0-9]+", "-", request.node.name)[:40]

    def make(suffix: str = "") -> str:
        return f"{test}-{uuid.uuid4().hex[:12]}{suffix}"

    return make


@pytest.fixture
def queue(sqs, unique):
    """Makes a standard queue with the given attributes."""
    return lambda **attributes: create_queue(sqs, unique(), **attributes)


@pytest.fixture
def fifo(sqs, unique):
    """Makes a FIFO queue with the given attributes."""
    return lambda **attributes: create_queue(sqs, unique(".fifo"), **attributes)


@pytest.fixture
def sns(node):
    if is_closed(node):
        return client.of_service("sns", node.endpoint, access_keys.ROOT)
    return sns_at(node.endpoint)


@pytest.fixture
def topic(sns, unique):
    return Topic(sns, unique())


@pytest.fixture
def fifo_topic(sns, unique):
    return Topic(sns, unique(".fifo"))
