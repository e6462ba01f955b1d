"""The nodes that store and lead each Raft group, as one node reports them."""

from collections import Counter
from dataclasses import dataclass

from squorum_tests.nodes.node import Node

META = "meta"


@dataclass(frozen=True)
class Group:
    """Nodes are identified by their IDs."""

    voters: frozenset[str]
    learners: frozenset[str]
    leader: str | None


@dataclass(frozen=True)
class Placement:
    meta: Group
    # Indexed by shard number.
    shards: tuple[Group, ...]

    @property
    def replica_counts(self) -> Counter[str]:
        """The number of shards in which each node votes."""
        return Counter(node for shard in self.shards for node in shard.voters)

    @property
    def leader_counts(self) -> Counter[str]:
        return Counter(shard.leader for shard in self.shards if shard.leader is not None)

    @property
    def voters(self) -> list[frozenset[str]]:
        return [group.voters for group in (self.meta, *self.shards)]


def read_placement(node: Node) -> Placement:
    groups = {group["name"]: _group(group) for group in node.status()["groups"]}
    return Placement(groups.pop(META), tuple(groups.values()))


def _group(status: dict) -> Group:
    return Group(
        frozenset(replica["node"] for replica in status["replicas"] if replica["is_voter"]),
        frozenset(replica["node"] for replica in status["replicas"] if not replica["is_voter"]),
        status["leader"],
    )
