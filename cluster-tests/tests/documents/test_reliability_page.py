"""docs/evidence/reliability.md says what the runs say that are kept beside it, and tells failures as such."""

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
    for found in runs:
        (directory / f"{ROW}.json").write_text(json.dumps(found))
    (line,) = [line for line in page(directory).splitlines() if "each node in turn" in line]
    return line


def test_page_is_what_its_runs_make():
    assert PAGE.read_text() == page(RUNS), "run `make reliability-page`"


def test_every_kept_file_has_a_row():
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


def test_a_run_counts_when_full_and_a_failure_is_told(tmp_path):
    assert line_of(tmp_path).endswith("| **not run** |")
    assert line_of(tmp_path, run(size="short")).endswith("| **not run** |")
    assert "9 kills in 60 s, longest gap 1.50 s" in line_of(tmp_path, run())
    failed = run(passed=False, failures=["gap: 2.50 s\nmore"])
    assert "| **missed**: gap: 2.50 s; 9 kills" in line_of(tmp_path, failed)


def test_what_a_failed_run_did_not_measure_is_left_out(tmp_path):
    failed = run(passed=False, failures=["early"], figures={})
    for section in SECTIONS:
        for row in section.rows:
            (tmp_path / f"{row.test}.json").write_text(json.dumps(failed))
    assert "| **missed**: early |" in page(tmp_path)


def test_the_last_run_is_kept_unless_the_machine_was_too_busy(tmp_path):
    path = tmp_path / "kept.json"
    failures = [f"AssertionError: {TOO_BUSY}\nassert []"]
    busy = run(passed=False, failures=failures)
    # Busy or not, a node's error is one.
    worse = run(passed=False, failures=[*failures, "unexpected error lines"])
    for found, kept in [(busy, busy), (run(), run()), (busy, run()), (worse, worse)]:
        keep(found, path)
        assert json.loads(path.read_text()) == kept
