"""A disk quota on one directory of a node. `quota.c` is preloaded into the node's process."""

from pathlib import Path

from squorum_tests.faults.preloaded import library
from squorum_tests.nodes.node import Node

SOURCE = Path(__file__).with_suffix(".c")


class Quota:
    """Applies from the node's next start on, and has room at first."""

    def __init__(self, node: Node, directory: str):
        self._switch = node.directory / "quota-exceeded"
        node.environment |= {
            "LD_PRELOAD": str(library(SOURCE)),
            "SQUORUM_TEST_QUOTA_DIRECTORY": str((node.data_dir / directory).resolve()),
            "SQUORUM_TEST_QUOTA_SWITCH": str(self._switch),
        }

    def exceed(self) -> None:
        self._switch.touch()

    def make_room(self) -> None:
        self._switch.unlink()
