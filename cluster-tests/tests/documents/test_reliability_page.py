"""docs/evidence/reliability.md matches the recorded runs and reports every missed target."""

import json
import os
import subprocess
import sys
from pathlib import Path

from squorum_tests.reports.figures import file_name, keep
from squorum_tests.reports.reliability import PAGE, RUNS, page
from squorum_tests.reports.rows import SECTIONS
from squorum_tests.reports.runs import TOO_BUSY

ROW = "cluster-kill-each-node-in-turn"
MACHINE = {"cores": 2, "processor": "P", "memory_gib": 4, "kernel": "6.1", "load_before": 0.1}


def run(**more) -> dict:
    figures = {"kills": 9, "seconds": 60.2, "gap_seconds": 1.5, "exceptions": 0}
    run = {"date": "2026-01-02T03:04:05+00:00", "machine": MACHINE, "binary": "abc", "size": "full"}
    return {**run, "figures": figures, "passed": True, "failures": [], **more}


def line_of(directory, *runs) -> str:
    """Records the runs and returns the table row that reports them."""
    for found in runs:
        (directory / f"{ROW}.json").write_text(json.dumps(found))
    section = page(directory).split("## Crash of one node\n")[1].split("\n## ")[0]
    (line,) = [line for line in section.splitlines() if "`SIGKILL`" in line]
    return line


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


def test_only_full_size_runs_are_reported_and_failures_are_marked(tmp_path):
    assert line_of(tmp_path).endswith("| **Not run** |")
    assert line_of(tmp_path, run(size="short")).endswith("| **Not run** |")
    assert line_of(tmp_path, run()).endswith("| 9 | – | 1.50 s | 0 | – | – | Passed |")
    failed = run(passed=False, failures=["gap: 2.50 s\nmore"])
    assert line_of(tmp_path, failed).endswith(
        "| 9 | – | 1.50 s | 0 | – | – | **Missed**: gap: 2.50 s |"
    )


def test_the_last_run_is_kept_unless_the_machine_was_too_busy(tmp_path):
    path = tmp_path / "kept.json"
    failures = [f"AssertionError: {TOO_BUSY}\nassert []"]
    busy = run(passed=False, failures=failures)
    # An error in a node's log is a failure even on a busy machine.
    worse = run(passed=False, failures=[*failures, "unexpected error lines"])
    for found, kept in [(busy, busy), (run(), run()), (busy, run()), (worse, worse)]:
        keep(found, path)
        assert json.loads(path.read_text()) == kept
