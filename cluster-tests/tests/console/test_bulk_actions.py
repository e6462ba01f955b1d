"""An action on messages does what the console showed, and the console reports what happened."""

import json
import re

import pytest
from playwright.sync_api import expect

from squorum_tests.browser.console import queue_route
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import ROOT
from squorum_tests.sqs.identities import new_user
from squorum_tests.sqs.policies import allow

LONG = pytest.mark.long("needs a browser for a rare case")


def export(console, button: str) -> list[str]:
    with console.page.expect_download() as download:
        console.dialog_button(button).click()
    return [it["Body"] for it in json.loads(download.value.path().read_text())["Messages"]]


def lose_next_response(console) -> None:
    """The next message is stored, but the browser does not learn that."""
    lost = []

    def handle(route) -> None:
        if lost or not route.request.headers.get("x-amz-target", "").endswith(".SendMessage"):
            route.fallback()
        elif (response := route.fetch()).ok:
            lost.append(response)
            route.abort()
        else:
            route.fulfill(response=response)

    console.page.route("**/aws", handle)


def send(console, body: str) -> None:
    console.button("Send message").click()
    console.field("Body").fill(body)
    console.field("Group ID").fill("g")
    console.submit("Send")


def test_a_selection_is_fixed_when_it_is_made(console, scene):
    queue = scene.queue("orders", "bad 1", "bad 2", "good")
    console.open(queue_route("orders", "messages") + "?body=bad")
    console.button("Select all matches").click()
    expect(console.button("Export")).to_be_enabled()
    queue.send("bad, but later")
    console.button("Export").click()
    assert sorted(export(console, "Export 2 messages")) == ["bad 1", "bad 2"]
    console.button("Delete").click()
    console.submit("Delete 2 messages", confirm="orders")
    console.finish("Deleted 2 messages.")
    scene.wait_for_bodies(queue, "bad, but later", "good")


@LONG
def test_a_value_without_an_attribute_name_is_refused(console, scene):
    scene.queue("orders", "a", "b")
    console.open(queue_route("orders", "messages"))
    console.button("More filters").click()
    console.main.get_by_label("Attribute value").fill("refund")
    console.button("More filters").click()
    console.button("Search").click()
    for _ in ("from the form", "from the URL"):
        expect(console.main.get_by_role("alert")).to_contain_text("Attribute name: Enter a name")
        expect(console.main.get_by_label("Attribute value")).to_have_value("refund")
        expect(console.button(re.compile("^Select all"))).to_have_count(0)
        console.page.reload()


@LONG
def test_a_large_export_continues_and_a_delete_spares_what_is_not_exported(console, scene):
    queue = scene.queue("orders")
    for number in range(75):
        queue.send(f"{number:02}" + "x" * 1_000_000)
    console.open(queue_route("orders", "messages"))
    console.button("Select all messages").click()
    console.button("Export").click()
    first = export(console, "Export 75 messages")
    left = 75 - len(first)
    assert left > 1
    expect(console.dialog).to_contain_text(f"Exported {len(first)} of 75 messages.")
    assert console.serious_violations() == []
    second = export(console, f"Export {left} remaining messages")
    assert sorted(int(body[:2]) for body in first + second) == list(range(75))

    console.page.reload()
    console.button("Select all messages").click()
    console.button("Export").click()
    first = export(console, "Export 75 messages")
    console.save("Close")
    console.button("Delete").click()
    assert console.serious_violations() == []
    console.submit(f"Delete {len(first)} messages", confirm="orders")
    console.finish(f"Deleted {len(first)} messages.")
    kept = [message["Body"] for _ in range(left) for message in queue.receive(wait=1)]
    assert sorted(int(body[:2]) for body in first + kept) == list(range(75))


def test_a_repeated_send_or_resend_stores_one_message(console, scene):
    queue = scene.queue("jobs.fifo")
    console.open(queue_route(queue.name, "messages"))
    lose_next_response(console)
    send(console, "first")
    expect(console.dialog.get_by_role("alert")).to_contain_text("It may have been sent.")
    console.save("Send")
    scene.wait_for_bodies(queue, "first")

    lose_next_response(console)
    console.act_on_listed(queue.name, "Edit and resend")
    console.field("Body").fill("edited")
    console.submit("Resend 1 message")
    expect(console.dialog.get_by_role("alert")).to_contain_text("It may have been sent.")
    console.submit("Resend 1 message")
    console.finish("Resent 1 message.")
    scene.wait_for_bodies(queue, "first", "edited")


