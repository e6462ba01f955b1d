"""The test tiers omit no test and hide no failure."""

import subprocess
import sys

from squorum_tests.repository import ROOT

sys.path.insert(0, str(ROOT / "scripts/tiers"))

from areas import AREAS, TESTS, selection
from runner import Stage, Step, all_passed, run
from summary import failure_lines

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
