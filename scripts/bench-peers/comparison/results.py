"""The results of a run, and the JSON file that stores them."""

import json
from dataclasses import asdict, dataclass, field, replace
from pathlib import Path
from statistics import median
from typing import Any, Self

from comparison.conditions import Conditions
from comparison.workloads import WORKLOADS, Timing, Workload, parse_workload

# The output of `squorum bench --json`.
Report = dict[str, Any]
# Values by name. A value that could not be measured is absent.
Metrics = dict[str, float]


@dataclass(frozen=True)
class Measurement:
    round: int
    workload: str
    system: str
    metrics: Metrics
    # Empty for the idle workload, which generates no load.
    report: Report = field(default_factory=dict)
    # The position in the workload's series.
    queue: int = 1
    # The nodes that lead a partition of the queue, or `None` if they are unknown.
    leaders: list[int] | None = None

    @property
    def errors(self) -> int:
        """The number of failed requests and of lost, duplicated or corrupted messages."""
        return int(self.report.get("violations", 0) + self.report.get("errors", 0))


@dataclass(frozen=True)
class Results:
    machine: dict[str, object]
    timing: Timing
    conditions: Conditions
    # The resident memory of the largest crowded node after each step of filling the cluster.
    crowded_resident_mib: dict[str, float] = field(default_factory=dict)
    measurements: list[Measurement] = field(default_factory=list)
    # A description of each measurement that produced no result.
    failures: list[str] = field(default_factory=list)

    def workloads(self) -> list[Workload]:
        measured = map(parse_workload, dict.fromkeys(m.workload for m in self.measurements))
        return sorted(measured, key=lambda workload: list(WORKLOADS).index(workload.base))

    def select(self, workload: str, system: str) -> list[Measurement]:
        return [m for m in self.measurements if (m.workload, m.system) == (workload, system)]

    def by_round(self, workload: str, system: str, metric: str) -> dict[int, float]:
        """Reduces a series to its median, or to its maximum if the metric describes a worst case."""
        series: dict[int, list[float]] = {}
        for measurement in self.select(workload, system):
            if metric in measurement.metrics:
                series.setdefault(measurement.round, []).append(measurement.metrics[metric])
        is_worst_case = metric.startswith(("worst_", "peak_"))
        return {n: max(values) if is_worst_case else median(values) for n, values in series.items()}

    def combine(self, other: Self) -> Self:
        """Adds a run of other workloads for reporting. The result keeps this run's timing.

        Raises `ValueError` if the machines or the conditions differ. It also does so if both runs
        contain a workload, because a ratio between systems is only meaningful if they took turns.
        """
        if self.machine != other.machine:
            raise ValueError("the runs were measured on different machines")
        if self.conditions != other.conditions:
            raise ValueError("the runs had different round trips or sync times")
        workloads = {m.workload for m in self.measurements}
        if repeated := workloads & {m.workload for m in other.measurements}:
            raise ValueError(f"more than one run contains {', '.join(sorted(repeated))}")
        return replace(
            self,
            crowded_resident_mib=self.crowded_resident_mib or other.crowded_resident_mib,
            measurements=self.measurements + other.measurements,
            failures=self.failures + other.failures,
        )

    def save(self, path: Path) -> None:
        """Replaces the file atomically, so that an interruption cannot truncate it."""
        temporary = path.with_name(f"{path.name}.tmp")
        temporary.write_text(json.dumps(asdict(self), indent=1) + "\n")
        temporary.replace(path)

    @classmethod
    def load(cls, path: Path) -> Self:
        fields = json.loads(path.read_text())
        fields["timing"] = Timing(**fields["timing"])
        fields["conditions"] = Conditions(**fields.get("conditions", {}))
        fields["measurements"] = [Measurement(**entry) for entry in fields["measurements"]]
        return cls(**fields)
