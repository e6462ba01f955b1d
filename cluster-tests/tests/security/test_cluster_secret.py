"""The cluster secret, and the rules that keep the peer port of a secured cluster closed."""

import base64
import json
import secrets
import signal
import stat
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from squorum_tests.machines import wire
from squorum_tests.nodes import keys
from squorum_tests.nodes.cluster import CLUSTER_PORT, Cluster, peers_on_loopback
from squorum_tests.nodes.commands import run_as_user
from squorum_tests.nodes.node import CLUSTER_SECRET, Node
from squorum_tests.nodes.peer_port import (
    OTHER_SECRET,
    answers_plainly,
    findings,
    peer_address,
    refusal,
    roll,
    secured,
    traffic,
)
from squorum_tests.nodes.securing import run_secure, secure
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import ROOT
from squorum_tests.sqs.identities import new_user
from squorum_tests.sqs.queue import create_queue
from squorum_tests.waiting import wait_for

SECRET_FILE = "SQUORUM_CLUSTER_SECRET_FILE"


def is_ready_without_plaintext(*nodes: Node) -> bool:
    assert not answers_plainly(nodes[0])
    return all(node.is_ready() for node in nodes)


def with_seeds(node: Node) -> None:
    """Makes the node its own only seed, so that it opens the peer port."""
    node.arguments += peers_on_loopback(1)[0]


def joining(make_node, member: Node) -> Node:
    (own,) = peers_on_loopback(1)
    return make_node(arguments=(*own[:4], "--seeds", peer_address(member)))


def test_concurrent_commands_create_one_private_file(tmp_path):
    def create(_: int) -> bool:
        done = run_as_user(tmp_path, "cluster-secret", "secret", "-o", "json")
        assert done.returncode == 0, done.stderr
        return json.loads(done.stdout)["is_new"]

    with ThreadPoolExecutor(8) as pool:
        assert sum(pool.map(create, range(8))) == 1
    (file,) = tmp_path.iterdir()
    text = file.read_text()
    assert len(base64.b64decode(text)) == 32
    assert stat.S_IMODE(file.stat().st_mode) == 0o600
    assert not create(0)
    assert file.read_text() == text


@pytest.mark.parametrize(
    ("text", "mode", "expected"),
    [
        ("correct horse battery staple", 0o600, "`squorum cluster-secret FILE`"),
        (f"# comment\n{CLUSTER_SECRET}\n{CLUSTER_SECRET[:-4]}", 0o600, "line 3 of"),
        ("# comment\n", 0o600, "contains no cluster secret"),
        (CLUSTER_SECRET, 0o644, "gives other users access"),
    ],
    ids=["passphrase", "truncated", "empty", "readable"],
)
def test_an_invalid_file_is_rejected_and_kept(make_node, text, mode, expected):
    node = make_node()
    file = node.use_cluster_secret(text)
    file.chmod(mode)
    done = run_as_user(node.directory, "cluster-secret", file)
    assert done.returncode == 1
    for message in (done.stderr, refusal(node)):
        assert expected in message
        assert "horse" not in message
        assert CLUSTER_SECRET[:20] not in message
    assert file.read_text() == f"{text}\n"


def test_a_new_cluster_never_accepts_plaintext_and_hides_its_traffic(make_cluster, tmp_path):
    cluster = make_cluster(arguments=("--shards", "2"))
    for node in cluster.nodes:
        node.found_closed()
    first, marker = cluster.nodes[0], secrets.token_hex(32)
    with wire.recorded(first.place, CLUSTER_PORT, tmp_path / "record"):
        first.spawn()
        wait_for(lambda: "waiting for seed" in first.readiness())
        assert not answers_plainly(first)
        for node in cluster.nodes[1:]:
            node.spawn()
        wait_for(lambda: is_ready_without_plaintext(*cluster.nodes), interval=0.02)
        iam, sqs = (client.of_service(it, first.endpoint, ROOT) for it in ("iam", "sqs"))
        ana = new_user(iam, "ana")
        create_queue(sqs, "jobs").send(marker * 1000)
    record = (tmp_path / "record").read_bytes()
    assert len(record) > 1000 * len(marker)
    for secret in (marker, ROOT.secret, ana.secret, ana.id):
        assert secret.encode() not in record
    assert not any(answers_plainly(node) for node in cluster.nodes)
    assert "peer port" not in findings(first)
    assert first.status()["certificates"] == []
    assert "squorum_cluster_tls_certificate" not in first.admin_get("/metrics", 30)[1]


