"""Runs `squorum` commands against one node, in a pipeline or on a terminal."""

import contextlib
import fcntl
import json
import os
import pty
import select
import struct
import subprocess
import termios
import time
from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

from squorum_tests.nodes.commands import TIMEOUT_SECONDS, environment_of_user
from squorum_tests.nodes.node import Node, binary


@dataclass(frozen=True)
class Shell:
    home: Path
    node: Node
    variables: dict[str, str] = field(default_factory=dict)

    def having(self, **variables: str) -> "Shell":
        return replace(self, variables=self.variables | variables)

    @property
    def environment(self) -> dict[str, str]:
        admin = f"http://{self.node.place.host}:{self.node.admin_port}"
        return environment_of_user(self.home, SQUORUM_ADMIN=admin, TERM="xterm", **self.variables)

    def start(self, *arguments: str, **streams: Any) -> subprocess.Popen[bytes]:
        command = [str(binary("squorum", "SQUORUM_BINARY")), *arguments]
        pipes: dict[str, Any] = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE)
        return subprocess.Popen(command, env=self.environment, cwd=self.home, **pipes | streams)

    def outputs(self, *arguments: str, code: int = 0, stdin: bytes = b"") -> tuple[str, str]:
        """Checks the exit code, and returns standard output and standard error."""
        with self.start(*arguments) as process:
            try:
                output, errors = process.communicate(stdin, timeout=TIMEOUT_SECONDS)
            finally:
                process.kill()
        assert process.returncode == code, (output + errors).decode()
        return output.decode(), errors.decode()

    def run(self, *arguments: str, stdin: bytes = b"") -> str:
        return self.outputs(*arguments, stdin=stdin)[0]

    def json(self, *arguments: str, code: int = 0, stdin: bytes = b"") -> Any:
        return json.loads(self.outputs(*arguments, "-o", "json", code=code, stdin=stdin)[0])

    def error(self, *arguments: str, code: int = 1, stdin: bytes = b"") -> str:
        return self.outputs(*arguments, code=code, stdin=stdin)[1]

    @contextlib.contextmanager
    def terminal(self, *arguments: str) -> Iterator["Terminal"]:
        ours, theirs = pty.openpty()
        fcntl.ioctl(ours, termios.TIOCSWINSZ, struct.pack("HHHH", 24, 160, 0, 0))
        settings = termios.tcgetattr(ours)
        process = self.start(*arguments, stdin=theirs, stdout=theirs, stderr=theirs)
        try:
            yield Terminal(process, ours, settings)
        finally:
            process.kill()
            process.wait()
            os.close(ours)
            os.close(theirs)


@dataclass
class Terminal:
    process: subprocess.Popen[bytes]
    descriptor: int
    original_settings: list[Any]
    unread: bytes = b""

    def expect(self, text: str) -> str:
        """Waits for `text`, and returns everything up to its end since the previous call."""
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while text.encode() not in self.unread:
            assert time.monotonic() < deadline, self.unread.decode(errors="replace")
            has_ended = self.process.poll() is not None
            if select.select([self.descriptor], [], [], 0.1)[0]:
                self.unread += os.read(self.descriptor, 65536)
            else:
                assert not has_ended, self.unread.decode(errors="replace")
        before, _, self.unread = self.unread.partition(text.encode())
        return before.decode() + text

    def type(self, keys: str) -> None:
        os.write(self.descriptor, keys.encode())

    def exit_code(self) -> int:
        return self.process.wait(TIMEOUT_SECONDS)

    def has_original_settings(self) -> bool:
        return termios.tcgetattr(self.descriptor) == self.original_settings
