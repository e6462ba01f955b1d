"""Copies of nodes start beside them, as cloned machines and restored backups do: the cluster goes on
with the members that it has, and every copy says why it is refused."""

import contextlib
import shutil
import time
from pathlib import Path

import pytest

from squorum_tests.machines.machine import Stalls
from squorum_tests.nodes.cluster import ADMIN_PORT, CLUSTER_PORT, PORT
from squorum_tests.nodes.node import Place
from squorum_tests.nodes.replicas import wait_until_equal
from squorum_tests.size import size
from squorum_tests.variants import long_variant
from squorum_tests.waiting import wait_for
from squorum_tests.workloads.continuity import Period
from squorum_tests.workloads.scenarios import (
    assert_unnoticed,
    load_of_users,
    one_name,
    wait_for_sends,
)

pytestmark = pytest.mark.timeout(600)

# Copies have other ports on the machines of the members.
PORTS_ABOVE = 10
REFUSED = "rejected this node"
REFUSED_SECONDS = size(3, 60)


def has_stopped(node) -> bool:
    states = set()
    for thread in Path(f"/proc/{node.pid}/task").iterdir():
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            states.add((thread / "stat").read_text().rpartition(") ")[2][0])
    return states == {"T"}


def copy_data(cluster, index: int, name: str):
    """What the node has on disk at one moment, as a snapshot of its volume would have it."""
    node = cluster.nodes[index]
    copy = node.directory / name
    is_running = node.is_running()
    if is_running:
        node.pause()
        # A signal takes effect later, and until then the node can write between two copied files.
        wait_for(lambda: has_stopped(node))
    shutil.copytree(node.data_dir, copy)
    if is_running:
        node.resume()
    return copy


def copies_of(cluster, make_node) -> list:
    """A copy of each node, which knows the other copies as its seeds."""
    port = CLUSTER_PORT + PORTS_ABOVE
    addresses = [f"{place.host}:{port}" for place in cluster.places]
    copies = []
    for index, (place, address) in enumerate(zip(cluster.places, addresses, strict=True)):
        ports = (PORT + PORTS_ABOVE, ADMIN_PORT + PORTS_ABOVE)
        own = ("--cluster-listen", address, "--advertise", address)
        copy = make_node(
            data_dir=copy_data(cluster, index, "copy"),
            arguments=(*own, "--seeds", ",".join(addresses)),
            place=Place(place.host, *ports, place.enter),
        )
        copies.append(copy)
    return copies


@pytest.mark.parametrize("copied", ["running", long_variant("stopped")])
def test_copies_of_all_members_beside_two_of_them(cluster, make_node, figures, copied):
    if copied == "stopped":
        assert [node.stop() for node in cluster.nodes] == [0, 0, 0]
    copies = copies_of(cluster, make_node)
    if copied == "stopped":
        cluster.start()
    with (
        Stalls() as stalls,
        one_name(cluster) as endpoint,
        load_of_users(endpoint, figures) as workloads,
    ):
        began = time.monotonic()
        cluster.kill(2)
        for copy in copies:
            copy.spawn()
        for copy in copies:
            wait_for(lambda copy=copy: REFUSED in copy.readiness())
        time.sleep(REFUSED_SECONDS)
        wait_for_sends(workloads)
        for copy in copies:
            assert REFUSED in copy.readiness(), copy.readiness()
            copy.wait_for_log(REFUSED)
            assert REFUSED in copy.status()["findings"][0]["why"]
        shown = cluster.command(0, "status").stdout
        for copy in copies:
            assert f"{copy.place.host}:{CLUSTER_PORT + PORTS_ABOVE} was rejected" in shown
        cluster.start_node(2)
        cluster.wait_until_well()
        assert_unnoticed(workloads, Period(began, time.monotonic()), stalls, figures)
    wait_until_equal(cluster.nodes[0])


def test_a_member_restored_from_an_old_backup(cluster):
    """It is refused in its own place; what it had before is taken again."""
    restored = cluster.nodes[1]
    assert restored.stop() == 0
    backup = copy_data(cluster, 1, "backup")
    restored.start()
    cluster.wait_until_well()
    restored.kill()
    last = restored.directory / "last"
    shutil.move(restored.data_dir, last)
    shutil.move(backup, restored.data_dir)
    restored.spawn()
    wait_for(lambda: REFUSED in restored.readiness())
    assert "an old backup or a copy" in restored.readiness()
    restored.kill()
    shutil.rmtree(restored.data_dir)
    shutil.move(last, restored.data_dir)
    restored.start()
    cluster.wait_until_well()
