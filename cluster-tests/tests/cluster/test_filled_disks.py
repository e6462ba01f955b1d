"""Another program fills the disks of one, two or three nodes while clients keep working."""

import contextlib
import itertools
import json
import time

import pytest
from botocore.exceptions import BotoCoreError, ClientError

from squorum_tests.faults.disk_image import DiskImage, is_supported
from squorum_tests.faults.full_disk import refusal_of, seconds_until_taken
from squorum_tests.faults.small_disk import TAKEN_AGAIN_SECONDS_MAX
from squorum_tests.size import LONG, size
from squorum_tests.sqs import client
from squorum_tests.sqs.bulk import body_of, drain, send_all, tag_of
from squorum_tests.sqs.queue import Queue, create_queue
from squorum_tests.variants import long_variant
from squorum_tests.waiting import wait_for
from squorum_tests.workloads.taking import take
from squorum_tests.workloads.traffic import Traffic

# XFS takes 64 MiB of the device for its journal.
DISK_BYTES = {"ext4": 300 << 20, "xfs": 364 << 20, "btrfs": 300 << 20}
BACKLOG_MESSAGES, BACKLOG_BODY_BYTES = size(200, 600), 40_000

pytestmark = pytest.mark.timeout(1800)


@pytest.fixture
def mount(tmp_path):
    """Request it before the fixtures that make nodes, so that those have ended before unmounting."""
    with contextlib.ExitStack() as mounted:

        def make(file_system, name="disk"):
            if not is_supported(file_system):
                pytest.skip(f"{file_system} cannot be mounted here")
            image = DiskImage(tmp_path / name, DISK_BYTES[file_system], file_system)
            return mounted.enter_context(image)

        yield make


def queue_at(endpoint, name, **attributes):
    return create_queue(client.impatient_sqs(endpoint), name, **attributes)


def ballast_bytes(node):
    return sum(file.stat().st_blocks * 512 for file in node.data_dir.glob("ballast/*"))


def accepts_sends(queue):
    with contextlib.suppress(ClientError, BotoCoreError):
        return refusal_of(queue, "probe") is None
    return False


def send_backlog(endpoint, queue, tags):
    """A gateway admits a twelfth of the remaining space in 250 ms: a few MiB on these disks."""
    for start in range(0, len(tags), 50):
        send_all(endpoint, queue, tags[start : start + 50], BACKLOG_BODY_BYTES)
        time.sleep(0.15)
    return tags


def produce(traffic, queue):
    """Sends through every node, and returns the set that collects the acknowledged tags."""
    acknowledged, numbers = set(), itertools.count()

    def producer(mine):
        def call():
            tag = f"live-{next(numbers)}"
            mine.send(body_of(tag, 4_000))
            acknowledged.add(tag)
            time.sleep(0.02)

        return call

    for endpoint in traffic.endpoints:
        traffic.repeat(producer(Queue(client.impatient_sqs(endpoint), queue.url)))
    return acknowledged


