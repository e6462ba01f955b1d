"""docs/evidence/reliability.md matches the recorded runs and reports every missed target."""

import json
import os
import re
import subprocess
import sys
from pathlib import Path

from squorum_tests.reports.figures import file_name, keep
from squorum_tests.reports.reliability import PAGE, RUNS, page
from squorum_tests.reports.runs import TOO_BUSY
from squorum_tests.reports.scenarios import SCENARIOS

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
    return next(it for it in page(directory).splitlines() if it.startswith("| Crash of one node |"))


def scenarios_of(test: str) -> list[str]:
    return [scenario.title for scenario in SCENARIOS if re.match(scenario.tests, test)]


def test_page_matches_the_recorded_runs():
    assert PAGE.read_text() == page(RUNS), "run `make reliability-page`"


def test_the_page_describes_every_scenario():
    descriptions = PAGE.read_text().split("\n## Scenarios\n")[1]
    assert [it.title for it in SCENARIOS if f"**{it.title}.**" not in descriptions] == []


def test_every_measured_test_belongs_to_one_scenario():
    """Records are named after tests, so a renamed test would leave a stale record behind."""
    listing = subprocess.run(
        [sys.executable, "-m", "pytest", "--collect-only", "-q", "--squorum-measured"],
        cwd=Path(__file__).parents[2],
        env={**os.environ, "SQUORUM_LONG": "1"},
        capture_output=True,
        text=True,
    )
    assert listing.returncode == 0, listing.stdout
    found = {file_name(line) for line in listing.stdout.splitlines() if "::" in line}
    assert [test for test in found if len(scenarios_of(test)) != 1] == []
    assert {scenarios_of(test)[0] for test in found} == {it.title for it in SCENARIOS}
    assert {path.stem for path in RUNS.glob("*.json")} <= found


def test_only_full_size_runs_are_reported_and_failures_are_marked(tmp_path):
    assert "| 0 | **Not run** |" in line_of(tmp_path)
    assert "| 0 | **Not run** |" in line_of(tmp_path, run(size="short"))
    assert line_of(tmp_path, run()).endswith("| 1 | Passed | 9 kills, longest pause 1.50 s |")
    failed = line_of(tmp_path, run(passed=False, failures=["assert 2.5 <= 2"]))
    assert f"| 1 | [**Missed**](reliability/{ROW}.json) | 9 kills" in failed
    busy = line_of(tmp_path, run(passed=False, failures=[f"AssertionError: {TOO_BUSY}"]))
    assert f"| 1 | [**Inconclusive**](reliability/{ROW}.json) | 9 kills" in busy


def test_the_last_run_is_kept_unless_the_machine_was_too_busy(tmp_path):
    path = tmp_path / "kept.json"
    failures = [f"AssertionError: {TOO_BUSY}\nassert []"]
    busy = run(passed=False, failures=failures)
    # An error in a node's log is a failure even on a busy machine.
    worse = run(passed=False, failures=[*failures, "unexpected error lines"])
    for found, kept in [(busy, busy), (run(), run()), (busy, run()), (worse, worse)]:
        keep(found, path)
        assert json.loads(path.read_text()) == kept
