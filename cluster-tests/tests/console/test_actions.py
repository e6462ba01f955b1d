"""Every action of the console has its effect on the cluster."""

import json
import re

import pytest
from playwright.sync_api import expect

from squorum_tests.browser.console import queue_route
from squorum_tests.sqs.policies import allow, document
from squorum_tests.sqs.queue import Queue, code_of
from squorum_tests.waiting import wait_for

LONG = pytest.mark.long("repeats the console's actions in another configuration")
# The short form uses the configuration with the most parts: signatures, a host name and a prefix.
MODES = ["secured+proxy", pytest.param("open", marks=LONG), pytest.param("open+proxy", marks=LONG)]
pytestmark = pytest.mark.parametrize("mode", MODES)


def select(console, *bodies: str) -> None:
    for body in bodies:
        console.rows("Messages").filter(has_text=body).get_by_role("checkbox").check()


def search(console, text: str, matches: int) -> None:
    console.main.get_by_role("searchbox", name="Body contains").fill(text)
    with console.page.expect_response(re.compile(f"search={text}")):
        console.button("Search").click()
    expect(console.rows("Messages").filter(has_text=text)).to_have_count(matches)


def test_create_send_purge_and_delete_a_queue(console, scene):
    console.open("queues")
    console.button("Create queue").click()
    console.field("Name").fill("not valid!")
    console.submit("Create queue")
    expect(console.dialog.get_by_role("alert")).to_contain_text("letters, digits")
    console.field("Name").fill("orders")
    console.save("Create queue")
    expect(console.heading("orders")).to_be_visible()
    assert len(scene.sqs.list_queues()["QueueUrls"]) == 1
    queue = scene.queue("orders")

    console.button("Send message").click()
    console.field("Body").fill("hello, wörld")
    console.dialog_button("Add attribute").click()
    console.field("Attribute 1 name").fill("kind")
    console.field("Attribute 1 value").fill("greeting")
    console.save("Send")
    (sent,) = scene.messages(queue)
    assert sent["Body"] == "hello, wörld"
    assert sent["MessageAttributes"]["kind"]["StringValue"] == "greeting"

    console.choose("Purge")
    expect(console.dialog).to_contain_text("deletes 1 message")
    console.save("Purge queue", confirm="orders")
    scene.wait_for_bodies(queue)

    console.choose("Delete queue")
    console.save("Delete queue", confirm="orders")
    expect(console.main).to_contain_text("No queues yet")
    assert code_of(queue.attributes) == "AWS.SimpleQueueService.NonExistentQueue"


@LONG
def test_edit_attributes_tags_and_policies(console, scene):
    queue, dead = scene.queue("orders"), scene.queue("dead")
    scene.sqs.tag_queue(QueueUrl=queue.url, Tags={"old": "1"})
    policy = document(allow("sqs:SendMessage", queue.arn, Principal="*"))
    deny_all = '{"redrivePermission":"denyAll"}'
    console.open(queue_route("orders", "settings"))
    for what, fields in {
        "attributes": {"Visibility timeout (seconds)": "77"},
        "tags": {"Tag 1 name": "team", "Tag 1 value": "shop"},
        "redrive policy": {"Dead-letter queue": "dead", "Maximum receives": "3"},
        "access policy": {"Policy (JSON)": policy},
    }.items():
        console.button(f"Edit the {what}").click()
        for label, value in fields.items():
            console.field(label).fill(value)
        console.save("Save")
    console.button("Edit the redrive allow policy").click()
    console.field("Queues that may use this dead-letter queue").select_option(label="No queue")
    console.save("Save")
    expect(console.region("Tags")).to_contain_text("shop")
    expect(console.region("Access policy")).to_contain_text("sqs:SendMessage")
    found = queue.attributes()
    assert found["VisibilityTimeout"] == "77"
    redrive = {"deadLetterTargetArn": dead.arn, "maxReceiveCount": 3}
    assert json.loads(found["RedrivePolicy"]) == redrive
    assert json.loads(found["Policy"]) == json.loads(policy)
    assert json.loads(found["RedriveAllowPolicy"]) == json.loads(deny_all)
    assert scene.sqs.list_queue_tags(QueueUrl=queue.url)["Tags"] == {"team": "shop"}


