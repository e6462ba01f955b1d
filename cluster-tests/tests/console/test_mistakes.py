"""A user's mistake loses no message, and the console reports what really happened."""

import re

import pytest
from playwright.sync_api import expect

from squorum_tests.browser.console import queue_route
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import ROOT
from squorum_tests.sqs.identities import new_user
from squorum_tests.sqs.policies import allow

LONG = pytest.mark.long("needs a browser for a rare case")


def test_a_resent_fifo_message_is_never_deduplicated(console, scene):
    queue = scene.queue("jobs.fifo")
    queue.send("original", group="g", id="a")
    console.act_on_listed(queue.name, "Edit and resend")
    console.field("Body").fill("edited")
    expect(console.field("Deduplication ID")).to_have_count(0)
    console.field("Delete the originals").check()
    console.submit("Resend 1 message", confirm=queue.name)
    console.finish("Resent 1 message. Deleted 1 original.")
    scene.wait_for_bodies(queue, "edited")

    console.button("Send message").click()
    console.field("Body").fill("duplicate")
    console.field("Group ID").fill("g")
    console.field("Deduplication ID").fill("a")
    console.save("Send")
    expect(console.page.get_by_text("a duplicate only if its deduplication ID")).to_be_visible()
    scene.wait_for_bodies(queue, "edited")


def test_all_matches_cannot_be_selected_with_an_unapplied_filter(console, scene):
    scene.queue("orders", "bad", "good", "fine")
    console.open(queue_route("orders", "messages"))
    console.button("Select all messages").click()
    console.button("Delete").click()
    expect(console.dialog).to_contain_text("all 3 messages in the queue")
    console.save("Cancel")

    console.main.get_by_role("searchbox", name="Body contains").fill("bad")
    expect(console.main).to_contain_text("Press Search to apply the changed filter.")
    expect(console.button("Delete")).to_be_disabled()
    expect(console.button(re.compile("^Select all"))).to_have_count(0)
    console.button("Search").click()
    console.button("Select all matches").click()
    console.button("Delete").click()
    expect(console.dialog).to_contain_text("1 matching")


@LONG
@pytest.mark.parametrize("mode", ["secured"])
def test_a_resend_stops_when_an_original_cannot_be_deleted(scene, open_console):
    queue = scene.queue("orders", "same", "same", "same")
    iam = client.of_service("iam", scene.node.endpoint, ROOT)
    rights = ["squorum:GetStatus", "squorum:PeekMessages", "sqs:SendMessage"]
    key = new_user(iam, "sender", allow(rights))
    console = open_console(scene.node)
    # The console offers every action if it cannot learn the permissions.
    console.page.route("**/session/permissions", lambda route: route.fulfill(status=404))
    console.open()
    console.sign_in(key)
    expect(console.heading("Overview")).to_be_visible()
    console.act_on_listed(queue.name, "Edit and resend")
    console.field("Delete the originals").check()
    console.submit("Resend 3 messages", confirm="orders")
    expect(console.dialog).to_contain_text("not authorized")
    console.finish("Resent 1 of 3 messages. Deleted 0 of 3 originals. The action stopped")
    scene.wait_for_bodies(queue, *["same"] * 4)


@LONG
@pytest.mark.parametrize(
    ("replacement", "invalid"), [("", "X"), ("y" * 600, "XX")], ids=["empty", "too-long"]
)
def test_a_resend_skips_and_names_invalid_copies(console, scene, replacement, invalid):
    queue = scene.queue("orders", "price X", invalid, "other")
    scene.sqs.set_queue_attributes(QueueUrl=queue.url, Attributes={"MaximumMessageSize": "1024"})
    (skipped,) = [it["MessageId"] for it in scene.messages(queue) if it["Body"] == invalid]
    console.act_on_listed(queue.name, "Edit and resend")
    console.field("Find in each body").fill("X")
    console.field("Replace with").fill(replacement)
    console.field("Delete the originals").check()
    console.submit("Resend 3 messages", confirm="orders")
    expect(console.dialog.get_by_role("listitem")).to_contain_text(skipped)
    console.finish("Resent 2 of 3 messages. Deleted 2 of 3 originals.")
    scene.wait_for_bodies(queue, f"price {replacement}", invalid, "other")


@LONG
def test_a_failed_redrive_is_explained(console, scene):
    _, dead = scene.dead_letters("orders", "dead letter")
    dead.send("sent directly")
    console.open(queue_route(dead.name))
    console.button("Redrive all").click()
    console.submit("Start the redrive")
    console.finish("Start the redrive again and enter a destination.")


@LONG
def test_unreachable_nodes_are_not_shown_as_working(make_local_cluster, open_console):
    cluster = make_local_cluster()
    cluster.start()
    console = open_console(cluster.nodes[0])
    console.open("cluster")
    groups = console.rows("Raft groups")
    expect(groups.first).to_contain_text("Up to date")
    cluster.kill(2)
    expect(groups.first).to_contain_text(": unreachable")
    expect(groups.filter(has_text="Up to date")).to_have_count(0)

    cluster.kill(1)
    health = console.region("Health")
    expect(health).to_contain_text("It reaches only 1 of 3 nodes")
    expect(health.get_by_text("Start the unreachable members")).to_have_count(1)
    expect(
        groups.filter(has_not_text=re.compile("no leader|stalled|is unreachable|no quorum"))
    ).to_have_count(0)


@LONG
def test_an_existing_queue_or_topic_is_not_reported_as_created(console, scene):
    scene.queue("taken")
    scene.topic("taken")
    for noun in ("queue", "topic"):
        console.open(f"{noun}s")
        console.button(f"Create {noun}").click()
        console.field("Name").fill("taken")
        console.submit(f"Create {noun}")
        expect(console.dialog.get_by_role("alert")).to_have_text(
            f"Name: The {noun} taken already exists."
        )
        console.save("Cancel")


@LONG
def test_only_messages_in_flight_are_offered_for_release(console, scene):
    queue = scene.queue("orders", "a", "b", "c")
    queue.receive_one(VisibilityTimeout=3600)
    console.act_on_listed(queue.name, "Release")
    expect(console.dialog).to_contain_text("2 messages were not in flight")
    console.submit("Release 1 message")
    console.finish("Released 1 message.")
    assert queue.counters() == (3, 0, 0)


@LONG
def test_an_attribute_keeps_its_line_breaks(console, scene):
    queue = scene.queue("orders")
    queue.send("body", MessageAttributes={"note": {"DataType": "String", "StringValue": "a\nb"}})
    console.act_on_listed(queue.name, "Edit and resend")
    expect(console.field("Attribute 1 value")).to_have_value("a\nb")
    console.field("Attribute 1 value").fill("a\nbc")
    console.submit("Resend 1 message")
    console.finish("Resent 1 message.")
    notes = [it["MessageAttributes"]["note"]["StringValue"] for it in scene.messages(queue)]
    assert sorted(notes) == ["a\nb", "a\nbc"]


def test_an_invalid_policy_is_refused_with_its_cause(console, scene):
    queue = scene.queue("orders")
    console.open(queue_route("orders", "settings"))
    console.button("Edit the access policy").click()
    misspelled = '{"Statement":[{"Effect":"Alow","Action":"sqs:*"}]}'
    for policy, cause in (
        (misspelled, 'statement 1: Effect must be Allow or Deny, but is "Alow"'),
        ('{"a":1}', "The policy has no Statement"),
    ):
        console.field("Policy (JSON)").fill(policy)
        console.submit("Save")
        expect(console.dialog.get_by_role("alert")).to_contain_text(cause)
        assert "Policy" not in queue.attributes()
