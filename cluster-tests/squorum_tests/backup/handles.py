"""Receipt handles that a cluster issued after its backup must have no effect after a restore."""

from squorum_tests.backup.contents import new_queue, queue_of
from squorum_tests.nodes.node import Node
from squorum_tests.sqs.queue import Queue, code_of

QUEUES = ("late", "late.fifo")
MESSAGES = 8


class LateHandles:
    """Creates empty queues. The backup must be taken after this, and before `issue`."""

    def __init__(self, node: Node):
        self._stale: dict[str, list[dict]] = {new_queue(node, name).name: [] for name in QUEUES}

    def issue(self, node: Node) -> None:
        for name, stale in self._stale.items():
            stale += send_and_receive(queue_of(node, name))

    def check(self, node: Node) -> None:
        """Sends messages that could reuse the positions of the old ones. Their own handles then
        count as stale too, because another restore of the same backup must ignore them."""
        for name, stale in self._stale.items():
            assert stale
            own = send_and_receive(queue := queue_of(node, name))
            for message in stale:
                code_of(lambda: queue.change(message, 0))  # noqa: B023
                code_of(lambda: queue.delete(message))  # noqa: B023
            assert queue.counters() == (0, MESSAGES, 0)
            for message in own:
                queue.delete(message)
            assert queue.counters() == (0, 0, 0)
            stale += own


def send_and_receive(queue: Queue) -> list[dict]:
    for number in map(str, range(MESSAGES)):
        if queue.name.endswith(".fifo"):
            queue.send("new", group=number, id=number)
        else:
            queue.send("new")
    return [queue.receive_one(wait=20, VisibilityTimeout=600) for _ in range(MESSAGES)]
