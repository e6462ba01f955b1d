"""Checks that a test suite catches each of its planted bugs, and passes without them."""

import argparse
import json
import os
import subprocess
import sys
from pathlib import Path

from planting import copy_workspace, read_bugs
from suites import SUITES


def main() -> int:
    parser = argparse.ArgumentParser(prog="python3 scripts/planted_bugs", description=__doc__)
    parser.add_argument("suite", choices=SUITES)
    parser.add_argument("--only", default="", help="run the bugs whose names contain this text")
    arguments = parser.parse_args()
    suite = SUITES[arguments.suite]
    bugs = read_bugs(suite.bugs)
    selected = [bug for bug in bugs if arguments.only in bug.name]
    if not selected:
        parser.error(f"no bug has {arguments.only!r} in its name")

    executable = build(copy_workspace(bugs), suite.build)
    if failure := suite.check_clean(executable):
        sys.exit(f"the suite fails with every bug disabled: {failure}")
    print("| planted bug | caught by |\n|---|---|")
    caught = 0
    for bug in selected:
        detection = suite.detect(executable, bug)
        print(f"| {bug.name} | {detection or 'NOT CAUGHT'} |", flush=True)
        caught += detection is not None
    print(f"Caught {caught} of {len(selected)} planted bugs.")
    return 0 if caught == len(selected) else 1


def build(workspace: Path, arguments: list[str]) -> Path:
    """Runs Cargo in `workspace`, and returns the executable that it built."""
    result = subprocess.run(
        ["cargo", *arguments, "--locked", "--message-format=json-render-diagnostics"],
        cwd=workspace,
        env=os.environ | {"CARGO_TARGET_DIR": str(workspace / "target")},
        capture_output=True,
        text=True,
        check=False,
    )
    if result.returncode != 0:
        sys.exit(result.stderr)
    messages = map(json.loads, result.stdout.splitlines())
    [executable] = [message["executable"] for message in messages if message.get("executable")]
    return Path(executable)


if __name__ == "__main__":
    sys.exit(main())
