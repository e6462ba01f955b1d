"""Fills the tables of docs/evidence/reliability.md from the runs in docs/evidence/reliability.

Run it with `make reliability-page`.
"""

import math
import re
from collections.abc import Iterable
from pathlib import Path

from squorum_tests.reports.row import Column, Row, Section
from squorum_tests.reports.rows import SECTIONS
from squorum_tests.reports.runs import Runs, read, reason
from squorum_tests.reports.tables import fill, table
from squorum_tests.repository import ROOT

DOCS = ROOT / "docs" / "evidence"
RUNS = DOCS / "reliability"
PAGE = DOCS / "reliability.md"


def page(directory: Path) -> str:
    runs = {row.test: read(directory, row.test) for section in SECTIONS for row in section.rows}
    tables = {section.title: [scenario(section, runs)] for section in SECTIONS}
    tables |= {"Summary": [summary(runs)], "Method": [machines(runs.values())]}
    return fill(PAGE.read_text(), tables)


def summary(runs: dict[str, Runs]) -> str:
    lines = []
    for section in SECTIONS:
        anchor = re.sub(r"[^\w -]", "", section.title.lower()).replace(" ", "-")
        link = f"[{section.title}](#{anchor})"
        lines.append((link, overall_result(section, runs), worst_pause(section, runs)))
    return table(("Scenario", "Result", "Worst pause"), lines)


def overall_result(section: Section, runs: dict[str, Runs]) -> str:
    variants = [runs[row.test] for row in section.rows]
    counts = {
        "Missed": sum(any(not run["passed"] for run in variant.runs) for variant in variants),
        "Not run": sum(not variant for variant in variants),
    }
    problems = [f"**{what}** in {n} of {len(variants)} variants" for what, n in counts.items() if n]
    return "; ".join(problems) or "Passed"


def worst_pause(section: Section, runs: dict[str, Runs]) -> str:
    if section.pause is None:
        return "–"
    pauses = [section.pause.value(runs[row.test]) for row in section.rows]
    measured = [pause for pause in pauses if not math.isnan(pause)]
    return section.pause.template.format(max(measured)) if measured else "–"


def machines(tests: Iterable[Runs]) -> str:
    builds: dict[tuple, set[str]] = {}
    for run in (run for test in tests for run in test.runs):
        it = run["machine"]
        machine = (it["processor"], it["cores"], f"{it['memory_gib']} GiB", it["kernel"])
        builds.setdefault(machine, set()).add(run["binary"])
    lines = [(*machine, len(digests)) for machine, digests in sorted(builds.items())]
    return table(("Processor", "Cores", "Memory", "Linux", "Builds of Squorum"), lines)


def scenario(section: Section, runs: dict[str, Runs]) -> str:
    lines = []
    for row in section.rows:
        found = runs[row.test]
        variant = f"[{row.variant}]({RUNS.name}/{row.test}.json)" if found else row.variant
        figures = [figure(column, found) for column in section.columns]
        lines.append((variant, *figures, result(row, found)))
    return table(("Variant", *(column.label for column in section.columns), "Result"), lines)


def figure(column: Column, runs: Runs) -> str:
    """Returns a dash if the run failed before it measured the figure."""
    value = column.value(runs)
    return "–" if math.isnan(value) else column.template.format(value)


def result(row: Row, runs: Runs) -> str:
    if not runs:
        return "**Not run**"
    missed = [f"**Missed**: {reason(run)}" for run in runs.runs if not run["passed"]]
    return "; ".join(missed) or ("Passed" if row.has_target else "No target")


if __name__ == "__main__":
    PAGE.write_text(page(RUNS))
