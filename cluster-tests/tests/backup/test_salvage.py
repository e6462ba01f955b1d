"""Two of three disks are lost under load, and the cluster is rebuilt from the third."""

import os
import random
import shutil
import time

import pytest

from squorum_tests.backup import backlog
from squorum_tests.backup.fingerprint import fingerprint
from squorum_tests.backup.flows import Flows
from squorum_tests.backup.load import Load
from squorum_tests.backup.outcome import Expectation
from squorum_tests.size import seed, size
from squorum_tests.waiting import wait_for

SHARDS = 3
ROUNDS = 20


def applied(node):
    """Returns the index that the node's own replica of each group has applied."""
    status = node.status()
    return {
        group["name"]: replica["applied_index"]
        for group in status["groups"]
        for replica in group["replicas"]
        if replica["node"] == status["this_node"]
    }


def wait_until_replicated(cluster, survivor):
    """Returns a time before which every acknowledged write has reached the survivor. A leader applies
    a write before it acknowledges it, so the highest applied index covers all of them."""
    now, indexes = time.monotonic(), [applied(node) for node in cluster.nodes]
    goals = {group: max(it[group] for it in indexes) for group in indexes[0]}
    assert len(goals) == SHARDS + 1
    wait_for(lambda: all(index >= goals[group] for group, index in applied(survivor).items()))
    return now


def lose_one_after_the_other(cluster, order, load, flows, choices):
    """Once the first node is gone, every majority includes the survivor. A write to each group then
    proves that it also has all earlier writes, so it has every write that was ever acknowledged."""
    survivor, first, second = order
    cluster.kill(first)
    load.wait_for_rounds(5)
    flows.check(cluster.nodes[survivor])
    time.sleep(choices.random())
    cluster.kill(second, survivor)


def lose_both_at_once(cluster, order, _load, _flows, choices):
    earliest = wait_until_replicated(cluster, cluster.nodes[order[0]])
    time.sleep(choices.random() / 5)
    cluster.kill(*order)
    return earliest


def lose_both_while_the_survivor_catches_up(cluster, order, load, _flows, choices):
    """The survivor's shards may then be at very different points in time."""
    survivor = cluster.nodes[order[0]]
    earliest = wait_until_replicated(cluster, survivor)
    before = applied(survivor)
    survivor.kill()
    load.wait_for_rounds(20)
    survivor.spawn()
    wait_for(lambda: applied(survivor) not in ({}, before), interval=0, ignoring=AssertionError)
    time.sleep(choices.random() / 10)
    cluster.kill(*order)
    return earliest


LOSSES = (lose_one_after_the_other, lose_both_at_once, lose_both_while_the_survivor_catches_up)


@pytest.mark.parametrize(
    "number",
    [0, *(pytest.param(n, marks=pytest.mark.long("repeats the test")) for n in range(1, ROUNDS))],
)
def test_everything_that_the_survivor_had_comes_back(start_cluster, repository, number):
    print(f"SQUORUM_SEED={(chosen := seed())}")
    choices, lose = random.Random(chosen + number), LOSSES[number % len(LOSSES)]
    cluster, order = start_cluster(3, shards=SHARDS), choices.sample(range(3), 3)
    survivor = cluster.nodes[order[0]]
    flows = Flows(survivor, SHARDS)
    flows.check(survivor)
    entry = order[0] if lose is lose_one_after_the_other else order[2]
    with Load(cluster.nodes[entry]) as load:
        load.wait_for_rounds(size(5, 50))
        earliest = lose(cluster, order, load, flows, choices)
    latest = time.monotonic()
    for lost in order[1:]:
        shutil.rmtree(cluster.nodes[lost].data_dir)

    before = fingerprint(survivor.data_dir)
    report = repository.salvage(survivor.data_dir)
    assert fingerprint(survivor.data_dir) == before
    assert (report["survivors"], report["members"], report["may_lack_writes"]) == (1, 3, True)
    assert report["backup"]["is_salvaged"]
    assert repository.verify() == [report["backup"]["id"]]
    lost, duplicated = report["lost_transfers"], report["duplicated_transfers"]
    print(f"{lose.__name__}: {lost} transfers were lost and {duplicated} duplicated")
    if earliest is None:
        assert (lost, duplicated) == (0, 0)
        expectation = Expectation(load, latest, latest)
    else:
        expectation = Expectation(load, earliest, latest, False, lost, duplicated)

    target = start_cluster(size(1, 3), shards=SHARDS)
    repository.restore(target.nodes[0])
    expectation.check(target.nodes[-1])
    flows.check(target.nodes[-1])


@pytest.mark.core
def test_the_most_recent_of_two_survivors_is_used(start_cluster, start_node, repository):
    cluster = start_cluster(3)
    stale, recent, _ = cluster.nodes
    backlog.send(recent, range(10))
    stale.kill()
    backlog.send(recent, range(10, 20))
    cluster.kill(1, 2)
    for first, second in ((stale, recent), (recent, stale)):
        report = repository.salvage(first.data_dir, second.data_dir)
        assert (report["backup"]["messages"], report["may_lack_writes"]) == (20, False)
    repository.restore(target := start_node())
    backlog.consume(target, range(20))


def test_a_restored_node_with_table_files_is_salvaged(start_node, repository):
    """Salvage links RocksDB's table files, which must work with a relative path too."""

    def checkpoint_often(node):
        node.arguments += ("--log-retention-mib", "1", "--checkpoint-mib", "1")

    backlog.send(source := start_node(), range(30))
    repository.create(source)
    repository.restore(survivor := start_node(checkpoint_often))
    backlog.send(survivor, range(30, 60))
    assert survivor.stop() == 0
    survivor.start()
    backlog.send(survivor, range(60, 70))
    survivor.kill()
    assert list(survivor.data_dir.rglob("*.sst"))

    before = fingerprint(survivor.data_dir)
    report = repository.salvage(os.path.relpath(survivor.data_dir, repository.home))
    assert fingerprint(survivor.data_dir) == before
    repository.restore(target := start_node(), "--id", report["backup"]["id"])
    backlog.consume(target, range(70))
    survivor.start()
    backlog.consume(survivor, range(70))


def test_unsuitable_directories_are_refused(start_node, repository, tmp_path):
    one, other = start_node(), start_node()
    assert "running" in repository.fail("salvage", one.data_dir)
    assert one.is_ready()
    one.kill()
    other.kill()
    assert "different clusters" in repository.fail("salvage", one.data_dir, other.data_dir)
    (empty := tmp_path / "empty").mkdir()
    for directory in (empty, tmp_path / "absent"):
        assert str(directory) in repository.fail("salvage", directory)
    assert list(empty.iterdir()) == []
    assert not list(repository.path.glob("backups/*"))


def test_a_damaged_log_is_skipped_only_on_request(start_node, repository):
    backlog.send(survivor := start_node(), range(10))
    assert survivor.stop() == 0
    segment = max((survivor.data_dir / "log").iterdir(), key=lambda it: it.stat().st_size)
    with segment.open("r+b") as file:
        file.seek(10_000)
        file.write(b"damaged!")
    assert "--skip-damaged-logs" in repository.fail("salvage", survivor.data_dir)
    report = repository.succeed("salvage", survivor.data_dir, "--skip-damaged-logs")
    assert (report["skipped_logs"], report["may_lack_writes"]) == ([str(survivor.data_dir)], True)
    repository.restore(target := start_node())
    backlog.consume(target, range(10))

    for name in ("log", "state"):
        shutil.rmtree(missing := survivor.data_dir / name)
        assert f"{missing} is missing" in repository.fail("salvage", survivor.data_dir)
