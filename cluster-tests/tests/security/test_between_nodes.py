"""TLS between nodes: turned on one by one, under load, until plain connections end."""

import secrets
import shutil
import signal
import socket
import ssl
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from squorum_tests.machines import wire
from squorum_tests.nodes import keys
from squorum_tests.nodes.cluster import CLUSTER_PORT, Cluster
from squorum_tests.nodes.load import loading
from squorum_tests.nodes.peer_port import answers_plainly, refusal
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import ROOT
from squorum_tests.sqs.encryption import offering_tls
from squorum_tests.sqs.identities import new_user
from squorum_tests.sqs.queue import Queue, create_queue
from squorum_tests.waiting import wait_for
from squorum_tests.workloads.scenarios import NAME, one_name


def give_certificates(cluster: Cluster, directory) -> None:
    """To one running node after the other."""
    for index, node in enumerate(cluster.nodes):
        keys.use_cluster_certificate(node, directory, f"node{index}")
        assert node.stop() == 0
        cluster.start_node(index)


def test_plain_connections_end_once_nobody_needs_them(cluster, tmp_path):
    queue = create_queue(client.sqs_of_users(cluster.nodes[0].endpoint), "jobs")
    queue.send("before")
    assert answers_plainly(cluster.nodes[1])
    # One of them comes back at another address.
    moved = cluster.nodes[2]
    before, after = (f"{moved.place.host}:{port}" for port in (CLUSTER_PORT, CLUSTER_PORT + 1))
    moved.arguments = tuple(after if given == before else given for given in moved.arguments)
    give_certificates(cluster, tmp_path / "tls")
    assert "certificate required" in alert_for(stranger(), cluster)
    keys.wait_until_plain_connections_end(cluster)
    assert not any(answers_plainly(node) for node in cluster.nodes)
    assert queue.receive_one()["Body"] == "before"

    # Who comes back needs his certificate from the first moment on.
    node = cluster.nodes[2]
    assert node.stop() == 0
    directory = node.environment.pop("SQUORUM_CLUSTER_TLS_DIRECTORY")
    assert "--cluster-tls-directory is required" in refusal(node)
    keys.use_cluster_certificate(node, tmp_path / "foreign", "node2")
    node.spawn()
    wait_for(lambda: f"a TLS connection to {after}" in str(cluster.nodes[0].status()["findings"]))
    cluster.kill(2)
    node.environment["SQUORUM_CLUSTER_TLS_DIRECTORY"] = directory
    cluster.start_node(2)
    assert node.metric("squorum_cluster_tls_certificate_expires_at_seconds") > time.time()


def security_gaps(node) -> str:
    return str([it for it in node.status()["findings"] if it["code"] == "security-incomplete"])


def test_status_does_not_report_a_peer_port_that_is_not_open(node):
    """The single node has no seeds, so it does not listen on the peer port."""
    assert "data directories" in security_gaps(node)
    assert "peer port" not in security_gaps(node)


def stranger() -> ssl.SSLContext:
    context = ssl.create_default_context()
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    context.set_alpn_protocols(["squorum"])
    return context


def alert_for(context: ssl.SSLContext, cluster: Cluster) -> str:
    place = cluster.nodes[0].place
    with (
        socket.create_connection((place.host, CLUSTER_PORT), timeout=10) as plain,
        context.wrap_socket(plain) as stream,
        pytest.raises(ssl.SSLError) as caught,
    ):
        stream.recv(1)
    return str(caught.value).lower().replace("_", " ")


def send_marked(cluster: Cluster, marker: str, file: Path) -> bytes:
    """Sends and receives the marker. Answers what the nodes said to each other meanwhile."""
    with wire.recorded(cluster.nodes[0].place, CLUSTER_PORT, file):
        sqs = client.sqs(cluster.nodes[0].endpoint)
        queue = create_queue(sqs, "jobs")
        attribute = {"DataType": "String", "StringValue": marker}
        for _ in range(20):
            queue.send(marker, MessageAttributes={"a": attribute})
        assert set(queue.all_bodies()) == {marker}
    return file.read_bytes()


