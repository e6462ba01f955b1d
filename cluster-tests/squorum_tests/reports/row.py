"""The building blocks of docs/evidence/reliability.md: scenarios and their tables of results."""

from collections.abc import Callable
from dataclasses import dataclass

from squorum_tests.reports.runs import Runs


@dataclass(frozen=True)
class Row:
    """One variant of a scenario. `test` is the name of the file that records its run."""

    variant: str
    test: str
    has_target: bool = True


@dataclass(frozen=True)
class Column:
    """A labelled figure. `value` extracts it from a run, and `template` formats it."""

    label: str
    value: Callable[[Runs], float]
    template: str = "{:,.0f}"


@dataclass(frozen=True)
class Section:
    """The table of one scenario. `title` is the heading of its section in the page.

    `pause` is the column whose largest value appears in the summary as the worst pause.
    """

    title: str
    columns: tuple[Column, ...]
    rows: tuple[Row, ...]
    pause: Column | None = None


def total(label: str, figure: str, template: str = "{:,.0f}") -> Column:
    return Column(label, lambda runs: runs.sum(figure), template)


def highest(label: str, figure: str, template: str = "{:.2f} s") -> Column:
    return Column(label, lambda runs: runs.worst(figure), template)


def lowest(label: str, figure: str, template: str = "{:,.0f}") -> Column:
    return Column(label, lambda runs: min(runs.all(figure), default=float("nan")), template)


ACKNOWLEDGED = total("Acknowledged sends", "acknowledged")
DURATION = total("Duration", "seconds", "{:.0f} s")
EXCEPTIONS = total("Client exceptions", "exceptions")
KILLS = total("Nodes killed", "kills")
MESSAGES = total("Messages", "messages")
PAUSE = highest("Longest pause", "gap_seconds")
VIOLATIONS = total("Violations", "violations")
STANDARD_WORKLOAD = (PAUSE, EXCEPTIONS, ACKNOWLEDGED, VIOLATIONS)
