"""A long poll that is waiting on the sender's node shares the log entry of the send."""

from concurrent.futures import ThreadPoolExecutor

from squorum_tests.programs.background import wait_for
from squorum_tests.sqs import client
from squorum_tests.sqs.queue import Queue

# A poll is briefly not waiting while it queries the leaders, and a shard has entries of its own.
ATTEMPTS = 10


def entries_for_a_delivery(cluster, node, queue, **parameters):
    def entries():
        return sum(one.metric("squorum_entries_proposed") for one in cluster.nodes)

    with ThreadPoolExecutor(1) as pool:
        poll = pool.submit(queue.receive, wait=20, AttributeNames=["ApproximateReceiveCount"])
        wait_for(lambda: node.metric("squorum_polls_waiting") == 1)
        before = entries()
        sent = queue.send(**parameters)
        [message] = poll.result()
    used = entries() - before
    assert message["MessageId"] == sent["MessageId"]
    assert message["Attributes"]["ApproximateReceiveCount"] == "1"
    assert queue.counters() == (0, 1, 0)
    queue.delete(message)
    return used


def test_a_waiting_poll_receives_in_the_entry_of_the_send(cluster):
    cluster.wait_until_well()
    for node in cluster.nodes:
        sqs = client.sqs(node.endpoint)
        queue = Queue(sqs, sqs.create_queue(QueueName="shared")["QueueUrl"])
        assert any(entries_for_a_delivery(cluster, node, queue) == 1 for _ in range(ATTEMPTS))
    assert entries_for_a_delivery(cluster, node, queue, DelaySeconds=1) > 1

    created = sqs.create_queue(QueueName="shared.fifo", Attributes={"FifoQueue": "true"})
    fifo = Queue(sqs, created["QueueUrl"])
    fifo.send("first", group="locked", id="first")
    first = fifo.receive_one()
    with ThreadPoolExecutor(1) as pool:
        poll = pool.submit(fifo.bodies, wait=20)
        wait_for(lambda: node.metric("squorum_polls_waiting") == 1)
        fifo.send("second", group="locked", id="second")
        assert fifo.counters() == (1, 1, 0)
        fifo.delete(first)
        assert poll.result() == ["second"]
