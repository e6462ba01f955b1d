"""Connections never take the file descriptors that storage needs."""

import contextlib
import resource
import socket
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from squorum_tests.nodes.cluster import peers_on_loopback
from squorum_tests.sqs import client
from squorum_tests.waiting import wait_for

CONNECTIONS = 1040
REQUEST = b"GET /health/live HTTP/1.1\r\nHost: squorum\r\n\r\n"


@pytest.fixture(autouse=True)
def enough_descriptors():
    _, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    if hard < 4 * CONNECTIONS:
        pytest.skip("the hard limit of open files is too low")
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))


@contextlib.contextmanager
def connections(port: int, request: bytes = b"") -> Iterator[list[socket.socket]]:
    """The kernel must accept all of them, also those that the node does not serve yet."""
    with contextlib.ExitStack() as stack:
        opened = []
        for _ in range(CONNECTIONS):
            connection = socket.create_connection(("127.0.0.1", port), timeout=30)
            opened.append(stack.enter_context(connection))
            connection.sendall(request)
        yield opened


def open_files(node) -> int:
    return len(list(Path(f"/proc/{node.pid}/fd").iterdir()))


def test_the_soft_limit_is_raised(make_node):
    node = make_node()
    node.under = ("prlimit", "--nofile=1024:4096")
    node.start()
    assert resource.prlimit(node.pid, resource.RLIMIT_NOFILE) == (4096, 4096)
    with connections(node.port, REQUEST) as opened:
        assert all(connection.recv(5) == b"HTTP/" for connection in opened)


def test_storage_has_descriptors_while_every_port_is_full(make_node):
    (peers,) = peers_on_loopback(1)
    peer_port = int(peers[1].rsplit(":", 1)[1])
    node = make_node(arguments=(*peers, "--checkpoint-mib", "1"))
    node.under = ("prlimit", "--nofile=1024:1024")
    node.start()
    node.wait_for_log("the limit of 1024 open files allows only")
    assert node.metric("process_max_fds") == 1024
    allowed = node.metric("squorum_connections_max")
    sqs = client.sqs(node.endpoint)
    url = sqs.create_queue(QueueName="jobs")["QueueUrl"]
    tables = set(node.data_dir.glob("state/*.sst"))
    # The connections send nothing. A full port may close every connection that has a pending request
    # after answering it, and would then no longer be full.
    with connections(node.port), connections(node.admin_port), connections(peer_port):
        wait_for(lambda: open_files(node) > allowed)
        # The connection of `sqs` is older than the others. A checkpoint creates a file.
        for _ in range(8):
            sqs.send_message(QueueUrl=url, MessageBody="x" * 250_000)
        wait_for(lambda: set(node.data_dir.glob("state/*.sst")) - tables)
        assert open_files(node) < 800
    node.wait_until_ready()
    assert client.sqs(node.endpoint).receive_message(QueueUrl=url)["Messages"]


def test_a_silent_connection_to_the_peer_port_is_closed(make_node):
    (peers,) = peers_on_loopback(1)
    make_node(arguments=peers).start()
    host, port = peers[1].rsplit(":", 1)
    with socket.create_connection((host, int(port)), timeout=30) as connection:
        while connection.recv(4096):
            pass


def test_a_limit_that_is_too_low_is_explained(make_node):
    node = make_node()
    node.under = ("prlimit", "--nofile=64:64")
    ended = subprocess.run(node.command(), capture_output=True, text=True, timeout=30)
    assert ended.returncode == 1
    assert "the limit of 64 open files is too low" in ended.stderr
