"""A large, slow backup of a busy cluster is restored completely, with constant memory.

At full size, the backlog has 10 GiB, the backup takes over ten minutes, and the test needs 44 GiB of
disk space."""

import shutil

import pytest

from squorum_tests.backup.contents import queue_of
from squorum_tests.backup.repository import Directory
from squorum_tests.nodes.load import load, loading
from squorum_tests.size import size
from squorum_tests.sqs.bulk import delete_all

MIB = 1 << 20
BACKLOG_MIB, BACKUP_SECONDS_MIN = size(320, 10_240), size(10, 600)
BODY_BYTES = 1 << 16
MESSAGES = BACKLOG_MIB * MIB // BODY_BYTES
# The baseline for memory usage. It is large enough to fill all buffers of the commands.
BASELINE_MESSAGES = size(128, 512) * MIB // BODY_BYTES
MEMORY_GROWTH_MIB_MAX = 32
SHARDS = 8


def send(cluster, messages: int) -> None:
    options = {"messages": messages, "size": BODY_BYTES, "batch": 8, "connections": 6}
    sent = load("send", cluster.nodes, "backlog", **options)
    assert (sent["sent"], sent["errors"]) == (messages, 0)


def consume(queue) -> None:
    """Checks that the queue has as many different and complete bodies as were sent."""
    digests = set()
    while len(digests) < MESSAGES:
        messages = queue.receive(wait=20, VisibilityTimeout=600)
        assert messages, f"only {len(digests)} of {MESSAGES} messages arrived"
        for message in messages:
            assert len(message["Body"]) == BODY_BYTES
            assert message["MD5OfBody"] not in digests
            digests.add(message["MD5OfBody"])
        delete_all(queue, messages)
    assert queue.counters() == (0, 0, 0)


@pytest.mark.long("backs up and restores a large backlog")
@pytest.mark.timeout(7200)
def test_size_and_duration_do_not_matter(start_cluster, start_node, tmp_path):
    # Three replicas, the backup, and the logs.
    needed_bytes = int(4.3 * BACKLOG_MIB * MIB)
    if shutil.disk_usage(tmp_path).free < needed_bytes:
        pytest.skip(f"needs {needed_bytes >> 30} GiB of free disk space")
    small, large = Directory(tmp_path / "small"), Directory(tmp_path / "large")
    source = start_cluster(3, shards=SHARDS)
    send(source, BASELINE_MESSAGES)
    _, create_baseline_mib = small.measure("create", source.nodes[0], "--max-pause-ms", "3000")
    _, restore_baseline_mib = small.measure("restore", target := start_node(shards=SHARDS))
    target.kill()
    for directory in (target.data_dir, small.path):
        shutil.rmtree(directory)

    send(source, MESSAGES - BASELINE_MESSAGES)
    rate = str(int(BACKLOG_MIB / BACKUP_SECONDS_MIN * 0.95))
    with loading("pipeline", source.nodes, "work", rate=200, connections=6):
        options = ("--max-mib-per-second", rate, "--max-pause-ms", "3000")
        created, create_mib = large.measure("create", source.nodes[0], *options)
    for node in source.nodes:
        node.kill()
        shutil.rmtree(node.data_dir)

    restored, restore_mib = large.measure("restore", target := start_node(shards=SHARDS))
    print(f"create: {created['duration_ms']} ms, {create_baseline_mib} to {create_mib} MiB")
    print(f"restore: {restored['duration_ms']} ms, {restore_baseline_mib} to {restore_mib} MiB")
    assert created["duration_ms"] >= BACKUP_SECONDS_MIN * 1000
    assert restored["backup"] == created["backup"]
    assert queue_of(target, "backlog").counters() == (MESSAGES, 0, 0)
    assert target.peak_resident_bytes() < 1024 * MIB
    consume(queue_of(target, "backlog"))
    assert create_mib - create_baseline_mib <= MEMORY_GROWTH_MIB_MAX
    assert restore_mib - restore_baseline_mib <= MEMORY_GROWTH_MIB_MAX
