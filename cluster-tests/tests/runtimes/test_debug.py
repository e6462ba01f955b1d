"""`squorum function run --debug`, in a pseudoterminal."""

import contextlib
import os
import time

import pytest

from squorum_tests.programs.lambda_runtimes import function_run, is_alive, python

EMPTY = (0, 0, 0)
PROMPT = "(Pdb) "
CONTROL_C = "\x03"


class Terminal:
    def __init__(self) -> None:
        self._master, self._slave = os.openpty()
        os.set_blocking(self._master, False)
        self._shown = b""

    def attach(self, command: list[str]) -> list[str]:
        """A session leader that opens a terminal makes it its controlling terminal."""
        return ["sh", "-c", 'exec "$@" <> "$0" >&0 2>&0', os.ttyname(self._slave), *command]

    def type(self, text: str) -> None:
        os.write(self._master, text.encode())

    @property
    def text(self) -> str:
        with contextlib.suppress(BlockingIOError):
            while chunk := os.read(self._master, 65536):
                self._shown += chunk
        return self._shown.decode(errors="replace").replace("\r\n", "\n")

    def close(self) -> None:
        print(self.text)
        os.close(self._master)
        os.close(self._slave)


@pytest.fixture
def terminal():
    with contextlib.closing(Terminal()) as terminal:
        yield terminal


@pytest.fixture
def debug(node, terminal, host):
    def debug(source, handler: str, *flags: str):
        command = function_run(source.name, python(handler), "--debug", *flags)
        return host(terminal.attach(command), node.endpoint, TERM="vt100", PYTHONBREAKPOINT="")

    return debug


def test_a_breakpoint_reads_commands_from_the_terminal(debug, terminal, queue):
    source = queue()
    source.send("order")
    runner = debug(source, "handlers.with_breakpoint")
    runner.wait_until(lambda: PROMPT in terminal.text)
    terminal.type("p body.upper(), os.isatty(1)\n")
    runner.wait_until(lambda: "('ORDER', True)" in terminal.text)
    terminal.type("continue\n")
    runner.wait_until(
        lambda: "invocation succeeded" in terminal.text and source.counters() == EMPTY
    )
    assert "resumed with order\n" in terminal.text
    terminal.type(CONTROL_C)
    assert runner.exit_code() == 0
    assert not is_alive(runner.calls[0]["pid"])


def test_a_restarted_process_has_the_terminal_too(debug, terminal, queue, tmp_path):
    source, watched = queue(), tmp_path / "settings"
    watched.touch()
    runner = debug(source, "handlers.with_breakpoint", "--watch", str(watched))
    for count in (1, 2):
        source.send()
        runner.wait_until(lambda: terminal.text.count(PROMPT) == count)  # noqa: B023
        watched.write_text("x" * count)
        terminal.type("continue\n")
        runner.wait_until(lambda: source.counters() == EMPTY)
    assert len({call["pid"] for call in runner.calls}) == 2


def test_the_traceback_is_readable_in_a_terminal(debug, terminal, queue):
    source = queue(VisibilityTimeout=600)
    source.send("raise")
    runner = debug(source, "handlers.by_body")
    runner.wait_until(lambda: "invocation failed" in terminal.text)

    def frames() -> list[str]:
        # A terminal overwrites whatever precedes a carriage return.
        lines = [line.rpartition("\r")[2] for line in terminal.text.split("\n")]
        return [line for line in lines if "handlers.py" in line and "in by_body" in line]

    runner.wait_until(frames)
    assert len(frames()) == 1


def test_quitting_the_debugger_fails_the_invocation(debug, terminal, queue):
    source = queue(VisibilityTimeout=1)
    source.send()
    runner = debug(source, "handlers.with_breakpoint")
    runner.wait_until(lambda: PROMPT in terminal.text)
    terminal.type("quit\n")
    runner.wait_until(lambda: terminal.text.count(PROMPT) == 2)
    assert "invocation failed" in terminal.text
    terminal.type("continue\n")
    runner.wait_until(lambda: source.counters() == EMPTY)


def test_a_second_control_c_at_a_breakpoint_returns_the_message(debug, terminal, queue):
    source = queue(VisibilityTimeout=600)
    source.send("order")
    runner = debug(source, "handlers.with_breakpoint")
    runner.wait_until(lambda: PROMPT in terminal.text)
    terminal.type(CONTROL_C)
    runner.wait_until(lambda: "finishing the running invocations" in terminal.text)
    terminal.type(CONTROL_C)
    assert runner.exit_code() == 0
    assert not is_alive(runner.calls[0]["pid"])
    assert source.receive_one(wait=20)["Body"] == "order"


@pytest.mark.long("stays at a breakpoint for longer than the default timeout and lease")
def test_a_message_stays_hidden_at_a_breakpoint(debug, terminal, queue):
    source = queue(VisibilityTimeout=1)
    source.send()
    runner = debug(source, "handlers.with_breakpoint")
    runner.wait_until(lambda: PROMPT in terminal.text)
    deadline = time.monotonic() + 70
    while time.monotonic() < deadline:
        assert source.receive(wait=10) == []
    terminal.type("continue\n")
    runner.wait_until(
        lambda: "invocation succeeded" in terminal.text and source.counters() == EMPTY
    )
    assert len(runner.calls) == 1


@pytest.mark.parametrize("flag", ["--timeout", "--concurrency"])
def test_conflicting_flags_are_rejected(run, flag):
    runner = run("jobs", "--debug", flag, "2")
    assert runner.exit_code() != 0
    assert f"cannot be used with '{flag}" in runner.log
