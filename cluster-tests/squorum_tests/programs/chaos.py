"""Runs `squorum chaos`, and compares every result with that of the Python checker."""

import contextlib
import json
import os
import subprocess
from collections.abc import Callable
from pathlib import Path
from typing import Any, Self

from squorum_tests.nodes.node import binary
from squorum_tests.waiting import wait_for
from squorum_tests.workloads.chaos_history import check_file

EXIT_CODES = {"passed": 0, "violated": 1, "inconclusive": 3}
# The Python checker has no counterpart for these rules.
RUN_RULES = {"progress", "stall", "crash", "application"}
SECONDS_MAX = 280


class Chaos:
    """One run, which keeps all of its files in `directory`. `options` are passed to `Popen`."""

    def __init__(
        self,
        directory: Path,
        *arguments: object,
        environment: dict[str, str] | None = None,
        as_json: bool = True,
        **options: Any,
    ) -> None:
        self.directory = directory
        self._log = directory / "stderr"
        variables = {
            "PATH": os.environ["PATH"],
            "HOME": str(directory),
            "TMPDIR": str(directory),
            "AWS_ACCESS_KEY_ID": "test",
            "AWS_SECRET_ACCESS_KEY": "test",
            "AWS_EC2_METADATA_DISABLED": "true",
            **(environment or {}),
        }
        if as_json:
            arguments = ("--json", *arguments)
        with self._log.open("w") as log:
            self.process = subprocess.Popen(
                [binary("squorum", "SQUORUM_BINARY"), "chaos", *map(str, arguments)],
                cwd=directory,
                env=variables,
                stdout=subprocess.PIPE,
                stderr=log,
                start_new_session=True,
                **options,
            )

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_failure: object) -> None:
        self.process.kill()
        self.process.wait()

    @property
    def log(self) -> str:
        return self._log.read_text()

    def wait_until(self, condition: Callable[[], object], seconds: float = 120) -> None:
        try:
            wait_for(condition, seconds=seconds, interval=0.05)
        except AssertionError as error:
            error.add_note(self.log)
            raise

    def processes(self) -> dict[int, str]:
        """Returns the command line of every live process that has inherited this run's environment."""
        found = {}
        for entry in Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                if f"TMPDIR={self.directory}\0".encode() in (entry / "environ").read_bytes():
                    found[int(entry.name)] = (entry / "cmdline").read_text().replace("\0", " ")
        return found

    def result(self, verdict: str | None = None) -> dict[str, Any]:
        """Waits for the JSON result, and adds the names of the violated rules to it as `rules`."""
        with self:
            output, _ = self.process.communicate(timeout=SECONDS_MAX)
        assert output, self.log
        result = json.loads(output)
        assert verdict in (None, result["verdict"]), f"{self.log}\n{result}"
        assert self.process.returncode == EXIT_CODES[result["verdict"]]
        result["rules"] = {violation["rule"] for violation in result["violations"]}
        verdicts = check_file(self.directory / result["history"])
        assert (
            result["rules"] - RUN_RULES == verdicts["standard"].rules() | verdicts["fifo"].rules()
        )
        for name, second in verdicts.items():
            counts = [
                result["queues"][name][key] for key in ("attempted", "acknowledged", "received")
            ]
            assert counts == [second.attempted, second.acked, second.received]
        return result


def write_plan(directory: Path, *faults: dict[str, object]) -> Path:
    """Writes a plan whose commands do nothing unless `faults` gives them."""
    lines = []
    for fault in faults:
        keys = {"inject": "true", "heal": "true", **fault}
        lines += ["[[fault]]", *(f"{key} = {json.dumps(value)}" for key, value in keys.items())]
    path = directory / "plan.toml"
    path.write_text("\n".join(lines))
    return path
