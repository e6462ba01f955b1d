"""Clients that hold connections or memory cannot keep others from being served."""

import contextlib
import selectors
import socket

import pytest

from squorum_tests.nodes.keys import make_certificates
from squorum_tests.nodes.node import free_port
from squorum_tests.sqs import client
from squorum_tests.sqs.queue import queue_on
from squorum_tests.sqs.raw_http import RawConnection, request_bytes
from squorum_tests.waiting import wait_for

MIB = 1 << 20
ADMIN_CONNECTIONS = 64
# The admin port closes a silent connection after 20 seconds. A health check must not depend on that.
HEALTH_DEADLINE_SECONDS = 15
HEALTH = b"GET /health/live HTTP/1.1\r\nHost: localhost\r\n\r\n"
LARGE_HEAD = request_bytes("SendMessage", b"", Authorization="", Content_Length=str(7 * MIB))
CHUNKED_HEAD = request_bytes(
    "SendMessage", b"", Authorization="", Content_Length="", Transfer_Encoding="chunked"
)


@pytest.fixture
def connect():
    """Opens connections that stay open until the test ends."""
    with contextlib.ExitStack() as stack:

        def connect(port: int, data: bytes = b"", source: str = "127.0.0.1") -> RawConnection:
            connection = stack.enter_context(RawConnection(port, source=source))
            with contextlib.suppress(ConnectionError):
                connection.send(data)
            return connection

        yield connect


def send_large(node) -> None:
    queue_on(node, "jobs").send("x" * MIB)


def test_bodies_that_never_come_do_not_block_others(own_node, connect):
    heads = (LARGE_HEAD, LARGE_HEAD + b"{", CHUNKED_HEAD + b"1\r\n{\r\n")
    waiting = [connect(own_node.port, head).socket for head in heads for _ in range(40)]
    wait_for(lambda: own_node.metric("squorum_connections") >= len(waiting))
    send_large(own_node)
    # The send did not have to wait until any of them was rejected.
    with selectors.DefaultSelector() as selector:
        for connection in waiting:
            selector.register(connection, selectors.EVENT_READ)
        assert selector.select(0) == []


def test_bodies_that_stall_are_evicted_when_memory_is_short(serve, connect):
    node = serve("--connection-memory-mib", "16")
    stalled = connect(node.port, LARGE_HEAD + b" " * (7 * MIB - 1))

    def is_evicted() -> bool:
        send_large(node)
        return node.metric("squorum_connections_evicted", port="sqs", reason="memory") > 0

    wait_for(is_evicted)
    assert stalled.is_closed_within(10)


@pytest.mark.parametrize(
    "data",
    [b"", HEALTH, HEALTH[:20], b"POST / HTTP/1.1\r\nContent-Length: 9\r\n\r\n", b"\x16\x03\x01"],
    ids=["silent", "keep-alive", "head", "body", "handshake"],
)
def test_a_full_admin_port_serves_health_checks(make_node, connect, tmp_path, data):
    node = make_node()
    # The admin port gets one connection for every 32 files.
    node.under = ("prlimit", f"--nofile={32 * ADMIN_CONNECTIONS}")
    make_certificates(tmp_path / "tls", "node1", "127.0.0.1")
    node.environment["SQUORUM_TLS_CERTIFICATE"] = str(tmp_path / "tls/node1/node.pem")
    node.environment["SQUORUM_TLS_KEY"] = str(tmp_path / "tls/node1/node-key.pem")
    node.start()
    for _ in range(2 * ADMIN_CONNECTIONS):
        connect(node.admin_port, data)
    assert node.admin_get("/health/live", HEALTH_DEADLINE_SECONDS)[0] == 200


def test_a_full_sqs_port_serves_new_clients(make_node, connect):
    node = make_node()
    node.under = ("prlimit", "--nofile=300:300")
    node.start()
    for _ in range(int(node.metric("squorum_connections_max"))):
        connect(node.port)
    client.impatient_sqs(node.endpoint).list_queues()
    assert node.metric("squorum_connections_evicted", port="sqs", reason="slots") > 0


def status(connection: RawConnection, **headers: str) -> int:
    return connection.call("ListQueues", {}, **headers).status


def test_connections_per_address(serve, connect):
    node = serve("--max-connections-per-address", "2")
    first, second = (connect(node.port, source="127.0.0.2") for _ in range(2))
    # Connections that arrive together can be counted in any order.
    assert (status(first), status(second)) == (200, 200)
    third = connect(node.port, source="127.0.0.2")
    # The header does not count, because the client is not a trusted proxy.
    rejected = third.call("ListQueues", {}, X_Forwarded_For="192.0.2.1")
    assert (rejected.status, rejected.error_type) == (400, "ThrottlingException")
    assert "--max-connections-per-address" in rejected.json["message"]
    assert third.is_closed_within(10)
    assert node.metric("squorum_limit_rejections", limit="max-connections-per-address") == 1
    assert [status(it) for it in (first, second, connect(node.port))] == [200] * 3
    assert connect(node.port, source="127.0.0.2").is_closed_within(30)
    first.socket.shutdown(socket.SHUT_RDWR)
    wait_for(lambda: status(connect(node.port, source="127.0.0.2")) == 200)


def test_connections_per_address_behind_proxies(make_node, connect):
    balanced = free_port()
    node = make_node(
        arguments=(
            *("--max-connections-per-address", "1", "--trusted-proxies", "127.0.0.1"),
            *("--listen", f"balanced=127.0.0.1:{balanced}", "--proxy-protocol", "balanced"),
            "--allow-unauthenticated",
        )
    )
    node.start()

    def through_balancer(address: str) -> int:
        return status(connect(balanced, f"PROXY TCP4 {address} 127.0.0.1 1 2\r\n".encode()))

    assert [through_balancer(f"192.0.2.{host}") for host in (1, 2, 1)] == [200, 200, 400]

    poller, shared = connect(node.port), connect(node.port)
    url = shared.call("CreateQueue", {"QueueName": "jobs"}).json["QueueUrl"]
    poll = {"QueueUrl": url, "WaitTimeSeconds": 20}
    poller.send(request_bytes("ReceiveMessage", poll, X_Forwarded_For="192.0.2.3"))
    wait_for(lambda: node.metric("squorum_polls_waiting") == 1)
    assert status(shared, X_Forwarded_For="192.0.2.3") == 400
    assert status(shared, X_Forwarded_For="192.0.2.4") == 200
