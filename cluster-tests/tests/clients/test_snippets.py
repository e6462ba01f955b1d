"""Runs the snippets of docs/develop as printed, and compares their output with the page.

A section names each file ("Save this program as `hello.py`:") directly before its code block. Its
`sh` blocks are the commands, and its `text` block is the expected output. In clients.md, the first
section shows the output of all programs. Everything runs in a network namespace, where the default
ports are free and no other host can be reached.
"""

import contextlib
import os
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from squorum_tests import needs
from squorum_tests.machines import network
from squorum_tests.nodes.node import binary
from squorum_tests.programs import clients
from squorum_tests.programs.background import process_group
from squorum_tests.programs.documents import blocks, fenced, shown
from squorum_tests.repository import ROOT
from squorum_tests.waiting import wait_for

pytestmark = needs.NAMESPACES

FILE = re.compile(r"\sas\s+`([\w./-]+)`:\n\n```\w+\n(.*?)^```$", re.MULTILINE | re.DOTALL)
SECONDS_MAX = 240.0
TERRAFORM_PLUGINS = os.environ.get("SQUORUM_TERRAFORM_PLUGINS", "")
# The last command of these sections runs until it is interrupted.
WORKERS = {"Celery", "Dramatiq", "TaskIQ", "tomodachi"}
# Page, section, and the installed client whose programs come first on the PATH.
COMMON = [
    ("clients", "boto3", None),
    ("clients", "AWS CLI", "awscli"),
    ("clients", "AWS SDK for JavaScript", None),
    ("clients", "Celery", "celery"),
    ("clients", "SNS clients", None),
    ("schedules", "Create a nightly schedule", None),
    ("schedules", "A reminder that is canceled", None),
    ("schedules", "Scheduling a message", None),
]
OPTIONAL = [
    ("clients", "AWS SDK for Go", None),
    ("clients", "AWS SDK for Java", None),
    ("clients", "AWS SDK for Ruby", None),
    ("clients", "aiobotocore", "aiobotocore"),
    ("clients", "Dramatiq", "dramatiq"),
    ("clients", "TaskIQ", "taskiq"),
    ("clients", "Airflow", "airflow"),
    ("clients", "Symfony Messenger", None),
    ("clients", "tomodachi", "tomodachi"),
]
SETUP = ("clients", "Endpoint, credentials and region")
CI = ("ci", "Running a node for a test job")
TERRAFORM = ("terraform", "Creating a queue")
# Downloads and compiles the whole SDK with its default features.
NOT_RUN = ("clients", "AWS SDK for Rust")


def sections(page: str) -> dict[str, str]:
    text = (ROOT / f"docs/develop/{page}.md").read_text()
    return dict(section.split("\n", 1) for section in text.split("\n## ")[1:])


