"""Status, metrics and the node commands evaluate each shard by its own replicas."""

import json

import pytest

from squorum_tests.nodes.large_cluster import ZONES
from squorum_tests.nodes.leaders import settled

pytestmark = pytest.mark.timeout(900)

DEADLINE_SECONDS = 60


def wait_for_finding(node, code: str) -> dict:
    def finding() -> dict | None:
        return next((it for it in node.status()["findings"] if it["code"] == code), None)

    return settled(finding, f"there is no finding {code}", DEADLINE_SECONDS)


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
    rejected = cluster.command(cluster.running[0], "node", "remove", f"node{first}")
    assert rejected.returncode == 1
    assert "has no running majority" in rejected.stderr

    for index in (first, second):
        cluster.nodes[index].start()
    cluster.wait_until_well()


def test_lowering_the_number_of_replicas_must_be_confirmed(make_large_cluster):
    cluster = make_large_cluster(3)
    cluster.start()
    rejected = cluster.command(0, "node", "drain", "node2")
    assert rejected.returncode == 1
    assert "--allow-fewer-replicas" in rejected.stderr
    assert "has left the cluster" in cluster.run("node", "drain", "node2", "--allow-fewer-replicas")
    wait_for_finding(cluster.nodes[0], "too-few-members")