@LONG
def test_a_bulk_resend_continues_after_a_lost_response(console, scene):
    queue = scene.queue("jobs.fifo")
    for body in ("a old", "b old"):
        queue.send(body, group="g", id=body[0])
    lose_next_response(console)
    console.act_on_listed(queue.name, "Edit and resend")
    console.field("Find in each body").fill("old")
    console.field("Replace with").fill("new")
    console.submit("Resend 2 messages")
    expect(console.dialog).to_contain_text("The result for 1 message is unknown.")
    expect(console.dialog).to_contain_text("It may have been sent.")
    console.submit("Back to the form")
    console.submit("Resend 2 messages")
    console.finish("Resent 2 messages.")
    scene.wait_for_bodies(queue, "a old", "b old", "a new", "b new")


@LONG
def test_content_based_deduplication_applies(console, scene):
    queue = scene.queue("jobs.fifo")
    queue.set(ContentBasedDeduplication="true")
    console.open(queue_route(queue.name))
    for outcome in ("a duplicate only if its body", "discarded the message as a duplicate"):
        send(console, "same")
        expect(console.page.get_by_text(outcome)).to_be_visible()
    scene.wait_for_bodies(queue, "same")


@LONG
def test_a_rejected_resend_keeps_the_edit_and_names_the_field(console, scene):
    queue = scene.queue("orders", "original")
    queue.set(MaximumMessageSize="1024")
    console.act_on_listed(queue.name, "Edit and resend")
    alert = console.dialog.get_by_role("alert")
    console.field("Body").fill("x" * 2000)
    console.submit("Resend 1 message")
    expect(alert).to_contain_text(re.compile("^Body: .*1024"))
    expect(console.field("Body")).to_have_value("x" * 2000)
    console.field("Body").fill("edited")
    console.field("Destination").fill("misspelled")
    console.submit("Resend 1 message")
    expect(alert).to_contain_text("Destination: The queue misspelled does not exist.")
    console.field("Destination").fill("")
    console.submit("Resend 1 message")
    console.finish("Resent 1 message.")
    scene.wait_for_bodies(queue, "original", "edited")


@pytest.mark.parametrize("total", [1, pytest.param(12, marks=LONG)])
def test_a_resend_first_tells_of_a_message_that_was_redriven(console, scene, total):
    bodies = [f"m{number}" for number in range(total)]
    source, dead = scene.dead_letters("orders", *bodies)
    console.act_on_listed(dead.name, "Edit and resend")
    path = f"/queues/{client.ACCOUNT}/{dead.name}/messages/redrive"
    selection = {"positions": [scene.messages(dead)[0]["Position"]]}
    assert console.page.request.post(console.base + path, data=selection).ok
    console.dialog.get_by_role("button", name=re.compile("^Resend")).click()
    expect(console.dialog.get_by_role("alert")).to_contain_text("1 message is no longer in the")
    if total == 1:
        expect(console.dialog_button("Resend 1 message")).to_be_disabled()
        assert console.serious_violations() == []
    else:
        console.submit("Resend 11 remaining messages")
        console.finish("Resent 11 messages.")
    scene.wait_for_bodies(source, *bodies)


@pytest.mark.parametrize("way", ["escape", pytest.param("navigation", marks=LONG)])
def test_an_interrupted_action_says_what_was_done(console, scene, way):
    queue = scene.queue("orders", *(str(number) for number in range(120)))
    held = []
    console.page.route("**/messages/delete*", lambda route: held.append(route))
    console.open(queue_route("orders", "messages"))
    console.button("Select all messages").click()
    console.button("Delete").click()
    console.submit("Delete 120 messages", confirm="orders")
    expect(console.dialog).to_contain_text("Processed 0 of 120")
    while not held:
        console.page.wait_for_timeout(10)
    if way == "escape":
        console.page.keyboard.press("Escape")
    else:
        console.open("queues")
        expect(console.dialog).to_have_count(0)
    held[0].continue_()
    summary = "Deleted 100 of 120 messages. The action was cancelled."
    expect(console.page.get_by_text(summary)).to_be_visible()
    assert queue.counters() == (20, 0, 0)
    console.page.keyboard.press("Escape")
    expect(console.dialog).to_have_count(0)


@LONG
@pytest.mark.parametrize("mode", ["secured"])
def test_a_viewer_is_not_offered_actions_on_messages(scene, open_console):
    _, dead = scene.dead_letters("orders", "a")
    iam = client.of_service("iam", scene.node.endpoint, ROOT)
    key = new_user(iam, "viewer", allow(["squorum:GetStatus", "squorum:PeekMessages"]))
    console = open_console(scene.node)
    console.open()
    console.sign_in(key)
    expect(console.heading("Overview")).to_be_visible()
    console.open(queue_route(dead.name, "messages"))
    console.main.get_by_role("checkbox", name="Select all listed messages").check()
    expect(console.button("Export")).to_be_enabled()
    for name in ("Redrive", "Release", "Edit and resend", "Delete"):
        expect(console.button(name)).to_have_attribute("aria-disabled", "true")
    console.link("Causes").click()
    for name in ("Redrive", "Delete"):
        expect(console.rows("Causes").get_by_role("button", name=name)).to_be_disabled()
