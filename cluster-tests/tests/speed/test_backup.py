"""The speed of backup and restore, and the cost of a backup to clients."""

import shutil
import statistics
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from squorum_tests.backup.repository import Directory
from squorum_tests.nodes.load import load
from squorum_tests.reports.runs import median_and_range
from squorum_tests.sqs.topic import queue_at
from squorum_tests.waiting import wait_for

pytestmark = [pytest.mark.long("measures speed, which needs an idle machine")]

MIB = 1 << 20
MILLION = 1_000_000
# A message of 1 KiB with its index rows and its share of the log.
DISK_BYTES_PER_MESSAGE = 1_400
SECOND_BACKUP_SHARE_MAX = 0.05
TIME_PER_MESSAGE_GROWTH_MAX = 1.5
MEMORY_GROWTH_MIB_MAX = 128

COST_RUNS = 5
COST_RUN_SECONDS = 10
PAUSE_MS_MAX = 100
THROUGHPUT_LOSS_MAX = 0.15


def require_disk(directory: Path, messages: int) -> None:
    needed = messages * DISK_BYTES_PER_MESSAGE
    if shutil.disk_usage(directory).free < needed:
        pytest.skip(f"needs {needed >> 30} GiB of free disk space")


def fill(nodes, messages: int) -> float:
    """Sends a backlog in batches of ten, and returns the number of messages per second."""
    sent = load("send", nodes, "backlog", messages=messages, batch=10)
    assert (sent["sent"], sent["errors"]) == (messages, 0)
    return sent["messages_per_second"]


def peak_mib(nodes) -> int:
    return max(node.peak_resident_bytes() for node in nodes) // MIB


def round_trip(make_nodes, messages: int, directory: Path) -> dict:
    """Sends, backs up and restores a backlog with the default settings, and checks the rates."""
    repository, nodes = Directory(directory / "backups"), make_nodes()
    found = {"messages": messages, "send_rate": round(fill(nodes, messages))}
    found["node_mib_after_send"] = peak_mib(nodes)
    first, found["backup_command_mib"] = repository.measure("create", nodes[0])
    second = repository.create(nodes[0])
    found["backup_rate"] = messages * 1000 // first["duration_ms"]
    found["second_backup_rate"] = messages * 1000 // second["duration_ms"]
    found["second_backup_share"] = second["written_bytes"] / first["written_bytes"]
    found["node_mib_after_backup"] = peak_mib(nodes)
    for node in nodes:
        assert node.unexpected_errors() == []
        node.remove()

    nodes = make_nodes()
    restored, found["restore_command_mib"] = repository.measure("restore", nodes[0])
    found["restore_rate"] = messages * 1000 // restored["duration_ms"]
    found["node_mib_after_restore"] = peak_mib(nodes)
    print(found)
    assert queue_at(nodes[0].endpoint, "backlog").counters() == (messages, 0, 0)
    for node in nodes:
        assert node.unexpected_errors() == []
        node.remove()
    shutil.rmtree(repository.path)

    assert min(found["backup_rate"], found["restore_rate"]) >= found["send_rate"]
    assert found["second_backup_share"] < SECOND_BACKUP_SHARE_MAX
    return found


@pytest.mark.timeout(900)
def test_three_nodes_back_up_and_restore_faster_than_clients_send(make_cluster, tmp_path):
    def make_nodes():
        cluster = make_cluster()
        cluster.start()
        cluster.wait_until_well()
        return cluster.nodes

    require_disk(tmp_path, 8 * MILLION)
    round_trip(make_nodes, MILLION, tmp_path)


@pytest.mark.timeout(3600)
def test_time_grows_linearly_and_memory_stays_flat(serve, tmp_path):
    def make_nodes():
        node = serve()
        return [node]

    require_disk(tmp_path, 20 * MILLION)
    small, large = (round_trip(make_nodes, count * MILLION, tmp_path) for count in (1, 10))
    for rate in ("backup_rate", "restore_rate"):
        assert small[rate] / large[rate] <= TIME_PER_MESSAGE_GROWTH_MAX, rate
    for memory in (name for name in small if "_mib" in name):
        assert large[memory] - small[memory] <= MEMORY_GROWTH_MIB_MAX, memory


@pytest.mark.timeout(1200)
def test_clients_keep_their_throughput(cluster, tmp_path):
    """Runs with and without a backup alternate. The load uses all of the machine's CPU time."""
    cluster.wait_until_well()
    wait_for(cluster.is_balanced)
    # A backup of this backlog lasts somewhat longer than one run of the load.
    fill(cluster.nodes, 330_000)

    def rate() -> float:
        report = load("pipeline", cluster.nodes, "work", duration=COST_RUN_SECONDS, batch=10)
        assert (report["errors"], report["violations"]) == (0, 0)
        return report["messages_per_second"]

    rate()
    alone, beside, pauses = [rate()], [], []
    for run in range(COST_RUNS):
        repository = Directory(tmp_path / f"backups{run}")
        with ThreadPoolExecutor(1) as pool:
            clients = pool.submit(rate)
            # Start at the end of the load's warm-up, so that the pause is part of the measurement.
            time.sleep(1)
            pauses.append(repository.create(cluster.nodes[run % 3])["paused_ms"])
            beside.append(clients.result())
        shutil.rmtree(repository.path)
        alone.append(rate())

    losses = [1 - 2 * beside[run] / (alone[run] + alone[run + 1]) for run in range(COST_RUNS)]
    print(f"messages per second without a backup = {median_and_range(alone, 0)}")
    print(f"messages per second during a backup = {median_and_range(beside, 0)}")
    print(f"share of throughput lost = {median_and_range(losses, 3)}")
    print(f"pause in ms = {median_and_range(pauses, 0)}")
    assert max(pauses) <= PAUSE_MS_MAX
    assert statistics.median(losses) <= THROUGHPUT_LOSS_MAX
