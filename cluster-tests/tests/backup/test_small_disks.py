"""A restore into nearly full disks is either refused before it starts, or completes."""

import contextlib
import os
import re
import shutil
import time

import pytest

from squorum_tests.backup import backlog
from squorum_tests.backup.contents import new_queue, queue_of
from squorum_tests.backup.repository import Directory
from squorum_tests.faults.admin_proxy import admin_proxy
from squorum_tests.faults.disk_image import DiskImage, is_supported
from squorum_tests.nodes.cluster import started
from squorum_tests.nodes.load import load
from squorum_tests.nodes.node import Node
from squorum_tests.size import size
from squorum_tests.variants import long_variant

MIB = 1 << 20
MEMORY_BYTES_MAX = 1024 * MIB
LARGE, SMALL = range(size(500, 1200)), size(2_000, 30_000)
RUNS = range(size(1, 20))
# The time in which the nodes learn about each other's free space.
REPORT_SECONDS = 0.4

pytestmark = [
    pytest.mark.timeout(900),
    pytest.mark.skipif(not is_supported("ext4"), reason="ext4 cannot be mounted here"),
]


@pytest.fixture(scope="module")
def backup(tmp_path_factory):
    directory = tmp_path_factory.mktemp("source")
    repository = Directory(directory / "repository")
    with started(Node(directory / "node", arguments=("--shards", "2"))) as (source,):
        backlog.send(source, LARGE)
        assert load("send", source, "small", messages=SMALL, size=200, batch=10)["errors"] == 0
        repository.create(source)
    yield repository
    shutil.rmtree(directory)


@pytest.fixture
def disk_mib():
    return 256


@pytest.fixture
def disks(tmp_path, count, disk_mib):
    """Request it before the cluster, so that the nodes have stopped before it is unmounted."""
    with contextlib.ExitStack() as stack:
        images = (DiskImage(tmp_path / f"disk{number}", disk_mib * MIB) for number in range(count))
        yield [stack.enter_context(image) for image in images]


@pytest.fixture
def target(disks, start_cluster):
    unused = iter(disks)

    def use_disk(node):
        node.data_dir = next(unused).mount_point / "data"

    return start_cluster(len(disks), use_disk)


def assert_restored(cluster):
    node = cluster.nodes[-1]
    backlog.consume(node, LARGE)
    assert queue_of(node, "small").counters() == (SMALL, 0, 0)
    assert load("drain", node, "small", messages=SMALL, batch=10)["errors"] == 0
    assert queue_of(node, "small").counters() == (0, 0, 0)
    assert max(it.peak_resident_bytes() for it in cluster.nodes) < MEMORY_BYTES_MAX


def restore_with_least_space(backup, disks, node):
    """Space is freed in ever smaller steps until the cluster accepts the backup."""
    fillers = [disk.mount_point / "filler" for disk in disks]
    for filler in fillers:
        with filler.open("wb") as file:
            os.posix_fallocate(file.fileno(), 0, shutil.disk_usage(filler).free - 72 * MIB)
    refusals = 0
    while (done := backup.run("restore", node=node)).returncode != 0:
        found = re.search(r"(\d+) MiB\D*, but .* only (\d+) MiB", done.stderr)
        assert found, done.stderr
        refusals += 1
        new_queue(node, f"still-open-{refusals}")
        freed_mib = max(1, (int(found[1]) - int(found[2])) * 3 // 4)
        for filler in fillers:
            os.truncate(filler, filler.stat().st_size - freed_mib * MIB)
        time.sleep(REPORT_SECONDS)
    assert refusals > 0


@pytest.mark.parametrize("_run", RUNS)
@pytest.mark.parametrize("count", [1, long_variant(3)])
def test_a_restore_that_barely_fits_completes(backup, disks, target, _run):
    restore_with_least_space(backup, disks, target.nodes[0])
    assert_restored(target)


@pytest.mark.long("needs a large backup")
@pytest.mark.parametrize(("count", "disk_mib"), [(1, 1_600), (1, 12_000)])
def test_the_reserves_of_a_large_disk_leave_room_for_a_restore(
    disks, target, start_node, repository
):
    """The space for compactions, the log and the ballast all grow with the data."""
    source, messages = start_node(), 9_000
    assert load("send", source, "jobs", messages=messages, size=60_000, batch=10)["errors"] == 0
    repository.create(source)
    restore_with_least_space(repository, disks, node := target.nodes[0])
    assert queue_of(node, "jobs").counters() == (messages, 0, 0)
    assert node.peak_resident_bytes() < MEMORY_BYTES_MAX


@pytest.mark.long("waits until the command gives up")
@pytest.mark.parametrize("count", [1, 3])
def test_a_restore_resumes_after_other_files_have_filled_the_disks(backup, disks, target):
    def fill(step):
        if "index=8" in step:
            for disk in disks:
                disk.fill()
        return True

    for node in target.nodes:
        node.expected_errors.append(re.compile("No space left on device|disk is full"))
    with admin_proxy(target.nodes[0], fill) as url:
        assert "Run the command again" in backup.fail(
            "restore", "--admin", url, node=target.nodes[0]
        )
    for disk in disks:
        disk.remove_filler()
    assert backup.restore(target.nodes[0])["is_resumed"]
    assert_restored(target)
