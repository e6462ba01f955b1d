"""Runs the commands of docs/develop/http-subscriptions.md and examples/webhook as printed, in a network
namespace where the ports are free."""

import json
from pathlib import Path

import pytest

from squorum_tests import needs
from squorum_tests.machines import network
from squorum_tests.nodes.node import ERROR_LINE
from squorum_tests.programs.background import run_group
from squorum_tests.programs.documents import blocks
from squorum_tests.repository import ROOT

PAGE = "docs/develop/http-subscriptions.md"
EXAMPLE = "examples/webhook/README.md"
UNTIL_READY = "until squorum health > /dev/null 2>&1; do kill -0 $node; sleep 0.05; done"
STOP_NODE = "kill $node; wait $node"

pytestmark = needs.NAMESPACES


def run(directory: Path, environment: dict[str, str], *steps: str) -> str:
    """Runs the steps in one shell at the root of the repository, and returns their output."""
    output_path = directory / "output"
    with network.Network(1) as machines:
        command = [*machines.enter(0), "bash", "-euc", "\n".join(steps)]
        code = run_group(command, ROOT, environment, output_path, 240)
    log = (directory / "node.log").read_text()
    assert code == 0, output_path.read_text() + log
    assert [line for line in log.splitlines() if ERROR_LINE.search(line)] == []
    return output_path.read_text()


def start_node(command: str) -> str:
    return f"{command.strip()} >> $TMPDIR/node.log 2>&1 &\nnode=$!\n{UNTIL_READY}"


def until_printed(line: str) -> str:
    return f"until grep -qxF '{line.strip()}' $TMPDIR/output; do sleep 0.05; done"


def test_the_page(tmp_path, environment):
    serve, receiver, subscribe, publish, *policies, restart, function = blocks(PAGE, "sh")
    listening, confirmed, stored = map(until_printed, blocks(PAGE, "text"))
    list_subscriptions = (
        "aws --endpoint-url http://localhost:9324 sns list-subscriptions > $TMPDIR/listed"
    )
    run(
        tmp_path,
        environment,
        *(start_node(serve), f"{receiver.strip()} &", listening),
        *(subscribe, confirmed, publish, stored, *policies),
        *(STOP_NODE, start_node(restart), function, list_subscriptions),
    )
    listed = json.loads((tmp_path / "listed").read_text())["Subscriptions"]
    assert sorted(it["Protocol"] for it in listed) == ["http", "lambda"]


@pytest.mark.documented("SQUORUM_PUSH_ALLOW=", "python examples/webhook/")
def test_the_webhook_example(tmp_path, environment):
    serve, example = blocks(EXAMPLE, "sh")
    (shown,) = blocks(EXAMPLE, "text")
    # The binary under test has already been built.
    printed = run(
        tmp_path, environment, start_node(serve.replace("make", "make -o build")), example
    )

    def lines(text: str) -> list[str]:
        return sorted(line.partition(", see ")[0] for line in text.splitlines())

    assert lines(printed) == lines(shown)
