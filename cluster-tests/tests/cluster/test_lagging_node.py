"""A node that has missed changes must not reject a request that the other nodes accept."""

from squorum_tests.sqs import client
from squorum_tests.sqs.queue import Queue, code_of, create_queue, queue_on
from squorum_tests.waiting import wait_for

GONE = "AWS.SimpleQueueService.NonExistentQueue"
RETRY = "ServiceUnavailable"


def test_a_handle_of_a_queue_that_the_node_has_not_seen_can_be_retried(make_cluster):
    cluster = make_cluster(arguments=("--immediate-recreate-and-purge",))
    cluster.start()
    cluster.wait_until_well()
    lagging = queue_on(cluster.nodes[0], "jobs")
    cluster.isolate(0)

    sqs = client.sqs(cluster.endpoints[1], attempts=10)
    wait_for(lambda: code_of(Queue(sqs, lagging.url).delete_queue) in (None, GONE))
    current = create_queue(sqs, "jobs", VisibilityTimeout=600)
    current.send()
    message = current.receive_one()

    def delete():
        return code_of(lambda: lagging.delete(message))

    assert delete() == RETRY
    cluster.heal()
    assert wait_for(delete, until=lambda code: code != RETRY) is None
