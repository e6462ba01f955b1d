"""SDKs send and receive while nodes are killed or hang."""

import sys

import pytest

from squorum_tests.programs import clients
from squorum_tests.programs.stream import leaves_a_node_that_hangs, survives_two_deaths

pytestmark = pytest.mark.timeout(900)

# The folder and the program.
PROGRAMS = {
    "boto3": ("boto3", [sys.executable, "stream.py"]),
    "boto3-debian": ("boto3", [clients.SYSTEM_PYTHON, "stream.py"]),
    "javascript": ("javascript", ["node", "stream.js"]),
    "rust": ("rust", [clients.built("squorum-rust-client"), "stream"]),
}


@pytest.mark.parametrize("which", clients.cases(PROGRAMS, ["boto3"]))
def test_two_deaths(cluster, which):
    folder, program = PROGRAMS[which]
    survives_two_deaths(cluster, [*program, "stream"], clients.PROGRAMS / folder)


@pytest.mark.parametrize("which", clients.cases(["boto3", "javascript", "rust"], ["boto3"]))
def test_hang(cluster, which):
    folder, program = PROGRAMS[which]
    leaves_a_node_that_hangs(cluster, [*program, "hang"], clients.PROGRAMS / folder)
