"""A client that got no answer makes its call again, through any node: it takes effect once."""

import itertools
import uuid

import pytest

from squorum_tests.sqs import client
from squorum_tests.sqs.queue import refused
from squorum_tests.sqs.raw_http import Answer, RawConnection
from squorum_tests.workloads.dead_letters import arn, make


class Call:
    """A call as SDKs make it: they number their tries."""

    def __init__(self, cluster, action: str, **parameters):
        self._cluster = cluster
        self._id = str(uuid.uuid4())
        self.action = action
        self.parameters = parameters

    def make(self, number: int, through: int) -> Answer:
        place = self._cluster.places[through]
        headers = {
            "amz-sdk-invocation-id": self._id,
            "amz-sdk-request": f"attempt={number}; max=3",
        }
        with RawConnection(place.port, host=place.host) as connection:
            return connection.call(self.action, self.parameters, **headers)

    def make_until_answered(self, number: int, through: int) -> Answer:
        """Goes on as an SDK does while nobody leads."""
        answers = (self.make(attempt, through) for attempt in itertools.count(number))
        return next(answer for answer in answers if answer.status != 503)


@pytest.mark.core
def test_a_repeated_call_has_the_outcome_of_the_first_try(cluster):
    sqs = client.sqs(cluster.endpoints[1], attempts=10)
    dead, gone = make(sqs, "dead"), make(sqs, "gone")
    orders = make(sqs, "orders", dead.name)
    permission = {"Label": "l", "AWSAccountIds": [client.ACCOUNT], "Actions": ["SendMessage"]}
    calls = [
        Call(cluster, "PurgeQueue", QueueUrl=orders.url),
        Call(cluster, "AddPermission", QueueUrl=orders.url, **permission),
        Call(cluster, "StartMessageMoveTask", SourceArn=arn("dead"), DestinationArn=arn("orders")),
        Call(cluster, "DeleteQueue", QueueUrl=gone.url),
    ]
    first = [call.make(1, through=0) for call in calls]
    assert [answer.status for answer in first] == [200] * len(calls)
    orders.send("kept")
    cluster.kill(0)
    for through in (1, 2):
        for call, answer in zip(calls, first, strict=True):
            again = call.make_until_answered(2 * through, through)
            assert (again.status, again.body) == (200, answer.body), call.action
    assert orders.all_bodies() == ["kept"]
    assert len(sqs.list_message_move_tasks(SourceArn=arn("dead"), MaxResults=10)["Results"]) == 1
    with refused("AWS.SimpleQueueService.NonExistentQueue"):
        gone.delete_queue()


def test_a_first_try_that_comes_late_does_nothing(make_cluster):
    cluster = make_cluster(arguments=("--immediate-recreate-and-purge",))
    cluster.start()
    sqs = client.sqs(cluster.endpoints[0])
    orders = make(sqs, "orders")
    purge = Call(cluster, "PurgeQueue", QueueUrl=orders.url)
    assert purge.make(2, through=1).status == 200
    orders.send("kept")
    assert purge.make(1, through=2).status == 200
    assert orders.counters() == (1, 0, 0)

    delete = Call(cluster, "DeleteQueue", QueueUrl=orders.url)
    assert delete.make(2, through=1).status == 200
    assert delete.make(1, through=2).status == 200
    make(sqs, "orders").send("new")
    assert delete.make(1, through=2).status == 200
    assert orders.counters() == (1, 0, 0)