def test_redrive_and_delete_selected_messages(console, scene):
    source, dead = scene.dead_letters("orders", "apple", "banana", "cherry")
    console.open(queue_route(dead.name, "messages"))
    select(console, "apple")
    console.button("Redrive").click()
    console.submit("Redrive 1 message")
    console.finish("Redrove 1 message.")
    scene.wait_for_bodies(source, "apple")
    expect(console.rows("Messages")).to_have_count(2)

    select(console, "banana")
    console.button("Delete").click()
    console.submit("Delete 1 message", confirm=dead.name)
    console.finish("Deleted 1 message.")
    scene.wait_for_bodies(dead, "cherry")


@LONG
def test_browse_by_state_and_release(console, scene):
    queue = scene.queue("orders", "held")
    held = queue.receive_one(VisibilityTimeout=3600)
    queue.send("waiting", MessageAttributes={"kind": {"DataType": "String", "StringValue": "x"}})
    queue.send("later", DelaySeconds=900)
    console.open(queue_route("orders", "messages"))
    rows = console.rows("Messages")
    expect(rows).to_have_count(3)
    console.button("More filters").click()
    for fields, body in (
        ({"Message ID": held["MessageId"]}, "held"),
        ({"Attribute name": "kind", "Attribute value": "x"}, "waiting"),
    ):
        for label, value in fields.items():
            console.main.get_by_label(label, exact=True).fill(value)
        console.button("Search").click()
        expect(console.main.get_by_role("figure", name="Message body")).to_have_text(body)
        console.button("Clear filters").click()
        expect(rows).to_have_count(3)
    for state, body in (("Visible", "waiting"), ("Delayed", "later"), ("In flight", "held")):
        console.button(re.compile(f"^{state}")).click()
        expect(console.main.get_by_role("figure", name="Message body")).to_have_text(body)
    assert queue.counters() == (1, 1, 1)

    console.main.get_by_role("checkbox", name=f"Select message {held['MessageId']}").check()
    console.button("Release").click()
    console.submit("Release 1 message")
    console.finish("Released 1 message.")
    found = {it["Body"]: it for it in scene.messages(queue)}
    assert found["held"]["State"] == "visible"
    assert found["waiting"]["Attributes"]["ApproximateReceiveCount"] == "0"


def test_an_action_on_all_matches_respects_the_filter(console, scene):
    kept = [f"good {n}" for n in range(30)]
    queue = scene.queue("orders", *(f"bad {n}" for n in range(120)), *kept)
    console.open(queue_route("orders", "messages"))
    expect(console.main).to_contain_text("50 messages listed")
    search(console, "bad", 50)
    console.button("Select all matches").click()
    console.button("Delete").click()
    expect(console.dialog).to_contain_text('body contains "bad"')
    console.submit("Delete 120 messages", confirm="orders")
    console.finish("Deleted 120 messages.")
    scene.wait_for_bodies(queue, *kept)


@LONG
def test_edit_and_resend_replaces_the_originals(console, scene):
    source, dead = scene.dead_letters("orders", "a: typo", "b: typo")
    console.open(queue_route(dead.name, "messages"))
    console.main.get_by_role("checkbox", name="Select all listed messages").check()
    console.button("Edit and resend").click()
    console.field("Find in each body").fill("typo")
    console.field("Replace with").fill("$& fixed")
    console.field("Delete the originals").check()
    console.submit("Resend 2 messages", confirm=dead.name)
    console.finish("Resent 2 messages.")
    scene.wait_for_bodies(source, "a: $& fixed", "b: $& fixed")
    scene.wait_for_bodies(dead)


