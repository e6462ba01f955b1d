"""The console works in every AWS partition, and its counts stay true when something fails."""

import json

import pytest
from playwright.sync_api import expect

from squorum_tests.browser.console import queue_route
from squorum_tests.browser.scene import Scene
from squorum_tests.faults.fake_kms import FakeKms
from squorum_tests.sqs import client
from squorum_tests.sqs.queue import create_queue
from squorum_tests.variants import long_variant


@pytest.mark.parametrize(
    ("region", "partition"), [("cn-north-1", "aws-cn"), long_variant("us-gov-west-1", "aws-us-gov")]
)
def test_a_topic_outside_the_default_partition_can_be_used(console, scene, region, partition):
    sqs = client.sqs(scene.node.endpoint, region=region)
    inbox = create_queue(sqs, "inbox")
    sns = client.make(scene.node.endpoint, None, region=region, service="sns")
    arn = sns.create_topic(Name="events")["TopicArn"]
    assert arn.startswith(f"arn:{partition}:")

    console.open(f"topics/{client.ACCOUNT}/{region}/events")
    expect(console.main).to_contain_text(arn)
    console.button("Subscribe").click()
    console.field("Queue").fill("inbox")
    console.save("Subscribe")
    expect(console.rows("Subscriptions").get_by_role("link")).to_contain_text("inbox")
    console.button("Publish message").click()
    console.field("Body").fill("hello")
    console.submit("Publish")
    console.finish("matches 1 of 1 subscription")
    assert json.loads(inbox.receive_one(wait=20)["Body"])["Message"] == "hello"


def test_an_action_whose_response_was_lost_counts_as_done(console, scene):
    source, dead = scene.dead_letters("orders", "a", "b")

    def lose_response(route):
        assert route.fetch().ok
        route.abort()

    console.page.route("**/messages/redrive?*", lose_response, times=1)
    console.open(queue_route(dead.name, "messages"))
    console.main.get_by_role("checkbox", name="Select all listed messages").check()
    console.button("Redrive").click()
    console.submit("Redrive 2 messages")
    console.finish("Redrove 2 messages.")
    scene.wait_for_bodies(source, "a", "b")


def test_an_action_on_all_messages_reports_those_that_it_cannot_read(make_node, open_console):
    with FakeKms() as kms:
        node = kms.configure(make_node())
        node.start()
        queue = Scene(node).queue("orders")
        for key in ("bad", "good", "good"):
            queue.set(KmsMasterKeyId=key)
            queue.send("body")
        kms.faults["bad"] = "DisabledException"
        # A restart makes the node forget its data keys.
        node.kill()
        node.start()

        console = open_console(node)
        console.open(queue_route("orders", "messages"))
        console.button("Select all messages").click()
        console.button("Delete").click()
        expect(console.dialog).to_contain_text("2 readable messages in the queue")
        expect(console.dialog).to_contain_text("1 message could not be decrypted")
