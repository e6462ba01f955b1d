"""Who leads, once somebody does: nobody may for a moment, while leaderships go to where they belong."""

from squorum_tests.nodes.cluster import Cluster
from squorum_tests.waiting import wait_for


def wait_for_leader(cluster: Cluster, queue: str, through: int = 0) -> int:
    """Of the queue's first partition, once there is one."""
    return wait_for(lambda: cluster.leader_of(queue, through), until=lambda it: it is not None)


def wait_for_leaders(cluster: Cluster, queue: str, through: int = 0) -> list[int]:
    """Of all partitions of the queue, once each has one."""

    partitions = wait_for(
        lambda: cluster.partitions(queue, through),
        until=lambda found: all(it["leader"] for it in found),
    )
    return [cluster.index_of(partition["leader"]) for partition in partitions]


def wait_for_meta_leader(cluster: Cluster) -> int:
    return cluster.index_of(wait_for(lambda: cluster.placement().meta.leader))
