"""boto3, as PyPI has it and as Debian 12 has it, which still speaks the Query protocol."""

import sys

import pytest

from squorum_tests.programs import clients, tour
from squorum_tests.programs.stream import leaves_a_node_that_hangs, survives_two_deaths

pytestmark = pytest.mark.timeout(900)
DIRECTORY = clients.PROGRAMS / "boto3"
PYTHONS = {"current": sys.executable, "debian": clients.SYSTEM_PYTHON}


@pytest.mark.parametrize("which", PYTHONS)
def test_tour(node, unique, which):
    name = unique()
    printed = clients.run([PYTHONS[which], "tour.py", name], node.endpoint, DIRECTORY)
    tour.judge(printed, node.endpoint, name)


@pytest.mark.parametrize(
    "which", ["current", pytest.param("debian", marks=pytest.mark.every_client)]
)
def test_two_deaths(cluster, which):
    survives_two_deaths(cluster, [PYTHONS[which], "stream.py", "stream"], DIRECTORY)


def test_hang(cluster):
    leaves_a_node_that_hangs(cluster, [sys.executable, "stream.py", "hang"], DIRECTORY)
