"""TLS with clients: what they need, what is refused, and certificates that change."""

import json
import re
import signal
import socket
import ssl
import time
import urllib.request
from functools import partial

import boto3
import pytest
from botocore.config import Config
from botocore.exceptions import ClientError, SSLError

from squorum_tests.backup.forward_proxy import forward_proxy
from squorum_tests.nodes.commands import run_as_user
from squorum_tests.nodes.keys import make_certificates
from squorum_tests.nodes.node import Node
from squorum_tests.nodes.peer_port import refusal
from squorum_tests.sqs import access_keys, client
from squorum_tests.sqs.encryption import offering_tls
from squorum_tests.sqs.signatures import Request
from squorum_tests.waiting import wait_for


@pytest.fixture
def certificates(tmp_path):
    directory = tmp_path / "tls"
    make_certificates(directory, "node1", "127.0.0.1", "localhost")
    return directory


@pytest.fixture
def node(make_node, certificates) -> Node:
    """Shows its certificate to whoever begins with TLS."""
    node = make_node()
    folder = certificates / "node1"
    node.environment |= offering_tls(folder / "node.pem", folder / "node-key.pem")
    node.start()
    return node


def encrypted(node: Node, ca):
    return boto3.client(
        "sqs",
        endpoint_url=node.endpoint.replace("http://", "https://"),
        region_name=client.REGION,
        verify=str(ca),
        config=Config(retries={"total_max_attempts": 1}),
        aws_access_key_id=access_keys.of_users().id,
        aws_secret_access_key=access_keys.of_users().secret,
    )


@pytest.mark.parametrize("version", [ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3])
def test_a_returning_client_resumes_its_session(node, certificates, version):
    context = ssl.create_default_context(cafile=certificates / "ca.pem")
    context.maximum_version = version
    address = ("127.0.0.1", int(node.endpoint.rpartition(":")[2]))
    session = None
    for is_returning in (False, True, True):
        plain = socket.create_connection(address, timeout=60)
        with context.wrap_socket(plain, server_hostname=address[0], session=session) as connection:
            connection.sendall(b"GET /health HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n")
            assert connection.recv(4096).startswith(b"HTTP/1.1 ")
            assert connection.session_reused == is_returning
            session = connection.session


def test_both_are_served_on_one_port(node, certificates):
    sqs = encrypted(node, certificates / "ca.pem")
    url = sqs.create_queue(QueueName="jobs")["QueueUrl"]
    assert url.startswith("https://127.0.0.1:")
    sqs.send_message(QueueUrl=url, MessageBody="x" * 1_000_000)
    plain = client.sqs(node.endpoint)
    plain_url = plain.get_queue_url(QueueName="jobs")["QueueUrl"]
    assert plain_url == url.replace("https", "http")
    received = plain.receive_message(QueueUrl=plain_url, WaitTimeSeconds=5)["Messages"]
    assert len(received[0]["Body"]) == 1_000_000


def test_who_has_another_authority_is_warned(node, tmp_path):
    make_certificates(tmp_path / "other", "node1", "127.0.0.1")
    with pytest.raises(SSLError):
        encrypted(node, tmp_path / "other/ca.pem").list_queues()


@pytest.mark.core
@pytest.mark.fact("signature.invalid-security")
def test_a_certificate_ends_plain_http_but_for_health(node, certificates):
    assert node.stop() == 0
    del node.environment["SQUORUM_REQUIRE_TLS"]
    node.start()
    with pytest.raises(ClientError) as caught:
        client.sqs(node.endpoint).list_queues()
    assert caught.value.response["Error"]["Code"] == "InvalidSecurity"
    assert caught.value.response["ResponseMetadata"]["HTTPStatusCode"] == 403
    assert encrypted(node, certificates / "ca.pem").list_queues()
    assert node.admin_get("/health/ready")[0] == 200
    for path in ("/status", "/session", "/console/"):
        status, reason = node.admin_get(path)
        assert status == 403
        assert "must start with https://" in reason
    status, reason = node.admin_post("/aws", {})
    assert (status, "InvalidSecurity" in reason) == (403, True)
    assert status_over_tls(node, certificates / "ca.pem") == 200


def test_a_proxy_can_speak_tls_for_both_ports(make_node):
    node = make_node(arguments=("--require-tls", "--trusted-proxies", "127.0.0.9"))
    node.environment["SQUORUM_ALLOW_UNAUTHENTICATED"] = "true"
    node.start()
    for port, path in ((node.port, "/?Action=ListQueues"), (node.admin_port, "/status")):
        request = Request("GET", f"127.0.0.1:{port}", path).having(x_forwarded_proto="https")
        assert request.send("127.0.0.9").status == 200
        assert request.send("127.0.0.7").status == 403


