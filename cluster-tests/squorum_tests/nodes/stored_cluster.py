"""A cluster that runs on the data directories that a release wrote."""

import contextlib
import datetime
import socket
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from unittest import mock

from botocore.compat import get_current_datetime

from squorum_tests.faults.wall_clock import WallClock
from squorum_tests.nodes.cluster import Cluster, peers_on_loopback
from squorum_tests.nodes.node import Node
from squorum_tests.nodes.released import Release
from squorum_tests.nodes.upgrading import finish_upgrade

INITIAL_AGE_SECONDS = 5.0


class StoredCluster(Cluster):
    """The nodes' clocks start just after the data was written, so that nothing has expired."""

    def __init__(self, nodes: list[Node], manifest: dict, directory: Path):
        super().__init__(nodes)
        self.manifest = manifest
        self._clock = WallClock(directory / "clock")
        self._offset = datetime.timedelta()
        self.set_age(INITIAL_AGE_SECONDS)
        for node in nodes:
            node.environment.update(self._clock.environment)
            node.use_cluster_secret()
        if "master_key_file" in manifest:
            key_file = directory / "master-keys"
            key_file.touch(0o600)
            key_file.write_text(manifest["master_key_file"])
            for node in nodes:
                node.environment["SQUORUM_MASTER_KEY_FILE"] = str(key_file)
                node.proves_ownership = True

    def set_age(self, seconds: float) -> None:
        """Sets the clocks of nodes and clients to `seconds` after the data was written."""
        offset_seconds = self.manifest["written_ms"] / 1000 + seconds - time.time()
        self._clock.set(offset_seconds)
        self._offset = datetime.timedelta(seconds=offset_seconds)

    def now(self) -> datetime.datetime:
        """Returns the time with which clients sign their requests."""
        return get_current_datetime() + self._offset

    def restart(self, binary: Path | None = None) -> None:
        """Stops all nodes, then starts them with `binary` or else with the build under test."""
        self.stop()
        for node in self.nodes:
            node.program = binary
        self.start()
        self.wait_until_well()

    def stop(self) -> None:
        for node in self.nodes:
            assert node.stop() == 0, node.log_tail()

    def finish_upgrade(self) -> None:
        finish_upgrade(self.nodes[0])


@contextlib.contextmanager
def stored_cluster(
    release: Release,
    data_set: str,
    directory: Path,
    make_node: Callable[..., Node],
    arguments: tuple[str, ...] = (),
) -> Iterator[StoredCluster]:
    """Starts the build under test on a copy of a data set."""
    with unpacked_cluster(release, data_set, directory, make_node, arguments) as cluster:
        cluster.start()
        cluster.wait_until_well()
        yield cluster


@contextlib.contextmanager
def unpacked_cluster(
    release: Release,
    data_set: str,
    directory: Path,
    make_node: Callable[..., Node],
    arguments: tuple[str, ...] = (),
) -> Iterator[StoredCluster]:
    """Creates the nodes for a copy of a data set, without starting them.

    The nodes listen on free ports instead of the recorded ones, so several copies can run at once.
    """
    manifest, data_dirs = release.unpack(data_set, directory / "data")
    with reserved([peer_port for _, _, peer_port in manifest["ports"]]):
        peers = peers_on_loopback(len(data_dirs)) if len(data_dirs) > 1 else [()]
        nodes = [
            make_node(data_dir=data_dir, arguments=(*own, *arguments))
            for data_dir, own in zip(data_dirs, peers, strict=True)
        ]
        cluster = StoredCluster(nodes, manifest, directory)
        with mock.patch("botocore.auth.get_current_datetime", cluster.now):
            yield cluster


@contextlib.contextmanager
def reserved(ports: list[int]) -> Iterator[None]:
    """Keeps the kernel from assigning these loopback ports to any other socket.

    Nodes dial the recorded peer ports until they have learned the new ones. The sockets never
    listen, so those connections are refused and several tests can reserve the same port.
    """
    with contextlib.ExitStack() as stack:
        for port in ports:
            holder = stack.enter_context(socket.socket())
            holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            # A port that is already in use is harmless: the handshake checks the cluster ID.
            with contextlib.suppress(OSError):
                holder.bind(("127.0.0.1", port))
        yield
