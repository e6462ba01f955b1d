"""Fills the tables of docs/evidence/reliability.md from the runs in docs/evidence/reliability.

Run it with `make reliability-page`.
"""

from pathlib import Path

from squorum_tests.reports.runs import Runs, is_inconclusive, read
from squorum_tests.reports.scenarios import SCENARIOS, Scenario
from squorum_tests.reports.tables import fill, table
from squorum_tests.repository import ROOT

DOCS = ROOT / "docs" / "evidence"
RUNS = DOCS / "reliability"
PAGE = DOCS / "reliability.md"


def page(directory: Path) -> str:
    rows = [row(scenario, read(directory, scenario.tests)) for scenario in SCENARIOS]
    tables = {
        "Results": [table(("Scenario", "Runs", "Result", "Measured"), rows)],
        "Method": [machines(read(directory, ""))],
    }
    return fill(PAGE.read_text(), tables)


def row(scenario: Scenario, runs: Runs) -> tuple[str, int, str, str]:
    figures = ", ".join(filter(None, (figure.describe(runs) for figure in scenario.figures)))
    return scenario.title, len(runs.by_test), result(runs), figures


def result(runs: Runs) -> str:
    """Links to the record of each run that failed, which contains the reason."""
    if not runs.by_test:
        return "**Not run**"
    links = [
        f"[**{'Inconclusive' if is_inconclusive(run) else 'Missed'}**]({RUNS.name}/{test}.json)"
        for test, run in runs.by_test.items()
        if not run["passed"]
    ]
    return ", ".join(links) or "Passed"


def machines(runs: Runs) -> str:
    rows = {
        (
            it["processor"],
            it["cores"],
            f"{it['memory_gib']} GiB",
            it["kernel"],
            f"`{run['binary']}`",
        )
        for run in runs.by_test.values()
        for it in [run["machine"]]
    }
    return table(("Processor", "Cores", "Memory", "Linux", "SHA-256 of the binary"), sorted(rows))


if __name__ == "__main__":
    PAGE.write_text(page(RUNS))
