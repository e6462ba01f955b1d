"""Runs the commands in docs/secure/ as printed, in a network namespace where the ports are free."""

import re
import shlex
from collections.abc import Callable
from pathlib import Path

from squorum_tests.machines import network
from squorum_tests.nodes.node import ERROR_LINE
from squorum_tests.programs import clients
from squorum_tests.programs.background import run_group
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

# An application that relies on the shell's variables for its credentials.
APPLICATION = """python -c '
import os, boto3
sqs = boto3.client("sqs", endpoint_url=os.environ["AWS_ENDPOINT_URL"])
url = sqs.create_queue(QueueName="orders")["QueueUrl"]
sqs.send_message(QueueUrl=url, MessageBody="hello")
print(url, sqs.receive_message(QueueUrl=url, WaitTimeSeconds=5)["Messages"][0]["Body"], sep="\\n")
'"""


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


def authentication(*headings: str) -> list[str]:
    return steps("secure/authentication.md", *headings)


def shell_in(tmp_path: Path) -> Callable[..., str]:
    """Returns a function that runs scripts in one shell, which exits at the first failure."""
    home = tmp_path / "home"
    home.mkdir()
    environment = {
        "PATH": f"{clients.link_programs(tmp_path / 'bin')}:{network.path()}",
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
        with network.Network(1) as machines:
            command = [*machines.enter(0), "bash", "-euo", "pipefail", "-c", script]
            code = run_group(command, home, environment, output, 120)
        logs = "".join(path.read_text() for path in home.glob("**/node*.log"))
        assert code == 0, output.read_text() + logs
        assert [line for line in logs.splitlines() if ERROR_LINE.search(line)] == []
        return output.read_text()

    return run