def test_only_a_node_with_the_secret_can_ask_to_join(start_node, make_node):
    member = start_node(with_seeds, Node.use_cluster_secret)
    node = joining(make_node, member)
    for secret, reason in ((None, "this node needs the same"), (OTHER_SECRET, "a different")):
        if secret:
            node.use_cluster_secret(secret)
        node.spawn()
        wait_for(lambda it=reason: it in node.readiness())
        assert "--cluster-secret-file" in node.wait_for_log(reason)[0]
        member.wait_for_log("rejected a connection to the peer port")
        assert member.status()["waiting"] == []
        assert node.stop() == 0
    # Comments, a byte order mark and CRLF are accepted, and every secret is trusted.
    node.use_cluster_secret(f"\ufeff# new\r\n{OTHER_SECRET}\r\n\r\n {CLUSTER_SECRET} \r")
    Cluster([member, node]).start_waiting(1, through=0)
    assert not answers_plainly(node)


def test_a_secured_node_needs_a_secret_only_while_it_has_seeds(start_node):
    node = start_node(Node.use_cluster_secret)
    secure(Cluster([node]), "--prepare")
    node.proves_ownership = True
    node.environment["SQUORUM_ALLOW_UNAUTHENTICATED"] = "true"
    del node.environment[SECRET_FILE]
    roll(Cluster([node]))
    assert node.stop() == 0

    alone = node.arguments
    with_seeds(node)
    message = refusal(node)
    assert "has access keys" in message
    assert "`squorum cluster-secret FILE`" in message
    node.use_cluster_secret()
    node.spawn()
    wait_for(lambda: is_ready_without_plaintext(node), interval=0.01)
    node.wait_for_log("TLS is now required")
    assert node.stop() == 0

    del node.environment[SECRET_FILE]
    assert "uses TLS for all connections" in refusal(node)
    node.arguments = alone
    node.start()


def test_secure_waits_for_every_member_and_closes_the_port(start_cluster):
    def assert_refused(*expected: str) -> str:
        for arguments in ((), ("--prepare",)):
            done = run_secure(cluster, *arguments)
            assert done.returncode == 1
            assert all(text in done.stderr for text in expected), done.stderr
        return done.stderr

    def name(node: Node) -> None:
        node.environment["SQUORUM_NAME"] = node.directory.name

    cluster = start_cluster(3, name)
    assert_refused("node0", "`squorum cluster-secret FILE`", "--cluster-secret-file")
    roll(cluster, Node.use_cluster_secret, only=(0, 1))
    assert "node1" not in assert_refused("node2", "--cluster-secret-file")
    assert "authentication-disabled" in findings(cluster.nodes[0])
    roll(cluster, Node.use_cluster_secret, only=(2,))
    secure(cluster)
    for node in cluster.nodes:
        node.wait_for_log("TLS is now required")
        assert not answers_plainly(node)


@pytest.mark.long("restarts three nodes")
def test_a_wrong_secret_never_falls_back_to_plaintext(start_cluster):
    cluster = start_cluster(3)
    right, wrong, _ = cluster.nodes
    roll(cluster, Node.use_cluster_secret, only=(0,))
    assert wrong.stop() == 0
    wrong.use_cluster_secret(OTHER_SECRET)
    wrong.spawn()
    for node, other in ((right, wrong), (wrong, right)):
        node.wait_for_log("has a different cluster secret")
        wait_for(lambda it=node: "peer-tls-failed" in findings(it))
        assert f"a TLS connection to {peer_address(other)}" in findings(node)
        assert Cluster([node]).command(0, "status").returncode != 0
    # The corrected file takes effect without a restart.
    wrong.use_cluster_secret()
    cluster.wait_until_well()


