"""One node's disk fills up in a cluster that has more nodes than replicas."""

import itertools
import time

import pytest
from botocore.exceptions import ClientError

from squorum_tests.backup.contents import queue_of
from squorum_tests.backup.flows import on_each_shard
from squorum_tests.faults.disk_image import DiskImage, is_supported
from squorum_tests.faults.full_disk import BODY_BYTES, FILL_DEADLINE_SECONDS, PAUSE_SECONDS
from squorum_tests.sqs.bulk import body_of
from squorum_tests.sqs.queue import Queue
from squorum_tests.waiting import wait_for

DISK_BYTES = 300 << 20
NUMBERS = itertools.count()

pytestmark = [pytest.mark.long("fills a disk"), pytest.mark.timeout(900)]


@pytest.fixture
def disk(tmp_path):
    """Request it before the cluster, so that the nodes have stopped before it is unmounted."""
    if not is_supported("ext4"):
        pytest.skip("ext4 cannot be mounted here")
    with DiskImage(tmp_path / "disk", DISK_BYTES) as image:
        yield image


def rejection(queue: Queue, body_bytes: int = BODY_BYTES) -> str:
    """Sends a message, and returns the reason if it is rejected."""
    number = str(next(NUMBERS))
    try:
        queue.send(body_of(number, body_bytes), group="g", id=number)
    except ClientError as error:
        time.sleep(PAUSE_SECONDS)
        return error.response["Error"]["Message"]
    return ""


def test_a_full_disk_rejects_only_the_large_queue_on_its_shards(disk, make_large_cluster):
    cluster = make_large_cluster(5, arguments=("--shards", "4"))
    cluster.nodes[0].data_dir = disk.mount_point / "data"
    cluster.start()
    shards = cluster.wait_until_settled().shards
    cluster.run("cluster", "rebalance", "pause")
    names = on_each_shard(cluster.nodes[1], len(shards), lambda number: f"on-{number}.fifo")
    shard_of = {name: cluster.shards_of(name)[0] for name in names}
    on_disk = [name for name in names if cluster.id_of(0) in shards[shard_of[name]].voters]
    gateway = cluster.nodes[cluster.without_replica(shard_of[on_disk[0]])[0]]
    large, small = (queue_of(gateway, name) for name in on_disk[:2])
    elsewhere = queue_of(gateway, next(name for name in names if name not in on_disk))

    reason = wait_for(
        lambda: rejection(large),
        until=lambda it: "this queue holds" in it,
        seconds=FILL_DEADLINE_SECONDS,
        interval=0,
    )
    assert f"the disk of node {cluster.id_of(0)}" in reason
    wait_for(lambda: rejection(small, 100) == "")

    # The node enters standby, and its shards keep accepting small queues without it.
    disk.fill()
    wait_for(lambda: cluster.nodes[0].metric("squorum_disk_standby"))
    assert [rejection(elsewhere) for _ in range(20)] == [""] * 20
    wait_for(lambda: rejection(small, 100) == "")
    disk.remove_filler()
    large.purge()
    wait_for(lambda: cluster.nodes[0].metric("squorum_disk_standby") == 0)
