"""docs/evidence/reliability.md matches the recorded runs."""

import os
import subprocess
import sys
from pathlib import Path

from squorum_tests.reports.figures import file_name
from squorum_tests.reports.reliability import PAGE, RUNS, page
from squorum_tests.reports.rows import SECTIONS


def test_page_matches_the_recorded_runs():
    assert PAGE.read_text() == page(RUNS), "run `make reliability-page`"


def test_every_recorded_run_has_a_row():
    rows = {row.test for section in SECTIONS for row in section.rows}
    assert {path.stem for path in RUNS.glob("*.json")} <= rows


def test_every_row_has_a_test():
    """Rows are named after tests; a renamed test would leave its row empty."""
    listing = subprocess.run(
        [sys.executable, "-m", "pytest", "--collect-only", "-q", "--squorum-measured"],
        cwd=Path(__file__).parents[2],
        env={**os.environ, "SQUORUM_LONG": "1"},
        capture_output=True,
        text=True,
    )
    assert listing.returncode == 0, listing.stdout
    found = {file_name(line) for line in listing.stdout.splitlines() if "::" in line}
    assert found == {row.test for section in SECTIONS for row in section.rows}
