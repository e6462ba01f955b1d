"""Changes the binary of a node, and finishes an upgrade."""

from pathlib import Path

from squorum_tests.nodes.cluster import output_of
from squorum_tests.nodes.node import Node
from squorum_tests.nodes.released import FEATURE_LEVEL


def restart(node: Node, program: Path | None = None) -> None:
    """Restarts the node with `program`, or else with the build under test."""
    assert node.stop() == 0, node.log_tail()
    node.program = program
    node.start()


def finish_upgrade(node: Node) -> None:
    # With authentication on, the command reads the owner token from the data directory.
    printed = output_of(node, "upgrade", "finish", "--data-dir", str(node.data_dir))
    assert f"uses feature level {FEATURE_LEVEL}" in printed
