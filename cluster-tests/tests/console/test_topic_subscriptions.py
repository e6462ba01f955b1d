"""A topic's page shows what its subscriptions do, and changes them only as it says."""

import json
import re

import pytest
from playwright.sync_api import expect

from squorum_tests.browser.console import Console, queue_route, topic_route
from squorum_tests.browser.scene import Scene
from squorum_tests.programs.web_endpoint import WebEndpoint
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import ROOT
from squorum_tests.sqs.identities import new_user
from squorum_tests.sqs.policies import allow
from squorum_tests.sqs.queue import Queue
from squorum_tests.sqs.topic import Topic, queue_arn
from squorum_tests.sqs.web_subscriber import CONFIRMATION, WebSubscriber, redrive_to
from squorum_tests.waiting import wait_for

LONG = pytest.mark.long("starts a node and a browser for one more case of a subscription")
FILTER, DEAD = "Filter policy (JSON)", "Dead-letter queue"


def refuses(console: Console, submit: str, fields: dict[str, str], error: str) -> None:
    for label, value in fields.items():
        console.field(label).fill(value)
    console.submit(submit)
    expect(console.dialog.get_by_role("alert")).to_contain_text(error)


def test_a_subscription_changes_only_as_shown(console, scene):
    topic, inbox, dead = scene.topic("events"), scene.queue("inbox"), scene.queue("dead")
    subscription = topic.subscribe(inbox, FilterPolicy={"kind": ["book"]})
    console.open(topic_route("events"))
    expect(console.rows("Subscriptions")).to_contain_text('"book"')
    subscription.set(FilterPolicy={"kind": ["pen"]})
    expect(console.rows("Subscriptions")).to_contain_text('"pen"')

    console.button("Subscribe").click()
    refuses(console, "Subscribe", {"Queue": "inbx"}, "Queue: The queue inbx does not exist.")
    refuses(console, "Subscribe", {"Queue": "inbox"}, "Queue: It is already subscribed.")
    console.save("Cancel")
    assert len(topic.subscriptions()) == 1

    edit = console.button(f"Edit the subscription of {inbox.arn}")
    edit.click()
    console.field(FILTER).fill('{"kind": ["ink"]}')
    subscription.set(FilterPolicy={"kind": ["cup"]})
    refuses(console, "Save", {}, "changed")
    console.save("Cancel")

    edit.click()
    expect(console.field(FILTER)).to_have_value(re.compile("cup"))
    before = subscription.attributes()
    console.field("Filter scope").select_option("MessageBody")
    refuses(console, "Save", {FILTER: '{"kind": "ink"}'}, f"{FILTER}: ")
    assert subscription.attributes() == before
    console.field(FILTER).fill('{"item": {"kind": ["ink"]}}')
    console.field(DEAD).fill("dead")
    subscription.set(RawMessageDelivery="true")
    console.save("Save")
    saved = subscription.attributes()
    assert json.loads(saved["FilterPolicy"]) == {"item": {"kind": ["ink"]}}
    assert json.loads(saved["RedrivePolicy"]) == redrive_to(dead)
    assert (saved["FilterPolicyScope"], saved["RawMessageDelivery"]) == ("MessageBody", "true")


def test_undeliverable_messages_are_attributed_to_their_subscription(console, scene):
    topic, inbox, dead = scene.topic("events"), scene.queue("inbox"), scene.queue("dead")
    for queue in (inbox, queue_arn("gone")):
        topic.subscribe(queue, RedrivePolicy=redrive_to(dead))
    console.open(topic_route("events"))
    console.button("Publish message").click()
    console.field("Body").fill("hello")
    console.submit("Publish")
    matches = console.dialog.get_by_role("list", name="Matches").get_by_role("listitem")
    expect(matches).to_have_text(["gonematches, but the queue does not exist", "inboxmatches"])
    wait_for(lambda: dead.counters()[0])
    console.save("Close")

    console.button(f"Unsubscribe {queue_arn('gone')}").click()
    expect(console.dialog).to_contain_text("dead holds 1 dead letter")
    console.save("Cancel")
    console.button(f"Unsubscribe {inbox.arn}").click()
    console.field("Type events to confirm").fill("events")
    expect(console.dialog_button("Unsubscribe")).to_be_enabled()
    expect(console.dialog).not_to_contain_text("dead letter")
    console.save("Cancel")
    flow = console.region("Flow")
    expect(flow.get_by_role("link", name="Shared by 2 sources")).to_have_count(2)
    expect(flow).not_to_contain_text("1 dead letter")

    console.choose("Delete topic")
    console.dialog.get_by_role("link", name="Redrive the dead letters first").click()
    expect(console.rows("Causes")).to_contain_text("the queue does not exist")


