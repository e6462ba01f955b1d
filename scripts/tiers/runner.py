"""Runs the steps of a plan and records how long each one takes."""

import contextlib
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
from dataclasses import dataclass, field
from typing import IO

STOP_DEADLINE_SECONDS = 20
# The idle policy yields the CPU. `nice` makes the kernel account for the time separately, so that
# squorum_tests/admission.py can count it as available.
LOWEST_PRIORITY = ["nice", "-n", "19", "chrt", "--idle", "0"]


@dataclass(frozen=True)
class Step:
    name: str
    command: list[str]


@dataclass(frozen=True)
class Stage:
    """Two sequences of steps that run side by side. The stage ends when both have ended."""

    steps: list[Step]
    # These must not depend on timing. Their output is printed when each one ends.
    background: list[Step] = field(default_factory=list)
    # Whether the background steps get only the CPU time that the other steps leave unused.
    yields_cpu: bool = True
    # Whether a failure ends the whole run.
    stops_on_failure: bool = True


@dataclass(frozen=True)
class Result:
    step: Step
    passed: bool
    seconds: float


def run(stages: list[Stage]) -> list[Result]:
    """Returns the results of the steps that ended, also after an interrupt."""
    results: list[Result] = []
    with contextlib.suppress(KeyboardInterrupt):
        for stage in stages:
            run_stage(stage, results)
            if stage.stops_on_failure and not all(result.passed for result in results):
                break
    return results


def all_passed(stages: list[Stage], results: list[Result]) -> bool:
    planned = sum(len(stage.steps) + len(stage.background) for stage in stages)
    return sum(result.passed for result in results) == planned


def run_stage(stage: Stage, results: list[Result]) -> None:
    with Background(stage, results) as background:
        for step in stage.steps:
            results.append(run_in_foreground(step))
            if stage.stops_on_failure and not all(result.passed for result in results):
                return
        background.wait()


def run_in_foreground(step: Step) -> Result:
    print(f"\n==> {step.name}", flush=True)
    started = time.monotonic()
    try:
        process = subprocess.Popen(step.command)
    except OSError as error:
        print(f"cannot run {step.command[0]}: {error.strerror}", flush=True)
        return Result(step, False, 0.0)
    try:
        passed = process.wait() == 0
    except KeyboardInterrupt:
        # Ctrl-C has reached the step too, but a signal sent to this process alone has not.
        with contextlib.suppress(subprocess.TimeoutExpired):
            process.wait(2)
        process.send_signal(signal.SIGINT)
        with contextlib.suppress(subprocess.TimeoutExpired):
            process.wait(STOP_DEADLINE_SECONDS)
        process.kill()
        raise
    return Result(step, passed, time.monotonic() - started)


class Background:
    """Runs the background steps of a stage until they end, one fails, or the block is left."""

    def __init__(self, stage: Stage, results: list[Result]) -> None:
        self._results = results
        self._steps = stage.background
        self._prefix = LOWEST_PRIORITY if stage.yields_cpu else []
        self._lock = threading.Lock()
        self._process: subprocess.Popen[bytes] | None = None
        self._cancelled = False
        self._thread = threading.Thread(target=self._run)

    def __enter__(self) -> "Background":
        self._thread.start()
        return self

    def __exit__(self, *_exception: object) -> None:
        with self._lock:
            self._cancelled = True
            if self._process is not None and self._process.poll() is None:
                os.killpg(self._process.pid, signal.SIGTERM)
        self._thread.join(STOP_DEADLINE_SECONDS)

    def wait(self) -> None:
        self._thread.join()

    def _run(self) -> None:
        for step in self._steps:
            started = time.monotonic()
            with tempfile.TemporaryFile() as output:
                process = self._start(step, output)
                passed = process is not None and process.wait() == 0
                if self._cancelled:
                    return
                print(f"\n==> {step.name} (ran in the background)", flush=True)
                output.seek(0)
                shutil.copyfileobj(output, sys.stdout.buffer)
                sys.stdout.flush()
            self._results.append(Result(step, passed, time.monotonic() - started))
            if not passed:
                return

    def _start(self, step: Step, output: IO[bytes]) -> subprocess.Popen[bytes] | None:
        with self._lock:
            if self._cancelled:
                return None
            self._process = subprocess.Popen(
                [*self._prefix, *step.command],
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=subprocess.STDOUT,
                process_group=0,
            )
            return self._process
