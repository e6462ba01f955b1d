"""A data directory that exists only in memory is reported in the log and in every member's status."""

import os

import pytest

from squorum_tests.nodes.cluster import Cluster, peers_on_loopback
from squorum_tests.waiting import wait_for

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="mounting needs root")


def test_tmpfs_and_ramfs_are_reported(tmp_path, make_node):
    nodes = []
    for name, peers in zip(("disk", "tmpfs", "ramfs"), peers_on_loopback(3), strict=True):
        directory = tmp_path / name
        directory.mkdir()
        arguments = (*peers, "--name", f"on-{name}", "--shards", "1")
        nodes.append(make_node(data_dir=directory / "data", arguments=arguments))
        if name != "disk":
            mount_and_run = f'mount -t {name} {name} "$0" && exec "$@"'
            nodes[-1].under = ("unshare", "--mount", "sh", "-c", mount_and_run, str(directory))
    Cluster(nodes).start()

    def reported() -> set[tuple[str, str]]:
        findings = nodes[0].status()["findings"]
        found = [it for it in findings if it["code"] == "file-system-unsupported"]
        return {(it["severity"], it["what"]) for it in found}

    for node, name in zip(nodes[1:], ("tmpfs", "ramfs"), strict=True):
        assert f"is on {name}, which is not supported in production" in node.log_path.read_text()
        finding = ("warning", f"the data directory of node on-{name} is on {name}")
        wait_for(lambda finding=finding: finding in reported())