@LONG
def test_load_more_stop_a_search_and_export_all_matches(console, scene):
    bodies = [f"message {n}" for n in range(120)]
    scene.queue("orders", *bodies)
    console.open(queue_route("orders", "messages"))
    console.button("Load more").click()
    expect(console.rows("Messages")).to_have_count(100)
    # The request is never answered, like a search that is still scanning a large queue.
    console.page.route(re.compile("search=rare"), lambda _route: None)
    console.main.get_by_role("searchbox", name="Body contains").fill("rare")
    console.button("Search").click()
    expect(console.main.get_by_role("progressbar", name="Search progress")).to_be_visible()
    console.button("Stop the search").click()
    expect(console.main).to_contain_text("No match so far")

    console.button("Clear filters").click()
    console.button("Select all messages").click()
    console.button("Export").click()
    with console.page.expect_download() as download:
        console.save("Export 120 messages")
    exported = json.loads(download.value.path().read_text())["Messages"]
    assert sorted(it["Body"] for it in exported) == sorted(bodies)


@LONG
def test_a_slow_redrive_can_be_cancelled(console, scene):
    source, dead = scene.dead_letters("orders", *(str(n) for n in range(150)))
    console.open(queue_route(dead.name))
    console.button("Redrive all").click()
    console.field("Messages per second").fill("1")
    console.submit("Start the redrive")
    console.submit("Cancel the redrive")
    console.finish("The redrive was cancelled")
    (task,) = scene.sqs.list_message_move_tasks(SourceArn=dead.arn)["Results"]
    assert (task["Status"], task["MaxNumberOfMessagesPerSecond"]) == ("CANCELLED", 1)
    moved = task["ApproximateNumberOfMessagesMoved"]
    wait_for(lambda: source.counters()[0] == moved)
    assert dead.counters()[0] == 150 - moved > 0


@LONG
def test_fifo_groups_show_their_locks(console, scene):
    console.open()
    console.button("Create the first queue").click()
    console.field("Name").fill("jobs")
    console.field("FIFO queue").check()
    console.save("Create queue")
    queue = Queue(scene.sqs, scene.sqs.get_queue_url(QueueName="jobs.fifo")["QueueUrl"])
    queue.send("first", group="locked-group", id="1")
    queue.receive_one(VisibilityTimeout=3600)
    console.open(queue_route("jobs.fifo", "groups"))
    console.button("Send message").click()
    console.field("Body").fill("second")
    console.field("Group ID").fill("free-group")
    console.save("Send")
    groups = console.rows("Message groups")
    expect(groups.filter(has_text="free-group")).to_contain_text("Free")
    console.button("Locked").click()
    expect(groups).to_have_text([re.compile("locked-group")])
    console.link("locked-group").click()
    expect(console.main.get_by_role("figure", name="Message body")).to_have_text("first")


def test_create_subscribe_publish_and_delete_a_topic(console, scene):
    inbox = scene.queue("inbox")
    console.open("topics")
    console.button("Create topic").click()
    console.field("Name").fill("events")
    console.save("Create topic")
    (topic := scene.topic("events")).may_send_to(inbox)
    console.button("Subscribe").click()
    console.field("Queue").fill("inbox")
    console.field("Filter policy (JSON)").fill('{"kind": ["book"]}')
    console.field("Filter scope").select_option("MessageBody")
    console.save("Subscribe")
    expect(console.rows("Subscriptions")).to_contain_text('"book"')

    console.button("Publish message").click()
    console.field("Body").fill('{"kind": "pen"}')
    console.submit("Check matches only")
    expect(console.dialog).to_contain_text("matches 0 of 1 subscription")
    console.field("Body").fill('{"kind": "book"}')
    console.submit("Publish")
    console.finish("matches 1 of 1 subscription")
    assert json.loads(inbox.receive_one(wait=20)["Body"])["Message"] == '{"kind": "book"}'

    console.button(f"Unsubscribe {inbox.arn}").click()
    console.save("Unsubscribe", confirm="events")
    assert topic.subscriptions() == []
    console.choose("Delete topic")
    console.save("Delete topic", confirm="events")
    assert scene.sns.list_topics()["Topics"] == []
