"""A full destination holds up only its own dead letters, and the cluster says what they wait for."""

import pytest

from squorum_tests.sqs.bulk import send_all
from squorum_tests.sqs.controls import FULL, diagnosed, get, problems_of, set_controls
from squorum_tests.sqs.queue import Queue, code_of
from squorum_tests.sqs.redrive import send_dead_letters
from squorum_tests.sqs.selected import dead_letter_all
from squorum_tests.waiting import wait_for

BODIES = ["0", "1", "2"]


def send(queue: Queue, body: str) -> None:
    queue.send(body, **({"group": "shared", "id": body} if queue.name.endswith(".fifo") else {}))


def share(make) -> tuple[Queue, Queue, Queue]:
    full, other, dead = make(), make(), make()
    send_dead_letters(full, dead)
    send_dead_letters(other, dead)
    return full, other, dead


def fill(queue: Queue) -> None:
    set_controls(queue, max_messages=1)
    send(queue, "blocker")
    assert code_of(lambda: send(queue, "refused")) == FULL


def start_task(make) -> tuple[Queue, Queue, Queue]:
    """Redrives the alternating dead letters of two queues, the first of which is full."""
    full, other, dead = share(make)
    for count, (body, source) in enumerate(((it, to) for it in BODIES for to in (full, other)), 1):
        send(source, body)
        dead_letter_all(source, dead, count)
    fill(full)
    dead.sqs.start_message_move_task(SourceArn=dead.arn)
    return full, other, dead


def progress(dead: Queue) -> tuple[str, int]:
    (task,) = dead.sqs.list_message_move_tasks(SourceArn=dead.arn)["Results"]
    return task["Status"], task["ApproximateNumberOfMessagesMoved"]


def test_a_move_task_passes_a_full_source_and_reports_it(shared_nodes, queue, fifo):
    tasks = [(start_task(queue), sorted), (start_task(fifo), list)]
    for (full, other, dead), in_order in tasks:
        wait_for(lambda dead=dead: progress(dead) == ("RUNNING", 3))
        assert in_order(other.all_bodies(wait=0)) == BODIES
        assert (full.counters(), dead.counters()) == ((1, 0, 0), (3, 0, 0))
    for (full, _, dead), _ in tasks:
        for node in shared_nodes:
            cause = diagnosed(node, dead, "stalled-redrive")["cause"]
            assert f"{full.name} has reached its max-messages" in cause
        full.delete(full.receive_one())
        set_controls(full, max_messages=3)
    for (full, _, dead), in_order in tasks:
        wait_for(lambda dead=dead: progress(dead) == ("COMPLETED", 6))
        assert in_order(full.all_bodies(wait=0)) == BODIES
        wait_for(lambda dead=dead: not any(problems_of(it, dead) for it in shared_nodes))


@pytest.mark.long("runs 65 move tasks")
def test_stalled_tasks_do_not_hold_up_a_new_one(node, sqs, queue):
    full = queue()
    fill(full)

    def start(destination: Queue) -> Queue:
        source, dead = queue(), queue()
        send_dead_letters(source, dead)
        dead.send()
        sqs.start_message_move_task(SourceArn=dead.arn, DestinationArn=destination.arn)
        return dead

    def reported() -> int:
        problems = get(node, "/problems", limit=1000)["problems"]
        return sum(it["kind"] == "stalled-redrive" for it in problems)

    stalled = [start(full) for _ in range(64)]
    last = start(queue())
    wait_for(lambda: progress(last) == ("COMPLETED", 1))
    wait_for(lambda: reported() == len(stalled))
    for dead in stalled:
        dead.delete_queue()
    wait_for(lambda: reported() == 0)


@pytest.mark.long("needs several batches of dead letters")
def test_the_redrive_command_passes_a_full_source(shared_cluster, node, queue):
    full, other, dead = share(queue)
    # The command submits 100 messages at a time.
    for count, source in ((110, full), (220, other)):
        send_all(node.endpoint, source, map(str, range(110)))
        dead_letter_all(source, dead, count)
    fill(full)
    arguments = ("message", "redrive", dead.name, "--all", "--yes")
    with shared_cluster.running_command(0, *arguments) as command:
        wait_for(lambda: other.counters()[0] == 110 or command.poll() is not None)
        assert (other.counters(), full.counters()) == ((110, 0, 0), (1, 0, 0))
        set_controls(full, max_messages=1000)
        output, errors = command.communicate(timeout=60)
    assert command.returncode == 0, errors
    assert "Moved 220 messages" in output
