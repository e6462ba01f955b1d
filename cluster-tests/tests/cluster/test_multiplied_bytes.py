"""Requests that store more than they carry, faster than a small disk can take it.

Every node has 1 GiB of memory. No node may stall or be killed, and no acknowledged message may be
lost.
"""

import contextlib
import itertools
import json
import shutil
import time

import pytest
from botocore.exceptions import BotoCoreError, ClientError

from squorum_tests.faults.disk_image import DiskImage, is_supported
from squorum_tests.faults.full_disk import REFUSED_SECONDS, fill, seconds_until_taken
from squorum_tests.machines import control_group
from squorum_tests.machines.control_group import MemoryLimit
from squorum_tests.nodes.released import RELEASES
from squorum_tests.size import size
from squorum_tests.sqs.bulk import (
    Burial,
    body_of,
    delete_all,
    drain,
    in_parallel,
    look,
    tag_of,
    wait_until_empty,
)
from squorum_tests.sqs.queue import code_of
from squorum_tests.sqs.redrive import send_dead_letters
from squorum_tests.sqs.schedule import Group, at, scheduler_at
from squorum_tests.sqs.topic import RAW, Topic, queue_at, sns_at
from squorum_tests.variants import long_variant
from squorum_tests.waiting import wait_for
from squorum_tests.workloads.traffic import Traffic

MIB = 1 << 20
RUNS = size(1, 20)
SMALL_DISK_BYTES = 256 * MIB
BODY_BYTES = 250_000
PUBLISHERS = 32
# The last release that admitted a publish without regard to the copies in its outboxes.
[OVERCOMMITTING_RELEASE] = [it for it in RELEASES if it.version == "0.4.0"]

pytestmark = [
    pytest.mark.timeout(900),
    pytest.mark.skipif(not is_supported("ext4"), reason="ext4 cannot be mounted here"),
]


@pytest.fixture(params=range(RUNS), ids="run{}".format)
def start_nodes(tmp_path, make_node, make_cluster):
    """Starts nodes on disks of their own. A test that uses it is repeated in the long tier."""
    if reason := control_group.why_not_available("memory"):
        pytest.skip(reason)
    with contextlib.ExitStack() as stack:

        def start(count, disk_bytes=SMALL_DISK_BYTES, memory_bytes=1024 * MIB, program=None):
            nodes = [make_node(program=program)] if count == 1 else make_cluster().nodes
            for number, node in enumerate(nodes):
                disk = stack.enter_context(DiskImage(tmp_path / f"disk{number}", disk_bytes))
                node.data_dir = disk.mount_point / "data"
                node.under = stack.enter_context(MemoryLimit(memory_bytes)).enter
                node.spawn()
                stack.callback(node.kill)
            for node in nodes:
                node.wait_until_ready()
            return nodes

        yield start


def topic_with_queues(node, count):
    topic = Topic(sns_at(node.endpoint), "events")
    queues = [queue_at(node.endpoint, f"queue-{number}") for number in range(count)]
    for queue in queues:
        topic.subscribe(queue, **RAW)
    return topic, queues


def publish_until_throttled(nodes, quiet_seconds=REFUSED_SECONDS):
    """Returns the tags of the acknowledged messages, and of those whose outcome is unknown."""
    topics = [Topic(sns_at(node.endpoint), "events") for node in nodes]
    acknowledged, uncertain, last_acknowledged = set(), set(), [time.monotonic()]

    def publish(publisher):
        filler = body_of("", BODY_BYTES)
        for number in itertools.count():
            if acknowledged and time.monotonic() - last_acknowledged[0] > quiet_seconds:
                return
            tag = f"{publisher}-{number}"
            try:
                topics[publisher % len(topics)].publish(tag + filler)
                acknowledged.add(tag)
                last_acknowledged[0] = time.monotonic()
            except (ClientError, BotoCoreError) as error:
                if "Throttl" not in str(error):
                    uncertain.add(tag)
                time.sleep(0.1)

    in_parallel(publish, PUBLISHERS)
    return acknowledged, uncertain


def consume_until_complete(queues, tags):
    """Consumes the queues in turn until each has delivered every tag."""
    missing = {queue: set(tags) for queue in queues}
    while missing:
        before = sum(map(len, missing.values()))
        wait_for(lambda: any(queue.counters()[0] for queue in missing))
        for queue in list(missing):
            while messages := queue.receive(VisibilityTimeout=600):
                missing[queue] -= {tag_of(message) for message in messages}
                delete_all(queue, messages)
            if not missing[queue]:
                del missing[queue]
        print(f"{before} copies were missing, and {sum(map(len, missing.values()))} are now")


def is_rejection_reported(topic, node, uncertain):
    """Publishes a message that is too large for the disk, and looks for the finding."""
    uncertain.add("large")
    code_of(lambda: topic.publish(body_of("large", BODY_BYTES)))
    return "sends-rejected" in json.dumps(node.status())


def assert_serving(nodes):
    """Checks that sends are accepted again once the queues are empty."""
    seconds_until_taken(queue_at(nodes[-1].endpoint, "afterwards"))
    assert all(node.is_running() and node.is_ready() for node in nodes)
    print(f"peak memory: {max(node.peak_resident_bytes() for node in nodes) // MIB} MiB")


