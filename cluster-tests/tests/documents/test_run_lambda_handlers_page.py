"""Runs the commands of docs/develop/run-lambda-handlers.md against a node on another port."""

import subprocess
import sys
from pathlib import Path

from squorum_tests.nodes.node import binary
from squorum_tests.programs import clients
from squorum_tests.programs.background import ended_by_a_signal
from squorum_tests.programs.documents import blocks
from squorum_tests.sqs import access_keys

PAGE = "docs/develop/run-lambda-handlers.md"


def test_the_page(own_node, tmp_path):
    programs = tmp_path / "bin"
    programs.mkdir()
    (programs / "squorum").symlink_to(binary("squorum", "SQUORUM_BINARY"))
    (programs / "aws").symlink_to(clients.INSTALLED / "awscli/bin/aws")
    environment = clients.environment(own_node.endpoint, AWS_EC2_METADATA_DISABLED="true")
    environment["PATH"] = f"{programs}:{Path(sys.executable).parent}:{environment['PATH']}"
    write, send, run = blocks(PAGE, "sh")
    send = send.replace("http://localhost:9324", own_node.endpoint)
    if access_keys.is_secured:
        send = send.replace("export AWS_ACCESS_KEY_ID", ": ")
    subprocess.run(["bash", "-euc", write + send], cwd=tmp_path, env=environment, check=True)
    (shown,) = blocks(PAGE, "text")
    started, processed = shown.splitlines()
    log_path = tmp_path / "log"
    with ended_by_a_signal(run.split(), tmp_path, environment, log_path, processed):
        assert started.split(maxsplit=1)[1] in log_path.read_text()
