"""A function that fails one item in ten, and the checker for the calls that it received.

Message bodies have the form `GROUP:NUMBER`, and the numbers of a group count up from 1. The checker
applies these rules:

- The last delivery of every message is one in which the function processed it.
- In a FIFO queue, no message is delivered before its predecessor has been processed.
- A processed message is not delivered again, unless an outage interrupted that call.
"""

import random
import threading
import time
from collections import Counter
from collections.abc import Callable, Collection
from dataclasses import dataclass, field
from typing import Any

from squorum_tests.programs.function import Function, Record, failures
from squorum_tests.programs.web_endpoint import Raw, Request, Response

FAILURE_RATE = 0.1


@dataclass(frozen=True)
class Call:
    queue: str
    # The address of the node that made the call.
    caller: str
    started: float
    ended: float
    # The body of each message in the order of the event, and whether the function processed it.
    items: dict[str, bool]


@dataclass
class Verdict:
    lost: list[str] = field(default_factory=list)
    out_of_order: list[str] = field(default_factory=list)
    repeated_without_cause: list[str] = field(default_factory=list)
    # Deliveries of a message that the function had failed or abandoned.
    retried: int = 0
    # Deliveries of a message that the function had already processed in an interrupted call.
    repeated_after_interruption: int = 0


class FlakyFunction(Function):
    """Reports failures in a partial batch response, and stops a FIFO group at its first failure."""

    def __init__(self, name: str, seed: int, call_seconds: float, **settings: Any) -> None:
        super().__init__(name, **settings)
        self.calls: list[Call] = []
        # The number of processed messages of each queue, including repeats.
        self.processed: Counter[str] = Counter()
        self._call_seconds = call_seconds
        self._random = random.Random(seed)
        self._abandoned: list[tuple[float, str | None]] = []
        self._lock = threading.Lock()

    def abandon_calls(self, caller: str | None = None) -> None:
        """Ends the running calls of one node, or of all nodes, without processing their messages.

        Call this after their connections have been cut. The messages are then lost unless they are
        delivered again.
        """
        with self._lock:
            self._abandoned.append((time.monotonic(), caller))

    def _handle(self, request: Request) -> Response | Raw:
        self._released.wait()
        time.sleep(self._call_seconds)
        records, caller = request.json()["Records"], request.peer[0]
        queue = records[0]["eventSourceARN"].rpartition(":")[2]
        with self._lock:
            is_abandoned = any(
                request.time < at and whose in (caller, None) for at, whose in self._abandoned
            )
            failed = records if is_abandoned else self._choose_failures(records)
            items = {record["body"]: record not in failed for record in records}
            self.calls.append(Call(queue, caller, request.time, time.monotonic(), items))
            self.processed[queue] += sum(items.values())
        return Raw() if is_abandoned else failures(*failed)

    def _choose_failures(self, records: list[Record]) -> list[Record]:
        failed, stopped = [], set()
        for record in records:
            group = record["attributes"].get("MessageGroupId", record["messageId"])
            if group in stopped or self._random.random() < FAILURE_RATE:
                stopped.add(group)
                failed.append(record)
        return failed


def check(
    queue: str, sent: Collection[str], calls: list[Call], is_interrupted: Callable[[Call], bool]
) -> Verdict:
    verdict = Verdict()
    latest: dict[str, Call] = {}
    # The number of the message that each group processed last.
    positions: Counter[str] = Counter()
    for call in sorted((it for it in calls if it.queue == queue), key=lambda it: it.started):
        offered: dict[str, int] = {}
        for body, is_processed in call.items.items():
            group, number = body.split(":")[0], int(body.split(":")[1])
            if group in offered:
                is_in_order = number == offered[group] + 1
            else:
                is_in_order = number <= positions[group] + 1
            if queue.endswith(".fifo") and not is_in_order:
                verdict.out_of_order.append(f"{body} in {call}")
            offered[group] = number
            if is_processed:
                positions[group] = number

            previous, latest[body] = latest.get(body), call
            if previous is None:
                continue
            if not previous.items[body]:
                verdict.retried += 1
            elif is_interrupted(previous):
                verdict.repeated_after_interruption += 1
            else:
                verdict.repeated_without_cause.append(f"{body} after {previous}")
    verdict.lost = [body for body in sent if body not in latest or not latest[body].items[body]]
    return verdict
