"""AWS's extended client for Python, which splits receipt handles at hyphens."""

import json

import pytest

from squorum_tests.programs import clients, moto

pytestmark = pytest.mark.every_client
MESSAGES = 60


def test_messages_and_their_payloads_are_deleted(node, queue):
    made = queue()
    command = [clients.python("extended"), "program.py", made.url]
    with moto.running() as s3:
        given = {"AWS_ENDPOINT_URL_S3": s3.endpoint}
        output = clients.run(command, node.endpoint, clients.PROGRAMS / "extended", **given)
    assert json.loads(output) == {"stored": MESSAGES, "bodies": list(range(MESSAGES)), "left": 0}
    assert made.counters() == (0, 0, 0)
