"""Shared nodes that may call the tests' web servers. Each test uses its own paths and functions."""

import contextlib

import pytest

from squorum_tests.nodes import keys
from squorum_tests.nodes.cluster import Cluster, on_loopback, started
from squorum_tests.nodes.node import Node
from squorum_tests.programs.web_endpoint import WebEndpoint
from squorum_tests.sqs.web_subscriber import WebSubscriber, function_arn

FUNCTIONS = 40
INVOKE_FUNCTIONS = 10


@pytest.fixture(scope="package")
def web():
    with WebEndpoint() as endpoint:
        yield endpoint


@pytest.fixture(scope="package")
def trusted_ca(tmp_path_factory):
    return tmp_path_factory.mktemp("trusted")


@pytest.fixture(scope="package")
def tls_servers(trusted_ca, tmp_path_factory):
    """HTTPS servers by the kind of certificate that they have."""
    other_ca = tmp_path_factory.mktemp("untrusted")
    certificates = {
        "valid": keys.make_certificates(trusted_ca, "valid", "127.0.0.1"),
        "wrong name": keys.make_certificates(trusted_ca, "other", "other.test"),
        "unknown CA": keys.make_certificates(other_ca, "unknown", "127.0.0.1"),
    }
    with contextlib.ExitStack() as stack:
        yield {kind: stack.enter_context(WebEndpoint(tls=it)) for kind, it in certificates.items()}


@pytest.fixture(scope="package")
def stoppable_web():
    """A test may stop this server, and must start it again."""
    with WebEndpoint() as endpoint:
        yield endpoint


@pytest.fixture(scope="package")
def shared_nodes(request, tmp_path_factory, web, stoppable_web, tls_servers, trusted_ca):
    directory = tmp_path_factory.mktemp("push")
    is_single = request.config.getoption("--squorum-nodes") == 1
    cluster = Cluster([Node(directory)]) if is_single else on_loopback(directory)
    servers = (web, stoppable_web, *tls_servers.values())
    functions = [f"f{number}={web.url}/functions/f{number}" for number in range(FUNCTIONS)]
    functions += [f"i{it}={web.url}/functions/i{it}/invocations" for it in range(INVOKE_FUNCTIONS)]
    environment = {
        "SQUORUM_PUSH_ALLOW": ",".join(f"{server.url}/" for server in servers),
        "SQUORUM_FUNCTION": ",".join(functions),
        "SSL_CERT_FILE": str(trusted_ca / "ca.pem"),
    }
    for node in cluster.nodes:
        node.environment |= environment
    with started(*cluster.nodes) as nodes:
        yield nodes


@pytest.fixture
def topic(topic):
    """The topic is deleted afterwards, so that its retries do not outlast the test."""
    yield topic
    topic.delete()


@pytest.fixture
def route(web, unique):
    """Makes routes that no other test uses."""
    return lambda handler=None, server=web: server.route(f"/{unique()}", handler)


@pytest.fixture
def pending(topic, route):
    """Makes unconfirmed subscribers with the given attributes."""
    return lambda **attributes: WebSubscriber(topic, route(), **attributes)


@pytest.fixture
def subscriber(pending):
    """Makes confirmed subscribers with the given attributes."""
    return lambda **attributes: pending(**attributes).confirm()


@pytest.fixture
def dead(topic, queue):
    """A dead-letter queue for the topic's subscriptions."""
    topic.may_send_to(made := queue())
    return made


@pytest.fixture(scope="package")
def function(web):
    """Returns the ARN and the route of a configured function that no test has used yet."""
    unused = [f"f{number}" for number in range(FUNCTIONS)]

    def take(handler=None):
        name = unused.pop()
        return function_arn(name), web.route(f"/functions/{name}", handler)

    return take


@pytest.fixture(scope="package")
def invoke_function(web):
    """Like `function`, but the endpoint has the `invoke` format."""
    unused = [f"i{number}" for number in range(INVOKE_FUNCTIONS)]

    def take(handler=None):
        name = unused.pop()
        return function_arn(name), web.route(f"/functions/{name}/invocations", handler)

    return take
