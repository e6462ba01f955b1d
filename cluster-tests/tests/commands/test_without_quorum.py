"""The commands say when nodes are unreachable, and when the node has no quorum."""

import time

import pytest

from squorum_tests.nodes.shell import Shell
from squorum_tests.sqs import access_keys
from squorum_tests.waiting import wait_for

# A node authorizes requests with metadata of up to this age while authentication is disabled.
METADATA_AGE_MAX_SECONDS = 10


@pytest.mark.long("waits until the metadata is out of date")
@pytest.mark.skipif(access_keys.is_secured, reason="signatures need a quorum")
def test_reads_warn_and_changes_name_the_cause(cluster, shell):
    shell = Shell(shell.home, cluster.nodes[0])
    shell.run("queue", "create", "jobs")
    cluster.kill(2)
    wait_for(lambda: "Unreachable nodes" in shell.run("queue", "list", "--problems"))
    assert "quorum" not in shell.outputs("queue", "list")[1].replace("squorum", "")

    cluster.kill(1)
    wait_for(lambda: shell.node.status()["health"] == "unavailable")
    for pause in (0, METADATA_AGE_MAX_SECONDS + 1):
        time.sleep(pause)
        for command in ("list", "list --problems", "list -o json", "show jobs", "history"):
            output, warning = shell.outputs("queue", *command.split())
            assert "has no quorum" in warning
            assert "out of date" in warning
            assert "No problems" not in output
    assert "has no quorum" in shell.error("queue", "send", "jobs", "a")
    assert "has no quorum" in shell.error("topic", "list")
