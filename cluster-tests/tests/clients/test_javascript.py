"""The AWS SDK for JavaScript v3, sqs-producer and sqs-consumer."""

import json

import pytest

from squorum_tests.programs import clients
from squorum_tests.programs.background import ended_by_a_signal
from squorum_tests.programs.outage import JOBS, Outage

pytestmark = pytest.mark.timeout(900)
DIRECTORY = clients.PROGRAMS / "javascript"
JOBS_ONCE = {f"job-{number}": 1 for number in range(20)}


def test_sqs_consumer(node, queue):
    """What takes longer than the visibility timeout is handled once, what fails comes back."""
    made = queue()
    said = json.loads(clients.run(["node", "consumer.js", made.url], node.endpoint, DIRECTORY))
    assert said["queueSize"] == 20
    assert said["handled"] == JOBS_ONCE
    assert said["events"] == {"message_processed": 20, "processing_error": 1}
    assert said["errors"] == []
    assert made.counters() == (0, 0, 0)


def test_sqs_consumer_by_batches(node, queue):
    made = queue()
    said = json.loads(clients.run(["node", "batches.js", made.url], node.endpoint, DIRECTORY))
    assert said == {"handled": JOBS_ONCE, "errors": []}
    assert made.counters() == (0, 0, 0)


@pytest.mark.long("the handler fails for a minute")
def test_a_retry_delay_outlasts_an_outage(node, unique, tmp_path):
    outage = Outage(node, unique(), tmp_path)
    command = ["node", "outage.js", *(queue.url for queue in outage.queues)]
    environment = clients.environment(node.endpoint, **outage.variables)
    with ended_by_a_signal(command, DIRECTORY, environment, tmp_path / "consumer.log", "ready"):
        for queue in outage.queues:
            for number in range(JOBS):
                queue.send(str(number))
        outage.judge("returned")
