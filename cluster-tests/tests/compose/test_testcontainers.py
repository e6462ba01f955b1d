"""Runs the Testcontainers example against the image of the binary under test."""

from pathlib import Path

import pytest

from squorum_tests.nodes import docker
from squorum_tests.programs import clients
from squorum_tests.programs.documents import blocks, shown
from squorum_tests.repository import ROOT

PAGE = "examples/testcontainers/README.md"


@pytest.mark.documented("python -m pytest --quiet examples/testcontainers")
def test_the_example_passes_and_removes_its_container(image):
    python = Path(clients.python("testcontainers"))
    command = shown(PAGE, "python").replace("python", str(python), 1)
    printed = docker.run(
        *("env", f"--chdir={ROOT}", *command.split()),
        SQUORUM_IMAGE=image,
        # The reaper's image would have to be downloaded from a registry.
        TESTCONTAINERS_RYUK_DISABLED="true",
        AWS_EC2_METADATA_DISABLED="true",
        PYTEST_ADDOPTS="-c /dev/null --rootdir=. -p no:cacheprovider",
    )
    assert blocks(PAGE, "text")[0].strip() in printed
    # Other tests may be running containers of the same image.
    filters = (f"--filter=ancestor={image}", "--filter=label=org.testcontainers=true")
    assert docker.run("docker", "ps", "--all", "--quiet", *filters) == ""
