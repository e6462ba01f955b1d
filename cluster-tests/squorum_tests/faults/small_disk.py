"""A round in the life of a disk that is too small: filled, refused, emptied, and taken again."""

from squorum_tests.faults.full_disk import fill, seconds_until_taken
from squorum_tests.reports.figures import Figures
from squorum_tests.size import size
from squorum_tests.sqs.bulk import drain, tag_of
from squorum_tests.sqs.queue import Queue

ROUNDS = size(1, 20)
TAKEN_AGAIN_SECONDS_MAX = 5.0


def fill_and_drain(endpoints: list[str], queue: Queue, figures: Figures) -> None:
    rounds = [run_round(endpoints, queue, f"round-{number}") for number in range(ROUNDS)]
    taken, seconds = zip(*rounds, strict=True)
    figures.note(rounds=ROUNDS, messages=sum(taken), seconds_until_taken=max(seconds))


def run_round(endpoints: list[str], queue: Queue, tag: str) -> tuple[int, float]:
    """The queue has a client that does not try again. Nothing that was taken is lost, nothing that was
    refused comes, and what makes room goes on. Returns the number of messages that were taken, and the
    seconds until sends were taken again."""
    filled = fill(endpoints, queue, tag)
    assert len(filled.taken) > 100, f"only {len(filled.taken)} messages had room"
    reason = filled.refusals[-1]
    assert "the disk of node " in reason, reason
    assert " MiB are free" in reason, reason
    [held] = queue.receive(maximum=1, VisibilityTimeout=600)
    queue.change(held, 0)

    received = {tag_of(message) for message in drain(endpoints[0], queue)}
    taken_again = seconds_until_taken(queue)
    drain(endpoints[0], queue)
    lost = filled.taken - received
    assert not lost, f"{len(lost)} of {len(filled.taken)} acknowledged messages are lost"
    foreign = received - filled.taken - filled.uncertain
    assert not foreign, f"refused, and yet received: {sorted(foreign)[:5]}"
    assert taken_again <= TAKEN_AGAIN_SECONDS_MAX, f"refused for {taken_again:.1f} s more"
    return len(filled.taken), round(taken_again, 2)
