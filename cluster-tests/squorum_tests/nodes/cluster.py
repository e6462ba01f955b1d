"""Three nodes that form a cluster, each on a machine of its own as far as the network goes.

In namespaces all nodes have the same ports on addresses of their own, so that one name with three
addresses leads to them, and the links between them can be cut. On loopback they differ by port.
"""

import contextlib
import json
import os
import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path

from squorum_tests.machines.network import Network
from squorum_tests.nodes.node import (
    Node,
    Place,
    binary,
    free_port,
)
from squorum_tests.nodes.placement import Placement, read_placement
from squorum_tests.size import size
from squorum_tests.waiting import wait_for

PORT, ADMIN_PORT, CLUSTER_PORT = 9324, 9325, 9326
NODES = 3
READY_DEADLINE_SECONDS = 60.0
POLL_SECONDS = size(0.1, 0.02)
COMMAND_DEADLINE_SECONDS = 300.0


class Cluster:
    """Nodes by index. What breaks one, and what heals it, is named as users would name it."""

    def __init__(self, nodes: list[Node], network: Network | None = None):
        self.nodes = nodes
        self._network = network

    @property
    def endpoints(self) -> list[str]:
        """One address each, for clients that know only one node."""
        return [node.endpoint for node in self.nodes]

    @property
    def places(self) -> list[Place]:
        return [node.place for node in self.nodes]

    @property
    def running_nodes(self) -> list[Node]:
        return [node for node in self.nodes if node.is_running()]

    def start(self) -> float:
        """Starts all nodes together; returns the seconds until every one is ready."""
        self.spawn()
        return max(node.wait_until_ready(READY_DEADLINE_SECONDS) for node in self.nodes)

    def spawn(self) -> None:
        """Starts all processes and waits for none."""
        for node in self.nodes:
            node.spawn()

    def start_node(self, index: int) -> float:
        return self.nodes[index].start(READY_DEADLINE_SECONDS)

    def kill(self, *indexes: int) -> None:
        """SIGKILL of several at once: none outlives the first by more than the signal takes."""
        for index in indexes:
            process = self.nodes[index].process
            if process is not None:
                process.kill()
        for index in indexes:
            self.nodes[index].kill()

    def kill_and_wipe(self, index: int) -> None:
        """SIGKILL, and nothing of what the node had on disk is left."""
        self.kill(index)
        shutil.rmtree(self.nodes[index].data_dir)

    def start_waiting(self, index: int, through: int) -> str:
        """Starts a node that has nothing on disk; returns the id under which it waits, as another node
        knows it, to be taken in."""
        self.nodes[index].spawn()
        return wait_for(lambda: self.nodes[through].status()["waiting"])[0]["id"]

    def command(self, through: int, *arguments: str) -> subprocess.CompletedProcess:
        """Runs a command of the binary, given to a node by its admin port."""
        with self.running_command(through, *arguments) as process:
            output, errors = process.communicate(timeout=COMMAND_DEADLINE_SECONDS)
        return subprocess.CompletedProcess(process.args, process.returncode, output, errors)

    def run(self, *arguments: str) -> str:
        """Runs a command that must succeed through a running member, and returns its output."""
        return output_of(self.running_nodes[0], *arguments)

    def fail(self, *arguments: str) -> str:
        """Runs a command that must fail through a running member, and returns its error."""
        done = self.command(self.nodes.index(self.running_nodes[0]), *arguments)
        assert done.returncode == 1, done.stdout + done.stderr
        return done.stderr

    @contextlib.contextmanager
    def running_command(self, through: int, *arguments: str):
        """Ends it if the block does not."""
        place = self.nodes[through].place
        process = subprocess.Popen(
            [str(binary("squorum", "SQUORUM_BINARY")), *arguments],
            env={**os.environ, "SQUORUM_ADMIN": f"http://{place.host}:{place.admin_port}"},
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
        )
        try:
            yield process
        finally:
            process.kill()
            process.wait()

    def pause(self, index: int) -> None:
        self.nodes[index].pause()

    def resume(self, index: int) -> None:
        self.nodes[index].resume()

    def isolate(self, index: int) -> None:
        self.links.isolate(index)

    def deafen(self, index: int) -> None:
        self.links.deafen(index)

    def mute(self, index: int) -> None:
        self.links.mute(index)

    def heal(self) -> None:
        self.links.heal()

    def others(self, index: int) -> list[int]:
        return [other for other in range(len(self.nodes)) if other != index]

    def index_of(self, node_id: str) -> int:
        """The index of the node that the cluster calls `node_id`."""
        ids = [node.status()["this_node"] for node in self.nodes]
        return ids.index(node_id)

    def leader_of(self, queue: str, through: int = 0) -> int | None:
        """The index of the node that leads the first partition of `queue`."""
        partitions = self.partitions(queue, through)
        leader = partitions[0]["leader"]
        return None if leader is None else self.index_of(leader)

    def partitions(self, queue: str, through: int = 0) -> list[dict]:
        """Partition, shard and leader, as node `through` knows them."""
        return self.nodes[through].admin_json(f"/status/queue?name={queue}")["partitions"]

    def placement(self) -> Placement:
        return read_placement(self.running_nodes[0])

    def rebalancing(self) -> dict:
        """Returns the moves that are in progress, planned and blocked."""
        return self.running_nodes[0].admin_json("/rebalance")

    def is_balanced(self) -> bool:
        """In a new cluster, and after a start, leaderships still go to where they belong."""
        leads = [node["leader_count"] for node in self.nodes[0].status()["nodes"]]
        return max(leads) - min(leads) <= 1

    def wait_until_well(self, deadline_seconds: float = READY_DEADLINE_SECONDS) -> None:
        """Waits until every node reports that the cluster is healthy."""
        wait_for(
            lambda: [problem for node in self.nodes for problem in problems_of(node)],
            "a healthy cluster",
            until=lambda problems: not problems,
            seconds=deadline_seconds,
            interval=POLL_SECONDS,
        )

    @property
    def links(self) -> Network:
        assert self._network is not None, "links can be cut between namespaces only"
        return self._network


