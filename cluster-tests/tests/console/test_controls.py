"""Queues and mappings can be paused and resumed, and a queue's limits can be edited."""

import re

import pytest
from playwright.sync_api import expect

from squorum_tests.browser.console import function_route, queue_route
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import ROOT
from squorum_tests.sqs.identities import delete_user, new_user
from squorum_tests.sqs.mapping import Mapping, lambda_at
from squorum_tests.sqs.policies import allow

# This configuration has the most parts: signatures, a host name and a prefix.
pytestmark = pytest.mark.parametrize("mode", ["secured+proxy"])


def test_pause_and_resume_a_queue_and_a_mapping(console, scene):
    queue = scene.queue("orders", "a")
    console.open(queue_route("orders"))
    console.button("Pause").click()
    console.field("Duration").select_option(label="For 1 hour")
    console.save("Pause queue")
    expect(console.region("Pause")).to_contain_text(re.compile(r"paused until .* \(in (59m|1h)"))
    assert queue.receive() == []
    assert console.serious_violations() == []
    timed = scene.controls(queue)
    console.button("Change the duration").click()
    expect(console.field("Duration").locator(":checked")).to_have_text(re.compile(r"Until \d"))
    console.save("Save")
    assert scene.controls(queue) == timed
    console.button("Resume").click()
    console.save("Resume queue")
    expect(console.region("Pause")).to_have_count(0)
    assert queue.bodies(wait=20) == ["a"]
    assert scene.controls(queue) == {}

    mapping = Mapping(lambda_at(scene.node.endpoint, ROOT), scene.queue("images").arn, "resize")
    console.open(function_route("resize"))
    for verb, shown, state in (("Pause", "paused", "Disabled"), ("Resume", "running", "Enabled")):
        console.button(f"{verb} the mapping of images").click()
        console.save(f"{verb} mapping")
        expect(console.rows("Triggers")).to_contain_text(shown)
        assert mapping.get()["State"] == state


@pytest.mark.long("needs a browser for a rare case")
def test_take_over_a_mapping(console, scene):
    iam = client.of_service("iam", scene.node.endpoint, ROOT)
    api = lambda_at(scene.node.endpoint, new_user(iam, "leaver", allow("*")))
    Mapping(api, scene.queue("images").arn, "resize")
    delete_user(iam, "leaver")
    console.open(function_route("resize"))
    expect(console.rows("Triggers")).to_contain_text("idle")
    console.button("Resume the mapping of images").click()
    console.save("Resume mapping")
    expect(console.rows("Triggers")).to_contain_text("running")


@pytest.mark.long("starts a node and a browser for one more form")
def test_edit_the_retry_delay_and_the_limits(console, scene):
    queue = scene.queue("orders")
    console.open(queue_route("orders", "settings"))
    console.choose("Edit delivery controls")
    fields = {
        "First delay": "soon",
        "Longest delay": "10m",
        "Maximum rate": "14",
        "Maximum in flight": "20",
    }
    for label, value in fields.items():
        console.field(label).fill(value)
    console.refuse("Save", "First delay", "Enter a time")
    assert scene.controls(queue) == {}
    console.field("First delay").fill("1")
    console.save("Save")
    expect(console.region("Delivery controls")).to_contain_text(
        "Retry delay1s to 10mMaximum rate14/s"
    )
    kept = {"retry-delay": "min=1s max=10m", "max-in-flight": "20"}
    assert scene.controls(queue) == {**kept, "max-rate": "14/s"}

    console.button("Edit the delivery controls").click()
    console.field("Maximum rate").fill("")
    console.field("Maximum messages").fill("5000")
    console.save("Save")
    expect(console.link("Maximum messages 5,000")).to_be_visible()
    assert scene.controls(queue) == {**kept, "max-messages": "5000"}
