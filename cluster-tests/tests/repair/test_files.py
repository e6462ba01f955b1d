"""Any file of one node in three can be damaged in any way, and the cluster repairs that by itself."""

import itertools
import os
import re

import pytest

from squorum_tests.faults import damage
from squorum_tests.nodes.cluster import health_of
from squorum_tests.nodes.replicas import wait_until_equal
from squorum_tests.sqs import bulk
from squorum_tests.sqs.queue import queue_on
from squorum_tests.waiting import wait_for

pytestmark = pytest.mark.timeout(600)

FILES = {
    "body": "state/bodies/*.body",
    "table": "state/*.sst",
    "manifest": "state/MANIFEST-*",
    "current": "state/CURRENT",
    "options": "state/OPTIONS-*",
    "segment": "log/0*.log",
    "marker": "log/marker",
    "id": "node-id",
    "starts": "starts",
}
# A scrub does not read the others. The node rewrites them or does not need them until it starts.
SCRUBBED = {"body", "table", "manifest", "current", "segment"}
# The node repairs these without giving up its data.
KEEPS_ID = {"body", "options", "id", "starts"}
TABLES_MAX = 4
EXPECTED = re.compile(
    "a scrub has found damage|lost acknowledged data|aborting because of a fatal error|is corrupt"
)


def used_bytes(path):
    return len(path.read_bytes().rstrip(b"\0"))


def zero(path):
    with path.open("r+b") as file:
        file.write(bytes(used_bytes(path)))


HARMS = {
    "flipped": lambda path: damage.flip(path, used_bytes(path) // 3),
    "truncated": lambda path: os.truncate(path, used_bytes(path) // 2),
    "zeroed": zero,
    "deleted": lambda path: path.unlink(),
}
SHORT = {
    ("body", "deleted", "stopped"): pytest.mark.core,
    ("segment", "flipped", "running"): (),
    ("table", "flipped", "running"): (),
    ("id", "flipped", "stopped"): (),
}
CASES = [
    pytest.param(*case, marks=SHORT.get(case, pytest.mark.long("another case")))
    for case in itertools.product(FILES, HARMS, ("running", "stopped"))
]


def wait_until_repaired(cluster, node):
    """Restarts the node whenever it exits, as a service manager does."""

    def is_repaired():
        if not node.is_running():
            node.spawn()
        return all(health_of(it) == "healthy" for it in cluster.nodes)

    wait_for(is_repaired)


def has_found_damage(overview):
    def has_found(it):
        return (
            it is None or it["repaired_messages"] or it["discarded_segments"] or it["store_damage"]
        )

    return not overview or any(has_found(node["scrub"]) for node in overview["nodes"])


def damage_largest(node, kind, harm):
    path = max(node.data_dir.glob(FILES[kind]), key=used_bytes)
    HARMS[harm](path)
    return path


def damage_and_scrub(entry, node, kind, harm):
    """A compaction can rewrite a table from the block cache or from its open descriptor before the
    scrub gets there. No damage is left then, so the table that replaced it is damaged too."""
    for _ in range(TABLES_MAX):
        path = damage_largest(node, kind, harm)
        overview = damage.scrub(entry, status=None)
        if kind != "table" or path.exists() or has_found_damage(overview):
            break
    return overview


@pytest.mark.parametrize(("kind", "harm", "state"), CASES)
def test_a_damaged_file_is_repaired(start_cluster, kind, harm, state):
    cluster = start_cluster(3, shards=1)
    entry, node, other = cluster.nodes
    node.expected_errors.append(EXPECTED)
    queue = queue_on(entry, "kept")
    sent = damage.send(queue, 200)
    damage.scrub(entry)
    former = node.status()["this_node"]
    if state == "stopped":
        node.kill()
        damage_largest(node, kind, harm)
        wait_until_repaired(cluster, node)
        damage.scrub(entry, status=None)
    else:
        overview = damage_and_scrub(entry, node, kind, harm)
        assert kind not in SCRUBBED or has_found_damage(overview), overview
    wait_until_repaired(cluster, node)

    node.kill()
    wait_until_repaired(cluster, node)
    damage.scrub(entry)
    wait_until_equal(entry)
    if kind in KEEPS_ID or (kind, state) == ("segment", "running"):
        assert node.status()["this_node"] == former
    # Only this node has the bodies from here on.
    for peer in (entry, other):
        damage.damage(peer, damage.in_files([peer], sent))
    delivered = bulk.drain(entry.endpoint, queue)
    assert {it["MessageId"]: it["Body"] for it in delivered} == sent


@pytest.mark.long("rebuilds two nodes")
def test_two_nodes_with_damaged_stores_rebuild_one_after_the_other(start_cluster):
    cluster = start_cluster(3, shards=1)
    entry, *damaged = cluster.nodes
    queue = queue_on(entry, "kept")
    sent = damage.send(queue, 200)
    damage.scrub(entry)
    former = {node.status()["this_node"] for node in damaged}
    # The intact node must fetch these before the last damaged one gives up its data.
    damage.damage(entry, damage.in_files([entry], sent)[:50])
    for node in damaged:
        node.expected_errors.append(EXPECTED)
        max(node.data_dir.glob(FILES["manifest"])).unlink()
    damage.scrub(entry, status=1)
    wait_for(lambda: former.isdisjoint(it["id"] for it in entry.status()["nodes"]))
    cluster.wait_until_well()
    delivered = bulk.drain(entry.endpoint, queue)
    assert {it["MessageId"]: it["Body"] for it in delivered} == sent