@LONG
def test_a_repeated_publish_is_deduplicated(console, scene):
    lost = []

    def lose_response(route):
        response = route.fetch()
        if response.ok and not lost:
            lost.append(response)
            route.abort()
        else:
            route.fulfill(response=response)

    def prepare(name: str, **attributes: str) -> Queue:
        inbox = scene.queue(name)
        Topic(scene.sns, name, **attributes).subscribe(inbox, RawMessageDelivery="true")
        console.open(topic_route(name))
        expect(console.rows("Subscriptions")).to_contain_text(name)
        console.button("Publish message").click()
        console.field("Body").fill("hello")
        console.field("Group ID").fill("g")
        return inbox

    inbox = prepare("content.fifo", ContentBasedDeduplication="true")
    for _ in range(2):
        with console.page.expect_response("**/match?*"):
            console.submit("Publish")
        expect(console.dialog.get_by_role("list", name="Matches")).to_be_visible()
    console.finish("a duplicate only if its body")
    scene.wait_for_bodies(inbox, "hello")

    inbox = prepare("ids.fifo")
    console.page.route("**/aws", lose_response)
    refuses(console, "Publish", {}, "It may have been published.")
    console.submit("Publish")
    console.finish("Published the message")
    scene.wait_for_bodies(inbox, "hello")


@LONG
def test_the_flow_marks_deleted_queues_and_those_it_cannot_read(console, scene):
    source, dead = scene.dead_letters("orders")
    scene.topic("events").subscribe(source)
    scene.sqs.delete_queue(QueueUrl=dead.url)
    console.open(queue_route("orders"))
    expect(console.region("Flow")).to_contain_text("orders-dlqQueue does not exist")
    console.page.route("**/queues/*/orders?*", lambda route: route.fulfill(status=503))
    console.open(topic_route("events"))
    expect(console.region("Flow")).to_contain_text("ordersQueue · status unknown")


@LONG
def test_mistakes_name_their_field(console, scene):
    topic = scene.topic("events")
    for name in ("inbox", "jobs.fifo"):
        scene.queue(name)
    console.open(topic_route("events"))
    console.button("Subscribe").click()
    for fields, error in [
        ({"Queue": "in box"}, "Queue: Enter the name or the ARN of a queue."),
        ({"Queue": "jobs.fifo"}, "Queue: FIFO SQS Queues can not be subscribed"),
        ({"Queue": "inbox", DEAD: "ded"}, f"{DEAD}: The queue ded does not exist."),
        ({DEAD: "jobs.fifo"}, f"{DEAD}: It must use a standard queue"),
        ({DEAD: "", FILTER: "{"}, f"{FILTER}: The text is not valid JSON."),
        ({FILTER: '{"a": {"b": [1]}}'}, "Filter scope: A nested filter"),
    ]:
        refuses(console, "Subscribe", fields, error)
    assert console.serious_violations() == []
    console.field("Endpoint type").select_option("lambda")
    refuses(console, "Subscribe", {FILTER: "", "Function": "resiz"}, "Function: The function resiz")
    console.field("Endpoint type").select_option("url")
    refuses(console, "Subscribe", {"URL": "127.0.0.1"}, "URL: It must start with http")
    refuses(console, "Subscribe", {"URL": f"{console.base}/hook"}, "URL: The URL does not start")
    console.save("Cancel")
    assert topic.subscriptions() == []
    console.button("Publish message").click()
    refuses(console, "Publish", {"Body": "b", "Subject": "s" * 101}, "Subject: Use at most 100")
    console.save("Close")

    console.open("topics")
    console.button("Create topic").click()
    refuses(console, "Create topic", {"Name": "my topic"}, "Name: Use up to 256 letters")


