"""Runs one tier of tests. The Makefile calls this and sets the environment.

python3 scripts/tiers quick | standard | long [AREA...]
"""

import argparse
import contextlib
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
        usage='make test-quick | test | test-long [AREA="AREA..."] [PYTEST_ARGS="OPTION..."]',
    )
    parser.add_argument("tier", choices=["quick", "standard", "long"])
    parser.add_argument("areas", nargs="*", metavar="AREA", help="areas of the long tier")
    arguments = parser.parse_args()
    if arguments.areas and arguments.tier != "long":
        parser.error("only `make test-long` runs by area")
    if unknown := [name for name in arguments.areas if name not in AREAS]:
        known = "".join(f"\n  {name:<15}{area.description}" for name, area in AREAS.items())
        parser.error(f"unknown area {unknown[0]!r}. The areas are:{known}")

    if "SQUORUM_VENV" not in os.environ:
        parser.error("run this through `make test-quick`, `make test` or `make test-long`")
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
            case "quick":
                plan = plans.quick(pytest)
            case "standard":
                plan = plans.standard(pytest)
            case _:
                plan = plans.long(pytest, list(dict.fromkeys(arguments.areas or AREAS)))
        results = runner.run(plan.stages)
        text = summary.render(plan, results, Path(reports), time.monotonic() - started)
        selection_was_empty = summary.selection_was_empty(Path(reports))
    print(text, flush=True)
    # The directory is missing if the run ended before anything was compiled.
    with contextlib.suppress(FileNotFoundError):
        Path(os.environ["CARGO_TARGET_DIR"], "test-summary.txt").write_text(f"{text}\n")
    if not runner.all_passed(plan.stages, results):
        return 1
    if selection_was_empty:
        print("error: no test matches PYTEST_ARGS", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
