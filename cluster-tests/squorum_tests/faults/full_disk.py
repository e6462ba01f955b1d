"""Fills small disks with messages until sends are refused."""

import threading
import time
from dataclasses import dataclass, field

from botocore.exceptions import BotoCoreError, ClientError

from squorum_tests.sqs import client
from squorum_tests.sqs.bulk import body_of, in_parallel
from squorum_tests.sqs.queue import Queue
from squorum_tests.waiting import wait_for

PRODUCERS = 6
BODY_BYTES = 100_000
REFUSED_CODE = "ThrottlingException"
# A disk is full when nothing was taken for so long.
REFUSED_SECONDS = 1.5
FILL_DEADLINE_SECONDS = 240.0
PAUSE_SECONDS = 0.05


@dataclass
class Filled:
    """What producers know when the disk is full."""

    taken: set[str] = field(default_factory=set)
    # Nobody knows of them: their answer was lost, or said so.
    uncertain: set[str] = field(default_factory=set)
    refusals: list[str] = field(default_factory=list)


def refusal_of(queue: Queue, body: str) -> str | None:
    """Sends a message; why the disk has no room for it, if it has none. The queue's client must not
    try again by itself."""
    try:
        queue.send(body)
    except ClientError as error:
        answer = error.response["Error"]
        if answer["Code"] == REFUSED_CODE and "disk" in answer["Message"]:
            return answer["Message"]
        raise
    return None


def fill(endpoints: list[str], queue: Queue, tag: str) -> Filled:
    """Sends as fast as it goes until every producer is refused for a while. Every message has a name
    of its own."""
    filled, lock, last_taken = Filled(), threading.Lock(), [time.monotonic()]
    deadline = time.monotonic() + FILL_DEADLINE_SECONDS

    def work(producer: int) -> None:
        mine = Queue(client.impatient_sqs(endpoints[producer % len(endpoints)]), queue.url)
        number = 0
        while time.monotonic() - last_taken[0] <= REFUSED_SECONDS:
            assert time.monotonic() < deadline, "the disk does not fill"
            name = f"{tag}-{producer}-{number}"
            number += 1
            try:
                reason = refusal_of(mine, body_of(name, BODY_BYTES))
            except (ClientError, BotoCoreError):
                with lock:
                    filled.uncertain.add(name)
                time.sleep(PAUSE_SECONDS)
                continue
            with lock:
                if reason is None:
                    filled.taken.add(name)
                    last_taken[0] = time.monotonic()
                else:
                    filled.refusals.append(reason)
            if reason is not None:
                time.sleep(PAUSE_SECONDS)

    in_parallel(work, PRODUCERS)
    return filled


def seconds_until_taken(queue: Queue) -> float:
    """Sends until it works."""
    started = time.monotonic()
    body = body_of("again", BODY_BYTES)
    wait_for(lambda: refusal_of(queue, body) is None, seconds=FILL_DEADLINE_SECONDS)
    return time.monotonic() - started
