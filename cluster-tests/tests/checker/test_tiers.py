"""The test tiers omit no test and hide no failure."""

import re
import subprocess
import sys

import pytest

from squorum_tests.repository import ROOT

sys.path.insert(0, str(ROOT / "scripts/tiers"))

import plans
from areas import AREAS, LOG_MUTANTS, SIMULATION, TESTS, selection
from runner import Stage, Step, all_passed, run
from summary import failure_lines

pytestmark = pytest.mark.core

PASS, FAIL = Step("pass", ["true"]), Step("fail", ["false"])
LATER = Step("later", ["true"])


def outcomes(stages):
    results = run(stages)
    return all_passed(stages, results), {result.step.name: result.passed for result in results}


def test_every_crate_belongs_to_one_area():
    assigned = [crate for area in AREAS.values() for crate in area.crates]
    assert sorted(assigned) == sorted(
        manifest.parent.name
        for manifest in (ROOT / "crates").rglob("Cargo.toml")
        if manifest.parent.name != "fuzz"
    )


def test_every_test_file_belongs_to_one_area():
    def files(argument):
        path = ROOT / argument
        assert path.exists()
        return {path} if path.is_file() else set(path.rglob("test_*.py"))

    assigned = []
    for area in AREAS.values():
        selected = set()
        for argument in selection(area):
            if argument.startswith("--ignore="):
                selected -= files(argument.removeprefix("--ignore="))
            else:
                selected |= files(argument)
        assigned += selected
    assert sorted(assigned) == sorted(files(TESTS))


def test_the_short_tiers_run_each_kind_of_test_once(tmp_path, monkeypatch):
    monkeypatch.setenv("SQUORUM_VENV", "venv")
    steps = [
        step
        for plan in (plans.core, plans.system)
        for stage in plan(plans.Pytest(tmp_path, [])).stages
        for step in stage.steps + stage.background
    ]
    assert (steps.count(SIMULATION), steps.count(LOG_MUTANTS)) == (1, 1)
    assert [step.command[len(plans.NEXTEST) :] for step in steps if "nextest" in step.command] == [
        ["--tests", plans.RUST_IN_PARALLEL]
    ]
    assert [step.command[4:] for step in steps if "pytest" in step.command] == [
        [TESTS, f"--squorum-tier={tier}", *plans.IN_PARALLEL] for tier in ("core", "system")
    ]


def test_every_test_runs_in_one_tier_and_a_core_test_cannot_skip(tmp_path):
    (tmp_path / "test_a.py").write_text(
        "from pytest import mark, skip\n"
        "CORE = mark.core\n"
        "@CORE\ndef test_core(): pass\n"
        "@CORE\ndef test_skips(): skip('no root')\n"
        "@CORE\n@mark.long('slow')\ndef test_long(): pass\n"
        "def test_system(): pass\n"
    )
    # The core tier never imports this file, so the system tier must run its test.
    (tmp_path / "test_b.py").write_text("from test_a import CORE\n@CORE\ndef test_hidden(): pass")

    def results(*options, long=""):
        command = [sys.executable, "-m", "pytest", "-v", "-p", "squorum_tests.tiers", *options]
        environment = {"PYTHONPATH": str(ROOT / "cluster-tests"), "SQUORUM_LONG": long}
        done = subprocess.run(
            command, cwd=tmp_path, env=environment, capture_output=True, text=True
        )
        return dict(re.findall(r"^\S+::test_(\w+) ([A-Z]+)", done.stdout, re.MULTILINE))

    assert results("--squorum-tier=core") == {"core": "PASSED", "skips": "FAILED"}
    assert results("--squorum-tier=system") == {"system": "PASSED", "hidden": "PASSED"}
    assert results(long="1")["long"] == "PASSED"


def test_a_failure_ends_the_run():
    assert outcomes([Stage([FAIL, PASS]), Stage([LATER])]) == (False, {"fail": False})


def test_a_failure_in_the_background_fails_the_run():
    stages = [Stage([PASS], background=[FAIL]), Stage([LATER])]
    assert outcomes(stages) == (False, {"pass": True, "fail": False})


def test_the_summary_names_each_failed_test_and_its_error(tmp_path):
    (tmp_path / "test_a.py").write_text(
        "def test_passes(): pass\n"
        "def test_fails(): raise ValueError('first\\nsecond')\n"
        "def test_cannot_start(missing_fixture): pass\n"
    )
    command = [sys.executable, "-m", "pytest", "--junitxml=report.xml"]
    subprocess.run(command, cwd=tmp_path, capture_output=True, check=False)
    failure, error = failure_lines(tmp_path)
    assert failure == "test_a::test_fails: ValueError: first second"
    assert error.startswith("test_a::test_cannot_start: failed on setup")
