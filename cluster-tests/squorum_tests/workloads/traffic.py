"""Background clients that keep calling through faults, and record which messages were acknowledged."""

import threading
import time
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from typing import Self

from botocore.exceptions import BotoCoreError, ClientError

from squorum_tests.sqs import client
from squorum_tests.sqs.bulk import handles, tag_of
from squorum_tests.sqs.queue import Queue

PAUSE_SECONDS = 0.05
THREADS_MAX = 32


class Traffic:
    """Use it as a context manager. Failed calls are expected, and only pause their client."""

    def __init__(self, endpoints: list[str]) -> None:
        self.endpoints = endpoints
        # The tags of received messages, by queue name.
        self.received: dict[str, set[str]] = {}
        self._over = threading.Event()
        self._pool = ThreadPoolExecutor(THREADS_MAX)
        self._clients: list[Future[None]] = []

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_failure: object) -> None:
        self._over.set()
        self._pool.shutdown()
        for finished in self._clients:
            finished.result()

    def repeat(self, call: Callable[[], None], is_done: Callable[[], bool] = lambda: False) -> None:
        def work() -> None:
            while not self._over.is_set() and not is_done():
                try:
                    call()
                except (ClientError, BotoCoreError):
                    time.sleep(PAUSE_SECONDS)

        self._clients.append(self._pool.submit(work))

    def consume(self, queue: Queue) -> None:
        """Receives and deletes through every node."""
        tags = self.received.setdefault(queue.name, set())

        def consumer(mine: Queue) -> Callable[[], None]:
            def call() -> None:
                if messages := mine.receive(wait=1):
                    tags.update(map(tag_of, messages))
                    mine.sqs.delete_message_batch(QueueUrl=mine.url, Entries=handles(messages))

            return call

        for endpoint in self.endpoints:
            self.repeat(consumer(Queue(client.impatient_sqs(endpoint), queue.url)))
