"""`squorum queue causes`, and the redrive of one cause or of a subscription's dead letters."""

import shlex

from squorum_tests.sqs.controls import report_error
from squorum_tests.sqs.queue import Queue
from squorum_tests.sqs.redrive import send_dead_letters
from squorum_tests.waiting import wait_for


def fail(source: Queue, dead: Queue, error: str, count: int) -> None:
    """Sends messages, and returns each with an error so that it becomes a dead letter."""
    send_dead_letters(source, dead)
    expected = dead.counters()[0] + count
    for _ in range(count):
        source.send()
        report_error(source, error, source.receive_one())
    wait_for(lambda: not source.receive() and dead.counters()[0] >= expected)


def test_two_commands_redrive_the_most_common_cause(shell, queue):
    jobs, dead = queue(), queue()
    for error, count in (("bad input", 2), ("database\n\x1b[31m is down", 3), ("no memory", 1)):
        fail(jobs, dead, error, count)
    lines = shell.run("queue", "causes", dead.name).splitlines()
    assert lines[1].endswith(r"error: database \u001b[<*> is down")
    (redrive,) = (it.partition("Redrive: squorum")[2] for it in lines if "Redrive:" in it)
    assert "Moved 3 messages" in shell.run(*shlex.split(redrive))
    wait_for(lambda: jobs.counters() == (3, 0, 0))

    first, second = shell.json("queue", "causes", jobs.name)["causes"]
    assert "Cause: error: no memory" in shell.run(
        "queue", "peek", dead.name, "--cause", second["id"]
    )
    delete = ("message", "delete", dead.name, "--cause")
    assert "--cause" in shell.error(*delete, "", code=2)
    assert "delete 2 messages" in shell.error(*delete, first["id"])
    shell.run(*delete, first["id"], "--yes")
    assert dead.counters() == (1, 0, 0)


def test_the_backlog_of_an_ordinary_queue_is_not_offered_for_deletion(shell, queue):
    jobs = queue()
    jobs.send()
    assert "is not a dead-letter queue" in shell.error("queue", "causes", jobs.name)


def test_a_shared_queue_returns_dead_letters_to_a_queue_and_a_subscription(shell, queue, topic):
    jobs, dead, other = queue(), queue(), queue()
    for target in (dead, other):
        topic.may_send_to(target)
    topic.subscribe(other)
    topic.subscribe(f"{jobs.arn}-new", RedrivePolicy={"deadLetterTargetArn": dead.arn})
    topic.publish()
    wait_for(lambda: dead.counters() == (1, 0, 0))
    assert "remove --no-wait" in shell.error("queue", "redrive", dead.name, "--no-wait")
    inbox = Queue(jobs.sqs, jobs.sqs.create_queue(QueueName=f"{jobs.name}-new")["QueueUrl"])
    topic.may_send_to(inbox)

    fail(jobs, dead, "bad input", 1)
    assert "Moved 1 message " in shell.run("queue", "redrive", jobs.name)
    wait_for(lambda: jobs.counters() == (1, 0, 0))
    jobs.delete(jobs.receive_one())
    fail(jobs, dead, "bad input", 1)
    assert "Moved 2 messages" in shell.run("queue", "redrive", dead.name, "--rate", "100")
    wait_for(lambda: {it.counters() for it in (jobs, inbox, other)} == {(1, 0, 0)})
