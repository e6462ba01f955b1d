"""Runs the commands of docs/develop/run-lambda-handlers.md against a node on another port."""

import contextlib
import re
import subprocess

from squorum_tests.programs import clients
from squorum_tests.programs.background import ended_by_a_signal
from squorum_tests.programs.documents import blocks
from squorum_tests.repository import ROOT
from squorum_tests.sqs import encryption
from squorum_tests.waiting import wait_for

PAGE = "docs/develop/run-lambda-handlers.md"
VARIABLE = re.compile(r'^\S+Z |[0-9a-f-]{36}|duration=\S+|"/\S+/')


def masked(output: str) -> set[str]:
    """Returns the lines without their times, IDs, durations, directories and indentation."""
    return {" ".join(VARIABLE.sub("#", line).split()) for line in output.splitlines()}


def test_an_application_is_run_and_fixed_without_a_restart(own_node, tmp_path):
    programs, project = clients.link_programs(tmp_path / "bin"), tmp_path / "project"
    project.mkdir()
    admin = f"{encryption.scheme()}://{own_node.place.host}:{own_node.admin_port}"
    environment = clients.environment(
        own_node.endpoint, SQUORUM_ADMIN=admin, PYTHONDONTWRITEBYTECODE=""
    )
    environment["PATH"] = f"{programs}:{environment['PATH']}"

    def run(script: str) -> str:
        command = ["bash", "-euc", script]
        return subprocess.check_output(command, cwd=project, env=environment, text=True)

    # tests/runtimes/test_debug.py covers the last command, which needs a terminal.
    declare, write, start, publish, publish_bad, peek, fix_and_redrive, _ = blocks(PAGE, "sh")
    succeeded, failed, fixed = blocks(PAGE, "text")
    shipping, downloads, audit = logs = [tmp_path / f"log{number}" for number in range(3)]
    run(declare + write)
    with contextlib.ExitStack() as running:
        for line, log in zip(start.splitlines(), logs, strict=True):
            running.enter_context(
                ended_by_a_signal(line.split(), project, environment, log, "starting the function")
            )
        run(publish)
        wait_for(lambda: masked(succeeded) <= masked(shipping.read_text()))
        run(publish_bad)
        wait_for(lambda: masked(failed) <= masked(downloads.read_text()))
        wait_for(lambda: "novel" in run(peek))
        run(fix_and_redrive)
        wait_for(lambda: fixed in downloads.read_text())
        wait_for(lambda: audit.read_text().count("new order") == 2)
    assert "novel" not in shipping.read_text()
    assert "lamp" not in downloads.read_text()


def test_the_page_lists_the_packages_that_the_runtime_for_node_js_is_built_with():
    packages = re.findall(r"`sudo apt install (.*?)`", (ROOT / PAGE).read_text())
    assert set(" ".join(packages).split()) >= {"cmake", "autoconf", "automake", "libtool", "g++"}
