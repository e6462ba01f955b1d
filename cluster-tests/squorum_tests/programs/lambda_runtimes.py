"""Runs real Lambda runtimes with the handlers in clients/lambda.

Every handler appends its event and context to the file that `CALLS_FILE` names, and then acts on
the body of each message. The runtimes that only long tests need are installed on first use.
"""

import contextlib
import fcntl
import json
import os
import platform
import re
import shutil
import signal
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

from squorum_tests.nodes.node import binary
from squorum_tests.programs import clients
from squorum_tests.waiting import wait_for

HANDLERS = clients.PROGRAMS / "lambda"
SAM_CLI_VERSION = "1.170.0"
NODE_CLIENT_VERSION = "4.0.2"
WAIT_SECONDS_MAX = 90.0
INSTALL_SECONDS_MAX = 1500.0
INVOCATION = re.compile(
    r'^\S+Z +(?P<outcome>(?:INFO|WARN) invocation [a-z ]+) messages="(?P<messages>[^"]*)"'
    r" (?P<details>.*)\n",
    re.MULTILINE,
)


def python(handler: str = "handlers.by_body") -> list[str]:
    return [sys.executable, "-m", "awslambdaric", handler]


def scripted(*arguments: str) -> list[str]:
    return [sys.executable, str(HANDLERS / "scripted_runtime.py"), *arguments]


def shell() -> list[str]:
    return ["sh", str(HANDLERS / "shell_runtime.sh")]


def node_js() -> list[str]:
    """Installing the runtime interface client compiles libcurl, which needs CMake and autotools."""
    package = f"aws-lambda-ric@{NODE_CLIENT_VERSION}"
    directory = installed(package, ["npm", "install", "--prefix", ".", package])
    program = directory / "node_modules/aws-lambda-ric/index.mjs"
    return ["env", "_HANDLER=index.handler", "node", str(program)]


def rust() -> list[str]:
    """Builds the handler. Cargo does nothing if the previous build is still current."""
    target = clients.INSTALLED / "lambda" / "rust"
    command = ["cargo", "build", "--locked", "--quiet", "--target-dir", str(target)]
    subprocess.run(command, cwd=HANDLERS / "rust", check=True, timeout=INSTALL_SECONDS_MAX)
    return [str(target / "debug/squorum-rust-handler")]


def emulator() -> str:
    """Returns the path of the Runtime Interface Emulator, which is part of AWS's SAM CLI."""
    pip = [sys.executable, "-m", "pip", "install", "--no-deps", "--no-compile", "--target", "."]
    directory = installed(
        f"aws-sam-cli-{SAM_CLI_VERSION}", [*pip, f"aws-sam-cli=={SAM_CLI_VERSION}"]
    )
    machine = platform.machine().replace("aarch64", "arm64")
    return str(directory / f"samcli/local/rapid/aws-lambda-rie-{machine}")


def installed(name: str, command: list[str]) -> Path:
    """Runs the command in a new directory, unless it has succeeded there before."""
    directory = clients.INSTALLED / "lambda" / name
    directory.parent.mkdir(parents=True, exist_ok=True)
    with (directory.parent / f"{name}.lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (directory / "complete").exists():
            shutil.rmtree(directory, ignore_errors=True)
            directory.mkdir()
            subprocess.run(command, cwd=directory, check=True, timeout=INSTALL_SECONDS_MAX)
            (directory / "complete").touch()
    return directory


def function_run(name: str, command: list[str], *flags: str, source: str = "--queue") -> list[str]:
    program = str(binary("squorum", "SQUORUM_BINARY"))
    return [program, "function", "run", source, name, *flags, "--", *command]


def invocations(log: str) -> list[dict[str, str]]:
    """Returns the fields of each line that reports an invocation."""
    return [found.groupdict() for found in INVOCATION.finditer(log)]


def is_alive(pid: int) -> bool:
    try:
        return Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0] != "Z"
    except OSError:
        return False


class Host:
    """A process that hosts a runtime: `squorum function run` or the emulator."""

    def __init__(self, command: list[str], directory: Path, endpoint: str, **more: str) -> None:
        directory.mkdir()
        self._log_path, self._calls_path = directory / "log", directory / "calls"
        self._calls_path.touch()
        environment = clients.environment(endpoint, CALLS_FILE=str(self._calls_path), **more)
        with self._log_path.open("wb") as log:
            self.process = subprocess.Popen(
                command,
                cwd=HANDLERS,
                env=environment,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                start_new_session=True,
            )

    def __enter__(self) -> "Host":
        return self

    def __exit__(self, *_failure: object) -> None:
        self.release()
        self.process.terminate()
        with contextlib.suppress(subprocess.TimeoutExpired):
            self.process.wait(10)
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()
        print(self.log[-4000:])

    @property
    def log(self) -> str:
        return self._log_path.read_text(errors="replace")

    @property
    def output(self) -> bytes:
        """The log as it was written. In `log`, Python turns carriage returns into line feeds."""
        return self._log_path.read_bytes()

    @property
    def calls(self) -> list[dict[str, Any]]:
        # The text after the last newline is empty, or it is still being written.
        return [json.loads(line) for line in self._calls_path.read_text().split("\n")[:-1]]

    @property
    def records(self) -> list[dict[str, Any]]:
        return [record for call in self.calls for record in call["event"]["Records"]]

    @property
    def bodies(self) -> list[str]:
        return [record["body"] for record in self.records]

    def release(self) -> None:
        """Lets the handler finish the messages whose body is `wait`."""
        self._calls_path.with_name("released").touch()

    def wait_until(self, is_done: Callable[[], object]) -> None:
        def is_met(value: object) -> object:
            assert value or self.process.poll() is None, f"exited with {self.process.returncode}"
            return value

        wait_for(is_done, until=is_met, seconds=WAIT_SECONDS_MAX, interval=0.05)

    def wait_for_invocations(self, count: int) -> list[dict[str, str]]:
        self.wait_until(lambda: len(invocations(self.log)) >= count)
        return invocations(self.log)

    def terminate(self) -> int:
        self.process.terminate()
        return self.exit_code()

    def exit_code(self) -> int:
        return self.process.wait(WAIT_SECONDS_MAX)
