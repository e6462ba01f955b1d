"""Backups of a cluster that has more nodes than replicas, restored into clusters of other sizes."""

import time

import pytest

from squorum_tests.backup.contents import queue_of
from squorum_tests.backup.flows import on_each_shard
from squorum_tests.backup.load import Load
from squorum_tests.backup.outcome import Expectation
from squorum_tests.nodes.large_cluster import LargeCluster
from squorum_tests.nodes.node import Node
from squorum_tests.size import size
from squorum_tests.waiting import wait_for

SHARDS = 4
ARGUMENTS = ("--shards", str(SHARDS))
BODIES = ["first", "second"]


def fill_every_shard(cluster: LargeCluster, prefix: str = "on") -> dict[str, int]:
    """Sends `BODIES` to one FIFO queue on each shard, and returns the shard of each queue."""
    node, count = cluster.running_nodes[0], len(cluster.placement().shards)
    names = on_each_shard(node, count, lambda number: f"{prefix}-{number}.fifo")
    for name in names:
        for body in BODIES:
            queue_of(node, name).send(body, group="g", id=body)
    return {name: cluster.shards_of(name)[0] for name in names}


def check_bodies(node: Node, names) -> None:
    for name in names:
        assert queue_of(node, name).bodies(wait=20) == BODIES, name


def have_caught_up(cluster: LargeCluster) -> bool:
    """Returns whether the replicas of each group have applied the same entries."""
    applied: dict[str, set[int]] = {}
    for status in (node.status() for node in cluster.running_nodes):
        for group in status["groups"]:
            own = (it for it in group["replicas"] if it["node"] == status["this_node"])
            applied.setdefault(group["name"], set()).update(it["applied_index"] for it in own)
    return all(len(indexes) == 1 for indexes in applied.values())


@pytest.mark.long("starts two clusters")
def test_a_backup_of_many_nodes_is_complete_in_three(start_settled, repository):
    source = start_settled(size(5, 9), *ARGUMENTS)
    queues = fill_every_shard(source)
    assert len(queues) > SHARDS
    with Load(source.nodes[1]) as load:
        load.wait_for_rounds(size(5, 100))
        # Replicas move to the new node while the backup runs.
        source.grow()
        earliest = time.monotonic()
        backup = repository.create(source.nodes[-1], "--max-pause-ms", "3000")["backup"]
        expectation = Expectation(load, earliest, time.monotonic())
    source.kill(*source.running)
    assert repository.verify() == [backup["id"]]
    assert backup["shards"] == SHARDS
    assert backup["added_shards"] >= len(queues) - SHARDS

    target = start_settled(3, *ARGUMENTS)
    repository.restore(target.nodes[0])
    print(f"{expectation.check(target.nodes[1])} messages of the load were restored")
    check_bodies(target.nodes[2], queues)
    assert len(target.placement().shards) == SHARDS + backup["added_shards"]


@pytest.mark.long("starts and grows a second large cluster")
def test_shards_that_a_backup_lacks_work_after_the_restore(start_settled, repository):
    source = start_settled(3, *ARGUMENTS)
    queues = fill_every_shard(source)
    repository.create(source.nodes[0])
    source.kill(*source.running)

    target = start_settled(5, *ARGUMENTS)
    restored = len(target.placement().shards)
    repository.restore(target.nodes[4])
    target.grow(2)
    assert len(target.wait_until_settled().shards) > restored > SHARDS
    check_bodies(target.nodes[-1], [*queues, *fill_every_shard(target, "new")])


@pytest.mark.long("starts a large cluster")
def test_salvage_combines_partial_survivors_and_reports_a_missing_shard(start_settled, repository):
    source = start_settled(6, *ARGUMENTS)
    queues = fill_every_shard(source)
    placement = source.placement()
    lost = placement.shards[0].voters
    missing = [number for number, shard in enumerate(placement.shards) if shard.voters == lost]
    directories = [node.data_dir for node in source.nodes]
    survivors = [directories[index] for index in source.without_replica(0)]
    wait_for(lambda: have_caught_up(source))
    source.kill(*source.running)

    report = repository.salvage(*directories)
    assert (report["missing_shards"], report["may_lack_writes"]) == ([], False)
    report = repository.salvage(*survivors)
    assert report["missing_shards"] == [f"shard-{number}" for number in missing]
    assert report["may_lack_writes"]
    emptied = {name for name, shard in queues.items() if shard in missing}
    assert emptied <= {arn.split(":")[-1] for arn in report["incomplete_queues"]}
    repository.verify()

    node = start_settled(3, *ARGUMENTS).nodes[0]
    repository.restore(node, "--id", report["backup"]["id"])
    for name in emptied:
        assert queue_of(node, name).counters() == (0, 0, 0)
        for body in BODIES:
            queue_of(node, name).send(body, group="g", id=body)
    check_bodies(node, queues)
