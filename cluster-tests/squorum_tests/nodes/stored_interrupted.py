"""The queues of the interrupted data sets, which `cluster-tests/released/README.md` describes."""

from squorum_tests.nodes.node import Node
from squorum_tests.nodes.stored import number_of_body, queue, queue_names
from squorum_tests.sqs import client
from squorum_tests.sqs.queue import Queue, queue_on
from squorum_tests.sqs.redrive import send_dead_letters
from squorum_tests.sqs.selected import dead_letter_all
from squorum_tests.waiting import wait_for

QUEUES = ("jobs", "poison", "dead")
JOBS_PER_ROUND = 8
# The bodies in each queue that were acknowledged and not deleted, in the order of their sends.
Messages = dict[str, list[str]]


def send(target: Queue, number: int) -> str:
    """Sends message `number`, and returns its body."""
    body = f"job {number}"
    if target.name.endswith(".fifo"):
        target.send(body, group="g", id=str(number))
    else:
        target.send(body)
    return body


def create_queues(node: Node) -> Messages:
    """Creates the queues that `work` uses."""
    messages: Messages = {}
    for suffix, attributes in (("", {}), (".fifo", {"FifoQueue": "true"})):
        made = [queue_on(node, name + suffix, **attributes) for name in QUEUES]
        send_dead_letters(made[1], made[2])
        messages |= {it.name: [] for it in made}
    return messages


def work(node: Node, messages: Messages) -> None:
    """Sends jobs, deletes one and dead-letters another, and updates `messages` accordingly.

    The effect of dead-lettering depends on the feature level, so replicas diverge if one of them
    applies it at another level.
    """
    sqs = client.sqs(node.endpoint)
    first = max(map(number_of_body, messages["jobs.fifo"]), default=-1) + 1
    for suffix in ("", ".fifo"):
        jobs, poison, dead = (queue(sqs, name + suffix) for name in QUEUES)
        messages[jobs.name] += [send(jobs, first + it) for it in range(JOBS_PER_ROUND)]
        jobs.delete(deleted := jobs.receive_one())
        messages[jobs.name].remove(deleted["Body"])
        messages[dead.name].append(send(poison, first))
        dead_letter_all(poison, dead, len(messages[dead.name]))


def check_all_messages(node: Node, messages: Messages) -> None:
    """Consumes every queue, and checks its messages as well as the FIFO order and deduplication."""
    sqs = client.sqs_of_users(node.endpoint)
    assert queue_names(sqs) == sorted(messages)
    # Job 0 has been deleted, but its deduplication ID must still be known.
    send(queue(sqs, "jobs.fifo"), 0)
    for name, expected in messages.items():
        source = queue(sqs, name)
        assert source.counters() == (len(expected), 0, 0), name
        found = consume(source, len(expected))
        assert (found if name.endswith(".fifo") else sorted(found, key=number_of_body)) == expected


def consume(source: Queue, count: int) -> list[str]:
    found: list[str] = []

    def receive() -> int:
        if batch := source.receive(VisibilityTimeout=600):
            found.extend(it["Body"] for it in batch)
            entries = [
                {"Id": it["MessageId"], "ReceiptHandle": it["ReceiptHandle"]} for it in batch
            ]
            source.sqs.delete_message_batch(QueueUrl=source.url, Entries=entries)
        return len(found)

    wait_for(receive, f"{count} messages in {source.name}", until=lambda it: it >= count)
    assert source.counters() == (0, 0, 0), source.name
    return found
