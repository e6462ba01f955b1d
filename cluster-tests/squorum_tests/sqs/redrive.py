"""Moves messages into a dead-letter queue and back."""

import json

from squorum_tests.nodes.leaders import settled
from squorum_tests.sqs.queue import Queue

DENY_ALL = json.dumps({"redrivePermission": "denyAll"})


def send_dead_letters(source: Queue, dead: Queue) -> None:
    """Makes `source` dead-letter a message after one receive."""
    source.set(RedrivePolicy=json.dumps({"deadLetterTargetArn": dead.arn, "maxReceiveCount": 1}))


def dead_letter(source: Queue, dead: Queue) -> tuple[dict, dict]:
    """Dead-letters the only message of `source`. Returns it as each queue delivered it."""
    before = source.receive_one(VisibilityTimeout=0)
    assert source.receive() == []
    return before, dead.receive_one(VisibilityTimeout=0)


def move_back(dead: Queue) -> None:
    """Runs a move task to completion."""
    arn = dead.arn
    dead.sqs.start_message_move_task(SourceArn=arn)

    def is_completed() -> bool | None:
        (task,) = dead.sqs.list_message_move_tasks(SourceArn=arn)["Results"]
        return task["Status"] == "COMPLETED" or None

    settled(is_completed, "the move task did not complete")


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
