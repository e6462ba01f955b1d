"""A backlog of messages that is large enough to fill several chunks."""

import hashlib

from squorum_tests.backup.contents import new_queue, queue_of
from squorum_tests.nodes.node import Node
from squorum_tests.sqs.bulk import delete_all

BODY_BYTES = 60_000


def body_of(number: int) -> str:
    return f"{number} {hashlib.shake_128(str(number).encode()).hexdigest(BODY_BYTES // 2)}"


def send(node: Node, numbers: range) -> None:
    queue = new_queue(node, "backlog")
    for first in range(0, len(numbers), 10):
        batch = [{"Id": str(n), "MessageBody": body_of(n)} for n in numbers[first : first + 10]]
        assert not queue.send_batch(batch).get("Failed")


def consume(node: Node, numbers: range) -> None:
    """Checks that the queue has exactly these messages, and deletes them."""
    queue = queue_of(node, "backlog")
    found: list[int] = []
    assert queue.counters() == (len(numbers), 0, 0)
    while len(found) < len(numbers):
        messages = queue.receive(wait=20, VisibilityTimeout=600)
        assert messages, f"only {len(found)} of {len(numbers)} messages arrived"
        for message in messages:
            found.append(int(message["Body"].split()[0]))
            assert message["Body"] == body_of(found[-1]), f"{found[-1]} is damaged"
        delete_all(queue, messages)
    assert sorted(found) == list(numbers)
    assert queue.counters() == (0, 0, 0)
