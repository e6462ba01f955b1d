"""The tests share one node, and each works in a region of its own."""

import pytest

from squorum_tests.nodes import keys
from squorum_tests.nodes.cluster import started
from squorum_tests.nodes.node import Node
from squorum_tests.programs.resources import User
from squorum_tests.programs.web_endpoint import WebEndpoint
from squorum_tests.sqs import access_keys

# Most of these are not AWS regions. Without --allowed-regions, IAM users may use only 16 such regions.
REGIONS = [f"eu-west-{number}" for number in range(1, 200)]
UNUSED_REGIONS = iter(REGIONS)


@pytest.fixture(scope="package")
def web_server():
    with WebEndpoint() as endpoint:
        yield endpoint


@pytest.fixture(scope="package")
def web(web_server):
    return web_server.route("/hook")


@pytest.fixture(scope="package")
def function(web):
    """The flags that define the function of everything.toml."""
    return ("--function", f"resize={web.url}")


@pytest.fixture(scope="package")
def shared_nodes(tmp_path_factory, web, function):
    arguments = (*function, "--push-allow", web.url, "--allowed-regions", ",".join(REGIONS))
    node = Node(tmp_path_factory.mktemp("shared"), arguments=arguments)
    node.found_closed()
    keys.use_master_keys(node, "shared")
    with started(node) as nodes:
        yield nodes


@pytest.fixture
def user(node, tmp_path):
    return User(tmp_path, node.endpoint, access_keys.ROOT, next(UNUSED_REGIONS))


@pytest.fixture
def other_user(node, tmp_path):
    key = access_keys.root_of(access_keys.OTHER_ACCOUNTS[0])
    return User(tmp_path, node.endpoint, key, next(UNUSED_REGIONS))
