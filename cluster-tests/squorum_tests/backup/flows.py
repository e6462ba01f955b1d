"""Checks that dead letters and published messages flow between every pair of shards."""

import itertools
from collections.abc import Callable

from squorum_tests.backup.contents import connect, new_queue, queue_of
from squorum_tests.nodes.cluster import Cluster
from squorum_tests.nodes.node import Node
from squorum_tests.sqs import redrive
from squorum_tests.sqs.queue import Queue
from squorum_tests.sqs.topic import RAW, Topic

QUEUES_MAX = 200
# The API does not reveal which shard handles a topic's message, so several topics are used.
TOPICS = 6
WAIT_SECONDS = 20


class Flows:
    """Creates a source and a target on each shard. They are FIFO queues, which have one partition."""

    def __init__(self, node: Node, shards: int):
        self._sources = on_each_shard(node, shards, lambda n: f"source-{n}.fifo")
        self._targets = on_each_shard(node, shards, lambda n: f"target-{n}.fifo")
        self._numbers = itertools.count()
        for topic in topics(node):
            for name in self._targets:
                topic.subscribe(queue_of(node, name), **RAW)

    def check(self, node: Node) -> None:
        """Leaves the queues empty. The cluster must not require authentication."""
        targets = [queue_of(node, name) for name in self._targets]
        for name, target in itertools.product(self._sources, targets):
            source, body = queue_of(node, name), str(next(self._numbers))
            redrive.send_dead_letters(source, target)
            source.send(body, group="g", id=body)
            source.receive_one(WAIT_SECONDS, VisibilityTimeout=0)
            assert source.receive() == []
            expect(target, body)
        for topic in topics(node):
            body = str(next(self._numbers))
            topic.publish(body, group=body, id=body)
            for target in targets:
                expect(target, body)


def topics(node: Node) -> list[Topic]:
    return [Topic(connect(node, "sns"), f"flow-{number}.fifo") for number in range(TOPICS)]


def expect(queue: Queue, body: str) -> None:
    message = queue.receive_one(WAIT_SECONDS)
    assert message["Body"] == body
    queue.delete(message)


def on_each_shard(node: Node, shards: int, name_of: Callable[[int], str]) -> list[str]:
    found: dict[object, str] = {}
    for name in map(name_of, range(QUEUES_MAX)):
        new_queue(node, name)
        (partition,) = Cluster([node]).partitions(name)
        found.setdefault(partition["shard"], name)
        if len(found) == shards:
            return list(found.values())
    raise AssertionError(f"only these shards received a queue: {found}")
