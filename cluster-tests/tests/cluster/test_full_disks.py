"""Three nodes on disks that are too small for what is sent: all of them, or one."""

import contextlib

import pytest

from squorum_tests import needs
from squorum_tests.faults.ext4_image import Ext4Image
from squorum_tests.faults.small_disk import fill_and_drain
from squorum_tests.sqs import client
from squorum_tests.sqs.queue import create_queue
from squorum_tests.variants import long_variant

SMALL_BYTES, LARGE_BYTES = 160 << 20, 8 << 30

pytestmark = [pytest.mark.timeout(1800), needs.EXT4]


@pytest.fixture
def disks(tmp_path, sizes):
    """Request it before the cluster, so that the nodes have stopped before it is unmounted."""
    with contextlib.ExitStack() as mounted:
        images = [Ext4Image(tmp_path / f"disk{n}", size) for n, size in enumerate(sizes)]
        yield [mounted.enter_context(image) for image in images]


@pytest.mark.parametrize(
    "sizes", [long_variant([SMALL_BYTES] * 3), [SMALL_BYTES, LARGE_BYTES, LARGE_BYTES]]
)
def test_full_disks_refuse_sends_and_nothing_else(disks, make_cluster, figures):
    cluster = make_cluster(data_dirs=[disk.mount_point / "data" for disk in disks])
    cluster.start()
    queue = create_queue(client.impatient_sqs(cluster.endpoints[1]), "archive")
    fill_and_drain(cluster.endpoints, queue, figures)
    assert all(node.is_running() for node in cluster.nodes)
