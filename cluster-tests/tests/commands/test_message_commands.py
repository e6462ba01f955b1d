"""The commands that act on selected messages, and `queue redrive`."""

import signal
import uuid

import pytest

from squorum_tests.nodes.shell import Shell
from squorum_tests.sqs import client
from squorum_tests.sqs.queue import Queue
from squorum_tests.sqs.redrive import send_dead_letters
from squorum_tests.sqs.topic import queue_at
from squorum_tests.waiting import wait_for


def fill(queue: Queue, count: int, **fields: str) -> list[str]:
    """Sends the bodies 0 to count - 1, and returns the IDs of the messages."""
    entries = [{"Id": str(it), "MessageBody": str(it), **fields} for it in range(count)]
    batches = (entries[start : start + 10] for start in range(0, count, 10))
    answers = [queue.sqs.send_message_batch(QueueUrl=queue.url, Entries=it) for it in batches]
    return [sent["MessageId"] for answer in answers for sent in answer["Successful"]]


def dead_letter(source: Queue, dead: Queue, count: int) -> list[str]:
    send_dead_letters(source, dead)
    expected, ids = dead.counters()[0] + count, fill(source, count)
    wait_for(lambda: not source.receive(VisibilityTimeout=0) and dead.counters()[0] >= expected)
    return ids


@pytest.mark.core
def test_each_id_gets_an_outcome(shell, queue):
    jobs = queue()
    ids, unknown = fill(jobs, 4), str(uuid.uuid4())
    held = jobs.receive_one()["MessageId"]
    ids.remove(held)
    (found,) = shell.json("queue", "peek", jobs.name, "--id", held)["messages"]
    assert found["State"] == "in-flight"
    assert len(shell.json("queue", "peek", jobs.name, "--state", "all")["messages"]) == 4

    report = shell.json(
        "message", "delete", jobs.name, ids[0], ids[0].upper(), held, unknown, code=1
    )
    outcomes = {it["message_id"]: it["outcome"] for it in report["results"]}
    assert outcomes == {ids[0]: "done", held: "in-flight", unknown: "not-found"}
    assert "--include-in-flight" in shell.error("message", "delete", jobs.name, held)
    shell.run("message", "release", jobs.name, held)
    assert jobs.counters() == (3, 0, 0)
    held = jobs.receive_one()["MessageId"]
    shell.run("message", "delete", jobs.name, held, "--include-in-flight")
    assert jobs.counters() == (2, 0, 0)


def test_only_a_search_ignores_case(shell, queue):
    jobs = queue()
    for body in ("Order 1", "order 2", "other"):
        jobs.send(body)
    delete = ("message", "delete", jobs.name, "--all", "--yes")
    assert "--search is empty" in shell.error(*delete, "--search", "")
    assert shell.json(*delete, "--body", "order")["done"] == 1
    assert shell.json(*delete, "--search", "order")["done"] == 1
    assert jobs.all_bodies() == ["other"]


def test_all_matches_respect_the_filter(shell, queue):
    jobs = queue()
    fill(jobs, 30)
    delete = ("message", "delete", jobs.name, "--all", "--body", "2")
    assert f'delete 12 messages from {jobs.name} (body contains "2")' in shell.error(*delete)
    shell.error("message", "delete", jobs.name, "--body", "2", "--yes", code=2)
    assert shell.json(*delete, "--yes")["done"] == 12
    assert "No messages" in shell.run(*delete)
    assert sorted(jobs.all_bodies()) == sorted(str(it) for it in range(30) if "2" not in str(it))


def test_a_fifo_group_keeps_its_order_across_requests(shell, fifo):
    jobs, other = fifo(ContentBasedDeduplication="true"), fifo()
    ids = fill(jobs, 130, MessageGroupId="g")
    redrive = ("message", "redrive", jobs.name, "--destination", other.name)
    assert "earlier messages" in shell.error(*redrive, ids[1])
    jobs.receive(maximum=3)
    shell.run(*redrive, *reversed(ids), "--include-in-flight")
    wait_for(lambda: other.counters() == (130, 0, 0))
    messages = shell.json("queue", "peek", other.name, "--limit", "1000")["messages"]
    assert [it["Body"] for it in messages] == [str(it) for it in range(130)]


def test_resend_copies_a_dead_letter_to_its_source(shell, queue):
    jobs, dead = queue(), queue()
    (id,) = dead_letter(jobs, dead, 1)
    body = '{"n": 3544790567247868102}\r\n'
    resend = ("message", "resend", dead.name, id, "--attribute", "fixed=yes", "--delete")
    sent = shell.json(*resend, "--body", "-", stdin=body.encode())
    assert dead.counters() == (0, 0, 0)
    shell.run("message", "resend", jobs.name, sent["MessageId"])
    copies = shell.json("queue", "peek", jobs.name)["messages"]
    assert [(it["Body"], list(it["MessageAttributes"])) for it in copies] == [(body, ["fixed"])] * 2


