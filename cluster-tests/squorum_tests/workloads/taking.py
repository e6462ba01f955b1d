"""Consumes a known number of messages."""

import itertools

from squorum_tests.sqs.bulk import delete_all
from squorum_tests.sqs.queue import Queue

WAIT_SECONDS = 20


def take(count: int, *clients: Queue) -> list[dict]:
    """Receives through the clients of one queue in turn, and deletes through the next one, until at
    least `count` messages have arrived."""
    found: list[dict] = []
    pairs = itertools.pairwise(itertools.cycle(clients))
    while len(found) < count:
        receiver, deleter = next(pairs)
        messages = receiver.receive(wait=WAIT_SECONDS)
        assert messages, f"only {len(found)} of {count} messages arrived"
        delete_all(deleter, messages)
        found += messages
    return found


def take_bodies(count: int, *clients: Queue) -> list[str]:
    return [message["Body"] for message in take(count, *clients)]