def test_nothing_can_be_read_on_the_wire(make_cluster, tmp_path):
    """Nor on disks, in logs, or at the admin port."""
    plain = make_cluster()
    plain.start()
    marker = secrets.token_hex(32)
    # It would be found if it were there.
    assert marker.encode() in send_marked(plain, marker, tmp_path / "plain")
    # TLS hides it without sealing.
    give_certificates(plain, tmp_path / "tls")
    assert marker.encode() not in send_marked(plain, marker, tmp_path / "unsealed")
    for node in plain.nodes:
        assert node.stop() == 0

    # Sealing hides it without TLS.
    cluster = make_cluster()
    for node in cluster.nodes:
        keys.use_master_keys(node, "one")
        node.environment["SQUORUM_LOG"] = "trace"
    cluster.start()
    keys.wait_until_sealed(cluster.nodes[0], "one")
    record = send_marked(cluster, marker, tmp_path / "encrypted")
    assert len(record) > 20 * len(marker)
    assert marker.encode() not in record
    for node in cluster.nodes:
        for path in ("/metrics", "/status", "/queues", "/keys"):
            assert marker not in node.admin_get(path, 30)[1]
        assert marker not in node.log_path.read_text()
        assert node.stop() == 0
        assert keys.files_with(node.data_dir, marker.encode()) == []


def test_no_secret_can_be_read_on_the_wire(make_cluster, tmp_path):
    """Nor on disks, in logs, or at the admin port."""
    cluster = make_cluster()
    for node in cluster.nodes:
        node.found_closed()
        keys.use_master_keys(node, "one")
        node.environment["SQUORUM_LOG"] = "trace"
    cluster.start()
    first = cluster.nodes[0]
    keys.wait_until_sealed(first, "one")
    with wire.recorded(first.place, CLUSTER_PORT, tmp_path / "record"):
        iam = client.of_service("iam", first.endpoint, ROOT)
        ana = new_user(iam, "ana")
        for node in cluster.nodes:
            assert client.of_service("sts", node.endpoint, ana).get_caller_identity()
    record = (tmp_path / "record").read_bytes()
    # The ID travels with the secret, and only TLS hides it.
    assert len(record) > 1000
    assert ana.id.encode() not in record
    assert ana.secret.encode() not in record
    for node in cluster.nodes:
        for path in ("/metrics", "/status", "/queues", "/keys"):
            status, text = node.admin_get(path, 30)
            assert status == 200
            assert ana.secret not in text
    for node in cluster.nodes:
        assert node.stop() == 0
        assert ana.secret not in node.log_path.read_text()
        assert keys.files_with(node.data_dir, ana.secret.encode()) == []


@pytest.mark.long("the short form replaces the certificates")
def test_the_authority_is_replaced_node_by_node(cluster, tmp_path):
    used, new = tmp_path / "tls", tmp_path / "new"
    give_certificates(cluster, used)
    keys.wait_until_plain_connections_end(cluster)
    leaked = keys.make_certificates(used, "leaked")
    names = [f"node{index}" for index in range(3)]
    for name in names:
        keys.make_certificates(new, name)
        both = (used / "ca.pem").read_text() + (new / "ca.pem").read_text()
        (used / name / "ca.pem").write_text(both)
    for files in ((), ("node.pem", "node-key.pem"), ("ca.pem",)):
        # A running node could read a pair that is half copied.
        for index, name in enumerate(names):
            assert cluster.nodes[index].stop() == 0
            for file in files:
                shutil.copy(new / name / file, used / name / file)
            cluster.start_node(index)
    sqs = client.sqs_of_users(cluster.nodes[0].endpoint)
    queue = create_queue(sqs, "jobs")
    queue.send("after")
    assert queue.receive_one()["Body"] == "after"

    context = stranger()
    context.load_cert_chain(leaked / "node.pem", leaked / "node-key.pem")
    assert "alert" in alert_for(context, cluster)


