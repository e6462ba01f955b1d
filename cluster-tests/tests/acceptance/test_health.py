"""The health check on the SQS port."""

import http.client

import pytest

from squorum_tests.nodes.node import Node
from squorum_tests.sqs import access_keys, client
from squorum_tests.sqs.queue import Queue

pytestmark = pytest.mark.core


def get(node: Node, target: str, method: str = "GET") -> tuple[int, str]:
    connection = http.client.HTTPConnection(node.place.host, node.port, timeout=30)
    try:
        connection.request(method, target)
        response = connection.getresponse()
        return response.status, response.read().decode()
    finally:
        connection.close()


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
