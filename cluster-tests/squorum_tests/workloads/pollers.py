"""boto3 consumers that poll a queue as fast as it lets them, spread over the nodes of a cluster."""

import threading
from concurrent.futures import ThreadPoolExecutor

from botocore.exceptions import BotoCoreError, ClientError

from squorum_tests.nodes.node import Node
from squorum_tests.sqs.bulk import handles
from squorum_tests.sqs.controls import first_receive_ms, through
from squorum_tests.sqs.queue import Queue

HIDDEN_SECONDS = 3600


class Pollers:
    """Use it as a context manager. Messages stay hidden for an hour, so each is delivered once.

    With `tolerates_failures`, a consumer whose call fails moves to the next node. Otherwise the
    failure is raised when the context ends.
    """

    def __init__(
        self,
        nodes: list[Node],
        queue: Queue,
        count: int,
        deletes: bool = True,
        wait: int = 1,
        tolerates_failures: bool = False,
    ) -> None:
        self.received: list[dict] = []
        self._clients = [[through(node, queue) for node in nodes] for _ in range(count)]
        self._deletes, self._wait, self._tolerates_failures = deletes, wait, tolerates_failures
        self._over = threading.Event()
        self._pool = ThreadPoolExecutor(count)

    def __enter__(self) -> "Pollers":
        self._done = [self._pool.submit(self._poll, it) for it in range(len(self._clients))]
        return self

    def __exit__(self, *_failure: object) -> None:
        self._over.set()
        self._pool.shutdown()
        for done in self._done:
            done.result()

    @property
    def times_ms(self) -> list[int]:
        """The server's time of each delivery."""
        return [first_receive_ms(message) for message in list(self.received)]

    def _poll(self, number: int) -> None:
        clients, turn = self._clients[number], number
        while not self._over.is_set():
            queue = clients[turn % len(clients)]
            try:
                messages = queue.receive(wait=self._wait, VisibilityTimeout=HIDDEN_SECONDS)
                self.received.extend(messages)
                if messages and self._deletes:
                    queue.sqs.delete_message_batch(QueueUrl=queue.url, Entries=handles(messages))
                turn = number
            except (BotoCoreError, ClientError):
                if not self._tolerates_failures:
                    raise
                turn += 1
