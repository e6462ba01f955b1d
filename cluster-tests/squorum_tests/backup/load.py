"""Clients that keep messages moving between queues, and a record of what they were told."""

import contextlib
import itertools
import math
import time
from collections import Counter
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from functools import partial
from typing import Self

from squorum_tests.backup.contents import connect, new_queue
from squorum_tests.nodes.node import Node
from squorum_tests.sqs import client, redrive
from squorum_tests.sqs.access_keys import ROOT
from squorum_tests.sqs.queue import Queue
from squorum_tests.sqs.topic import RAW, Topic
from squorum_tests.waiting import wait_for
from squorum_tests.workloads.traffic import Traffic

STAGES = ("stage-0", "stage-1", "stage-2")
COPIES = ("copy-0", "copy-1", "copy-2")
QUEUES = (*STAGES, *COPIES, "entries.fifo", "poison", "poison-dead", "parked", "rescued")
JOBS, ENTRY_GROUPS = 6, 3
# The move task must outlast the load.
PARKED, MOVES_PER_SECOND = 300, 2
VISIBILITY_SECONDS = 2
PAUSE_SECONDS = 0.02
PROGRESS_SECONDS_MAX = 120


@dataclass
class Call:
    """A call that failed may have taken effect at any time after its start."""

    started: float
    acknowledged: float = math.inf


class Load(Traffic):
    """Runs while the block lasts. Every body is unique, and is a kind followed by numbers."""

    def __init__(self, node: Node):
        super().__init__([node.endpoint])
        self.sends: dict[str, Call] = {}
        self.deletes: dict[str, Call] = {}
        self._create(node)
        sqs = client.of_service("sqs", node.endpoint, ROOT)
        self._queues = {
            name: Queue(sqs, f"{node.endpoint}/{client.ACCOUNT}/{name}") for name in QUEUES
        }
        self._topic.sns = client.of_service("sns", node.endpoint, ROOT)
        self._numbers, self._next_entry = itertools.count(), 0
        self._rounds: Counter[str] = Counter()
        self._steps = (self._pass_job, self._send_entries, self._publish, self._poison)

    def _create(self, node: Node) -> None:
        queues = {it: new_queue(node, it, VisibilityTimeout=VISIBILITY_SECONDS) for it in QUEUES}
        redrive.send_dead_letters(queues["poison"], queues["poison-dead"])
        # Only a dead-letter queue can be the source of a move task.
        redrive.send_dead_letters(new_queue(node, "unused"), parked := queues["parked"])
        self._topic = Topic(connect(node, "sns"), "news")
        for name in COPIES:
            self._topic.may_send_to(queues[name])
            self._topic.subscribe(queues[name], **RAW)
        for job in range(JOBS):
            with record(self.sends, body := f"job {job} 0"):
                queues[STAGES[0]].send(body)
        for first in range(0, PARKED, 10):
            batch = [{"Id": str(n), "MessageBody": f"parked {n}"} for n in range(first, first + 10)]
            assert not parked.send_batch(batch).get("Failed")
        self.sends |= {f"parked {n}": Call(0, time.monotonic()) for n in range(PARKED)}
        parked.sqs.start_message_move_task(
            SourceArn=parked.arn,
            DestinationArn=queues["rescued"].arn,
            MaxNumberOfMessagesPerSecond=MOVES_PER_SECOND,
        )

    def __enter__(self) -> Self:
        for step in self._steps:
            self.repeat(partial(self._run_round, step))
        return self

    def wait_for_rounds(self, count: int) -> None:
        """Waits until every client has completed this many more rounds."""
        goals = {step.__name__: self._rounds[step.__name__] + count for step in self._steps}
        wait_for(
            lambda: all(self._rounds[name] >= goal for name, goal in goals.items()),
            seconds=PROGRESS_SECONDS_MAX,
        )

    def _run_round(self, step: Callable[[], None]) -> None:
        if not self._over.wait(PAUSE_SECONDS):
            step()
            self._rounds[step.__name__] += 1

    def _pass_job(self) -> None:
        """Sends a job to the next queue, with one more hop, and only then deletes it."""
        for source, target in itertools.pairwise((*STAGES, STAGES[0])):
            for message in self._queues[source].receive(maximum=1):
                _, job, hops = message["Body"].split()
                with record(self.sends, body := f"job {job} {int(hops) + 1}"):
                    self._queues[target].send(body)
                with record(self.deletes, message["Body"]):
                    self._queues[source].delete(message)

    def _send_entries(self) -> None:
        """Sends two FIFO messages and consumes one. A failed send is repeated in the next round."""
        entries = self._queues["entries.fifo"]
        for _ in range(2):
            number = self._next_entry
            with record(self.sends, body := f"entry {number}"):
                entries.send(body, group=f"g{number % ENTRY_GROUPS}", id=str(number))
            self._next_entry += 1
        for message in entries.receive(maximum=1):
            with record(self.deletes, message["Body"]):
                entries.delete(message)

    def _publish(self) -> None:
        with record(self.sends, body := f"news {next(self._numbers)}"):
            self._topic.publish(body)

    def _poison(self) -> None:
        with record(self.sends, body := f"poison {next(self._numbers)}"):
            self._queues["poison"].send(body)
        self._queues["poison"].receive(VisibilityTimeout=0)


@contextlib.contextmanager
def record(calls: dict[str, Call], body: str) -> Iterator[None]:
    call = calls.setdefault(body, Call(time.monotonic()))
    yield
    call.acknowledged = min(call.acknowledged, time.monotonic())
