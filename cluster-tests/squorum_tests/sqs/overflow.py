"""Spreads the messages of a standard queue over more than one partition."""

import threading
from collections.abc import Iterator

from botocore.awsrequest import AWSPreparedRequest
from botocore.exceptions import ClientError

from squorum_tests.nodes.cluster import Cluster
from squorum_tests.nodes.node import Node
from squorum_tests.sqs import client
from squorum_tests.sqs.bulk import body_of, in_parallel
from squorum_tests.sqs.queue import Queue
from squorum_tests.waiting import wait_for

# A node uses the next partition once 32 requests with bodies of this size are pending for a shard.
BATCHES = 64
BODY_BYTES = 2_500
BURSTS_MAX = 5
BARRIER_SECONDS = 60


def spread(nodes: list[Node], gateway: Node, queue: Queue, **members: str) -> list[str]:
    """Sends bursts through `gateway` until the queue has messages on the leaders of two partitions.
    Returns the tags of the messages, some of which a retry may have stored twice."""
    tags: list[str] = []
    for burst in range(BURSTS_MAX):
        tags += send_burst(nodes, gateway, queue.url, f"old-{burst}", members)
        wait_for(Cluster(nodes).is_balanced)
        if sum(count > 0 for count in stored_by_leader(nodes, queue)) > 1:
            return tags
    raise AssertionError("the bursts did not spread the queue over its partitions")


def stored_by_leader(nodes: list[Node], queue: Queue) -> list[float]:
    """Returns the number of messages in the partitions that each node leads."""
    label = f'queue="{queue.name}"'
    texts = [node.admin_get("/metrics", 20)[1].splitlines() for node in nodes]
    return [
        sum(
            float(line.split()[-1])
            for line in lines
            if line.startswith("squorum_queue_messages{") and label in line
        )
        for lines in texts
    ]


def send_burst(
    nodes: list[Node], gateway: Node, url: str, prefix: str, members: dict[str, str]
) -> list[str]:
    """Completes all requests while the other nodes are paused. None can be committed then, so they
    are pending at the same time regardless of the speed of the machine."""
    tags = [[f"{prefix}-{batch}-{it}" for it in range(10)] for batch in range(BATCHES)]
    others = [node for node in nodes if node is not gateway]
    held = Queue(client.sqs(gateway.endpoint), url)
    patient = Queue(client.sqs_of_users(gateway.endpoint), url)

    def pause() -> None:
        for node in others:
            node.pause()

    def resume() -> None:
        for node in others:
            node.resume()

    def resume_after_round_trip() -> None:
        # The gateway takes up the earlier requests before it answers this one.
        gateway.admin_get("/metrics", 20)
        resume()

    almost_sent = threading.Barrier(BATCHES, pause, BARRIER_SECONDS)
    sent = threading.Barrier(BATCHES, resume_after_round_trip, BARRIER_SECONDS)

    def with_last_byte_delayed(content: bytes) -> Iterator[bytes]:
        yield content[:-1]
        almost_sent.wait()
        yield content[-1:]
        sent.wait()

    def wait_for_others(request: AWSPreparedRequest, **_details: object) -> None:
        request.body = with_last_byte_delayed(request.body)

    def send(batch: int) -> None:
        entries = [
            {"Id": tag, "MessageBody": body_of(tag, BODY_BYTES), **members} for tag in tags[batch]
        ]
        try:
            response = held.send_batch(entries)
        except ClientError as error:
            # On a busy machine, the pause can last until the gateway considers itself cut off.
            if error.response["Error"]["Code"] != "ServiceUnavailable":
                raise
            wait_for(gateway.is_ready)
            response = patient.send_batch(entries)
        assert not response.get("Failed")

    held.sqs.meta.events.register("before-send", wait_for_others)
    try:
        in_parallel(send, BATCHES)
    finally:
        resume()
    return [tag for batch in tags for tag in batch]
