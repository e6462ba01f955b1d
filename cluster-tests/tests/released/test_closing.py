"""Each security setting that 0.5.0 needs can be added to 0.4.0 first, and survives a rollback."""

import socket
from collections.abc import Callable
from dataclasses import dataclass

import pytest

from squorum_tests.nodes import keys
from squorum_tests.nodes.cluster import Cluster
from squorum_tests.nodes.node import Node
from squorum_tests.nodes.released import FEATURE_LEVEL, newest_below
from squorum_tests.nodes.upgrading import restart
from squorum_tests.sqs import access_keys, client
from squorum_tests.sqs.access_keys import ROOT
from squorum_tests.workloads.profile import Profile
from squorum_tests.workloads.scenarios import one_name
from squorum_tests.workloads.workload import judge, running

pytestmark = [
    pytest.mark.released_binary,
    pytest.mark.timeout(900),
    pytest.mark.long("each case restarts three nodes three times"),
]

RELEASE = newest_below(18)
ALLOW = "SQUORUM_ALLOW_UNAUTHENTICATED"
PROXY_PORT = 9327
PROFILES = [Profile(name, send_period_seconds=0.1) for name in ("load", "load.fifo")]


@dataclass(frozen=True)
class Row:
    """`before` configures a node as 0.4.0 allowed, and `step` is the changelog's remedy. `probe` makes
    the request that the row is about."""

    before: Callable[[Node], object]
    step: Callable[[Node], object]
    is_secured: bool = True
    probe: Callable[[Node], object] = lambda _: None


def setting(name: str, value: str) -> Callable[[Node], object]:
    return lambda node: node.environment.update({name: value})


def with_certificate(node: Node) -> None:
    files = keys.make_certificates(node.directory / "tls", "node", node.place.host)
    node.environment["SQUORUM_TLS_CERTIFICATE"] = str(files / "node.pem")
    node.environment["SQUORUM_TLS_KEY"] = str(files / "node-key.pem")


def behind_balancer(node: Node) -> None:
    node.arguments += ("--listen", f"balanced=0.0.0.0:{PROXY_PORT}", "--proxy-protocol", "balanced")


def through_balancer(node: Node) -> None:
    with socket.create_connection((node.place.host, PROXY_PORT), 30) as connection:
        connection.sendall(b"PROXY TCP4 192.0.2.7 192.0.2.1 1 2\r\nGET /health HTTP/1.0\r\n\r\n")
        assert connection.recv(64).startswith(b"HTTP/1.")


def root_file_mode(mode: int) -> Callable[[Node], object]:
    return lambda node: (node.directory / "root-credentials").chmod(mode)


def sets_kms_key(node: Node) -> None:
    """The remedy takes effect for the cluster once every node has the key."""
    sqs = client.of_service("sqs", node.endpoint, ROOT)
    url = sqs.create_queue(QueueName=f"sealed-{node.pid}")["QueueUrl"]
    sqs.set_queue_attributes(QueueUrl=url, Attributes={"KmsMasterKeyId": "alias/aws/sqs"})


ROWS = {
    "open": Row(lambda _: None, setting(ALLOW, "true"), is_secured=False),
    "certificate": Row(with_certificate, setting("SQUORUM_REQUIRE_TLS", "false")),
    "proxy": Row(
        behind_balancer, setting("SQUORUM_TRUSTED_PROXIES", "10.77.0.0/16"), probe=through_balancer
    ),
    "root-file": Row(root_file_mode(0o644), root_file_mode(0o600)),
    "kms": Row(lambda _: None, lambda node: keys.use_master_keys(node, "one"), probe=sets_kms_key),
    "variable": Row(
        setting("SQUORUM_AUDIT_LOGS", "-"), lambda node: node.environment.pop("SQUORUM_AUDIT_LOGS")
    ),
}


def roll(cluster: Cluster, program, row: Row) -> None:
    for node in cluster.nodes:
        restart(node, program)
        cluster.wait_until_well()
        for each in cluster.nodes:
            row.probe(each)


@pytest.mark.parametrize("name", ROWS)
def test_no_request_fails(make_cluster, name):
    row, cluster = ROWS[name], make_cluster(program=RELEASE.binary())
    for node in cluster.nodes:
        del node.environment[ALLOW]
        if row.is_secured:
            node.found_closed()
        row.before(node)
    cluster.start()
    key = ROOT if row.is_secured else access_keys.ANY
    with (
        one_name(cluster) as endpoint,
        running(endpoint, PROFILES, 1, lambda url: client.make(url, None, key)) as workloads,
    ):
        for node in cluster.nodes:
            row.step(node)
        for program in (None, RELEASE.binary(), None):
            roll(cluster, program, row)
        owner = ("--data-dir", str(cluster.nodes[0].data_dir))
        with pytest.MonkeyPatch.context() as patch:
            for variable, value in key.environment.items():
                patch.setenv(variable, value)
            finished = cluster.command(0, "upgrade", "finish", *owner)
        assert f"feature level {FEATURE_LEVEL}" in finished.stdout, finished.stderr
        cluster.wait_until_well()
        judge(workloads, acked_min=100)
    assert [failure for it in workloads for failure in it.history.failures] == []
