"""No combination of settings lets another machine in without `allow-unauthenticated`.

Each node runs on a machine of its own, and the test probes its three ports from outside.
"""

import contextlib
import http.client
import itertools
import random
import socket
import ssl
from dataclasses import dataclass
from pathlib import Path

import pytest

from squorum_tests.machines import network
from squorum_tests.nodes import keys
from squorum_tests.nodes.cluster import ADMIN_PORT, CLUSTER_PORT, PORT
from squorum_tests.nodes.node import Node, Place
from squorum_tests.size import LONG, seed
from squorum_tests.sqs import access_keys
from squorum_tests.waiting import wait_for

pytestmark = pytest.mark.timeout(3600)

SHORT_SAMPLE = 16
PROBE_SECONDS = 30.0
READY, REFUSING = "Squorum is ready", "rejecting all clients"
HTTP2_PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + bytes([0, 0, 0, 4, 0, 0, 0, 0, 0])


@dataclass(frozen=True)
class Case:
    listener: str
    seeds: str
    root_keys: str
    peer_protection: str
    has_certificate: bool
    has_consent: bool
    has_run: bool


CASES = [
    Case(*values)
    for values in itertools.product(
        ("loopback", "sqs", "admin", "proxy"),
        ("none", "loopback", "network"),
        ("none", "file"),
        ("none", "secret", "certificates"),
        *[(False, True)] * 3,
    )
]


class Machine(Node):
    """A node whose addresses come from its variables."""

    def command(self) -> list[str]:
        command = super().command()
        return command[: command.index("--listen")]

    def outcome(self) -> str:
        """Starts the node, and returns READY, REFUSING or the error with which it exited."""
        self.log_path.write_text("")
        self.spawn()

        def found() -> str | None:
            has_exited = not self.is_running()
            log = self.log_path.read_text()
            return log if has_exited else next((it for it in (READY, REFUSING) if it in log), None)

        return wait_for(found, "the node to serve, refuse or exit", until=lambda it: it is not None)


def variables(case: Case, node: Node, certificates: Path) -> dict[str, str]:
    peer = f"{node.place.host if case.seeds == 'network' else '127.0.0.1'}:{CLUSTER_PORT}"
    root = access_keys.write(node.directory / "root", access_keys.ROOT)
    settings = {
        "LISTEN": case.listener == "sqs" and f"0.0.0.0:{PORT}",
        "ADMIN_LISTEN": case.listener == "admin" and f"{node.place.host}:{ADMIN_PORT}",
        "TRUSTED_PROXIES": case.listener == "proxy" and "127.0.0.1",
        "SEEDS": case.seeds != "none" and peer,
        "CLUSTER_LISTEN": peer,
        "ROOT_CREDENTIALS_FILE": case.root_keys == "file" and root,
        "CLUSTER_SECRET_FILE": case.peer_protection == "secret" and node.use_cluster_secret(),
        "CLUSTER_TLS_DIRECTORY": case.peer_protection == "certificates" and certificates,
        "TLS_CERTIFICATE": case.has_certificate and certificates / "node.pem",
        "TLS_KEY": case.has_certificate and certificates / "node-key.pem",
        "ALLOW_UNAUTHENTICATED": case.has_consent and "true",
    }
    return {f"SQUORUM_{name}": str(value) for name, value in settings.items() if value}


def serves(host: str, port: int, path: str, tls: ssl.SSLContext | None) -> bool:
    connection = (
        http.client.HTTPSConnection(host, port, timeout=PROBE_SECONDS, context=tls)
        if tls
        else http.client.HTTPConnection(host, port, timeout=PROBE_SECONDS)
    )
    with contextlib.closing(connection), contextlib.suppress(ConnectionRefusedError):
        connection.request("GET", path)
        return connection.getresponse().status == 200
    return False


def accepts_plain_peer(host: str) -> bool:
    with (
        contextlib.suppress(ConnectionError),
        socket.create_connection((host, CLUSTER_PORT), PROBE_SECONDS) as connection,
    ):
        connection.sendall(HTTP2_PREFACE)
        return connection.recv(9)[3:4] == b"\x04"
    return False


def check(case: Case, node: Machine, certificates: Path) -> None:
    host, node.environment = node.place.host, {}
    if case.has_run:
        assert node.outcome() == READY
        assert node.stop() == 0
    node.environment = variables(case, node, certificates)
    outcome = node.outcome()
    has_file, is_protected = case.root_keys == "file", case.peer_protection != "none"
    is_secured = has_file and not case.has_run
    needs_authentication = not case.has_consent and (has_file or case.listener != "loopback")
    is_peer_port_public = case.seeds == "network" and not case.has_consent
    if case.seeds != "none" and not is_protected and (has_file or is_peer_port_public):
        assert "`squorum cluster-secret FILE`" in outcome
        return
    if needs_authentication and not is_secured:
        text = node.log_path.read_text()
        assert "`squorum secure`" in text
        assert "--allow-unauthenticated" in text
        assert node.is_running() == (case.has_run or case.seeds != "none")
    else:
        assert outcome == READY

    tls = ssl.create_default_context(cafile=certificates / "ca.pem")
    requests = [(PORT, "/?Action=ListQueues"), (ADMIN_PORT, "/status"), (ADMIN_PORT, "/queues")]
    over_http = any(serves(host, *it, None) for it in requests)
    over_tls = case.has_certificate and any(serves(host, *it, tls) for it in requests)
    is_open = case.has_consent and not is_secured and case.listener in ("sqs", "admin")
    assert (over_http, over_tls) == (
        is_open and not case.has_certificate,
        is_open and case.has_certificate,
    )
    assert accepts_plain_peer(host) == (case.seeds == "network" and not is_protected)


def test_no_combination_is_open_without_consent(tmp_path):
    if reason := network.why_not_available():
        pytest.skip(reason)
    print(f"SQUORUM_SEED={(chosen := seed())}")
    cases = CASES if LONG else random.Random(chosen).sample(CASES, SHORT_SAMPLE)
    with network.Network(1) as machines:
        place = Place(machines.addresses[0], PORT, ADMIN_PORT, machines.enter(0))
        certificates = keys.make_certificates(tmp_path / "tls", "node1", place.host)
        for number, case in enumerate(cases):
            node = Machine(tmp_path / str(number), place=place)
            try:
                check(case, node, certificates)
            except AssertionError as error:
                error.add_note(f"{case}\n{node.log_tail()}")
                raise
            finally:
                node.remove()
