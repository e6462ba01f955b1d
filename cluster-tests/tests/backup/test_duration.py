"""The nodes hold their snapshots for as long as a backup runs, and no longer."""

import json
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from squorum_tests.backup import backlog
from squorum_tests.backup.flows import on_each_shard
from squorum_tests.faults.admin_proxy import admin_proxy
from squorum_tests.nodes.load import load
from squorum_tests.waiting import wait_for

IDLE_SECONDS_MAX = 120


def begin(node) -> str:
    """Captures a moment, and returns the path that lists the chunks of its metadata."""
    status, text = node.admin_post("/backup", {"step": "begin", "max_pause_ms": 3000})
    assert status == 200, text
    begun = json.loads(text)
    return f"/backup/chunks?snapshot={begun['snapshot']}&node={begun['groups'][0]['node']}&group=0"


def test_a_backup_that_makes_no_progress_renews_its_snapshot(ten_messages, repository):
    renewals = []

    def withhold_lists(step):
        if step.endswith("&start=ff"):
            renewals.append(step)
        return bool(renewals) or "/backup/chunks" not in step

    with admin_proxy(ten_messages, withhold_lists) as url:
        assert repository.create(ten_messages, "--admin", url)["backup"]["messages"] == 10


def test_newer_backups_do_not_displace_a_running_one(start_node):
    running = begin(node := start_node())
    for _ in range(8):
        assert node.admin_get(begin(node), 30)[0] == 200
        assert node.admin_get(running, 30)[0] == 200


@pytest.mark.long("takes more than two minutes")
@pytest.mark.timeout(900)
def test_only_an_abandoned_snapshot_expires(start_cluster, start_node, repository):
    """The first shard takes so long that the other nodes are not needed for over two minutes."""
    cluster = start_cluster(3, shards=3)
    wait_for(cluster.is_balanced)
    node, messages = cluster.nodes[0], (IDLE_SECONDS_MAX + 20) * 4
    first = on_each_shard(node, 3, lambda number: f"on-{number}.fifo")[0]
    assert load("send", node, first, messages=messages, size=1 << 18, groups=4)["errors"] == 0
    backlog.send(node, range(10))
    abandoned = begin(node)
    with ThreadPoolExecutor(1) as pool:
        options = ("--max-mib-per-second", "1", "--max-pause-ms", "3000")
        created = pool.submit(repository.create, node, *options)
        time.sleep(IDLE_SECONDS_MAX + 5)
        assert "no longer holds the snapshot" in node.admin_get(abandoned, 30)[1]
    assert created.result()["duration_ms"] > IDLE_SECONDS_MAX * 1000
    restored = repository.restore(target := start_node(shards=3))
    assert restored["backup"]["messages"] == messages + 10
    backlog.consume(target, range(10))