@pytest.mark.parametrize("count", [1, long_variant(3)])
def test_publishes_are_throttled_before_their_copies_fill_the_disk(start_nodes, count):
    disk_bytes, queue_count = size(SMALL_DISK_BYTES, 2048 * MIB), size(40, 200)
    nodes = start_nodes(count, disk_bytes)
    topic, queues = topic_with_queues(nodes[0], queue_count)
    acknowledged, uncertain = publish_until_throttled(nodes)
    copies_bytes = len(acknowledged) * queue_count * BODY_BYTES
    assert copies_bytes < disk_bytes
    # Every copy arrives although nothing is consumed.
    wait_for(lambda: all(queue.counters()[0] >= len(acknowledged) for queue in queues))
    wait_for(lambda: is_rejection_reported(topic, nodes[-1], uncertain))
    for queue in queues[:2]:
        received = {tag_of(message) for message in drain(nodes[-1].endpoint, queue)}
        assert acknowledged <= received <= acknowledged | uncertain
    for queue in queues[::2]:
        queue.purge()
    for queue in queues[1::2]:
        queue.delete_queue()
    wait_for(lambda: code_of(topic.publish) is None)
    assert_serving(nodes)


@pytest.mark.released_binary
@pytest.mark.long("the release needs a minute to overfill a disk of 2 GiB")
@pytest.mark.parametrize("start_nodes", range(3), indirect=True, ids="run{}".format)
@pytest.mark.parametrize("deleted_percent", [0, 90])
def test_a_disk_that_a_release_overfilled_recovers(start_nodes, deleted_percent):
    program = OVERCOMMITTING_RELEASE.binary()
    [node] = start_nodes(1, 2048 * MIB, memory_bytes=4096 * MIB, program=program)
    _, queues = topic_with_queues(node, 200)
    acknowledged, _ = publish_until_throttled([node], quiet_seconds=5)
    # The release stalls when 1 GiB of copies is waiting in memory.
    wait_for(
        lambda: (
            node.resident_bytes() > 1300 * MIB or not node.metric("squorum_messages_in_transfer")
        )
    )
    node.kill()
    node.program = None
    node.start()
    kept = queues[len(queues) * deleted_percent // 100 :]
    for queue in queues[: -len(kept)]:
        queue.delete_queue()
    consume_until_complete(kept, acknowledged)
    assert_serving([node])


@pytest.mark.long("the short form covers the fan-out")
@pytest.mark.parametrize("count", [1, 3])
def test_a_full_disk_of_messages_is_dead_lettered(start_nodes, count):
    nodes = start_nodes(count)
    source, dead = source_and_dead_letters(nodes[0])
    filled = fill([node.endpoint for node in nodes], source, "m")
    look(nodes[0].endpoint, source)
    with (
        keeping_space_for_a_flush(nodes),
        Burial(nodes[-1].endpoint, source, workers=PUBLISHERS, wait_seconds=1),
    ):
        wait_until_empty(source)
    consume_until_complete([dead], filled.taken)
    assert_serving(nodes)


@pytest.mark.long("the short form covers the fan-out")
@pytest.mark.parametrize("count", [1, 3])
def test_a_full_disk_of_messages_is_redriven(start_nodes, count):
    nodes = start_nodes(count)
    source, dead = source_and_dead_letters(nodes[0])
    filled = fill([node.endpoint for node in nodes], dead, "m")
    with keeping_space_for_a_flush(nodes):
        dead.sqs.start_message_move_task(SourceArn=dead.arn, DestinationArn=source.arn)
        wait_until_empty(dead)
    consume_until_complete([source], filled.taken)
    assert_serving(nodes)


@contextlib.contextmanager
def keeping_space_for_a_flush(nodes):
    """Checks that no disk comes close to being completely full while the block runs."""
    samples = []

    def sample():
        time.sleep(0.02)
        samples.extend(shutil.disk_usage(node.data_dir).free for node in nodes)

    with Traffic([]) as traffic:
        traffic.repeat(sample)
        yield
    print(f"lowest free space: {min(samples) // MIB} MiB")
    assert min(samples) > 16 * MIB


def source_and_dead_letters(node):
    source, dead = queue_at(node.endpoint, "source"), queue_at(node.endpoint, "dead")
    send_dead_letters(source, dead)
    return source, dead


@pytest.mark.long("the short form covers the fan-out")
@pytest.mark.parametrize("count", [1, 3])
def test_schedules_that_publish_more_than_fits_run_when_there_is_space(start_nodes, count):
    nodes = start_nodes(count)
    topic, queues = topic_with_queues(nodes[0], 10)
    # All schedules must exist before the first runs, because a full disk rejects new ones.
    group, due = Group(scheduler_at(nodes[0].endpoint)), time.time() + 30
    # Half of this disk is more than its usable space.
    run_count = SMALL_DISK_BYTES // 2 // (BODY_BYTES * len(queues))
    tags = [f"run-{number}" for number in range(run_count)]
    for tag in tags:
        group.create(tag, topic.arn, at(due), Input=body_of(tag, BODY_BYTES))
    time.sleep(max(0, due - time.time()))
    wait_for(lambda: any(node.metric("squorum_disk_refusals") for node in nodes))
    consume_until_complete(queues, tags)
    assert_serving(nodes)