@LONG
def test_an_unconfirmed_endpoint_is_not_filtered_out(serve, open_console):
    with WebEndpoint() as web:
        node = serve("--push-allow", web.url)
        topic = Scene(node).topic("events")
        webhook = WebSubscriber(topic, web.route("/hook"), FilterPolicy={"kind": ["book"]})
        console = open_console(node)
        console.open(topic_route("events"))
        console.button("Publish message").click()
        console.field("Body").fill("hello")
        console.submit("Publish")
        expect(console.dialog.get_by_role("list", name="Matches")).to_contain_text("unconfirmed")
        console.save("Close")
        expect(console.main).to_contain_text(re.compile(r"Published0\.\d+/s.*Filtered[ a-z]*0/s"))

        console.page.set_viewport_size({"width": 360, "height": 740})
        console.button(re.compile("^Unsubscribe")).click()
        expect(console.dialog).to_contain_text("so it cannot be removed")
        console.save("Cancel")
        assert console.overflow_pixels() == 0
        console.button(re.compile("^Ask .* to confirm")).click()
        webhook.wait_for(2, CONFIRMATION)
        webhook.confirm()
        expect(console.rows("Subscriptions")).to_contain_text("running")


@LONG
@pytest.mark.parametrize("mode", ["secured"])
def test_queue_policies_and_permissions(console, scene, open_console):
    topic, inbox, dead = scene.topic("events"), scene.queue("inbox"), scene.queue("dead")
    console.open(topic_route("events"))
    console.button("Subscribe").click()
    refuses(console, "Subscribe", {"Queue": "inbox", DEAD: "ded"}, "does not exist")
    refuses(console, "Subscribe", {DEAD: "inbox"}, "must differ from the subscribed queue")
    assert "Policy" not in inbox.attributes()
    console.field(DEAD).fill("dead")
    console.field("Allow the topic to send").uncheck()
    console.save("Subscribe")
    expect(console.page.get_by_text("not being delivered (denied by policy)")).to_be_visible()
    expect(console.rows("Subscriptions").get_by_text("denied by policy")).to_have_count(2)
    console.button("Publish message").click()
    console.field("Body").fill("hello")
    console.submit("Check matches only")
    console.finish("matches, but the queue's policy denies it")
    console.open(queue_route("inbox"))
    expect(console.region("Flow")).to_contain_text("Topic · denied by policy")
    console.open(topic_route("events"))

    console.region("Problems").get_by_role("button", name="Edit the subscription").click()
    console.save("Save")
    expect(console.rows("Subscriptions")).not_to_contain_text("denied by policy")
    topic.publish("hello")
    assert json.loads(inbox.receive_one(wait=20)["Body"])["Message"] == "hello"
    assert topic.arn in dead.attributes()["Policy"]

    iam = client.of_service("iam", scene.node.endpoint, ROOT)
    viewer = open_console(scene.node)
    viewer.open(topic_route("events"))
    viewer.sign_in(new_user(iam, "viewer", allow("squorum:GetStatus")))
    for name in ("^Publish", "^Subscribe", "^Edit the subscription", "^Unsubscribe"):
        expect(viewer.button(re.compile(name))).to_be_disabled()
    viewer.button("More actions").click()
    expect(viewer.main.get_by_role("menuitem", name="Delete topic")).to_be_disabled()
    viewer.open("topics")
    expect(viewer.button("Create topic")).to_be_disabled()


@LONG
def test_nothing_is_called_healthy_while_the_node_is_down(console, scene, open_console):
    scene.topic("events").subscribe(scene.queue("inbox"))
    console.open(topic_route("events"))
    other = open_console(scene.node)
    other.open("topics")
    expect(console.rows("Subscriptions").locator(".good")).to_have_text("active")
    expect(console.region("Flow")).to_be_visible()
    expect(other.rows("Topics")).to_contain_text("OK")
    scene.node.kill()
    expect(console.region("Flow")).to_contain_text("Stale")
    expect(console.rows("Subscriptions").locator(".good")).to_have_count(0)
    expect(other.rows("Topics")).not_to_contain_text("OK")
