"""Three nodes that the tests of one module share, and the functions that they may call."""

import contextlib
import itertools

import pytest

from squorum_tests.nodes.cluster import NODES, on_loopback, started
from squorum_tests.programs.lambda_runtimes import Host, function_run, python
from squorum_tests.sqs.mapping import Mapping, lambda_at

FUNCTIONS = [f"f{number}" for number in range(10)]


@pytest.fixture(scope="module")
def shared_cluster(tmp_path_factory, web):
    arguments = ["--shards", str(NODES), "--push-allow", web.url]
    arguments += [f"--function={name}={web.url}/{name}/invocations" for name in FUNCTIONS]
    cluster = on_loopback(tmp_path_factory.mktemp("controls"), tuple(arguments))
    with started(*cluster.nodes):
        cluster.wait_until_well()
        yield cluster


@pytest.fixture(scope="module")
def shared_nodes(shared_cluster):
    return shared_cluster.nodes


@pytest.fixture(scope="module")
def function(web):
    """Returns the name and the route of a function that no test has used yet."""
    unused = list(FUNCTIONS)

    def take(handler=None):
        name = unused.pop()
        return name, web.route(f"/{name}/invocations", handler)

    return take


@pytest.fixture
def connect(node):
    """Creates mappings, which are deleted when the test ends."""
    made = []

    def connect(queue, name: str, **settings) -> Mapping:
        made.append(Mapping(lambda_at(node.endpoint), queue.arn, name, **settings))
        return made[-1]

    yield connect
    for mapping in made:
        mapping.delete()


@pytest.fixture
def run(node, tmp_path):
    """Starts `squorum function run` on a queue, and stops it when the test ends."""
    numbers = itertools.count()
    with contextlib.ExitStack() as running:

        def run(queue, *flags: str) -> Host:
            command = function_run(queue.name, python(), *flags)
            host = Host(command, tmp_path / f"host{next(numbers)}", node.endpoint)
            return running.enter_context(host)

        yield run


@pytest.fixture
def route(web, unique):
    """Makes routes that no other test uses."""
    return lambda: web.route(f"/{unique()}")


@pytest.fixture
def topic(topic):
    """The topic is deleted afterwards, so that its retries do not outlast the test."""
    yield topic
    topic.delete()


@pytest.fixture
def dead(queue):
    return queue()
