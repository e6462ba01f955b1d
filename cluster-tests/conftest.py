"""Makes failed assertions inside the harness say what they compared, as those in tests do, keeps what
tests measure, and adds the options that choose what the tests run against."""

import pytest

pytest.register_assert_rewrite("squorum_tests")

pytest_plugins = ["squorum_tests.admission", "squorum_tests.reports.figures", "squorum_tests.tiers"]


def pytest_addoption(parser):
    parser.addoption(
        "--squorum-nodes",
        type=int,
        choices=(1, 3, 6),
        default=1,
        help="nodes behind the tests that only speak the protocol; each test talks to one of them. "
        "Six nodes have a replication factor of 3",
    )
    parser.addoption(
        "--squorum-secured",
        action="store_true",
        help="nodes are founded with root keys, which all clients sign with",
    )
    parser.addoption(
        "--squorum-encrypted",
        action="store_true",
        help="clients reach the nodes over TLS",
    )


def uses_a_module_fixture(item: pytest.Function) -> bool:
    definitions = item._fixtureinfo.name2fixturedefs.values()
    return any(overrides[-1].scope == "module" for overrides in definitions)


def pytest_collection_modifyitems(items):
    """Gives tests that share a module's fixture to one worker, so that the fixture is set up once."""
    for item in items:
        if uses_a_module_fixture(item) and not item.get_closest_marker("xdist_group"):
            item.add_marker(pytest.mark.xdist_group(f"{item.path.parent.name}-{item.path.stem}"))


@pytest.hookimpl(trylast=True)
def pytest_sessionfinish(session, exitstatus):
    """`make test-long` runs pytest once for each area, and `-k` may match nothing in some.
    scripts/tiers fails if it matches nothing in all of them."""
    if exitstatus == pytest.ExitCode.NO_TESTS_COLLECTED and session.config.getoption("keyword"):
        session.exitstatus = pytest.ExitCode.OK