def test_a_node_with_an_empty_disk_gets_all_that_is_sealed(make_cluster, tmp_path):
    """By a snapshot, as the log is short."""
    cluster = make_cluster(arguments=("--log-retention-mib", "1", "--checkpoint-mib", "1"))
    for index, node in enumerate(cluster.nodes):
        keys.use_cluster_certificate(node, tmp_path / "tls", f"node{index}")
        keys.use_master_keys(node, "one")
    cluster.start()
    keys.wait_until_sealed(cluster.nodes[0], "one")
    queue = create_queue(client.sqs_of_users(cluster.nodes[0].endpoint), "jobs")
    marker = secrets.token_hex(32)
    bodies = [marker * 8_000] * 10
    for body in bodies:
        queue.send(body)
    keys.wait_until_plain_connections_end(cluster)
    node = cluster.nodes[2]
    lost = node.status()["this_node"]
    cluster.kill_and_wipe(2)
    cluster.start_waiting(2, through=0)
    replaced = cluster.command(0, "node", "replace", lost)
    assert replaced.returncode == 0, replaced.stderr
    node.wait_until_ready()
    assert Queue(client.sqs_of_users(node.endpoint), queue.url).all_bodies() == bodies
    node.wait_for_log("snapshot")
    assert node.stop() == 0
    assert keys.files_with(node.data_dir, marker.encode()) == []


def make_certificates(cluster: Cluster, directory: Path) -> None:
    """For nodes and clients alike."""
    for index, node in enumerate(cluster.nodes):
        keys.make_certificates(directory, f"node{index}", node.place.host, NAME)


def restart_under_load(cluster: Cluster, scheme: str) -> None:
    """One node after the other, beside a client with its own retries."""
    with one_name(cluster) as endpoint:
        sqs = client.sqs_of_users(endpoint.replace("http", scheme, 1))
        queue = create_queue(sqs, f"jobs-{scheme}")
        sent, over = [], threading.Event()

        def send() -> None:
            while not over.is_set():
                queue.send(str(len(sent)))
                sent.append(str(len(sent)))

        with ThreadPoolExecutor(1) as pool:
            sending = pool.submit(send)
            try:
                for index, node in enumerate(cluster.nodes):
                    assert node.stop() == 0
                    cluster.start_node(index)
            finally:
                over.set()
            sending.result()
        assert sent
        assert set(queue.all_bodies()) == set(sent)


def test_keys_and_certificates_change_under_load(cluster, tmp_path, monkeypatch):
    """The cluster starts without encryption. Clients that trust the authority do not notice."""
    directory = tmp_path / "tls"
    make_certificates(cluster, directory)
    for index, node in enumerate(cluster.nodes):
        keys.use_master_keys(node, "one")
        own = directory / f"node{index}"
        node.environment |= offering_tls(own / "node.pem", own / "node-key.pem")
        node.environment["SQUORUM_CLUSTER_TLS_DIRECTORY"] = str(own)
    restart_under_load(cluster, "http")
    cluster.wait_until_well()
    keys.wait_until_sealed(cluster.nodes[0], "one")
    keys.wait_until_plain_connections_end(cluster)
    with loading("pipeline", cluster.nodes, ca=directory / "ca.pem", rate=200):
        for ids in (("one", "two"), ("two",)):
            make_certificates(cluster, directory)
            for node in cluster.nodes:
                keys.write_master_keys(node.directory / "master-keys", *ids)
                node.process.send_signal(signal.SIGHUP)
            keys.wait_until_sealed(cluster.nodes[0], "two")
            assert cluster.nodes[1].admin_post("/keys", {"account": client.ACCOUNT})[0] == 200
    for node in cluster.nodes:
        del node.environment["SQUORUM_REQUIRE_TLS"]
    monkeypatch.setenv("AWS_CA_BUNDLE", str(directory / "ca.pem"))
    restart_under_load(cluster, "https")
