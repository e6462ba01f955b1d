"""The runner behind `make test-quick`, `make test` and `make test-long`."""

import subprocess
import sys
from collections import Counter

import pytest

from squorum_tests.repository import ROOT

sys.path.insert(0, str(ROOT / "scripts/tiers"))

import summary
from areas import AREAS, TESTS, selection
from plans import Plan
from runner import Stage, Step, all_passed, run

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


def test_a_failure_cancels_the_background():
    stages = [Stage([FAIL], background=[Step("sleep", ["sleep", "1000"])])]
    assert outcomes(stages) == (False, {"fail": False})


def test_a_missing_program_fails_its_step():
    assert outcomes([Stage([Step("missing", ["/nonexistent"])])]) == (False, {"missing": False})


def test_the_long_tier_continues_after_a_failure():
    stages = [Stage([FAIL, PASS], stops_on_failure=False)]
    assert outcomes(stages) == (False, {"fail": False, "pass": True})


def test_a_stage_waits_for_its_background(tmp_path):
    write = Step("write", ["sh", "-c", 'sleep 0.2; touch "$0"', str(tmp_path / "done")])
    read = Step("read", ["test", "-e", str(tmp_path / "done")])
    assert outcomes([Stage([PASS], background=[write], yields_cpu=False), Stage([read])])[0]


def test_the_summary_names_skipped_tests_and_steps(tmp_path):
    (tmp_path / "test_sample.py").write_text(
        "import pytest\n"
        "def test_runs(): pass\n"
        "@pytest.mark.parametrize('n', [1, 2])\n"
        "def test_skips(n): pytest.skip('needs root')\n"
    )
    command = [sys.executable, "-m", "pytest", "--junitxml=report.xml"]
    subprocess.run(command, cwd=tmp_path, check=True, capture_output=True)
    skipped = summary.skipped_tests(tmp_path)
    assert skipped == Counter({("needs root", "test_sample"): 2})

    plan = Plan([Stage([FAIL, LATER])], ["fuzzing, which takes hours"])
    lines = [
        line.strip() for line in summary.render(plan, run(plan.stages), skipped, 0).split("\n")
    ]
    assert "unfinished later" in lines
    assert lines[-2:] == ["- fuzzing, which takes hours", "- 2 tests in test_sample: needs root"]


def test_a_selection_is_empty_only_if_no_step_matched_a_test(tmp_path):
    (tmp_path / "test_sample.py").write_text("def test_runs(): pass\n")
    assert not summary.selection_was_empty(tmp_path)
    for keyword, empty in [("typo", True), ("runs", False)]:
        command = [sys.executable, "-m", "pytest", f"--junitxml={keyword}.xml", "-k", keyword]
        subprocess.run(command, cwd=tmp_path, capture_output=True)
        assert summary.selection_was_empty(tmp_path) == empty


@pytest.mark.parametrize(
    ("arguments", "error"),
    [(["long", "disk"], "unknown area 'disk'"), (["quick", "disks"], "only `make test-long`")],
)
def test_a_wrong_area_is_rejected(arguments, error):
    command = [sys.executable, ROOT / "scripts/tiers", *arguments]
    done = subprocess.run(command, capture_output=True, text=True)
    assert done.returncode == 2
    assert error in done.stderr
