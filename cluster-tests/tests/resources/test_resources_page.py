"""Runs the commands of docs/develop/resources.md as printed."""

import json
import os
import shlex
import subprocess
import tomllib

import pytest

from squorum_tests.nodes.node import binary
from squorum_tests.programs.documents import blocks, commands
from squorum_tests.programs.resources import EXAMPLE, PAGE, User

pytestmark = pytest.mark.core


def test_the_commands_print_what_the_page_shows(make_node, tmp_path):
    (tmp_path / "resources.toml").write_text(EXAMPLE)
    (tmp_path / "squorum").symlink_to(binary("squorum", "SQUORUM_BINARY"))
    serve, *others = commands(PAGE)
    node = make_node(arguments=tuple(shlex.split(serve.removeprefix("squorum serve"))))
    node.under = ("env", "--chdir", str(tmp_path))
    node.start()
    user = User(tmp_path, node.endpoint)
    environment = user.key.environment | {
        "PATH": f"{tmp_path}:{os.environ['PATH']}",
        "HOME": str(tmp_path),
        "AWS_ENDPOINT_URL": node.endpoint,
        "AWS_EC2_METADATA_DISABLED": "true",
    }

    def run(script: str) -> subprocess.CompletedProcess:
        command = ["bash", "-euo", "pipefail", "-c", script]
        return subprocess.run(
            command, cwd=tmp_path, env=environment, capture_output=True, text=True, timeout=120
        )

    result = run("\n".join(others))
    dry_run, mistake = blocks(PAGE, "text")
    assert result.returncode == 0, result.stderr
    assert result.stdout.startswith(dry_run)
    exported = (tmp_path / "exported.toml").read_text()
    assert tomllib.loads(exported) == json.loads((tmp_path / "exported.json").read_text())
    assert "visibility-timeout = 120" in exported
    assert User(tmp_path, node.endpoint, region="eu-west-1").export() == exported

    (tmp_path / "resources.toml").write_text(EXAMPLE.replace("visibility", "visibilty"))
    assert run("squorum apply resources.toml").stderr == mistake