def test_resend_keeps_the_original_if_the_copy_could_be_deduplicated(shell, node):
    jobs = queue_at(node.endpoint, "resent.fifo")
    id = jobs.send(group="g", id="a")["MessageId"]
    resend = ("message", "resend", jobs.name, id, "--deduplication-id", "a", "--delete")
    assert "cannot be used with" in shell.error(*resend, code=2)
    assert jobs.counters() == (1, 0, 0)


@pytest.mark.core
def test_redriving_a_source_leaves_the_dead_letters_of_other_queues(shell, queue):
    jobs, other, dead = queue(), queue(), queue()
    assert "--destination" in shell.error("queue", "redrive", jobs.name)
    dead_letter(jobs, dead, 2)
    assert f"Moved 2 messages from {dead.name}" in shell.run("queue", "redrive", jobs.name)
    wait_for(lambda: jobs.counters() == (2, 0, 0))
    jobs.purge()
    dead_letter(jobs, dead, 2)
    dead_letter(other, dead, 3)
    assert f"Moved 2 messages from {dead.name}" in shell.run("queue", "redrive", jobs.name)
    assert dead.counters() == (3, 0, 0)
    assert shell.json("queue", "redrive", dead.name)["ApproximateNumberOfMessagesMoved"] == 3
    wait_for(lambda: other.counters() == (3, 0, 0))


def test_a_redrive_outlives_ctrl_c_until_it_is_canceled(shell, queue):
    jobs, dead = queue(), queue()
    dead_letter(jobs, dead, 1)
    fill(dead, 200)
    redrive = ("queue", "redrive", dead.name)
    assert "does not exist" in shell.error(*redrive, "--destination", "missing")
    with shell.terminal(*redrive, "--destination", jobs.name, "--rate", "1") as terminal:
        terminal.expect("of 201 messages")
        terminal.process.send_signal(signal.SIGINT)
        terminal.expect(f"squorum queue redrive {dead.name} --cancel")
        assert terminal.exit_code() == 130
    assert "--cancel" in shell.error(*redrive, "--rate", "5")
    with shell.terminal(*redrive) as terminal:
        terminal.expect("of 201 messages")
        canceled = shell.run(*redrive, "--cancel")
        assert f"after {jobs.counters()[0]} message" in canceled or "at least" in canceled
        terminal.expect("it was canceled")
        assert terminal.exit_code() == 1
    assert "--destination" in shell.error(*redrive)


@pytest.mark.long("starts a cluster and waits for elections")
def test_a_redrive_is_retried_through_a_failover(cluster, shell):
    sqs = client.sqs(cluster.nodes[0].endpoint)
    jobs, other = (Queue(sqs, sqs.create_queue(QueueName=it)["QueueUrl"]) for it in "ab")
    fill(jobs, 3000)
    victim = cluster.leader_of("a")
    survivor = cluster.nodes[cluster.others(victim)[0]]
    jobs, other = (Queue(client.sqs(survivor.endpoint), it.url) for it in (jobs, other))
    shell = Shell(shell.home, survivor, shell.variables)
    with shell.terminal("message", "redrive", "a", "--all", "--destination", "b", "-y") as terminal:
        terminal.expect("of 3000 messages")
        cluster.kill(victim)
        terminal.expect("Moved 3000 messages")
        assert terminal.exit_code() == 0
    wait_for(lambda: other.counters() == (3000, 0, 0))
    assert jobs.counters() == (0, 0, 0)


def test_an_empty_filter_selects_nothing(shell, queue, topic):
    jobs = queue()
    jobs.send()
    for verb in ("delete", "release", "redrive"):
        for flags in (("--body", ""), ("--attribute", "kind=")):
            assert "is empty" in shell.error("message", verb, jobs.name, "--all", *flags, "--yes")
    assert jobs.counters() == (1, 0, 0)
    subscribe = ("topic", "subscribe", topic.arn, jobs.name, "--filter", "")
    assert "--filter" in shell.error(*subscribe, code=2)


def test_a_deleted_source_does_not_strand_the_other_dead_letters(shell, queue):
    gone, kept, dead = queue(), queue(), queue()
    dead_letter(gone, dead, 1)
    dead_letter(kept, dead, 1)
    shell.run("queue", "delete", gone.name, "--yes")
    error = shell.error("queue", "redrive", dead.name)
    assert "was deleted" in error
    assert f"`squorum message redrive {dead.name} --all`" in error
    shell.error("message", "redrive", dead.name, "--all", "--yes")
    wait_for(lambda: kept.counters() == (1, 0, 0))
    assert dead.counters() == (1, 0, 0)
