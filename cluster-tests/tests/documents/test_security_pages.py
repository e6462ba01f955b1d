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

# An application that relies on the shell's variables for its credentials.
APPLICATION = """python -c '
import os, boto3
sqs = boto3.client("sqs", endpoint_url=os.environ["AWS_ENDPOINT_URL"])
url = sqs.create_queue(QueueName="orders")["QueueUrl"]
sqs.send_message(QueueUrl=url, MessageBody="hello")
print(url, sqs.receive_message(QueueUrl=url, WaitTimeSeconds=5)["Messages"][0]["Body"], sep="\\n")
'"""

# Stands in for three machines with systemd. `machine N` selects the node that later commands mean.
MACHINES = """
machine() {
    n=$1 port=$((9314 + 10 * $1))
    admin=localhost:$((port + 1))
}
systemctl() {
    if [[ -n ${pids[n]-} ]]; then kill "${pids[n]}"; wait "${pids[n]}"; fi
    squorum serve --config "etc$n/squorum.toml" >> "node$n.log" 2>&1 &
    pids[n]=$!
}
for each in 1 2 3; do
machine "$each"
mkdir "etc$n"
cat > "etc$n/squorum.toml" <<EOF
name = "node$n"
data-dir = "$PWD/data$n"
listen = "127.0.0.1:$port"
admin-listen = "127.0.0.1:$((port + 1))"
cluster-listen = "127.0.0.1:$((port + 2))"
seeds = ["127.0.0.1:9326", "127.0.0.1:9336", "127.0.0.1:9346"]
EOF
done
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
        *authentication("Before you begin", "Enable authentication"),
        APPLICATION,
        "squorum status && squorum queue list",
        *tls("Enable TLS on a single node", "Connect over TLS"),
        APPLICATION,
    )
    assert "arn:aws:iam::000000000000:root" in output
    assert {"403", "hello", "https://localhost:9324/000000000000/orders"} <= set(output.split("\n"))


def test_tls_without_authentication(run):
    output = run(
        *tls("Enable TLS on a single node", "Connect over TLS"),
        "curl -s 'http://localhost:9324/?Action=ListQueues'",
    )
    assert "https://localhost:9324/000000000000/orders" in output
    assert "InvalidSecurity" in output


def test_authentication_without_downtime_and_from_the_first_start(run):
    _, shell, _, anonymous = authentication("Enable authentication")
    prepare, *rest = authentication("Enable authentication without downtime")
    output = run(
        *authentication("Before you begin"),
        prepare,
        shell,
        *rest,
        anonymous,
        *authentication("Require authentication from the first start"),
        anonymous,
        "AWS_SHARED_CREDENTIALS_FILE=root-credentials squorum user list",
    )
    assert output.splitlines().count("403") == 2


def on_each_machine(*scripts: str) -> str:
    """Rewrites commands for systemd so that they apply to each node of `MACHINES` in turn."""
    script = "\n".join(scripts).replace("\\\n", "")
    script = re.sub(r"sudo (-u squorum )?|-o squorum ", "", script)
    script = re.sub(r"^squorum status .*", r"until \g<0>; do sleep 0.2; done", script, flags=re.M)
    for printed, local in (
        ("/etc/squorum", "$PWD/etc$n"),
        ("/var/lib/squorum", "data$n"),
        ("localhost:9325", "$admin"),
        ("node1/", "tls/node$n/"),
    ):
        script = script.replace(printed, local)
    return f'for each in 1 2 3; do\nmachine "$each"\n{script}\ndone'


@pytest.mark.parametrize("is_running", [True, False], ids=["running", "new"])
def test_tls_on_three_nodes(run, is_running):
    heading = "Enable TLS on a running cluster"
    certificates, install, restart = tls(heading)
    (settings,) = (
        it.text for it in fenced(section("secure/tls.md", heading)) if it.language == "toml"
    )
    assert "cluster-tls-directory" in tomllib.loads(settings)
    configure = on_each_machine(install, f"cat >> /etc/squorum/squorum.toml <<EOF\n{settings}EOF")
    require = on_each_machine("echo 'require-tls = true' >> /etc/squorum/squorum.toml")
    start = on_each_machine("systemctl start squorum")
    healthy = "until squorum status > /dev/null 2>&1; do sleep 0.2; done"
    (connect,) = tls("Connect over TLS")
    # The first node learns that another has caught up only when it next polls that node.
    wait = connect.replace("squorum status", healthy)
    if is_running:
        rolling = on_each_machine(restart)
        rollout = (start, healthy, certificates, configure, rolling, wait, require, rolling)
    else:
        rollout = (certificates, configure, require, start, wait)
    enable, shell, *_ = authentication("Enable authentication")
    output = run(
        MACHINES,
        *rollout,
        enable.replace("squorum secure", "squorum secure --data-dir data1"),
        shell.replace("http:", "https:"),
        "aws --endpoint-url https://localhost:9334 sqs create-queue --queue-name orders",
        "squorum status",
        'kill "${pids[@]}"',
    )
    assert "https://localhost:9334/000000000000/orders" in output
    assert "HEALTHY" in output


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
