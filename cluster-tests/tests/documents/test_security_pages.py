"""Runs the commands in docs/secure/ as printed, in a network namespace where the ports are free."""

import contextlib
import os
import re
import shlex
import signal
import subprocess
import sys
import tomllib
from pathlib import Path

import pytest

from squorum_tests.machines import network
from squorum_tests.nodes.node import ERROR_LINE, binary
from squorum_tests.programs import clients
from squorum_tests.programs.documents import fenced
from squorum_tests.repository import ROOT

# A reader runs a node in a second terminal. This runs it in the background instead, and stops the
# previous one first.
PRELUDE = """
stop() {
    if [[ -n ${node-} ]]; then kill "$node"; wait "$node"; fi
    node=
}
serve() {
    stop
    squorum serve "$@" >> node.log 2>&1 &
    node=$!
    until squorum health --admin http://localhost:9325 > /dev/null 2>&1; do
        kill -0 "$node"
        sleep 0.05
    done
}
"""

pytestmark = [
    pytest.mark.timeout(300),
    pytest.mark.skipif(
        network.why_not_available() is not None, reason=str(network.why_not_available())
    ),
]


def section(page: str, heading: str) -> str:
    """Returns the Markdown of a second-level section, including its subsections."""
    text = (ROOT / "docs" / page).read_text()
    return text.split(f"\n## {heading}\n")[1].split("\n## ")[0]


def steps(page: str, *headings: str) -> list[str]:
    """Returns a script for each shell or Python block in the given sections."""
    scripts = []
    for block in (it for heading in headings for it in fenced(section(page, heading))):
        if block.language == "sh":
            # Older versions of the AWS CLI ignore AWS_ENDPOINT_URL and would contact AWS.
            assert not re.search(r"^ *aws (?!--endpoint-url )", block.text, flags=re.M), block.text
            scripts.append(re.sub(r"^squorum serve\b(?![^&]*&)", "serve", block.text, flags=re.M))
        elif block.language == "python":
            scripts.append(f"python -c {shlex.quote(block.text)}")
    assert scripts
    return scripts


def without(scripts: list[str], text: str) -> list[str]:
    """Drops the one script that contains `text`, where a page offers two alternatives."""
    kept = [script for script in scripts if text not in script]
    assert len(kept) == len(scripts) - 1
    return kept


def authentication(*headings: str) -> list[str]:
    return steps("secure/authentication.md", *headings)


def tls(*headings: str) -> list[str]:
    return steps("secure/tls.md", *headings)


@pytest.fixture
def run(tmp_path):
    """Runs scripts in one shell, which exits at the first failure, and returns their output."""
    programs, home = tmp_path / "bin", tmp_path / "home"
    programs.mkdir()
    home.mkdir()
    (programs / "squorum").symlink_to(binary("squorum", "SQUORUM_BINARY"))
    (programs / "aws").symlink_to(clients.INSTALLED / "awscli/bin/aws")
    environment = {
        "PATH": f"{programs}:{Path(sys.executable).parent}:{network.path()}",
        "HOME": str(home),
        "NO_COLOR": "1",
        "AWS_EC2_METADATA_DISABLED": "true",
        # The quickstart leaves these in the reader's shell.
        "AWS_ENDPOINT_URL": "http://localhost:9324",
        "AWS_ACCESS_KEY_ID": "anything",
        "AWS_SECRET_ACCESS_KEY": "anything",
    }

    def run(*scripts: str) -> str:
        script = "\n".join((PRELUDE, *scripts, "stop", "wait"))
        output = tmp_path / "output"
        with network.Network(1) as machines, output.open("wb") as file:
            shell = subprocess.Popen(
                [*machines.enter(0), "bash", "-euo", "pipefail", "-c", script],
                cwd=home,
                env=environment,
                stdin=subprocess.DEVNULL,
                stdout=file,
                stderr=subprocess.STDOUT,
                start_new_session=True,
            )
            try:
                with contextlib.suppress(subprocess.TimeoutExpired):
                    shell.wait(120)
            finally:
                with contextlib.suppress(ProcessLookupError):
                    os.killpg(shell.pid, signal.SIGKILL)
        logs = "".join(path.read_text() for path in home.glob("**/node*.log"))
        assert shell.wait() == 0, output.read_text() + logs
        assert [line for line in logs.splitlines() if ERROR_LINE.search(line)] == []
        return output.read_text()

    return run