@contextlib.contextmanager
def started(*nodes: Node) -> Iterator[list[Node]]:
    """Runs nodes that several tests share, and removes them afterwards."""
    try:
        Cluster(list(nodes)).start()
        yield list(nodes)
    finally:
        for node in nodes:
            node.remove()


def output_of(node: Node, *arguments: str) -> str:
    """Runs a command that must succeed through the node's admin port."""
    done = Cluster([node]).command(0, *arguments)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def health_of(node: Node) -> str:
    status, text = node.admin_get("/status")
    return json.loads(text)["health"] if status == 200 else "no answer"


def problems_of(node: Node) -> list[str]:
    """Returns the node's health and its findings, or nothing if it is healthy."""
    status, text = node.admin_get("/status")
    if status != 200:
        return ["no answer"]
    report = json.loads(text)
    if report["health"] == "healthy":
        return []
    return [report["health"], *(f"{it['what']}: {it['why']}" for it in report["findings"])]


def in_namespaces(
    directory: Path,
    network: Network,
    arguments: tuple = (),
    data_dirs: list[Path] | None = None,
    program: Path | None = None,
) -> Cluster:
    """One node on each machine of `network`. `program`: another one than that under test."""
    addresses = network.addresses
    seeds = ",".join(f"{address}:{CLUSTER_PORT}" for address in addresses)
    nodes = []
    for index, address in enumerate(addresses):
        peers = (
            *("--cluster-listen", f"{address}:{CLUSTER_PORT}"),
            *("--advertise", f"{address}:{CLUSTER_PORT}"),
            *("--seeds", seeds),
        )
        place = Place(address, PORT, ADMIN_PORT, network.enter(index))
        data_dir = data_dirs[index] if data_dirs else None
        own = directory / f"node{index}"
        nodes.append(Node(own, data_dir, (*peers, *arguments), place, program))
    return Cluster(nodes, network)


def on_loopback(directory: Path, arguments: tuple = ()) -> Cluster:
    own = enumerate(peers_on_loopback(NODES))
    nodes = [Node(directory / f"node{n}", arguments=(*peers, *arguments)) for n, peers in own]
    return Cluster(nodes)


def peers_on_loopback(count: int) -> list[tuple[str, ...]]:
    """The arguments by which each of so many nodes finds the others."""
    addresses = [f"127.0.0.1:{free_port()}" for _ in range(count)]
    seeds = ("--seeds", ",".join(addresses))
    return [("--cluster-listen", own, "--advertise", own, *seeds) for own in addresses]
