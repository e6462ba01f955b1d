import pytest

from squorum_tests.nodes.shell import Shell
from squorum_tests.sqs import access_keys


@pytest.fixture
def shell(node, tmp_path) -> Shell:
    """A user of the shared node, who has no credentials unless the node requires them."""
    key = access_keys.ROOT.environment if access_keys.is_secured else {}
    return Shell(tmp_path, node, key)
