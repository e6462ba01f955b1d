"""The measurements of the survey, and the rules that flag a gap."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from statistics import median

from comparison.table import markdown, median_and_range

from features.figures import summary

RATIO_MAX = 5
GROWTH_MAX = 2.5


@dataclass(frozen=True)
class Sample:
    """The cost of one call. The baselines already allow for the amount of data that it handles."""

    name: str
    is_large: bool
    cpu_us: float
    baseline_cpu_us: float
    elapsed_us: float
    baseline_elapsed_us: float
    # Why the call cannot be as cheap as its baseline.
    reason: str = ""

    @property
    def cpu_ratio(self) -> float:
        return self.cpu_us / self.baseline_cpu_us

    @property
    def elapsed_ratio(self) -> float:
        return self.elapsed_us / self.baseline_elapsed_us


def flags(small: Sequence[Sample], large: Sequence[Sample]) -> list[str]:
    """Growth below the baseline is ignored, because such short times are mostly noise."""
    cpu = [median(sample.cpu_ratio for sample in rounds) for rounds in (small, large)]
    elapsed = [median(sample.elapsed_ratio for sample in rounds) for rounds in (small, large)]
    conditions = {
        "CPU": max(cpu) > RATIO_MAX,
        "time": max(elapsed) > RATIO_MAX,
        "growth": cpu[1] > max(1, cpu[0] * GROWTH_MAX),
    }
    return [name for name, holds in conditions.items() if holds]


def render(samples: Iterable[Sample]) -> str:
    """Lists the unexplained gaps first. Omits a job that lacks one of the two data sets."""
    jobs: dict[str, tuple[list[Sample], list[Sample]]] = {}
    for sample in samples:
        jobs.setdefault(sample.name, ([], []))[sample.is_large].append(sample)

    def severity(sizes: tuple[list[Sample], list[Sample]]) -> tuple[bool, float]:
        worst = max(median(sample.cpu_ratio for sample in rounds) for rounds in sizes)
        return bool(flags(*sizes)) and not sizes[0][0].reason, worst

    rows = [row(*sizes) for sizes in sorted(filter(all, jobs.values()), key=severity, reverse=True)]
    sizes = ("small", "large")
    titles = [
        f"{title}, {size}" for title in ("CPU µs", "CPU ratio", "time ratio") for size in sizes
    ]
    table = markdown(["job", "flags", "met"], titles, rows)
    reasons = (
        f"- {name}: {small[0].reason}"
        for name, (small, _) in jobs.items()
        if small and small[0].reason
    )
    return "\n".join([table, "", *reasons]).strip()


def row(small: Sequence[Sample], large: Sequence[Sample]) -> list[str]:
    found = flags(small, large)
    return [
        *(small[0].name, ", ".join(found)),
        "yes" if not found else "explained" if small[0].reason else "NO",
        *(summary([sample.cpu_us for sample in rounds]) for rounds in (small, large)),
        *(median_and_range([s.cpu_ratio for s in rounds], 1) for rounds in (small, large)),
        *(median_and_range([s.elapsed_ratio for s in rounds], 1) for rounds in (small, large)),
    ]