def test_authentication_and_then_tls_on_one_node(run):
    output = run(
        *authentication("Before you begin", "Enable authentication", "Connect a client"),
        *without(tls("Enable TLS on a single node", "Connect over TLS"), "=anything"),
    )
    assert "arn:aws:iam::000000000000:root" in output
    assert {"403", "hello", "https://localhost:9324/000000000000/orders"} <= set(output.split("\n"))


def test_tls_without_authentication(run):
    output = run(
        *without(tls("Enable TLS on a single node", "Connect over TLS"), "SHARED_CREDENTIALS"),
        "curl -s 'http://localhost:9324/?Action=ListQueues'",
    )
    assert "https://localhost:9324/000000000000/orders" in output
    assert "InvalidSecurity" in output


def test_authentication_without_downtime_and_from_the_first_start(run):
    anonymous = authentication("Enable authentication")[-1]
    output = run(
        *authentication("Before you begin", "Enable authentication without downtime"),
        anonymous,
        *authentication("Require authentication from the first start"),
        anonymous,
        "AWS_SHARED_CREDENTIALS_FILE=root-credentials squorum user list",
    )
    assert output.splitlines().count("403") == 2


def test_tls_on_three_new_nodes(run):
    output = run(*without(tls("Enable TLS on three nodes"), "kill -0"))
    assert "https://localhost:9334/000000000000/orders" in output
    assert "HEALTHY" in output


def test_tls_on_three_running_nodes(run):
    scripts = tls("Enable TLS on three nodes")
    certificates, configuration, shell, start, *rest = scripts
    plaintext = "sed -i /tls/d node?.toml"
    output = run(certificates, configuration, plaintext, start, configuration, shell, *rest)
    assert "https://localhost:9334/000000000000/orders" in output
    assert "HEALTHY" in output


def test_the_settings_for_separate_machines_are_valid(run):
    """Uses a temporary directory for /etc/squorum. The steps that need systemd are not run."""
    heading = "Enable TLS on separate machines"
    certificates, install, _restart, _secure = tls(heading)
    (settings,) = (
        it.text for it in fenced(section("secure/tls.md", heading)) if it.language == "toml"
    )
    assert "cluster-tls-directory" in tomllib.loads(settings)
    script = "\n".join(
        (
            certificates,
            "cp -r tls/node1 .",
            install.replace("sudo ", "").replace("-o squorum ", ""),
            f"echo {shlex.quote(settings)} > /etc/squorum/squorum.toml",
            "squorum config check /etc/squorum/squorum.toml",
        )
    )
    run(script.replace("/etc/squorum", "etc"))


def test_encryption_users_audit_log_and_key_rotation(run):
    users = ("Create a user", "Create an on-call user", "Write your own policies", "Use a role")
    rotation = (
        "Rotate a user's access key",
        "Rotate a root access key",
        "Rotate the master key",
        "Rotate an account key",
        "Rotate the cluster keys",
        "Recover from a leaked disk or backup",
    )
    output = run(
        *steps("secure/encryption-at-rest.md", "Enable encryption with a key file"),
        *authentication("Enable authentication")[:2],
        *steps("secure/users-and-policies.md", *users, "Find out why a request is denied"),
        *steps("secure/key-rotation.md", *rotation),
        "export SQUORUM_MASTER_KEY_FILE=master-keys",
        *steps("secure/audit-log.md", "Enable the audit log"),
    )
    assert "Encryption at rest is enabled" in output
    assert "assumed-role/reader/report" in output
    assert "ALLOWED" in output
    assert '"eventName": "CreateQueue"' in output
