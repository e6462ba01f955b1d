"""Fixtures that open the console. A test fails if its page reports an incident."""

import contextlib

import pytest
from playwright.sync_api import expect

from squorum_tests.browser.console import HOST_NAME, Console, chromium
from squorum_tests.browser.scene import Scene
from squorum_tests.browser.servers import PREFIX, prefix_proxy
from squorum_tests.programs.function import ERROR, Function, write_configuration
from squorum_tests.sqs.access_keys import ROOT

CONSOLES = pytest.StashKey[list[Console]]()


def pytest_itemcollected(item):
    """One worker runs all of these tests, so that only one browser runs at a time."""
    item.add_marker(pytest.mark.xdist_group("console"))


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item, call):
    """A failed test shows the state of its consoles."""
    report = yield
    if report.failed and call.when == "call":
        for console in item.stash.get(CONSOLES, []):
            report.sections.append((f"console at {console.base}", console.describe()))
    return report


# Playwright runs an event loop in the test's thread, so it must stop before other tests start.
@pytest.fixture(scope="module")
def browser():
    with chromium() as browser:
        yield browser


@pytest.fixture
def open_console(request, browser):
    """Makes a console for a node, either directly or by name through a proxy with a path prefix."""
    consoles = request.node.stash.setdefault(CONSOLES, [])
    with contextlib.ExitStack() as stack:

        def make(node, is_proxied: bool = False) -> Console:
            base = f"http://{node.place.host}:{node.admin_port}"
            if is_proxied:
                base = f"http://{HOST_NAME}:{stack.enter_context(prefix_proxy(node))}{PREFIX}"
            consoles.append(Console(browser, base))
            stack.callback(consoles[-1].context.close)
            return consoles[-1]

        yield make
    assert [incident for console in consoles for incident in console.incidents] == []


@pytest.fixture
def mode():
    """A test can parametrize this with `open` or `secured`, and add `+proxy` to either."""
    return "open"


@pytest.fixture
def failing_function():
    with Function("resize") as function:
        function.answer(then=ERROR)
        yield function


@pytest.fixture
def scene(make_node, mode, failing_function, tmp_path):
    arguments = write_configuration(tmp_path / "squorum.toml", [failing_function])
    if mode == "open+proxy":
        arguments += ("--allowed-hosts", HOST_NAME)
    node = make_node(arguments=("--name", "node1", *arguments))
    if mode.startswith("secured"):
        node.found_closed()
    node.start()
    return Scene(node)


@pytest.fixture
def console(scene, mode, open_console):
    """A console that is signed in as the root user if the node requires that."""
    console = open_console(scene.node, mode.endswith("+proxy"))
    if mode.startswith("secured"):
        console.page.goto(f"{console.base}/")
        console.sign_in(ROOT)
        expect(console.heading("Overview")).to_be_visible()
    return console
