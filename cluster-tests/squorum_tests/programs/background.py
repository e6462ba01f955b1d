"""Workers: programs that run until a signal tells them to end, and never end before."""

import contextlib
import signal
import subprocess
from collections.abc import Iterator
from pathlib import Path

from squorum_tests.waiting import wait_for

END_SECONDS_MAX = 60.0
LOG_CHARACTERS_SHOWN = 3000


@contextlib.contextmanager
def ended_by_a_signal(
    command: list[str], directory: Path, environment: dict[str, str], log_path: Path, ready: str
) -> Iterator[None]:
    """From when the program has said `ready` on. SIGTERM ends it, by which it must exit with 0."""
    with log_path.open("wb") as log:
        process = subprocess.Popen(
            command,
            cwd=directory,
            env=environment,
            stdin=subprocess.DEVNULL,
            stdout=log,
            stderr=subprocess.STDOUT,
        )

    def shown() -> str:
        return log_path.read_text(errors="replace")[-LOG_CHARACTERS_SHOWN:]

    def output() -> str:
        assert process.poll() is None, f"ended with {process.returncode}: {shown()}"
        return log_path.read_text(errors="replace")

    try:
        wait_for(lambda: ready in output())
        yield
        assert process.poll() is None, f"ended by itself: {shown()}"
        process.send_signal(signal.SIGTERM)
        assert process.wait(END_SECONDS_MAX) == 0, shown()
    finally:
        process.kill()
        process.wait()
