"""What a restart keeps, and that a data directory has one owner."""

import subprocess

import pytest

from squorum_tests.faults.wall_clock import WallClock
from squorum_tests.nodes.node import free_port
from squorum_tests.sqs import client
from squorum_tests.sqs.queue import queue_on
from squorum_tests.workloads.promptness import assert_prompt, best_of_three


@pytest.fixture(params=["SIGKILL", "SIGTERM"])
def restart(request, own_node):
    """Restarts the node, and gives a new client."""

    def again():
        if request.param == "SIGKILL":
            own_node.kill()
        else:
            assert own_node.stop() == 0
        assert own_node.start() <= own_node.start_bar(2.0)
        return client.sqs(own_node.endpoint)

    return again


@pytest.mark.core
def test_queues_messages_and_flights_survive(own_node, restart):
    queue = queue_on(own_node, "kept", VisibilityTimeout="41")
    queue_on(own_node, "dropped").delete_queue()
    for body in ("flying", "deleted", "waiting"):
        queue.send(body)
    queue.send("delayed", DelaySeconds=600)
    taken = {message["Body"]: message for message in queue.receive()}
    queue.delete(taken["deleted"])
    queue.change(taken["waiting"], 0)

    queue.sqs = restart()

    assert queue.sqs.list_queues()["QueueUrls"] == [queue.url]
    assert (queue.attributes()["VisibilityTimeout"], queue.counters()) == ("41", (1, 1, 1))
    (waiting,) = queue.receive()
    assert (waiting["Body"], waiting["MessageId"]) == ("waiting", taken["waiting"]["MessageId"])
    assert waiting["Attributes"]["ApproximateReceiveCount"] == "2"
    # A handle from before the restart is still valid.
    queue.delete(taken["flying"])
    queue.delete(waiting)
    assert queue.counters() == (0, 0, 1)


def test_visibility_timeout_goes_on_while_the_node_is_down(own_node, restart):
    queue = queue_on(own_node, "jobs")
    for seconds in (600, 7200):
        queue.send(str(seconds))
        queue.receive_one(VisibilityTimeout=seconds)
    (clock := WallClock(own_node.directory / "clock")).set(3600)
    own_node.environment |= clock.environment
    queue.sqs = restart()
    assert queue.bodies() == ["600"]


@pytest.mark.core
def test_deduplication_and_order_survive(own_node, restart):
    queue = queue_on(own_node, "kept.fifo", FifoQueue="true", VisibilityTimeout="60")
    first = queue.send("a1", "a", "one")
    queue.send("b1", "b", "two")
    queue.send("a2", "a", "three")
    locked = queue.receive_one()
    assert locked["Body"] == "a1"

    queue.sqs = restart()

    again = queue.send("other body", "a", "one")
    assert again["MessageId"] == first["MessageId"]
    assert again["SequenceNumber"] == first["SequenceNumber"]
    # The group stays locked, other groups are free.
    assert queue.bodies() == ["b1"]
    queue.delete(locked)
    assert queue.bodies() == ["a2"]
    assert int(queue.send("a3", "a", "four")["SequenceNumber"]) > int(first["SequenceNumber"])


@best_of_three
def test_restart_is_quick_when_idle(own_node):
    assert own_node.stop() == 0
    assert_prompt(own_node.start(), own_node.start_bar(1.0))


def test_second_process_on_the_data_directory_is_refused(own_node):
    queue = queue_on(own_node, "mine")
    command = own_node.command()
    command[command.index("--listen") + 1] = f"127.0.0.1:{free_port()}"
    command[command.index("--admin-listen") + 1] = f"127.0.0.1:{free_port()}"

    second = subprocess.run(
        command, capture_output=True, text=True, timeout=20, cwd=own_node.directory
    )

    assert second.returncode not in (0, -6), "refused, and not by a panic"
    assert "in use by another process" in second.stdout + second.stderr
    assert "panicked" not in second.stdout + second.stderr
    queue.send("undisturbed")
    assert queue.bodies() == ["undisturbed"]
