"""The function and the settings that the sample contents of a cluster need."""

import pytest

from squorum_tests.backup.contents import FUNCTION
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
