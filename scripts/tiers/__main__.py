"""Runs one tier of tests. The Makefile calls this and sets the environment.

python3 scripts/tiers core | system | long [AREA...]
"""

import argparse
import os
import shlex
import signal
import sys
import tempfile
import time
from pathlib import Path

import plans
import runner
import summary
from areas import AREAS


def main() -> int:
    parser = argparse.ArgumentParser(
        prog="make",
        usage='make test | test-system | test-long [AREA="AREA..."] [PYTEST_ARGS="OPTION..."]',
    )
    parser.add_argument("tier", choices=["core", "system", "long"])
    parser.add_argument("areas", nargs="*", metavar="AREA", help="areas of the long tier")
    arguments = parser.parse_args()
    if arguments.areas and arguments.tier != "long":
        parser.error("only `make test-long` runs by area")
    if unknown := [name for name in arguments.areas if name not in AREAS]:
        known = "".join(f"\n  {name:<15}{area.description}" for name, area in AREAS.items())
        parser.error(f"unknown area {unknown[0]!r}. The areas are:{known}")

    if "SQUORUM_VENV" not in os.environ:
        parser.error("run this through `make test`, `make test-system` or `make test-long`")
    try:
        pytest_arguments = shlex.split(os.environ.get("PYTEST_ARGS", ""))
    except ValueError as error:
        parser.error(f"cannot parse PYTEST_ARGS: {error}")

    os.chdir(Path(__file__).parents[2])
    # The tier decides the size, and some tests treat even an empty value as set.
    os.environ.pop("SQUORUM_LONG", None)
    if arguments.tier == "long":
        os.environ["SQUORUM_LONG"] = "1"
    for number in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.default_int_handler)

    started = time.monotonic()
    with tempfile.TemporaryDirectory(prefix="squorum-tests-") as reports:
        pytest = plans.Pytest(Path(reports), pytest_arguments)
        match arguments.tier:
            case "core":
                plan = plans.core(pytest)
            case "system":
                plan = plans.system(pytest)
            case _:
                plan = plans.long(pytest, list(dict.fromkeys(arguments.areas or AREAS)))
        results = runner.run(plan.stages)
        seconds = time.monotonic() - started
        passed = runner.all_passed(plan.stages, results)
        if passed and summary.selection_was_empty(Path(reports)):
            print("error: no test matches PYTEST_ARGS", file=sys.stderr)
            return 1
        file = Path(os.environ["CARGO_TARGET_DIR"], f"test-{arguments.tier}-summary.txt")
        table = summary.step_lines(plan, results, seconds)
        skipped = summary.skip_lines(Path(reports))
        outcome = summary.outcome_lines(Path(reports), passed)
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text("\n".join([*table, *skipped, *outcome, ""]))
    note = [f"The reasons for skipped tests are in {file}."] if skipped else []
    print("", "==> Summary", *table, *note, *outcome, sep="\n", flush=True)
    return 0 if passed else 1


if __name__ == "__main__":
    sys.exit(main())
