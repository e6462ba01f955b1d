"""A scrub reads the disk, although the page cache holds an intact copy of everything."""

import uuid

import pytest

from squorum_tests.faults import damage
from squorum_tests.faults.disk_image import DiskImage, is_supported
from squorum_tests.nodes.node import Node
from squorum_tests.sqs import bulk
from squorum_tests.sqs.queue import queue_on

pytestmark = pytest.mark.skipif(not is_supported("ext4"), reason="mounting needs root")

MESSAGES, DAMAGED = 600, 20


@pytest.fixture
def disk(tmp_path):
    with DiskImage(tmp_path / "image", 2 << 30) as image:
        yield image


@pytest.fixture
def node(disk, make_node):
    node = make_node(data_dir=disk.mount_point / "data", arguments=("--shards", "1"))
    node.start()
    damage.scrub(node)
    return node


def progress(node: Node) -> dict:
    return node.status()["nodes"][0]["scrub"]


def test_damage_is_found_and_each_byte_is_read_once(disk, node):
    queue = queue_on(node, "kept")
    sent = damage.send(queue, MESSAGES)
    damage.scrub(node)
    victims = damage.in_files([node], sent)[:DAMAGED]
    read_before, scrubbed_before = disk.read_bytes(), node.metric("squorum_scrub_read_bytes")
    damage.scrub(node)
    scrubbed = node.metric("squorum_scrub_read_bytes") - scrubbed_before
    assert scrubbed > MESSAGES * damage.BODY_BYTES
    assert 0.95 < (disk.read_bytes() - read_before) / scrubbed < 1.1

    for copies in damage.places(node, victims).values():
        for path, offset in copies:
            disk.flip_below_cache(path, offset + damage.BODY_BYTES // 2)
    damage.scrub(node)
    assert progress(node)["repaired_messages"] == DAMAGED

    assert node.stop() == 0
    disk.unmount()
    disk.mount()
    node.start()
    assert {it["MessageId"]: it["Body"] for it in bulk.drain(node.endpoint, queue)} == sent


def test_a_damaged_log_segment_is_found(disk, node):
    sent = list(damage.send(queue_on(node, "kept"), 100))
    wanted = uuid.UUID(sent[50]).bytes
    segments = [it for it in (node.data_dir / "log").iterdir() if wanted in it.read_bytes()]
    assert segments
    for segment in segments:
        disk.flip_below_cache(segment, segment.read_bytes().index(wanted))
    damage.scrub(node)
    assert progress(node)["discarded_segments"] == len(segments)
