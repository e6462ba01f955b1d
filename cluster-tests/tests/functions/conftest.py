"""A node reads its functions at startup, so the shared nodes start with a stock of them. Each test
takes functions that no other test has used."""

import contextlib

import pytest

from squorum_tests.nodes.cluster import on_loopback, started
from squorum_tests.nodes.keys import make_certificates
from squorum_tests.nodes.node import Node
from squorum_tests.programs.function import Function, write_configuration
from squorum_tests.sqs.mapping import Mapping, lambda_at

INVOKE_PATH = "/2015-03-31/functions/resize/invocations"
# The number of functions of each kind, and their settings.
KINDS = {
    "http": (170, {}),
    "invoke": (64, {"path": INVOKE_PATH}),
    "emulator": (6, {"path": "/2015-03-31/functions/function/invocations"}),
    "sqsd": (20, {"format": "sqsd"}),
    "impatient": (8, {"timeout": 1}),
    "narrow": (2, {"concurrency": 3}),
}


@pytest.fixture(scope="package")
def authority(tmp_path_factory):
    """The directory of the CA that the shared nodes trust."""
    return tmp_path_factory.mktemp("authority")


@pytest.fixture(scope="package")
def stock(authority, tmp_path_factory):
    certificates = {
        "https": make_certificates(authority, "right", "127.0.0.1"),
        "wrong-name": make_certificates(authority, "wrong", "other.test"),
        "wrong-ca": make_certificates(tmp_path_factory.mktemp("other"), "right", "127.0.0.1"),
    }
    kinds = KINDS | {kind: (1, {"tls": directory}) for kind, directory in certificates.items()}
    stock = {
        kind: [Function(f"{kind}-{number}", **settings) for number in range(count)]
        for kind, (count, settings) in kinds.items()
    }
    yield stock
    for functions in stock.values():
        for function in functions:
            function.endpoint.close()


@pytest.fixture(scope="package")
def shared_nodes(request, tmp_path_factory, stock, authority):
    directory = tmp_path_factory.mktemp("functions")
    functions = [function for functions in stock.values() for function in functions]
    arguments = write_configuration(directory / "squorum.toml", functions)
    if request.config.getoption("--squorum-nodes") == 1:
        nodes = [Node(directory, arguments=arguments)]
    else:
        nodes = on_loopback(directory, arguments).nodes
    for node in nodes:
        node.environment["SSL_CERT_FILE"] = str(authority / "ca.pem")
        node.environment["SQUORUM_IMMEDIATE_RECREATE_AND_PURGE"] = "1"
    with started(*nodes):
        yield nodes


@pytest.fixture
def take(stock):
    """Takes a function of a kind from the stock, and runs it until the test ends."""
    with contextlib.ExitStack() as running:

        def take(kind: str = "http") -> Function:
            assert stock[kind], f"no {kind} function is left; raise its number in KINDS"
            return running.enter_context(stock[kind].pop())

        yield take


@pytest.fixture
def function(take):
    return take()


@pytest.fixture
def api(node):
    return lambda_at(node.endpoint)


@pytest.fixture
def connect(api, take):  # noqa: ARG001 (mappings must be deleted before their functions stop)
    """Creates mappings, which are deleted when the test ends.

    With `quick_retries`, failed messages return after one second. The visibility timeout is lowered
    only after the mapping exists, because Create requires it to cover the function's timeout.
    """
    made = []

    def connect(queue, function: Function | str, quick_retries=False, **settings) -> Mapping:
        name = function if isinstance(function, str) else function.name
        made.append(Mapping(api, queue.arn, name, **settings))
        if quick_retries:
            queue.set(VisibilityTimeout=1)
        return made[-1]

    yield connect
    for mapping in made:
        with contextlib.suppress(api.exceptions.ResourceNotFoundException):
            mapping.delete()


@pytest.fixture
def node_with(make_node, tmp_path):
    """Makes a node of the test's own, not yet started, and runs these functions for it."""
    with contextlib.ExitStack() as running:

        def make(*functions: Function) -> Node:
            for function in functions:
                running.enter_context(function)
            return make_node(arguments=write_configuration(tmp_path / "squorum.toml", functions))

        yield make
