"""Records the interrupted data sets, which `cluster-tests/released/README.md` describes.

Usage, in `cluster-tests`: python -m squorum_tests.nodes.stored_recorder VERSION NAME...
"""

import json
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

from squorum_tests.nodes.cluster import Cluster, peers_on_loopback
from squorum_tests.nodes.node import Node
from squorum_tests.nodes.peer_port import peer_address
from squorum_tests.nodes.released import FIRST_RELEASE, RELEASES, Release
from squorum_tests.nodes.stored_interrupted import Messages, create_queues, send, work
from squorum_tests.sqs.queue import queue_on
from squorum_tests.waiting import wait_for

SHARDS = 3


class Recording(Cluster):
    """A cluster of a release, with the messages that it has acknowledged and not deleted."""

    def __init__(self, release: Release, directory: Path) -> None:
        super().__init__([])
        self.release, self._directory = release, directory
        self.messages: Messages = {}

    def bootstrap(self, count: int, release: Release | None = None) -> None:
        for peers in peers_on_loopback(count):
            self._add_node(peers, release or self.release)
        self.start()
        self.wait_for_leaders()
        self.messages = create_queues(self.nodes[0])
        self.work()

    def _add_node(self, peers: tuple[str, ...], release: Release) -> None:
        directory = self._directory / f"node{len(self.nodes) + 1}"
        arguments = (*peers, "--shards", str(SHARDS))
        data_dir = self._directory / "data" / directory.name
        self.nodes.append(Node(directory, data_dir, arguments, program=release.binary()))

    def start_joiner(self) -> str:
        """Starts node 4, and returns its ID once it is waiting to join."""
        (own,) = peers_on_loopback(1)
        self._add_node((*own[:4], "--seeds", peer_address(self.nodes[0])), self.release)
        return self.start_waiting(3, through=0)

    def work(self) -> None:
        work(self.nodes[0], self.messages)

    def restart(self, *indexes: int) -> None:
        """A clean stop flushes the store of each node."""
        for index in indexes:
            assert self.nodes[index].stop() == 0
            self.nodes[index].program = self.release.binary()
        for index in indexes:
            self.nodes[index].spawn()
        for index in indexes:
            self.nodes[index].wait_until_ready()
        self.wait_for_leaders()

    def wait_for_leaders(self) -> None:
        def is_led() -> bool:
            found = [node.status() for node in self.nodes if node.is_running()]
            running = {status["this_node"] for status in found}
            return {group["leader"] for it in found for group in it["groups"]} <= running

        wait_for(is_led, "a leader in every group")

    def run(self, *arguments: str) -> None:
        admin = f"http://127.0.0.1:{self.nodes[0].admin_port}"
        subprocess.run([self.release.binary(), *arguments, "--admin", admin], check=True)

    def status(self, index: int = 0) -> dict:
        return self.nodes[index].status()

    def save(self, name: str) -> None:
        """Kills all nodes, and writes the archive and the manifest."""
        status = self.status()
        self.kill(*range(len(self.nodes)))
        kept = [node for node in self.nodes if node.data_dir.exists()]
        states = {it["id"]: it.get("membership", "active") for it in status["nodes"]}
        replaced = {it.get("replaces") for it in status["nodes"]}
        manifest = {
            "written_ms": round(time.time() * 1000),
            "ports": [[it.port, it.admin_port, int(peer_address(it).split(":")[1])] for it in kept],
            "members": states,
            "staying": [it for it in states if states[it] != "leaving" and it not in replaced],
            "messages": self.messages,
        }
        path = self.release.directory / "interrupted" / name
        path.parent.mkdir(exist_ok=True)
        path.with_suffix(".json").write_text(json.dumps(manifest, indent=1) + "\n")
        # Most of a log segment is preallocated space, which tests then do not have to write.
        for segment in self._directory.glob("data/*/log/*.log"):
            subprocess.run(["fallocate", "--dig-holes", segment], check=True)
        options = ["--sparse", "--exclude=ballast", "-I", "zstd -19"]
        names = [node.data_dir.name for node in kept]
        command = ["tar", *options, "-cf", f"{path}.tar.zst", *names]
        subprocess.run(command, cwd=self._directory / "data", check=True)
        for group in status["groups"]:
            print(name, group["name"], group["replicas"])


def crashed(cluster: Recording) -> None:
    """The release has applied the third round on node 1. Nodes 2 and 3 still have to apply it."""
    cluster.bootstrap(3)
    cluster.restart(0, 1, 2)
    cluster.work()
    cluster.kill(2)
    cluster.wait_for_leaders()
    cluster.work()
    cluster.restart(0)
    cluster.work()
    cluster.messages["late"] = [send(queue_on(cluster.nodes[0], "late"), 0)]


def joining(cluster: Recording) -> None:
    cluster.bootstrap(3)
    cluster.run("node", "add", cluster.start_joiner(), "--no-wait")
    wait_for(
        lambda: 4 in (len(it["replicas"]) for it in cluster.status()["groups"]), interval=0.005
    )
    cluster.kill(3)
    cluster.work()


def replacing(cluster: Recording) -> None:
    cluster.bootstrap(3)
    lost = cluster.status(2)["this_node"]
    cluster.kill_and_wipe(2)
    cluster.wait_for_leaders()
    cluster.work()
    wait_for(lambda: "unreachable" in (it["state"] for it in cluster.status()["nodes"]))
    cluster.start_joiner()
    cluster.pause(3)
    cluster.run("node", "replace", lost, "--no-wait")


def draining(cluster: Recording) -> None:
    cluster.bootstrap(4)
    cluster.run("node", "drain", cluster.status(3)["this_node"], "--no-wait")


def unfinished(cluster: Recording) -> None:
    cluster.bootstrap(3, FIRST_RELEASE)
    cluster.restart(0, 1, 2)
    cluster.work()


def half_raised(cluster: Recording) -> None:
    """The shards wait for the paused node to store the level of the metadata group."""
    unfinished(cluster)
    cluster.wait_until_well()
    leader = next(it["leader"] for it in cluster.status()["groups"] if it["name"] == "meta")
    paused = 1 if cluster.index_of(leader) == 2 else 2
    cluster.pause(paused)
    cluster.run("upgrade", "finish")
    cluster.kill(paused)
    cluster.wait_for_leaders()
    cluster.work()


SCENARIOS: dict[str, Callable[[Recording], None]] = {
    it.__name__.replace("_", "-"): it
    for it in (crashed, joining, replacing, draining, unfinished, half_raised)
}


def main(version: str, *names: str) -> None:
    (release,) = (it for it in RELEASES if it.version == version)
    for name in names:
        with tempfile.TemporaryDirectory() as directory:
            cluster = Recording(release, Path(directory))
            try:
                SCENARIOS[name](cluster)
                cluster.save(name)
            finally:
                cluster.kill(*range(len(cluster.nodes)))


if __name__ == "__main__":
    main(*sys.argv[1:])
