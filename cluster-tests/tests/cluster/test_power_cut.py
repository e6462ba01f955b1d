"""Power cut of all three machines at once, under the load of users: each data directory lies on an
ext4 of its own whose power is cut, so that only what was synced is left."""

import contextlib
import random
import time

import pytest

from squorum_tests import needs
from squorum_tests.faults.ext4_image import DEAD_DISK, Ext4Image
from squorum_tests.workloads.scenarios import survive_loss_of_all

APART_SECONDS_MAX = 0.05

pytestmark = [pytest.mark.timeout(900), needs.EXT4]


@pytest.fixture
def disks(tmp_path):
    """Request it before the cluster, so that the nodes have stopped before it is unmounted."""
    with contextlib.ExitStack() as mounted:
        yield [mounted.enter_context(Ext4Image(tmp_path / f"disk{n}")) for n in range(3)]


def test_all_machines_at_once(disks, make_cluster, figures):
    cluster = make_cluster(data_dirs=[disk.mount_point / "data" for disk in disks])
    for node in cluster.nodes:
        node.expected_errors.append(DEAD_DISK)
    cluster.start()

    def lose_all():
        # Not quite at once, as fuses are: the last one alive must not make the others' loss worse.
        for disk in random.sample(disks, len(disks)):
            disk.cut_power()
            time.sleep(random.uniform(0.0, APART_SECONDS_MAX))
        cluster.kill(0, 1, 2)
        for disk in disks:
            disk.reboot()

    survive_loss_of_all(cluster, lose_all, figures)
