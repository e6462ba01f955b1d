"""Checks that each node of a cluster serves every shard, and that background work goes on."""

import contextlib
import itertools
import statistics
import time
import uuid
from collections.abc import Iterable, Iterator

from squorum_tests.nodes.cluster import Cluster
from squorum_tests.nodes.large_cluster import LargeCluster
from squorum_tests.programs.function import Function
from squorum_tests.sqs.mapping import Mapping, lambda_at
from squorum_tests.sqs.placed import create_queue, through
from squorum_tests.sqs.topic import Topic, sns_at
from squorum_tests.waiting import wait_for
from squorum_tests.workloads.dead_letters import policy
from squorum_tests.workloads.probe import Attempt, SendProbe

# The time that a cluster has to adapt to a fault.
ADAPT_SECONDS = 5.0


def queue_on_each_shard(cluster: LargeCluster) -> list[str]:
    """Returns FIFO queues, because a standard queue can avoid a shard that does not work."""
    shards = range(len(cluster.placement().shards))
    return [create_queue(cluster, ".fifo", [shard].__eq__) for shard in shards]


class Probes:
    """Sends to each queue through each of the given nodes, without retries."""

    def __init__(self, probes: list[SendProbe]) -> None:
        self._probes = probes

    def failures(self, since: float) -> list[Attempt]:
        return [it for probe in self._probes for it in probe.failures() if it.started >= since]

    def longest_gap(self, since: float) -> float:
        return max(probe.longest_gap(since) for probe in self._probes)

    def p99(self, since: float) -> float:
        until = time.monotonic()
        latencies = itertools.chain(*(probe.latencies(since, until) for probe in self._probes))
        return statistics.quantiles(latencies, n=100)[-1]

    def wait_for_success(self, since: float) -> float:
        return max(probe.wait_for_success(since) for probe in self._probes)


@contextlib.contextmanager
def probing(
    cluster: LargeCluster, nodes: Iterable[int], queues: list[str], period_seconds: float = 0.05
) -> Iterator[Probes]:
    with contextlib.ExitStack() as stack:
        probes = [
            SendProbe(cluster.places[node], through(cluster, node, name).url, 15, period_seconds)
            for node in nodes
            for name in queues
        ]
        running = Probes([stack.enter_context(probe) for probe in probes])
        running.wait_for_success(time.monotonic())
        yield running


class BackgroundWork:
    """A dead-letter queue, a subscription and an event source mapping."""

    def __init__(self, cluster: LargeCluster, function: Function) -> None:
        self._cluster, self._function = cluster, function
        self._arrivals = create_queue(cluster)
        arn = through(cluster, 0, self._arrivals).arn
        self._source = create_queue(
            cluster, RedrivePolicy=policy(self._arrivals, 1), VisibilityTimeout=0
        )
        self._mapped = create_queue(cluster)
        Topic(sns_at(cluster.endpoints[0]), "events").subscribe(arn, RawMessageDelivery="true")
        mapped = through(cluster, 0, self._mapped)
        Mapping(lambda_at(cluster.endpoints[0]), mapped.arn, function.name)

    def assert_arrives(self, node: int) -> None:
        """Starts a message on each path through `node`, and waits for all of them there."""
        names = (self._source, self._mapped, self._arrivals)
        source, mapped, arrivals = (through(self._cluster, node, name) for name in names)
        dead_letter, copy, call = (uuid.uuid4().hex for _ in range(3))
        source.send(dead_letter)
        Topic(sns_at(self._cluster.endpoints[node]), "events").publish(copy)
        mapped.send(call)
        missing = {dead_letter, copy}

        def have_arrived() -> bool:
            source.receive()
            for message in arrivals.receive():
                missing.discard(message["Body"])
                arrivals.delete(message)
            return not missing and call in self._function.bodies

        wait_for(have_arrived)


def finding_codes(cluster: LargeCluster, node: int) -> set[str]:
    return {finding["code"] for finding in cluster.nodes[node].status()["findings"]}


def terms(cluster: Cluster, node: int) -> dict[str, int]:
    """Returns the term of each group, which rises with every change of its leader."""
    return {group["name"]: group["term"] for group in cluster.nodes[node].status()["groups"]}


def leader_counts(cluster: LargeCluster, node: int) -> list[int]:
    """Returns the number of groups that each member leads, as `node` sees it."""
    leaders = [group["leader"] for group in cluster.nodes[node].status()["groups"]]
    return [leaders.count(cluster.id_of(member)) for member in cluster.members]


def wait_until_idle(cluster: Cluster, quiet_seconds: float, deadline_seconds: float) -> float:
    """Waits until no node has written to its log for a while. Returns the seconds until the last
    write."""
    began = quiet_since = time.monotonic()
    records = None
    while time.monotonic() - quiet_since < quiet_seconds:
        found = [node.metric("squorum_log_records") for node in cluster.nodes]
        if found != records:
            records, quiet_since = found, time.monotonic()
        assert quiet_since - began < deadline_seconds, f"still writes: {records}"
        time.sleep(0.5)
    return quiet_since - began
