"""Creates queues on particular shards, and reaches a queue through a particular node."""

import uuid
from collections.abc import Callable

from squorum_tests.nodes.large_cluster import LargeCluster
from squorum_tests.sqs import client
from squorum_tests.sqs.queue import Queue

ATTEMPTS_MAX = 500
HIGH_THROUGHPUT = {"DeduplicationScope": "messageGroup", "FifoThroughputLimit": "perMessageGroupId"}


def through(cluster: LargeCluster, index: int, name: str) -> Queue:
    """Returns a client for the queue that uses only this node and never retries."""
    endpoint = cluster.endpoints[index]
    return Queue(client.sqs(endpoint), f"{endpoint}/{client.ACCOUNT}/{name}")


def create_queue(
    cluster: LargeCluster,
    suffix: str = "",
    where: Callable[[list[int]], bool] = lambda _shards: True,
    **attributes: object,
) -> str:
    """Creates queues until `where` accepts the shards of one, and returns the name of that queue.
    The suffix `.fifo` selects a FIFO queue."""
    sqs = client.sqs_of_users(cluster.endpoints[cluster.running[0]])
    texts = {name: str(value) for name, value in attributes.items()}
    if suffix == ".fifo":
        texts["FifoQueue"] = "true"
    for _ in range(ATTEMPTS_MAX):
        name = f"placed-{uuid.uuid4().hex[:12]}{suffix}"
        sqs.create_queue(QueueName=name, Attributes=texts)
        if where(cluster.shards_of(name)):
            return name
    raise AssertionError(f"none of {ATTEMPTS_MAX} queues was placed on suitable shards")


def remote_clients(cluster: LargeCluster, name: str) -> list[Queue]:
    """Returns a client for each node that does not store the queue's first partition."""
    indexes = cluster.without_replica(cluster.shards_of(name)[0])
    return [through(cluster, index, name) for index in indexes]