def run_round(cluster, disks, number, full):
    """Returns the seconds until sends were accepted after the space had returned."""
    restarted = full[-1]
    endpoint = cluster.endpoints[cluster.others(restarted)[0]]
    backlog = queue_at(endpoint, "backlog", VisibilityTimeout="5")
    probe, purged = queue_at(endpoint, "probe"), queue_at(endpoint, f"purged-{number}")
    wait_for(lambda: all(ballast_bytes(node) > 16 << 20 for node in cluster.nodes))
    tags = [f"backlog-{number}-{n}" for n in range(BACKLOG_MESSAGES)]
    send_backlog(endpoint, backlog, tags)
    purged.send()
    for index in full:
        disks[index].fill()

    if len(full) == 1:
        wait_for(lambda: cluster.nodes[restarted].metric("squorum_disk_standby") == 1)
        gateway = cluster.nodes[cluster.others(restarted)[0]]
        wait_for(lambda: "redundancy is reduced" in json.dumps(gateway.status()))
        # A gateway's view of the disks is up to 250 ms old, and may be from before the standby.
        time.sleep(0.3)
        wait_for(lambda: accepts_sends(probe))
        more = [f"late-{number}-{n}" for n in range(BACKLOG_MESSAGES)]
        tags += send_backlog(endpoint, backlog, more)
    else:
        wait_for(lambda: not accepts_sends(probe))
        wait_for(lambda: "sends-rejected" in json.dumps(cluster.nodes[restarted].status()))
    # The full node serves consumers too.
    through_full = Queue(client.sqs_of_users(cluster.endpoints[restarted]), backlog.url)
    received = set(map(tag_of, take(len(tags) // 2, through_full)))
    purged.purge()
    cluster.kill(restarted)
    if number % 2:
        disks[restarted].fill()
    cluster.start_node(restarted)
    received |= {tag_of(message) for message in drain(endpoint, backlog)}
    assert received == set(tags)
    assert purged.counters() == (0, 0, 0)

    for index in full:
        disks[index].remove_filler()
    resumed = seconds_until_taken(probe)
    cluster.wait_until_well()
    assert all(node.is_running() for node in cluster.nodes)
    return resumed


@pytest.mark.long("test_full_disks.py has a short form")
@pytest.mark.parametrize("file_system", ["ext4", "xfs"])
def test_consumers_drain_and_sends_resume(mount, make_cluster, figures, file_system):
    disks = [mount(file_system, f"disk{n}") for n in range(3)]
    cluster = make_cluster(data_dirs=[disk.mount_point / "data" for disk in disks])
    cluster.start()
    live = queue_at(cluster.endpoints[0], "live", VisibilityTimeout="5")
    rounds = size(2, 20 if file_system == "ext4" else 6)
    counts = itertools.islice(itertools.cycle((1, 3, 2)), rounds)
    with Traffic(cluster.endpoints) as traffic:
        traffic.consume(live)
        acknowledged = produce(traffic, live)
        resumed = [
            run_round(cluster, disks, number, [(number // 3 + n) % 3 for n in range(count)])
            for number, count in enumerate(counts)
        ]
    received = traffic.received["live"] | set(map(tag_of, drain(cluster.endpoints[0], live)))
    assert not acknowledged - received
    messages = len(acknowledged) + rounds * BACKLOG_MESSAGES
    figures.note(rounds=rounds, messages=messages, seconds_until_taken=round(max(resumed), 2))
    if LONG:
        assert max(resumed) <= TAKEN_AGAIN_SECONDS_MAX


@pytest.mark.parametrize("file_system", ["ext4", long_variant("xfs")])
def test_a_program_that_takes_every_freed_block_stops_no_node(mount, make_node, file_system):
    disk = mount(file_system)
    node = make_node(data_dir=disk.mount_point / "data")
    node.start()
    queue = queue_at(node.endpoint, "jobs")
    tags = [str(n) for n in range(300)]
    send_backlog(node.endpoint, queue, tags)
    with Traffic([]) as traffic:
        traffic.repeat(lambda: (disk.fill(), time.sleep(0.02)))
        node.wait_for_log("releasing part of the ballast")
        assert {tag_of(message) for message in drain(node.endpoint, queue)} == set(tags)
        assert node.is_ready()
    disk.remove_filler()
    wait_for(lambda: accepts_sends(queue))
    wait_for(lambda: node.status()["health"] == "healthy")


def test_btrfs_is_named_as_unsupported(mount, make_node):
    node = make_node(data_dir=mount("btrfs").mount_point / "data")
    node.start()
    node.wait_for_log("is on btrfs, which is not supported in production")


def test_a_file_system_without_a_size_takes_sends(tmp_path, make_node):
    """ramfs reports 0 blocks, as some FUSE and network file systems do."""
    if not is_supported("ext4"):
        pytest.skip("mounting needs root")
    directory = tmp_path / "ramfs"
    directory.mkdir()
    node = make_node(data_dir=directory / "data")
    mount_and_run = 'mount -t ramfs ramfs "$0" && exec "$@"'
    node.under = ("unshare", "--mount", "sh", "-c", mount_and_run, str(directory))
    node.start()
    queue_at(node.endpoint, "jobs").send()
    node.wait_for_log("does not report its size")
