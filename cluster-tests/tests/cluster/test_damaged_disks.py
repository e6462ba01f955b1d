"""A member that cannot read its data, or has lost some of it, tries again, and gives the data up only
when the others serve without it."""

import re
import shutil
from pathlib import Path

import pytest

from squorum_tests.faults.bad_sector import BadSector
from squorum_tests.faults.damage import scrub
from squorum_tests.nodes.replicas import wait_until_equal, wait_until_voters
from squorum_tests.sqs.bulk import body_of
from squorum_tests.sqs.queue import Queue, queue_on
from squorum_tests.waiting import wait_for

pytestmark = pytest.mark.timeout(900)

# From the start on: it tries for a while, then waits for others.
READY_DEADLINE_SECONDS = 300.0
PUT_AWAY = re.compile("lost acknowledged data.*rejoining the cluster")
BODIES = {f"message {number}" for number in range(30)}


def send(cluster) -> Queue:
    queue = queue_on(cluster.nodes[0], "kept")
    for body in BODIES:
        queue.send(body)
    return queue


def identity(node) -> str:
    return (node.data_dir / "node-id").read_text()


def wait_until_it_waits(node, *words: str) -> None:
    """Until the node says so on its admin port. It has put nothing away."""

    def waits() -> bool:
        assert node.is_running(), node.log_tail()
        status, text = node.admin_get("/health/ready")
        return status == 503 and all(word in text for word in words)

    wait_for(waits)
    assert not (node.data_dir / "lost").exists()


def damage_rows(node, text: bytes) -> int:
    """Changes this text wherever the state has it, and says in how many tables."""
    damaged = 0
    for table in (node.data_dir / "state").glob("*.sst"):
        data = table.read_bytes()
        if text in data:
            table.write_bytes(data.replace(text, text.swapcase()))
            damaged += 1
    return damaged


def newest_segment(node) -> Path:
    return max((node.data_dir / "log").glob("0*.log"))


def assert_is_new(cluster, node, former: str) -> None:
    """It has taken its own place under a new id."""
    node.wait_until_ready(READY_DEADLINE_SECONDS)
    assert identity(node) != former
    wait_until_voters(cluster.nodes[0], {node.status()["this_node"] for node in cluster.nodes})
    wait_until_equal(cluster.nodes[0])


def test_a_node_with_a_bad_sector_comes_back_without_its_data(cluster):
    queue, node = send(cluster), cluster.nodes[1]
    former = identity(node)
    sector = BadSector(node.directory)
    node.environment |= sector.environment
    node.expected_errors.append(PUT_AWAY)
    node.kill()
    sector.strike(newest_segment(node))
    node.spawn()
    assert_is_new(cluster, node, former)
    assert set(queue.all_bodies()) == BODIES


def test_a_node_whose_disk_can_be_read_again_has_its_data(cluster):
    """Another is down, so that this one is needed, however long it takes."""
    queue, node = send(cluster), cluster.nodes[1]
    former = identity(node)
    sector = BadSector(node.directory)
    node.environment |= sector.environment
    cluster.kill(1, 2)
    sector.strike(newest_segment(node))
    node.spawn()
    wait_until_it_waits(node, "Input/output error", cluster.nodes[2].place.host)
    sector.heal()
    node.wait_until_ready(READY_DEADLINE_SECONDS)
    assert identity(node) == former
    assert set(queue.all_bodies()) == BODIES


def test_nobody_puts_anything_away_when_all_are_damaged(cluster):
    """As after a power cut, on disks that had not written what they said they had."""
    queue = send(cluster)
    former = [identity(node) for node in cluster.nodes]
    cluster.kill(0, 1, 2)
    for node in cluster.nodes:
        shutil.move(node.data_dir / "log/marker", node.directory / "marker")
    cluster.spawn()
    for node in cluster.nodes:
        wait_until_it_waits(node, "marker is missing", "other members")
    assert cluster.nodes[0].stop() == 0
    # Somebody repairs the disks. Who still tries goes on by itself.
    for node in cluster.nodes:
        shutil.move(node.directory / "marker", node.data_dir / "log/marker")
    cluster.nodes[0].spawn()
    for node in cluster.nodes:
        node.wait_until_ready(READY_DEADLINE_SECONDS)
    assert [identity(node) for node in cluster.nodes] == former
    assert set(queue.all_bodies()) == BODIES


@pytest.mark.long("the short form covers the wait and the rebuild with a bad sector")
def test_a_damaged_node_waits_until_the_others_serve_without_it(cluster):
    queue, node = send(cluster), cluster.nodes[1]
    former = identity(node)
    node.expected_errors.append(PUT_AWAY)
    cluster.kill(1, 2)
    for manifest in (node.data_dir / "state").glob("MANIFEST-*"):
        manifest.unlink()
    node.spawn()
    wait_until_it_waits(node, "state store", cluster.nodes[2].place.host)
    cluster.nodes[2].start()
    assert_is_new(cluster, node, former)
    assert set(queue.all_bodies()) == BODIES


def test_damage_that_shows_when_a_message_is_read_ends_in_a_new_member(cluster):
    """The tables open, and one row of them is not what was written."""
    queue, node = send(cluster), cluster.nodes[1]
    former = identity(node)
    node.expected_errors.append(PUT_AWAY)
    node.expected_errors.append(re.compile("aborting because of a fatal error|store is corrupt"))
    # Startup does not read the blocks in the middle of these, which are too small for body files.
    more = [body_of(f"filler {number}", 300) for number in range(600)]
    for at in range(0, len(more), 10):
        queue.send_batch([{"Id": str(n), "MessageBody": more[at + n]} for n in range(10)])
    scrub(node)
    assert node.stop() == 0
    assert damage_rows(node, more[300][-40:].encode()) > 0
    node.spawn()
    # Deleting them reads them, on every member.
    assert set(queue.all_bodies()) == BODIES | set(more)
    wait_for(lambda: not node.is_running())
    node.spawn()
    assert_is_new(cluster, node, former)
    assert not (node.data_dir / "check-state").exists()
