"""Workers: programs that run until a signal tells them to end, and never end before."""

import contextlib
import os
import signal
import subprocess
from collections.abc import Iterator
from pathlib import Path

from squorum_tests.waiting import wait_for

END_SECONDS_MAX = 60.0
LOG_CHARACTERS_SHOWN = 3000


@contextlib.contextmanager
def process_group(
    command: list[str], directory: Path, environment: dict[str, str], log_path: Path
) -> Iterator[subprocess.Popen]:
    """Runs a command with its output in a file. Afterwards, kills everything that it has started."""
    with log_path.open("wb") as log:
        process = subprocess.Popen(
            command,
            cwd=directory,
            env=environment,
            stdin=subprocess.DEVNULL,
            stdout=log,
            stderr=subprocess.STDOUT,
            start_new_session=True,
        )
    try:
        yield process
    finally:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
        process.wait()


def run_group(
    command: list[str], directory: Path, environment: dict[str, str], log_path: Path, seconds: float
) -> int:
    """Returns the exit code, which is that of SIGKILL if the command has not ended in time."""
    with (
        process_group(command, directory, environment, log_path) as process,
        contextlib.suppress(subprocess.TimeoutExpired),
    ):
        process.wait(seconds)
    return process.returncode


@contextlib.contextmanager
def ended_by_a_signal(
    command: list[str], directory: Path, environment: dict[str, str], log_path: Path, ready: str
) -> Iterator[None]:
    """From when the program has said `ready` on. SIGTERM ends it, by which it must exit with 0."""

    def shown() -> str:
        return log_path.read_text(errors="replace")[-LOG_CHARACTERS_SHOWN:]

    def output() -> str:
        assert process.poll() is None, f"ended with {process.returncode}: {shown()}"
        return log_path.read_text(errors="replace")

    with process_group(command, directory, environment, log_path) as process:
        wait_for(lambda: ready in output())
        yield
        assert process.poll() is None, f"ended by itself: {shown()}"
        process.send_signal(signal.SIGTERM)
        assert process.wait(END_SECONDS_MAX) == 0, shown()