@pytest.mark.long("waits until the node finds itself cut off")
def test_a_member_with_a_wrong_secret_says_why_it_is_not_ready(start_cluster):
    node = start_cluster(3, Node.found_closed).nodes[2]
    assert node.stop() == 0
    node.use_cluster_secret(OTHER_SECRET)
    node.spawn()
    wait_for(lambda: "a different cluster secret" in node.readiness())


@pytest.mark.long("restarts three nodes under load")
def test_the_secret_is_rotated_under_load(make_cluster, make_node):
    cluster = secured(make_cluster())
    old, new = CLUSTER_SECRET, OTHER_SECRET
    with traffic(cluster):
        for lines in ((old, new), (new, old), (new,)):
            for index, node in enumerate(cluster.nodes):
                node.use_cluster_secret(*lines)
                node.process.send_signal(signal.SIGHUP)
                # A restart makes the nodes connect while their files differ.
                roll(cluster, only=((index + 1) % 3,))
        roll(cluster)
    former = joining(make_node, cluster.nodes[0])
    former.use_cluster_secret(old)
    former.spawn()
    former.wait_for_log("has a different cluster secret")


@pytest.mark.long("restarts three nodes four times under load")
def test_a_cluster_moves_from_a_secret_to_certificates_and_back(make_cluster, tmp_path):
    cluster = secured(make_cluster())
    with traffic(cluster):
        roll(cluster, lambda it: keys.use_cluster_certificate(it, tmp_path, it.directory.name))
        assert len(cluster.nodes[0].status()["certificates"]) == 1
        roll(cluster, lambda it: it.environment.pop(SECRET_FILE))
        roll(cluster, Node.use_cluster_secret)
        roll(cluster, lambda it: it.environment.pop("SQUORUM_CLUSTER_TLS_DIRECTORY"))
    assert not any(answers_plainly(node) for node in cluster.nodes)


@pytest.mark.long("waits for the ten seconds to pass")
def test_tls_is_not_required_while_a_member_is_down(start_cluster):
    cluster = start_cluster(3)
    roll(cluster, Node.use_cluster_secret)
    cluster.kill(2)
    time.sleep(12)
    assert answers_plainly(cluster.nodes[0])
    assert "is unreachable" in run_secure(cluster).stderr
    cluster.start_node(2)
    keys.wait_until_plain_connections_end(cluster)


@pytest.mark.long("restores into four clusters")
@pytest.mark.parametrize("source", ["backup", "salvage"])
def test_a_restore_keeps_the_targets_requirement(start_node, repository, source):
    original = start_node(with_seeds, Node.use_cluster_secret)
    if source == "backup":
        repository.create(original)
    else:
        assert original.stop() == 0
        repository.salvage(original.data_dir)
    target = start_node(with_seeds)
    repository.restore(target)
    roll(Cluster([target]))
    assert answers_plainly(target)
    target = start_node(with_seeds, lambda it: it.use_cluster_secret(OTHER_SECRET))
    repository.restore(target)
    assert target.stop() == 0
    del target.environment[SECRET_FILE]
    assert "uses TLS for all connections" in refusal(target)


@pytest.mark.long("restores a backup")
def test_a_backup_with_keys_needs_a_protected_peer_port(start_node, repository):
    repository.create(start_node(Node.found_closed))
    node = start_node(with_seeds)
    refused = repository.run("restore", node=node)
    assert (refused.returncode, "squorum cluster-secret" in refused.stderr) == (1, True)
    assert node.stop() == 0
    node.use_cluster_secret()
    node.start()
    assert repository.run("restore", node=node).returncode == 0
    assert client.of_service("sts", node.endpoint, ROOT).get_caller_identity()