def test_a_public_url_leads_nobody_out_of_tls(node, certificates):
    assert node.stop() == 0
    node.environment["SQUORUM_PUBLIC_URL"] = "http://sqs.test:9324"
    node.start()
    clients = {"http": client.sqs(node.endpoint), "https": encrypted(node, certificates / "ca.pem")}
    for scheme, sqs in clients.items():
        url = sqs.create_queue(QueueName="jobs")["QueueUrl"]
        assert url.startswith(f"{scheme}://sqs.test:9324/")


def status_over_tls(node: Node, ca) -> int:
    context = ssl.create_default_context(cafile=str(ca))
    url = f"https://127.0.0.1:{node.admin_port}/status"
    request = urllib.request.Request(url, headers=node.owner_headers())
    with urllib.request.urlopen(request, context=context, timeout=30) as answer:
        return answer.status


@pytest.mark.core
def test_commands_speak_tls(node, certificates):
    run, ca = partial(run_as_user, node.directory), str(certificates / "ca.pem")
    admin = f"https://localhost:{node.admin_port}"
    assert run("health", "--admin", admin, "--ca", ca).returncode == 0
    status = run("status", "--admin", admin, "-o", "json", AWS_CA_BUNDLE=ca)
    assert json.loads(status.stdout)["health"] == "healthy"
    refused = run("status", "--admin", admin)
    assert refused.returncode == 2
    assert "UnknownIssuer" in refused.stdout
    endpoint = f"https://localhost:{node.port}"
    measured = run("bench", "--endpoint", endpoint, "--ca", ca, "--messages", "100", "--json")
    assert measured.returncode == 0, measured.stderr
    assert json.loads(measured.stdout)["deleted"] == 100


def test_commands_use_the_proxy_except_for_loopback(node, certificates):
    make_certificates(certificates, "node1", "127.0.0.1", "localhost", "sqs.test")
    node.process.send_signal(signal.SIGHUP)
    wait_for(lambda: "DNS:sqs.test" in names_in_certificate(node, certificates / "ca.pem"))
    with forward_proxy(node.admin_port) as proxy:
        variables = {"HTTPS_PROXY": proxy.url, "AWS_CA_BUNDLE": str(certificates / "ca.pem")}
        for host, tunnels in [("localhost", 0), ("sqs.test", 1)]:
            admin = f"https://{host}:{node.admin_port}"
            done = run_as_user(node.directory, "health", "--admin", admin, **variables)
            assert done.returncode == 0, done.stdout + done.stderr
            assert proxy.requests == [("CONNECT", node.admin_port)] * tunnels


def test_a_new_certificate_is_taken_without_a_restart(node, certificates):
    ca = certificates / "ca.pem"
    sqs = encrypted(node, ca)
    expires_at = node.metric("squorum_tls_certificate_expires_at_seconds")
    assert 364 < (expires_at - time.time()) / 86_400 <= 365
    key = certificates / "node1/node-key.pem"
    good = key.read_bytes()
    make_certificates(certificates, "node1", "127.0.0.1", "localhost", "sqs.test")
    new = key.read_bytes()
    key.write_bytes(good)
    node.expected_errors.append(re.compile("could not reload the TLS certificate"))
    node.process.send_signal(signal.SIGHUP)
    wait_for(lambda: node.metric("squorum_tls_certificate_failed_reads") == 1)
    assert sqs.list_queues()
    key.write_bytes(new)
    node.process.send_signal(signal.SIGHUP)
    wait_for(lambda: "DNS:sqs.test" in names_in_certificate(node, ca))


def names_in_certificate(node: Node, ca) -> list[str]:
    context = ssl.create_default_context(cafile=str(ca))
    with (
        socket.create_connection(("127.0.0.1", node.port), timeout=30) as plain,
        context.wrap_socket(plain, server_hostname="127.0.0.1") as stream,
    ):
        names = stream.getpeercert()["subjectAltName"]
    return [f"{kind}:{name}" for kind, name in names]


@pytest.mark.parametrize(
    ("settings", "told"),
    [
        (
            {"SQUORUM_TLS_CERTIFICATE": "node.pem"},
            "tls-certificate and tls-key must be set together",
        ),
        ({"SQUORUM_REQUIRE_TLS": "true"}, "require-tls needs either tls-certificate"),
        (
            {"SQUORUM_TLS_CERTIFICATE": "nothing.pem", "SQUORUM_TLS_KEY": "node-key.pem"},
            "cannot read nothing.pem",
        ),
    ],
)
def test_what_is_missing_is_said(make_node, settings, told):
    node = make_node()
    node.environment.update(settings)
    assert told in refusal(node)
