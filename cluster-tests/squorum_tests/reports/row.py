"""A row of docs/evidence/reliability.md, and the sections that rows stand in."""

from collections.abc import Callable
from dataclasses import dataclass

from squorum_tests.reports.runs import Runs


@dataclass(frozen=True)
class Row:
    """`test` names the file of its run. Without a bar a row only reports."""

    check: str
    test: str
    bar: str
    tell: Callable[[Runs], str]


@dataclass(frozen=True)
class Section:
    title: str
    text: str
    rows: tuple[Row, ...]


def account(runs: Runs) -> str:
    return f"{runs.sum('acknowledged'):,} acknowledged, {runs.sum('violations')} violations"


def users(runs: Runs) -> str:
    return (
        f"longest gap {runs.worst('gap_seconds'):.2f} s, {runs.sum('exceptions')} exceptions, "
        f"{account(runs)}"
    )
