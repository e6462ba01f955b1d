"""The summary at the end of a tier: the time of each step, and what was skipped or failed and why."""

from collections import Counter
from collections.abc import Iterator
from pathlib import Path
from xml.etree import ElementTree

from plans import Plan
from runner import Result

FAILURES_SHOWN = 20
ERROR_CHARACTERS_SHOWN = 400


def selected_tests(reports: Path) -> Iterator[ElementTree.Element]:
    """Yields every test in pytest's JUnit reports, including the skipped ones."""
    for report in reports.glob("*.xml"):
        try:
            yield from ElementTree.parse(report).iter("testcase")
        except ElementTree.ParseError:
            # pytest was killed while it wrote the report, so its step has failed.
            continue


def selection_was_empty(reports: Path) -> bool:
    """Whether pytest ran, but its options matched no test in any step."""
    return any(reports.glob("*.xml")) and next(selected_tests(reports), None) is None


def skipped_tests(reports: Path) -> Counter[tuple[str, str]]:
    """Counts the skipped tests by reason and module."""
    counts: Counter[tuple[str, str]] = Counter()
    for case in selected_tests(reports):
        if (skipped := case.find("skipped")) is not None:
            module = case.get("classname", "").removeprefix("tests.")
            counts[skipped.get("message", "no reason given"), module] += 1
    return counts


def failure_lines(reports: Path) -> list[str]:
    """Lists the failed cluster tests, each with the beginning of its error."""
    failures = [
        f"{case.get('classname', '').removeprefix('tests.')}::{case.get('name')}: "
        + " ".join(problem.get("message", "").split())[:ERROR_CHARACTERS_SHOWN]
        for case in selected_tests(reports)
        for problem in (*case.findall("failure"), *case.findall("error"))
    ]
    if len(failures) > FAILURES_SHOWN:
        failures[FAILURES_SHOWN:] = [f"and {len(failures) - FAILURES_SHOWN} more"]
    return failures


def step_lines(plan: Plan, results: list[Result], seconds: float) -> list[str]:
    lines = [f"{'minutes':>9}  {'result':<10} step"]
    by_step = {result.step.name: result for result in results}
    for stage in plan.stages:
        for step in stage.steps + stage.background:
            name = step.name + (" (in the background)" if step in stage.background else "")
            if result := by_step.get(step.name):
                outcome = "passed" if result.passed else "FAILED"
                lines.append(f"{result.seconds / 60:9.1f}  {outcome:<10} {name}")
            else:
                lines.append(f"{'':9}  {'unfinished':<10} {name}")
    return [*lines, f"{seconds / 60:9.1f}  {'':<10} total", "", plan.remainder]


def outcome_lines(reports: Path, passed: bool) -> list[str]:
    """These come last, because a terminal or a CI service may keep only the end of the output."""
    total = sum(1 for _ in selected_tests(reports))
    skipped = skipped_tests(reports).total()
    result = f"{'PASSED' if passed else 'FAILED'}: {total - skipped} cluster tests ran"
    failures = [f"Failed: {failure}" for failure in failure_lines(reports)]
    return ["", *failures, f"{result}, {skipped} skipped."]


def skip_lines(reports: Path) -> list[str]:
    skipped = skipped_tests(reports)
    lines = []
    for reason in sorted({reason for reason, _ in skipped}):
        modules = {module: n for (why, module), n in sorted(skipped.items()) if why == reason}
        count = sum(modules.values())
        tests = "1 test" if count == 1 else f"{count} tests"
        lines.append(f"Skipped {tests} in {', '.join(modules)}: {reason}")
    return lines
