"""The default listeners accept connections at every loopback address that the machine has.

Each test has a network namespace of its own, in which the default ports are free.
"""

import contextlib
import ctypes
import http.client
import os
import socket
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from squorum_tests.nodes.node import Node
from squorum_tests.waiting import wait_for

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="network namespaces need root")

CLONE_NEWNET = 0x4000_0000
IPV4, IPV6 = "127.0.0.1", "::1"
SQS_PORT, ADMIN_PORT = 9324, 9325
HEALTH_PATHS = {SQS_PORT: "/health", ADMIN_PORT: "/health/ready"}


@pytest.fixture(autouse=True)
def own_network() -> Iterator[None]:
    """Moves this thread, and with it the processes that it starts, into a new namespace."""
    libc = ctypes.CDLL(None)
    with open("/proc/thread-self/ns/net") as original:
        assert libc.unshare(CLONE_NEWNET) == 0
        try:
            subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
            yield
        finally:
            assert libc.setns(original.fileno(), CLONE_NEWNET) == 0


def needs_ipv6() -> None:
    if not Path("/proc/sys/net/ipv6").exists():
        pytest.skip("the kernel lacks IPv6")


def command_of(node: Node, *flags: str) -> list[str]:
    command = node.command()
    return [*command[: command.index("--listen")], "--shards", "1", *flags]


@contextlib.contextmanager
def serving(node: Node, *flags: str) -> Iterator[None]:
    with subprocess.Popen(command_of(node, *flags)) as process:
        try:
            wait_for(lambda: process.poll() is not None or answers(IPV4, SQS_PORT))
            assert process.poll() is None
            yield
        finally:
            process.kill()


def answers(host: str, port: int) -> bool:
    with contextlib.closing(http.client.HTTPConnection(host, port, timeout=10)) as connection:
        try:
            connection.request("GET", HEALTH_PATHS[port])
            return connection.getresponse().status == 200
        except ConnectionRefusedError:
            return False


def test_both_families_are_accepted(make_node):
    needs_ipv6()
    with serving(make_node()):
        assert all(answers(host, port) for host in (IPV4, IPV6) for port in HEALTH_PATHS)


def test_an_explicit_address_is_the_only_one(make_node):
    needs_ipv6()
    with serving(make_node(), "--listen", f"{IPV4}:{SQS_PORT}"):
        assert not answers(IPV6, SQS_PORT)


def test_a_machine_without_ipv6_starts(make_node):
    with contextlib.suppress(FileNotFoundError):
        Path("/proc/sys/net/ipv6/conf/lo/disable_ipv6").write_text("1")
    with serving(make_node()):
        assert answers(IPV4, ADMIN_PORT)


@pytest.mark.parametrize(
    ("family", "host", "taken", "free"),
    [
        (socket.AF_INET6, IPV6, "[::1]:9325", "127.0.0.1:9325"),
        (socket.AF_INET, IPV4, "127.0.0.1:9325", "[::1]:9325"),
    ],
    ids=["ipv6", "ipv4"],
)
def test_a_port_is_not_shared_with_another_program(make_node, family, host, taken, free):
    """Some clients of `localhost` would reach the other program."""
    needs_ipv6()
    with socket.create_server((host, ADMIN_PORT), family=family):
        done = subprocess.run(command_of(make_node()), capture_output=True, text=True, timeout=30)
    assert done.returncode == 1
    assert f"another program uses {taken}" in done.stderr
    assert f"specify {free}" in done.stderr