class Reader:
    """A shell with the variables that clients.md tells its reader to export."""

    def __init__(self, enter: tuple[str, ...], directory: Path):
        self._enter = enter
        self._directory = directory
        (directory / "bin").mkdir()
        (directory / "bin/squorum").symlink_to(binary("squorum", "SQUORUM_BINARY"))
        for installed in ("javascript/node_modules", "java/aws-java-sdk-bundle.jar"):
            (directory / Path(installed).name).symlink_to(clients.INSTALLED / installed)
        path = [directory / "bin", Path(sys.executable).parent, clients.INSTALLED / "node/bin"]
        self.environment = {
            "PATH": ":".join([*map(str, path), "/usr/bin", network.path()]),
            "HOME": str(directory),
            "GOCACHE": str(Path.home() / ".cache/go-build"),
            "AWS_EC2_METADATA_DISABLED": "true",
            "PYTHONDONTWRITEBYTECODE": "1",
        }

    def running(self, script: str, log: Path):
        exports = blocks("docs/develop/clients.md", "sh")[0]
        command = [*self._enter, "bash", "-euc", exports + script]
        return process_group(command, self._directory, self.environment, log)

    @contextlib.contextmanager
    def node(self) -> Iterator[None]:
        log = self._directory / "node.log"
        with self.running("squorum serve", log) as node:
            health = [*self._enter, "squorum", "health"]

            def is_ready() -> bool:
                assert node.poll() is None, log.read_text()
                return not subprocess.run(
                    health, env=self.environment, capture_output=True
                ).returncode

            wait_for(is_ready)
            yield

    def run(self, script: str) -> str:
        log = self._directory / "output.log"
        with self.running(script, log) as process:
            assert process.wait(SECONDS_MAX) == 0, log.read_text()
        return log.read_text()

    def save_files(self, page: str, heading: str) -> None:
        for name, text in FILE.findall(sections(page)[heading]):
            (self._directory / name).write_text(text)

    def follow(self, page: str, heading: str) -> None:
        self.save_files(page, heading)
        section = sections(page)[heading]
        script = "".join(block.text for block in fenced(section) if block.language == "sh")
        outputs = fenced(sections(page)[SETUP[1] if page == "clients" else heading])
        (expected,) = [block.text.strip() for block in outputs if block.language == "text"]
        log = self._directory / "output.log"
        with self.running(script, log) as process:
            if heading in WORKERS:
                wait_for(
                    lambda: expected in log.read_text() or process.poll() is not None,
                    seconds=SECONDS_MAX,
                )
                assert expected in log.read_text()
            else:
                assert process.wait(SECONDS_MAX) == 0, log.read_text()
        print(log.read_text())
        assert expected in log.read_text()


@pytest.fixture
def reader(tmp_path) -> Iterator[Reader]:
    with network.Network(1) as machines:
        yield Reader(machines.enter(0), tmp_path)


@pytest.mark.parametrize(
    ("page", "heading", "client"),
    [*COMMON, *(pytest.param(*case, marks=pytest.mark.every_client) for case in OPTIONAL)],
)
def test_snippet_prints_what_the_page_shows(reader, page, heading, client):
    if client:
        path = reader.environment["PATH"]
        reader.environment["PATH"] = f"{clients.INSTALLED / client / 'bin'}:{path}"
    with reader.node():
        reader.follow(page, heading)


def test_the_ci_script_runs_the_tests(reader):
    reader.follow(*CI)


def test_the_ci_script_creates_the_declared_resources(reader):
    reader.save_files(*CI)
    reader.save_files("ci", "Declaring queues and topics")
    command = shown("docs/develop/ci.md", "SQUORUM_RESOURCES=")
    assert "Showing 1 of 1 queue" in reader.run(command)
    publish = command.replace("queue list", "topic publish events hello")
    assert "matches 1 of 1 subscription" in reader.run(publish)


@pytest.mark.long("the provider waits half a minute for a new queue")
@pytest.mark.skipif(not TERRAFORM_PLUGINS, reason="needs terraform and SQUORUM_TERRAFORM_PLUGINS")
def test_terraform_creates_a_queue(reader):
    reader.environment |= {
        "CHECKPOINT_DISABLE": "1",
        "TF_CLI_ARGS_init": f"-plugin-dir={TERRAFORM_PLUGINS}",
        "TF_CLI_ARGS_apply": "-no-color",
    }
    with reader.node():
        reader.follow(*TERRAFORM)


def test_every_section_that_shows_output_is_run():
    # These pages need their own nodes, functions or endpoints, so the tests in tests/chaos,
    # tests/documents, tests/resources and tests/runtimes run them.
    tested_elsewhere = {
        "chaos-testing",
        "functions",
        "http-subscriptions",
        "resources",
        "run-lambda-handlers",
    }
    with_output = {
        (page.stem, heading)
        for page in ROOT.glob("docs/develop/*.md")
        if page.stem not in tested_elsewhere
        for heading, text in sections(page.stem).items()
        if any(block.language == "text" or page.stem == "clients" for block in fenced(text))
    }
    assert with_output == {*(case[:2] for case in COMMON + OPTIONAL), SETUP, CI, TERRAFORM, NOT_RUN}
