"""Status, metrics and the node commands evaluate each shard by its own replicas."""

import json

import pytest

from squorum_tests.nodes.large_cluster import ZONES
from squorum_tests.waiting import wait_for

pytestmark = pytest.mark.timeout(900)

DEADLINE_SECONDS = 60


def wait_for_finding(node, code: str) -> dict:
    return wait_for(lambda: [it for it in node.status()["findings"] if it["code"] == code])[0]


@pytest.mark.long("stops nodes of a cluster of six")
def test_a_shard_that_loses_replicas_is_reported_by_every_node(make_large_cluster):
    cluster = make_large_cluster(6, zones=ZONES)
    cluster.start()
    placement = cluster.wait_until_settled()
    cluster.wait_until_well()
    listed = json.loads(cluster.run("node", "list", "-o", "json"))["nodes"]
    assert {it["id"]: it["replica_count"] for it in listed} == placement.replica_counts
    assert {it["zone"] for it in listed} == set(ZONES)
    assert "with replication factor 3: all fully replicated" in cluster.run("status")

    # Stop two replicas of a shard, but leave the metadata group its majority.
    number = next(
        number
        for number, shard in enumerate(placement.shards)
        if len(shard.voters & placement.meta.voters) <= 1
    )
    first, second, _ = cluster.with_replica(number)
    cluster.kill(first)
    for node in cluster.running_nodes:
        wait_for_finding(node, "shard-under-replicated")
    count = placement.replica_counts[cluster.id_of(first)]
    metrics = cluster.running_nodes[0].admin_get("/metrics", DEADLINE_SECONDS)[1]
    assert f"\nsquorum_shards_under_replicated {count}\n" in metrics

    cluster.kill(second)
    for node in cluster.running_nodes:
        finding = wait_for_finding(node, "shard-unavailable")
        assert node.status()["groups"][number + 1]["condition"] == "unavailable"
        assert "squorum shard recover" in finding["next_step"]
        assert node.status()["health"] == "degraded"
    assert "has no running majority" in cluster.fail("node", "remove", f"node{first}")

    for index in (first, second):
        cluster.nodes[index].start()
    cluster.wait_until_well()
