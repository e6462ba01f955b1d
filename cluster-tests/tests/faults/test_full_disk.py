"""A data directory on a file system that is too small for what is sent."""

import pytest

from squorum_tests import needs
from squorum_tests.faults.ext4_image import Ext4Image
from squorum_tests.faults.full_disk import BODY_BYTES, fill, refusal_of, seconds_until_taken
from squorum_tests.faults.small_disk import TAKEN_AGAIN_SECONDS_MAX, fill_and_drain
from squorum_tests.nodes.node import Node
from squorum_tests.sqs import client
from squorum_tests.sqs.bulk import body_of, drain, tag_of
from squorum_tests.sqs.queue import Queue, code_of, create_queue
from squorum_tests.sqs.topic import RAW, Topic, sns_at
from squorum_tests.waiting import wait_for

DISK_BYTES = 192 << 20

pytestmark = [pytest.mark.timeout(1200), needs.EXT4]


@pytest.fixture
def node_on_disk(tmp_path, make_node):
    with Ext4Image(tmp_path / "ext4", DISK_BYTES) as disk:
        node = make_node(data_dir=disk.mount_point / "data")
        node.start()
        yield node
        # The disk cannot be unmounted while a process lives on it.
        node.kill()


def make(node: Node, name: str) -> Queue:
    return create_queue(client.impatient_sqs(node.endpoint), name)


def test_a_full_disk_refuses_sends_and_nothing_else(node_on_disk, figures):
    fill_and_drain([node_on_disk.endpoint], make(node_on_disk, "archive"), figures)
    assert node_on_disk.metric("squorum_disk_refusals") > 0
    assert node_on_disk.metric("squorum_disk_free_bytes") > 0


def test_a_node_goes_on_and_starts_on_a_full_disk(node_on_disk):
    """The largest queue is refused first: one whose consumers keep up goes on for longer."""
    large, small = make(node_on_disk, "archive"), make(node_on_disk, "jobs")
    sent = 0
    while "this queue holds" not in (refusal_of(large, body_of(f"{sent}", BODY_BYTES)) or ""):
        sent += 1
    for number in range(20):
        small.send(f"job {number}")
        small.delete(small.receive_one())

    filled = fill([node_on_disk.endpoint], small, "message")
    for end in (node_on_disk.kill, node_on_disk.stop, node_on_disk.kill):
        end()
        node_on_disk.start()
    received = {tag_of(message) for message in drain(node_on_disk.endpoint, small)}
    assert filled.taken <= received
    large.purge()
    assert seconds_until_taken(small) <= TAKEN_AGAIN_SECONDS_MAX


@pytest.mark.sns("3.7")
def test_a_queue_that_fills_the_disk_throttles_its_topic(node_on_disk):
    full, other = make(node_on_disk, "full"), make(node_on_disk, "other")
    topic = Topic(sns_at(node_on_disk.endpoint), "t")
    topic.subscribe(other, **RAW)
    topic.subscribe(full, **RAW)
    fill([node_on_disk.endpoint], full, "filler")
    taken = 0
    while (code := code_of(lambda: topic.publish(body_of("m", 100_000)))) is None:
        taken += 1
    assert code == "Throttling"
    full.delete_queue()
    wait_for(lambda: code_of(topic.publish) is None)
    wait_for(lambda: other.counters() == (taken + 1, 0, 0))
