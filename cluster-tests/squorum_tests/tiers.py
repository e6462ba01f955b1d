"""Assigns every test to one tier, and adds the option `--squorum-tier`, which selects a tier."""

import functools
from collections.abc import Generator
from pathlib import Path

import pytest

from squorum_tests.size import LONG


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption(
        "--squorum-tier",
        choices=("core", "system"),
        help="only the tests of `make test` (core) or of `make test-system`",
    )
    parser.addoption(
        "--squorum-every-client",
        action="store_true",
        help="also the clients that `make test-clients` adds to those of `make test-system`",
    )


@functools.cache
def has_core_tests(path: Path) -> bool:
    return "mark.core" in path.read_text()


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> bool | None:
    """Every worker imports every collected file, so the core tier omits those that it cannot use."""
    if config.option.squorum_tier == "core" and collection_path.match("test_*.py"):
        return None if has_core_tests(collection_path) else True
    return None


def reason_to_omit(item: pytest.Item) -> str | None:
    if item.get_closest_marker("every_client") and not item.config.option.squorum_every_client:
        return "`make test-clients` and `make test-long AREA=clients` run this"
    if (mark := item.get_closest_marker("long")) and not LONG:
        return f"{mark.args[0]}; `make test-long` runs this"
    return None


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """A tier deselects the tests of other tiers. Without a tier, long tests are skipped instead, so
    that someone who names such a test learns why it does not run."""
    if (tier := config.option.squorum_tier) is None:
        for item in items:
            if reason := reason_to_omit(item):
                item.add_marker(pytest.mark.skip(reason=reason))
        return
    selected: list[pytest.Item] = []
    deselected: list[pytest.Item] = []
    for item in items:
        is_core = has_core_tests(item.path) and item.get_closest_marker("core") is not None
        is_selected = is_core == (tier == "core") and not reason_to_omit(item)
        (selected if is_selected else deselected).append(item)
    config.hook.pytest_deselected(items=deselected)
    items[:] = selected


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(
    item: pytest.Item,
) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    report = yield
    if report.skipped and item.config.option.squorum_tier == "core":
        report.outcome = "failed"
        report.longrepr = f"a core test must run on every machine, but: {report.longrepr}"
    return report
