"""A cluster that can have more nodes than replicas, and that grows and shrinks during a test.

Nodes keep their index for the whole test, so `nodes` also contains those that have left or died.
"""

from collections.abc import Callable, Sequence
from pathlib import Path

from squorum_tests.machines.network import Network
from squorum_tests.nodes.cluster import ADMIN_PORT, CLUSTER_PORT, PORT, Cluster
from squorum_tests.nodes.node import Node, Place, free_port
from squorum_tests.nodes.placement import Placement
from squorum_tests.waiting import wait_for

SETTLE_DEADLINE_SECONDS = 240.0
SETTLE_POLL_SECONDS = 0.25
EXIT_DEADLINE_SECONDS = 60.0
ZONES = ("a", "b", "c")


class LargeCluster(Cluster):
    """Creates the `count` nodes that bootstrap the cluster, without starting them.

    The nodes run on the loopback interface, unless `network` has a machine for each node that the
    test will ever create. Node N is in zone N modulo the number of `zones`. Every new node is passed
    to `on_node` before it starts. If `replication_factor` is None, the nodes choose the factor.
    """

    def __init__(
        self,
        directory: Path,
        count: int,
        replication_factor: int | None = 3,
        zones: Sequence[str] = (),
        arguments: tuple[str, ...] = (),
        network: Network | None = None,
        on_node: Callable[[Node], None] = lambda _node: None,
    ) -> None:
        super().__init__([], network)
        self.replication_factor = replication_factor
        self.zones = zones
        self._directory, self._arguments, self._on_node = directory, arguments, on_node
        self._ids: dict[int, str] = {}
        self._addresses: list[str] = []
        self._seeds = ",".join(self._peer_address(index) for index in range(count))
        # The indexes of the nodes that belong to the cluster, whether or not they are running.
        self.members = [self.create_node() for _ in range(count)]

    @property
    def running(self) -> list[int]:
        """The indexes of the members that are running."""
        return [index for index in self.members if self.nodes[index].is_running()]

    @property
    def running_nodes(self) -> list[Node]:
        return [self.nodes[index] for index in self.running]

    def start(self) -> float:
        seconds = super().start()
        self._ids |= {index: self.nodes[index].status()["this_node"] for index in self.members}
        return seconds

    def id_of(self, index: int) -> str:
        return self._ids[index]

    def index_of(self, node_id: str) -> int:
        return next(index for index, known in self._ids.items() if known == node_id)

    def zone_of(self, index: int) -> str | None:
        return self.zones[index % len(self.zones)] if self.zones else None

    def peer_arguments(self, index: int) -> tuple[str, ...]:
        """Returns the arguments that a node needs to find the others. Every release has them."""
        address = self._peer_address(index)
        return ("--cluster-listen", address, "--advertise", address, "--seeds", self._seeds)

    def arguments_of(self, index: int) -> tuple[str, ...]:
        arguments = [*self.peer_arguments(index), "--name", f"node{index}", *self._arguments]
        if self.replication_factor is not None:
            arguments += ["--replication-factor", str(self.replication_factor)]
        if self.zones:
            arguments += ["--zone", self.zone_of(index)]
        return tuple(arguments)

    def create_node(self) -> int:
        """Creates a node that is neither running nor a member, and returns its index."""
        index = len(self.nodes)
        arguments = self.arguments_of(index)
        place = None
        if self._network is not None:
            place = Place(
                self._network.addresses[index], PORT, ADMIN_PORT, self._network.enter(index)
            )
        node = Node(self._directory / f"node{index}", None, arguments, place)
        if self.nodes and "SQUORUM_CLUSTER_SECRET_FILE" in self.nodes[0].environment:
            node.use_cluster_secret()
        self.nodes.append(node)
        self._on_node(node)
        return index

    def start_joining(self, count: int = 1) -> list[int]:
        """Starts new nodes, and returns their indexes once they are waiting to be added."""
        indexes = [self.create_node() for _ in range(count)]
        for index in indexes:
            self.nodes[index].spawn()

        def waiting_ids() -> dict[int, str] | None:
            ids = {it["address"]: it["id"] for it in self.running_nodes[0].status()["waiting"]}
            found = {index: ids.get(self._addresses[index]) for index in indexes}
            return None if None in found.values() else found

        self._ids |= wait_for(waiting_ids, seconds=SETTLE_DEADLINE_SECONDS)
        return indexes

    def add(self, *indexes: int) -> None:
        """Adds waiting nodes, and returns when they are ready. They may not have replicas yet."""
        for index in indexes:
            self.run("node", "add", self.id_of(index))
            self.members.append(index)
            self.nodes[index].wait_until_ready(SETTLE_DEADLINE_SECONDS * len(indexes))

    def grow(self, count: int = 1) -> list[int]:
        indexes = self.start_joining(count)
        self.add(*indexes)
        return indexes

    def drain(self, *indexes: int) -> None:
        """Decommissions running members one after another, and waits for each to exit."""
        for index in indexes:
            self.remove(index, command="drain")
            node = self.nodes[index]
            assert node.process.wait(EXIT_DEADLINE_SECONDS) == 0, node.log_tail()

    def remove(self, *indexes: int, command: str = "remove") -> None:
        """Removes dead members, and waits until each has left the cluster."""
        for index in indexes:
            self.members.remove(index)
            self.run("node", command, self.id_of(index))

    def wait_until_well(self, deadline_seconds: float = SETTLE_DEADLINE_SECONDS) -> None:
        Cluster([self.nodes[index] for index in self.members]).wait_until_well(deadline_seconds)

    def shards_of(self, queue: str) -> list[int]:
        """Returns the shard of each partition of a queue."""
        return [partition["shard"] for partition in self.partitions(queue, self.running[0])]

    def with_replica(self, *shards: int) -> list[int]:
        """Returns the running members that store at least one of the shards."""
        groups = [self.placement().shards[shard] for shard in shards]
        holders = {node for group in groups for node in group.voters | group.learners}
        return [index for index in self.running if self.id_of(index) in holders]

    def without_replica(self, *shards: int) -> list[int]:
        """Returns the running members that store none of the shards."""
        holders = self.with_replica(*shards)
        return [index for index in self.running if index not in holders]

    def wait_until_settled(self, deadline_seconds: float = SETTLE_DEADLINE_SECONDS) -> Placement:
        """Waits until all shards exist and no replica has to move."""
        wait_for(
            self._why_not_settled,
            until=lambda reason: reason is None,
            seconds=deadline_seconds,
            interval=SETTLE_POLL_SECONDS,
        )
        return self.placement()

    def wait_until_leaders_are_even(self) -> Placement:
        """Also waits for the leadership transfers that follow the moves. This is for measurements,
        because on a busy machine elections keep changing the leaders."""

        def even() -> Placement | None:
            placement = self.placement()
            counts = [placement.leader_counts[self.id_of(index)] for index in self.members]
            is_even = sum(counts) == len(placement.shards) and max(counts) - min(counts) <= 1
            return placement if is_even else None

        self.wait_until_settled()
        return wait_for(even, "evenly spread leaders", seconds=SETTLE_DEADLINE_SECONDS)

    def _why_not_settled(self) -> str | None:
        if not (plan := self.rebalancing())["is_balanced"]:
            return f"rebalancing is not finished: {plan}"
        placement = self.placement()
        members = {self.id_of(index) for index in self.members}
        factor = min(plan["replication_factor"], len(members))
        for number, shard in enumerate(placement.shards):
            if len(shard.voters & members) != factor or shard.learners:
                return f"shard {number} is {shard}"
        if set(placement.replica_counts) != members:
            return f"the replicas are on {placement.replica_counts}"
        return None

    def _peer_address(self, index: int) -> str:
        if index == len(self._addresses):
            if self._network is None:
                self._addresses.append(f"127.0.0.1:{free_port()}")
            else:
                self._addresses.append(f"{self._network.addresses[index]}:{CLUSTER_PORT}")
        return self._addresses[index]
