"""`squorum function run --watch`, which restarts the runtime when its source changes."""

import time
from pathlib import Path

import pytest

from squorum_tests.programs.lambda_runtimes import function_run, is_alive, python, shell
from squorum_tests.sqs.queue import queue_on

APP = python("app.handler")
EMPTY = (0, 0, 0)


def save(file: Path, version: int) -> None:
    """Each version has another size, because Python's bytecode cache compares whole seconds."""
    file.write_text(
        "import handlers\n"
        "def handler(event, context):\n"
        f"    handlers.by_body({{**event, 'version': {version}}}, context)\n" + "\n" * version
    )


def versions(runner) -> list[int]:
    return [call["event"]["version"] for call in runner.calls]


def handle(runner, source) -> dict:
    """Sends a message, and returns its call after the message has been deleted."""
    count = len(runner.calls)
    source.send()
    runner.wait_until(lambda: len(runner.calls) > count and source.counters() == EMPTY)
    return runner.calls[-1]


@pytest.fixture
def app(tmp_path) -> Path:
    (tmp_path / "source").mkdir()
    save(file := tmp_path / "source/app.py", 1)
    return file


@pytest.fixture
def watch(run, app):
    """Starts the handler in `app`, and watches its directory."""

    def watch(source, *flags: str):
        directory = str(app.parent)
        return run(source, "--watch", directory, *flags, command=APP, PYTHONPATH=directory)

    return watch


def test_a_message_that_follows_a_change_is_handled_by_the_new_code(watch, queue, app):
    source = queue(VisibilityTimeout=600)
    runner = watch(source, "--concurrency", "2")
    first = handle(runner, source)
    for version in (2, 3):
        save(app, version)
        handle(runner, source)
    assert versions(runner) == [1, 2, 3]
    assert not is_alive(first["pid"])
    assert "invocation failed" not in runner.log


def test_a_running_invocation_finishes_before_the_restart(watch, queue, app):
    source = queue(VisibilityTimeout=600)
    source.send("wait")
    runner = watch(source, "--timeout", "200")
    runner.wait_until(lambda: runner.calls)
    save(app, 2)
    source.send("next")
    time.sleep(1)
    runner.release()
    outcomes = [line["outcome"] for line in runner.wait_for_invocations(2)]
    assert outcomes == ["INFO invocation succeeded"] * 2
    assert (runner.bodies, versions(runner)) == (["wait", "next"], [1, 2])


def test_files_that_are_replaced_added_or_deleted_are_changes(run, queue, tmp_path):
    source, directory, file = queue(), tmp_path / "source", tmp_path / ".env"
    (directory / "package").mkdir(parents=True)
    file.write_text("a")
    runner = run(source, "--watch", str(directory), "--watch", str(file))

    def replace() -> None:
        (tmp_path / "new").write_text("b")
        (tmp_path / "new").replace(file)

    added = directory / "package/added.py"
    processes = {handle(runner, source)["pid"]}
    for change in (replace, added.touch, added.unlink):
        change()
        processes.add(handle(runner, source)["pid"])
    assert len(processes) == 4


def test_generated_files_are_not_changes(make_node, host, app):
    directory = app.parent
    node = make_node(data_dir=directory / "state")
    node.start()
    source = queue_on(node, "jobs")
    redirected = ["sh", "-c", 'exec "$@" > "$0/out.txt" 2> "$0/err.txt"', str(directory)]
    command = function_run(source.name, python("handlers.talkative"), "--watch", str(directory))
    runner = host([*redirected, *command], node.endpoint)
    first = handle(runner, source)
    for name in (
        *(".git/index", ".app.py.swp", "app.py~", "#app.py#", "debug.log", "app.pyc"),
        *("__pycache__/a", "package/node_modules/a.js", "target/a", "venv/a.py"),
    ):
        (directory / name).parent.mkdir(parents=True, exist_ok=True)
        (directory / name).write_text("generated")
    assert handle(runner, source)["pid"] == first["pid"]


def test_a_syntax_error_waits_for_the_next_change(watch, queue, app):
    source = queue(VisibilityTimeout=600)
    runner = watch(source)
    handle(runner, source)
    app.write_text("def handler(")
    source.send()
    runner.wait_until(lambda: "Runtime.UserCodeSyntaxError" in runner.log)
    save(app, 2)
    runner.wait_until(lambda: source.counters() == EMPTY)
    assert versions(runner) == [1, 2]


@pytest.mark.long("waits for longer than five attempts to initialize would take")
def test_a_handler_that_is_broken_at_startup_is_started_once(watch, queue, app):
    app.write_text("print('import' + 'ing')\nraise ValueError")
    source = queue(VisibilityTimeout=600)
    runner = watch(source)
    runner.wait_until(lambda: "importing" in runner.log)
    time.sleep(15)
    assert runner.log.count("importing") == 1
    save(app, 2)
    assert (
        handle(runner, source)["event"]["Records"][0]["attributes"]["ApproximateReceiveCount"]
        == "1"
    )


def test_a_program_that_does_not_exist_yet_is_started_once_it_is_built(run, queue, app):
    source, program = queue(), app.with_name("bootstrap")
    runner = run(source, "--watch", str(app.parent), command=[str(program)])
    runner.wait_until(lambda: "No such file or directory" in runner.log)
    program.write_text(Path(shell()[-1]).read_text())
    # A linker makes its output executable after it has written it.
    time.sleep(1)
    program.chmod(0o755)
    handle(runner, source)


def test_a_signal_ends_the_wait_for_a_change_and_keeps_the_message(watch, queue, app):
    source = queue(VisibilityTimeout=600)
    runner = watch(source)
    handle(runner, source)
    app.write_text("def handler(")
    source.send("waiting")
    runner.wait_until(lambda: "waiting for a change" in runner.log)
    assert runner.terminate() == 0
    assert source.receive_one(wait=20)["Body"] == "waiting"


def test_a_missing_path_is_an_error(run, queue, tmp_path):
    runner = run(queue(), "--watch", str(tmp_path / "missing"))
    assert runner.exit_code() != 0
    assert str(tmp_path / "missing") in runner.log
