"""Writes docs/evidence/reliability.md from the runs kept in docs/evidence/reliability: `python -m
squorum_tests.reports.reliability`."""

import textwrap
from collections.abc import Iterator
from pathlib import Path

from squorum_tests.reports.rows import SECTIONS, Row, Section
from squorum_tests.reports.runs import Runs, read, reason
from squorum_tests.repository import ROOT

DOCS = ROOT / "docs" / "evidence"
RUNS = DOCS / "reliability"
PAGE = DOCS / "reliability.md"
LINE_CHARACTERS_MAX = 100

HEAD = """# Reliability

What the cluster is put through, and what clients notice. `make reliability` runs every row at full
size, keeps its figures in [reliability](reliability), and writes this page: change neither by hand.
`make test` runs a short form of each row.
"""


def page(directory: Path) -> str:
    """The whole text."""
    runs = {row.test: read(directory, row.test) for section in SECTIONS for row in section.rows}
    parts = [HEAD, *machines(list(runs.values()))]
    for section in SECTIONS:
        parts += table(section, runs)
    return "\n".join(parts)


def machines(runs: list[Runs]) -> Iterator[str]:
    found = {
        f"{m['cores']} cores of {m['processor']}, {m['memory_gib']} GiB, Linux {m['kernel']}"
        for m in (run["machine"] for test in runs for run in test.runs)
    }
    if found:
        yield f"Measured on {'; '.join(sorted(found))}, shared by the nodes and their clients.\n"


def table(section: Section, runs: dict[str, Runs]) -> Iterator[str]:
    yield f"## {section.title}\n"
    yield textwrap.fill(section.text, LINE_CHARACTERS_MAX) + "\n"
    yield "| check | bar | measured |"
    yield "|---|---|---|"
    for row in section.rows:
        yield f"| {row.check} | {row.bar or 'reported'} | {measured(row, runs[row.test])} |"
    yield ""


def measured(row: Row, runs: Runs) -> str:
    if not runs:
        return "**not run**"
    told = row.tell(runs) if runs.measured else ""
    missed = [f"**missed**: {reason(run)}" for run in runs.runs if not run["passed"]]
    return "; ".join(filter(None, [*missed, told]))


if __name__ == "__main__":
    PAGE.write_text(page(RUNS))
