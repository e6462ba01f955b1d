"""The health check on the SQS port."""

import pytest

from squorum_tests.nodes.node import Node
from squorum_tests.sqs import access_keys, client
from squorum_tests.sqs.queue import Queue
from squorum_tests.sqs.signatures import Request

pytestmark = pytest.mark.core


def get(node: Node, target: str, method: str = "GET") -> tuple[int, str]:
    answer = Request(method, f"{node.place.host}:{node.port}", target).send()
    return answer.status, answer.body.decode()


def test_it_needs_no_signature(closed_node):
    assert get(closed_node, "/health") == (200, "ready\n")
    assert get(closed_node, "/health?probe=1", "HEAD") == (200, "")
    assert get(closed_node, "/health?Action=ListQueueTags")[0] in (400, 403)


def test_a_queue_named_health_keeps_its_urls(own_node):
    sqs = client.sqs(own_node.endpoint)
    url = sqs.create_queue(QueueName="health")["QueueUrl"]
    sqs.send_message(QueueUrl=f"{own_node.endpoint}/health", MessageBody="first")
    if not access_keys.is_secured:
        status, text = get(own_node, "/health?Action=SendMessage&MessageBody=second")
        assert (status, "<MessageId>" in text) == (200, True)
    assert "first" in Queue(sqs, url).all_bodies(wait=0)
    assert get(own_node, "/000000000000/health")[0] != 200
