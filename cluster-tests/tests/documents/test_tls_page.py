"""Runs the commands in docs/secure/tls.md as printed."""

import re

import pytest

from squorum_tests import needs
from squorum_tests.programs.documents import fenced
from squorum_tests.programs.security_pages import (
    APPLICATION,
    authentication,
    section,
    shell_in,
    steps,
)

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

pytestmark = needs.NAMESPACES


def tls(*headings: str) -> list[str]:
    return steps("secure/tls.md", *headings)


@pytest.fixture
def run(tmp_path):
    return shell_in(tmp_path)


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


def settings_of(heading: str) -> str:
    """Returns a command that appends the section's settings to a node's configuration."""
    (block,) = (it for it in fenced(section("secure/tls.md", heading)) if it.language == "toml")
    return f"cat >> /etc/squorum/squorum.toml <<EOF\n{block.text}EOF"


@pytest.mark.parametrize("is_running", [True, False], ids=["running", "new"])
def test_tls_on_three_nodes(run, is_running):
    peers, clients = "Protect the connections between nodes", "Enable TLS on a running cluster"
    secret, install_secret, plain_restart, new_secret, append, replace = tls(peers)
    protect = on_each_machine(install_secret, settings_of(peers))
    certificates, install, restart = tls(clients)
    configure = on_each_machine(install, settings_of(clients))
    require = on_each_machine("sed -i /require-tls/d /etc/squorum/squorum.toml")
    start = on_each_machine("systemctl start squorum")
    healthy = "until squorum status > /dev/null 2>&1; do sleep 0.2; done"
    (connect,) = tls("Connect over TLS")
    # The first node learns that another has caught up only when it next polls that node.
    wait = connect.replace("squorum status", healthy)
    if is_running:
        rolling = on_each_machine(restart)
        rollout = (
            *(start, healthy, secret, protect, on_each_machine(plain_restart)),
            # The rotation overlaps with the next steps, whose restarts replace its waits.
            *(new_secret, on_each_machine(append), certificates, configure, rolling),
            *(on_each_machine(replace), wait, require, rolling),
        )
    else:
        rollout = (secret, protect, certificates, configure, require, start, wait)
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
