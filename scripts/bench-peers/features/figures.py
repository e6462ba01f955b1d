"""The figures that jobs report, and the table that summarizes them over all rounds."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from statistics import median

from comparison.table import markdown, median_and_range


@dataclass(frozen=True)
class Bar:
    """A limit on the ratio of a figure to its baseline."""

    limit: float
    is_minimum: bool = False

    def is_met(self, ratio: float) -> bool:
        return ratio >= self.limit if self.is_minimum else ratio <= self.limit

    def __str__(self) -> str:
        return f"{'≥' if self.is_minimum else '≤'} {self.limit:.2g}"


@dataclass(frozen=True)
class Baseline:
    name: str
    value: float
    unit: str


@dataclass(frozen=True)
class Figure:
    """One measurement of one round, in the unit of its baseline."""

    name: str
    value: float
    baseline: Baseline
    bar: Bar | None = None

    @property
    def ratio(self) -> float:
        return self.value / self.baseline.value


def by_name(figures: Iterable[Figure]) -> dict[str, list[Figure]]:
    grouped: dict[str, list[Figure]] = {}
    for figure in figures:
        grouped.setdefault(figure.name, []).append(figure)
    return grouped


def render(figures: Iterable[Figure]) -> str:
    numbers = ["median (range)", "baseline", "ratio", "bar", "met"]
    rows = [row(rounds) for rounds in by_name(figures).values()]
    return markdown(["job", "unit", "compared with"], numbers, rows)


def row(rounds: Sequence[Figure]) -> list[str]:
    """Ratios are taken within each round, so that a slow round affects both sides."""
    first, ratios = rounds[0], [figure.ratio for figure in rounds]
    return [
        *(first.name, first.baseline.unit, first.baseline.name),
        summary([figure.value for figure in rounds]),
        summary([figure.baseline.value for figure in rounds]),
        median_and_range(ratios, 2),
        str(first.bar or "-"),
        "-" if first.bar is None else "yes" if first.bar.is_met(median(ratios)) else "NO",
    ]


def summary(values: Sequence[float]) -> str:
    return median_and_range(
        values, 0 if median(values) >= 100 else 1 if median(values) >= 10 else 2
    )
