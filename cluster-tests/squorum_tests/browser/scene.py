"""Creates the resources that the console shows, and reads them back without the console."""

import json
from collections.abc import Callable
from typing import Any
from urllib.parse import quote

from squorum_tests.nodes.node import ADMIN_DEADLINE_SECONDS, Node
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import ROOT
from squorum_tests.sqs.queue import Queue, create_queue
from squorum_tests.sqs.redrive import send_dead_letters
from squorum_tests.sqs.topic import Topic
from squorum_tests.waiting import wait_for

CONTROL = "squorum:control:"


def return_messages(sqs: Any, url: str, messages: list[dict], error: str) -> None:
    """Makes up to ten messages visible again, and reports the error unless it is empty."""

    def add_header(request: Any, **_: object) -> None:
        if error:
            request.headers["Squorum-Error"] = quote(error)

    entries = [
        {"Id": str(n), "ReceiptHandle": message["ReceiptHandle"], "VisibilityTimeout": 0}
        for n, message in enumerate(messages)
    ]
    event = "before-sign.sqs.ChangeMessageVisibilityBatch"
    sqs.meta.events.register(event, add_header)
    try:
        reply = sqs.change_message_visibility_batch(QueueUrl=url, Entries=entries)
        assert not reply.get("Failed"), reply
    finally:
        sqs.meta.events.unregister(event, add_header)


class Scene:
    """Acts as the root user, so it works with and without authentication."""

    def __init__(self, node: Node) -> None:
        self.node = node
        self.sqs = client.of_service("sqs", node.endpoint, ROOT)
        self.sns = client.of_service("sns", node.endpoint, ROOT)

    def queue(self, name: str, *bodies: str) -> Queue:
        """Creates a standard or FIFO queue unless it exists, and sends it the bodies."""
        queue = create_queue(self.sqs, name)
        for start in range(0, len(bodies), 10):
            batch = enumerate(bodies[start : start + 10])
            sent = queue.send_batch([{"Id": str(n), "MessageBody": body} for n, body in batch])
            assert not sent.get("Failed"), sent
        return queue

    def topic(self, name: str) -> Topic:
        return Topic(self.sns, name)

    def dead_letters(
        self, name: str, *bodies: str, error_of: Callable[[str], str] = lambda _body: ""
    ) -> tuple[Queue, Queue]:
        """Returns a queue and its dead-letter queue, `NAME-dlq`, which holds the bodies. The
        consumer reports the error that `error_of` returns for a body."""
        source, dead = self.queue(name, *bodies), self.queue(f"{name}-dlq")
        send_dead_letters(source, dead)

        def dead_letter_count() -> int:
            while received := source.receive(VisibilityTimeout=600):
                for error in {error_of(it["Body"]) for it in received}:
                    failed = [it for it in received if error_of(it["Body"]) == error]
                    return_messages(self.sqs, source.url, failed, error)
            return dead.counters()[0]

        wait_for(lambda: dead_letter_count() == len(bodies))
        return source, dead

    def controls(self, queue: Queue) -> dict[str, str]:
        """Returns the queue's control tags without their prefix."""
        tags = self.sqs.list_queue_tags(QueueUrl=queue.url).get("Tags", {})
        return {
            key.removeprefix(CONTROL): value
            for key, value in tags.items()
            if key.startswith(CONTROL)
        }

    def messages(self, queue: Queue) -> list[dict]:
        """Returns the queue's messages in every state, without receiving them."""
        path = f"/queues/{client.ACCOUNT}/{queue.name}/messages?state=all&limit=1000"

        def peek() -> list[dict] | None:
            status, text = self.node.admin_get(path, ADMIN_DEADLINE_SECONDS)
            # A node allows few concurrent peeks, and the console may be using them.
            assert status in (200, 429, 503), text
            return json.loads(text)["messages"] if status == 200 else None

        return wait_for(peek, until=lambda messages: messages is not None)

    def wait_for_bodies(self, queue: Queue, *bodies: str) -> None:
        """Waits until the queue holds exactly these bodies."""
        wait_for(lambda: sorted(it["Body"] for it in self.messages(queue)) == sorted(bodies))
