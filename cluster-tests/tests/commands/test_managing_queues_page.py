"""Runs the commands of docs/operate/managing-queues.md as printed."""

import re
import subprocess

from squorum_tests.nodes.node import binary
from squorum_tests.nodes.shell import Shell
from squorum_tests.programs.documents import blocks, commands

PAGE = "docs/operate/managing-queues.md"


def without_details(text: str) -> str:
    """Removes the parts of the output that differ from run to run."""
    text = re.sub(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", "ID", text)
    return re.sub(r"http://[^/]+", "HOST", text)


def test_the_commands_print_what_the_page_shows(own_node, shell):
    home = shell.home
    (home / "squorum").symlink_to(binary("squorum", "SQUORUM_BINARY"))
    environment = Shell(home, own_node, shell.variables).environment
    environment["PATH"] = f"{home}:{environment['PATH']}"
    script = ["bash", "-euo", "pipefail", "-c", "\n".join(commands(PAGE))]
    done = subprocess.run(
        script, cwd=home, env=environment, capture_output=True, text=True, input="", timeout=120
    )
    assert done.returncode == 0, done.stdout + done.stderr
    for block in blocks(PAGE, "text"):
        assert without_details(block) in without_details(done.stdout)
