"""Compares the messages in a restored cluster with what the clients of a `Load` were told."""

import time
from collections import Counter
from dataclasses import dataclass

from squorum_tests.backup.contents import connect, queue_of
from squorum_tests.backup.load import COPIES, ENTRY_GROUPS, JOBS, QUEUES, Call, Load
from squorum_tests.nodes.node import Node
from squorum_tests.sqs.bulk import delete_all
from squorum_tests.sqs.topic import queue_arn
from squorum_tests.waiting import wait_for

QUIET_SECONDS = 1.0
PATIENCE_SECONDS = 30.0
NEVER = Call(float("inf"))
Found = dict[str, list[str]]


@dataclass(frozen=True)
class Expectation:
    """The backup represents a time between `earliest` and `latest`.

    After a salvage, each shard may represent a different time. `is_one_moment` is then false, and
    `lost` and `duplicated` are the numbers of transfers that the command reported.
    """

    load: Load
    earliest: float
    latest: float
    is_one_moment: bool = True
    lost: int = 0
    duplicated: int = 0

    def check(self, node: Node) -> int:
        """Consumes the load's queues, and returns the number of messages that they had."""
        check_move_task_continues(node)
        found = self._drain(node)
        missing = self._missing(found)
        assert self._is_complete(found), f"{len(missing)} messages are missing: {missing[:10]}"
        for body in (body for bodies in found.values() for body in bodies):
            assert self.load.sends[body].started < self.latest, f"{body} was sent too late"
            deleted = self.load.deletes.get(body, NEVER).acknowledged
            assert deleted > self.earliest or body.startswith("job"), f"{body} had been deleted"
        self._check_duplicates(found)
        self._check_entries(found["entries.fifo"])
        return sum(map(len, found.values()))

    def _missing(self, found: Found) -> list[str]:
        everywhere = {body for bodies in found.values() for body in bodies}
        copied = set.intersection(*(set(found[name]) for name in COPIES))
        missing = [
            body
            for body, send in self.load.sends.items()
            if send.acknowledged < self.earliest
            and self.load.deletes.get(body, NEVER).started > self.latest
            and body not in (copied if body.startswith("news") else everywhere)
        ]
        if self.is_one_moment:
            jobs = {body.split()[1] for body in everywhere if body.startswith("job")}
            missing += [f"job {job}" for job in range(JOBS) if str(job) not in jobs]
        return missing

    def _is_complete(self, found: Found) -> bool:
        missing = self._missing(found)
        only_transfers = not any(body.startswith(("job", "entry")) for body in missing)
        return only_transfers and len(missing) <= self.lost

    def _check_duplicates(self, found: Found) -> None:
        """A job is exempt, because its client sends it again after an error."""
        counts = Counter(
            (body, name if name in COPIES else "")
            for name, bodies in found.items()
            for body in bodies
            if not body.startswith("job")
        )
        duplicates = list((counts - Counter(set(counts))).elements())
        assert len(duplicates) <= self.duplicated, duplicates

    def _check_entries(self, bodies: list[str]) -> None:
        """Each FIFO group is in order and has no gap."""
        numbers = [int(body.split()[1]) for body in bodies]
        assert numbers, "the FIFO queue is empty"
        for group in range(ENTRY_GROUPS):
            if own := [number for number in numbers if number % ENTRY_GROUPS == group]:
                assert own == list(range(own[0], own[-1] + 1, ENTRY_GROUPS))

    def _drain(self, node: Node) -> Found:
        """Messages between two shards are not counted, so empty queues do not mark the end."""
        queues = [queue_of(node, name) for name in QUEUES]
        found: Found = {name: [] for name in QUEUES}
        last_arrival = time.monotonic()
        while True:
            quiet_seconds = time.monotonic() - last_arrival
            for queue in queues:
                while messages := queue.receive(VisibilityTimeout=600):
                    found[queue.name] += [message["Body"] for message in messages]
                    delete_all(queue, messages)
                    last_arrival, quiet_seconds = time.monotonic(), 0
            if quiet_seconds > QUIET_SECONDS:
                left = {it.name: counts for it in queues if any(counts := it.counters())}
                if quiet_seconds > PATIENCE_SECONDS or (not left and self._is_complete(found)):
                    assert not left, f"these messages cannot be received: {left}"
                    return found
            time.sleep(0.1)


def check_move_task_continues(node: Node) -> None:
    """Waits for the restored task to move another message, and then cancels it."""
    sqs, rescued = connect(node), queue_of(node, "rescued")

    def task() -> dict:
        return sqs.list_message_move_tasks(SourceArn=queue_arn("parked"))["Results"][0]

    assert task()["Status"] == "RUNNING"
    before = rescued.counters()[0]
    wait_for(lambda: rescued.counters()[0] > before)
    sqs.cancel_message_move_task(TaskHandle=task()["TaskHandle"])
    wait_for(lambda: task()["Status"] == "CANCELLED")
