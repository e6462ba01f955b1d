"""Checks whom the peer port of a test's own node serves, and changes the settings that protect it."""

import contextlib
import socket
import threading
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor

from squorum_tests.nodes.cluster import Cluster
from squorum_tests.nodes.node import Node
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import ROOT
from squorum_tests.sqs.queue import Queue
from squorum_tests.workloads.scenarios import one_name

DEADLINE_SECONDS = 60.0
OTHER_SECRET = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8="


def peer_address(node: Node) -> str:
    return node.arguments[node.arguments.index("--cluster-listen") + 1]


def answers_plainly(node: Node) -> bool:
    """Returns whether the peer port answers HTTP/2 without TLS."""
    host, port = peer_address(node).split(":")
    try:
        with socket.create_connection((host, int(port)), timeout=10) as stream:
            stream.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + bytes(3) + b"\x04" + bytes(5))
            return stream.recv(1) != b""
    except OSError:
        return False


def findings(node: Node) -> str:
    """Returns the node's status as text, which has no findings while the node is starting."""
    return node.admin_get("/status", DEADLINE_SECONDS)[1]


def refusal(node: Node) -> str:
    """Checks that the node refuses to start, and returns its error."""
    node.spawn()
    assert node.process.wait(DEADLINE_SECONDS) == 1, node.log_tail()
    return node.log_tail(1)


@contextlib.contextmanager
def traffic(cluster: Cluster) -> Iterator[None]:
    """Sends with the root key and the SDK's default retries. No call may fail or lose a message."""
    with one_name(cluster) as endpoint, ThreadPoolExecutor(1) as pool:
        sqs = client.make(endpoint, None, ROOT)
        queue = Queue(sqs, sqs.create_queue(QueueName="traffic")["QueueUrl"])
        sent: list[str] = []
        is_over = threading.Event()

        def send() -> None:
            while not is_over.wait(0.02):
                queue.send(str(len(sent)))
                sent.append(str(len(sent)))

        sending = pool.submit(send)
        try:
            yield
        finally:
            is_over.set()
        sending.result()
        assert sent
        assert set(queue.all_bodies()) == set(sent)


def secured(cluster: Cluster, *setup: Callable[[Node], object]) -> Cluster:
    """Starts the cluster with root keys and a secret, after applying `setup` to every node."""
    for node in cluster.nodes:
        node.arguments += ("--shards", "2")
        node.environment.pop("SQUORUM_ALLOW_UNAUTHENTICATED", None)
        for configure in (Node.found_closed, *setup):
            configure(node)
    cluster.start()
    cluster.wait_until_well()
    return cluster


def roll(
    cluster: Cluster,
    change: Callable[[Node], object] = lambda _: None,
    only: Iterable[int] | None = None,
) -> None:
    """Restarts one node at a time, and applies `change` to it while it is stopped."""
    for index in range(len(cluster.nodes)) if only is None else only:
        assert cluster.nodes[index].stop() == 0
        change(cluster.nodes[index])
        cluster.start_node(index)
        cluster.wait_until_well()
