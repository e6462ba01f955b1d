"""The operator's commands for the placement, and the changes that the cluster makes by itself."""

import json

import pytest

from squorum_tests.nodes.large_cluster import LargeCluster
from squorum_tests.sqs.bulk import entry_of
from squorum_tests.sqs.placed import HIGH_THROUGHPUT, create_queue, through
from squorum_tests.sqs.topic import RAW, Topic, sns_at
from squorum_tests.waiting import wait_for

pytestmark = pytest.mark.timeout(900)

MESSAGE_BYTES = 64 << 10
BATCHES_MAX = 200


def output(cluster: LargeCluster, *arguments: str) -> dict:
    return json.loads(cluster.run("cluster", *arguments, "-o", "json"))


def active_partitions(cluster: LargeCluster, name: str) -> int | None:
    return json.loads(cluster.run("status", "--queue", name, "-o", "json"))["active_partitions"]


def lower_the_replication_factor(cluster: LargeCluster) -> None:
    set_three = ("set", "--replication-factor", "3")
    assert cluster.nodes[0].admin_post("/cluster", {"replication_factor": 4})[0] == 400
    preview = output(cluster, *set_three, "--dry-run")
    assert {move["reason"] for move in preview["planned"]} == {"surplus"}
    assert "from 4 to 3" in cluster.fail("cluster", *set_three)
    assert cluster.rebalancing()["replication_factor"] == 5

    cluster.run("cluster", *set_three, "--yes")
    assert "BALANCED" in cluster.run("cluster", "rebalance", "status", "--wait")
    assert cluster.rebalancing()["shard_count"] == preview["planned_shard_count"] == 11


def move_a_replica(cluster: LargeCluster, shard: int) -> None:
    (spare,) = cluster.without_replica(shard)
    source = cluster.with_replica(shard)[0]
    move = ("move", f"shard-{shard}", "--from", f"node{source}", "--to")
    cluster.run("cluster", "rebalance", "pause")
    assert "already a voter" in cluster.fail("cluster", *move, f"node{source}")
    assert "no member is named" in cluster.fail("cluster", *move, "nowhere")
    cluster.run("cluster", *move, f"node{spare}")
    wait_for(lambda: not cluster.rebalancing()["moving"])
    wait_for(lambda: cluster.without_replica(shard) == [source])
    cluster.run("cluster", "rebalance", "resume")


def widen_with_a_backlog(cluster: LargeCluster, name: str) -> None:
    assert active_partitions(cluster, name) == 1
    queue = through(cluster, 0, name)
    entries = [entry_of(number, "backlog", MESSAGE_BYTES, None) for number in range(4)]
    for _ in range(BATCHES_MAX):
        assert not queue.send_batch(entries).get("Failed")
        if active_partitions(cluster, name) > 1:
            return
    wait_for(lambda: queue.send("more") and active_partitions(cluster, name) > 1)


def test_a_lower_factor_spreads_the_shards_and_keeps_the_queues(make_large_cluster):
    cluster = make_large_cluster(4, replication_factor=5, arguments=("--replace-after", "5"))
    cluster.start()
    old = create_queue(cluster, ".fifo")
    topic = Topic(sns_at(cluster.endpoints[0]), "old.fifo")
    topic.subscribe(through(cluster, 0, old), **RAW)
    original = topic.publish("before", group="g", id="1")
    old_standard = create_queue(cluster)
    lower_the_replication_factor(cluster)
    cluster.wait_until_settled()
    # The topic still deduplicates on its original shard, although there are more shards now.
    assert topic.publish("again", group="g", id="1")["MessageId"] == original["MessageId"]
    assert len(cluster.shards_of(create_queue(cluster))) == 3
    assert len(cluster.shards_of(create_queue(cluster, ".fifo", **HIGH_THROUGHPUT))) >= 4
    create_queue(cluster, ".fifo", where=lambda shards: shards[0] >= 8)
    widen_with_a_backlog(cluster, old_standard)
    move_a_replica(cluster, cluster.shards_of(old)[0])

    preview = output(cluster, "rebalance", "--dry-run", "--without", "node3")
    assert sorted(node["planned_replicas"] for node in preview["nodes"]) == [0, 11, 11, 11]
    lost = cluster.id_of(3)
    cluster.kill(3)
    wait_for(lambda: all(lost not in voters for voters in cluster.placement().voters))
    assert {len(voters) for voters in cluster.placement().voters} == {3}
    assert through(cluster, 0, old).receive_one()["Body"] == "before"
