"""`squorum bench` accepts the redelivery that a delayed response causes."""

import json
import threading

import pytest

from squorum_tests.faults.sqs_proxy import proxy
from squorum_tests.nodes.commands import run_as_user
from squorum_tests.variants import long_variant


@pytest.mark.parametrize("mode", ["pipeline", long_variant("fifo")])
def test_a_response_arrives_after_its_message_was_deleted(own_node, mode):
    first, deleted, released = threading.Lock(), threading.Event(), threading.Event()

    def delay_first_delivery(action, parameters, forward):
        if action == "ReceiveMessage" and deleted.is_set():
            released.set()
        status, response = forward(parameters)
        if action == "DeleteMessage" and status == 200:
            deleted.set()
        if response.get("Messages") and first.acquire(blocking=False):
            released.wait(25)
        return status, response

    with proxy(own_node.endpoint, delay_first_delivery) as endpoint:
        options = f"{mode} --messages 1 --consumers 2 --visibility-timeout 1s --linger 2s --json"
        arguments = ("bench", "--endpoint", endpoint, *options.split())
        key = {"AWS_ACCESS_KEY_ID": "test", "AWS_SECRET_ACCESS_KEY": "test"}
        done = run_as_user(own_node.directory, *arguments, **key)
    report = json.loads(done.stdout)
    assert (done.returncode, report["duplicates"], report["errors"]) == (0, 0, 0), report
    assert report["redelivered"] >= 1
