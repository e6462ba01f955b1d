"""Version 0.4.0 allowed authentication without TLS between nodes, and has no cluster secret."""

import time

import pytest

from squorum_tests.nodes import keys
from squorum_tests.nodes.cluster import Cluster, peers_on_loopback
from squorum_tests.nodes.commands import run_as_user
from squorum_tests.nodes.node import Node
from squorum_tests.nodes.peer_port import (
    answers_plainly,
    findings,
    peer_address,
    refusal,
    roll,
    secured,
    traffic,
)
from squorum_tests.nodes.released import RELEASES
from squorum_tests.sqs.access_keys import ROOT

(RELEASE,) = (release for release in RELEASES if str(release) == "0.4.0")

pytestmark = [
    pytest.mark.released_binary,
    pytest.mark.long("rolls three nodes forward and back"),
    pytest.mark.timeout(600),
]


def use_release(node: Node) -> None:
    node.program = RELEASE.binary()


def use_build(node: Node) -> None:
    node.program = None


def command(cluster: Cluster, *arguments: str) -> None:
    first = cluster.nodes[0]
    admin = f"http://{first.place.host}:{first.admin_port}"
    done = run_as_user(first.directory, *arguments, SQUORUM_ADMIN=admin, **ROOT.environment)
    assert done.returncode == 0, done.stderr


def test_a_secured_cluster_without_tls_upgrades_and_rolls_back_under_load(make_cluster):
    cluster = secured(make_cluster(), use_release)
    first = cluster.nodes[0]
    with traffic(cluster):
        assert first.stop() == 0
        for setting in ("SQUORUM_CLUSTER_SECRET_FILE", "SQUORUM_ROOT_CREDENTIALS_FILE"):
            del first.environment[setting]
        use_build(first)
        first.environment["SQUORUM_ALLOW_UNAUTHENTICATED"] = "true"
        assert "has access keys" in refusal(first)
        del first.environment["SQUORUM_ALLOW_UNAUTHENTICATED"]
        first.found_closed()
        first.start()
        cluster.wait_until_well()
        roll(cluster, use_build, only=(1, 2))
        # Certificates would make TLS permanent after ten seconds.
        time.sleep(12)
        assert "until the upgrade is finished" in findings(first)
        roll(cluster, use_release)
        roll(cluster, use_build)
        assert all(answers_plainly(node) for node in cluster.nodes)
        command(cluster, "upgrade", "finish")
        keys.wait_until_plain_connections_end(cluster)
        assert not any(answers_plainly(node) for node in cluster.nodes)
        assert "peer port" not in findings(first)
        roll(cluster)


def test_one_member_with_only_a_secret_keeps_the_rollback_open(start_cluster, tmp_path):
    cluster = start_cluster(3, Node.found_closed, use_release)

    def upgrade(node: Node) -> None:
        use_build(node)
        if node is not cluster.nodes[2]:
            keys.use_cluster_certificate(node, tmp_path / "tls", node.directory.name)

    roll(cluster, upgrade)
    time.sleep(12)
    roll(cluster, use_release)


def test_an_empty_node_joins_an_unfinished_upgrade_that_is_then_rolled_back(make_cluster):
    cluster = secured(make_cluster(), use_release)
    first, _, node = cluster.nodes
    lost = node.status()["this_node"]
    roll(cluster, use_build, only=(2,))
    cluster.kill_and_wipe(2)
    node.spawn()
    node.wait_for_log("has no cluster secret or certificate")
    assert not answers_plainly(node)
    assert first.status()["waiting"] == []
    assert node.stop() == 0
    for index in (0, 1):
        assert cluster.nodes[index].stop() == 0
        use_build(cluster.nodes[index])
        cluster.start_node(index)
    cluster.start_waiting(2, through=0)
    command(cluster, "node", "replace", lost)
    cluster.wait_until_well()
    with traffic(cluster):
        roll(cluster, use_release)


def test_a_node_without_a_secret_stops_when_it_receives_the_keys(start_cluster, make_node):
    cluster = start_cluster(3, Node.found_closed, use_release)
    first = cluster.nodes[0]
    command(cluster, "cluster", "set", "--replication-factor", "3")
    (own,) = peers_on_loopback(1)
    node = make_node(arguments=(*own[:4], "--seeds", peer_address(first)))
    waiting = Cluster([first, node]).start_waiting(1, through=0)
    with cluster.running_command(0, "node", "add", waiting, "--data-dir", str(first.data_dir)):
        assert node.process.wait(60) == 1
    assert "has access keys" in node.log_tail(1)
