"""Moves messages into a dead-letter queue and back."""

import json
from typing import Any

from squorum_tests.sqs.queue import Queue
from squorum_tests.waiting import wait_for


def redrive_policy(dead: Queue, receives: int | str = 1) -> str:
    return json.dumps({"deadLetterTargetArn": dead.arn, "maxReceiveCount": receives})


def send_dead_letters(source: Queue, dead: Queue, receives: int = 1) -> None:
    """Makes `source` dead-letter a message after this many receives."""
    source.set(RedrivePolicy=redrive_policy(dead, receives))


def dead_letter(source: Queue, dead: Queue) -> tuple[dict, dict]:
    """Dead-letters the only message of `source`. Returns it as each queue delivered it."""
    before = source.receive_one(VisibilityTimeout=0)
    assert source.receive() == []
    return before, dead.receive_one(VisibilityTimeout=0)


def ended_task(sqs: Any, source_arn: str) -> dict:
    """Waits for the queue's latest move task to end, and returns it."""
    return wait_for(
        lambda: sqs.list_message_move_tasks(SourceArn=source_arn)["Results"][0],
        until=lambda task: task["Status"] not in ("RUNNING", "CANCELLING"),
    )


def move_back(dead: Queue) -> None:
    """Runs a move task to completion."""
    dead.sqs.start_message_move_task(SourceArn=(arn := dead.arn))
    assert (task := ended_task(dead.sqs, arn))["Status"] == "COMPLETED", task


def check_new_ids(source: Queue, dead: Queue) -> None:
    """Takes the only message of `source` through `dead` twice, and checks its ids at each step."""
    send_dead_letters(source, dead)
    seen = []
    for _ in range(2):
        before, buried = dead_letter(source, dead)
        assert buried["MessageId"] == before["MessageId"]
        if source.name.endswith(".fifo"):
            assert buried["Attributes"]["MessageDeduplicationId"] == before["MessageId"]
        seen.append(before)
        move_back(dead)
    seen.append(source.receive_one())
    assert len({message["MessageId"] for message in seen}) == 3
    times = [int(message["Attributes"]["SentTimestamp"]) for message in seen]
    assert times == sorted(set(times))
    for name in ("Body", "MD5OfBody", "MessageAttributes", "MD5OfMessageAttributes"):
        assert [message.get(name) for message in seen] == [seen[0].get(name)] * 3
