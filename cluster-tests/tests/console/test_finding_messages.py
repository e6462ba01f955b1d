"""A search finds what the list shows, and dead letters show why they failed."""

import json

import pytest
from playwright.sync_api import expect

from squorum_tests.browser.console import queue_route
from squorum_tests.waiting import wait_for

LONG = pytest.mark.long("needs a browser for a rare case")
FRAMES = "".join(f'  File "/app/worker.py", line {n}, in step\n    step()\n' for n in range(5))
ERRORS = {"a": "KeyError: 'sku'", "b": "ValueError: no price", "c": "TimeoutError: too slow"}


@LONG
def test_a_search_finds_the_text_and_the_id_that_the_list_shows(console, scene):
    queue, topic = scene.queue("inbox", "unrelated"), scene.topic("events")
    topic.subscribe(queue)
    topic.publish(json.dumps({"customer": "Müller"}))
    topic.publish("another")
    messages = wait_for(lambda: scene.messages(queue), until=lambda it: len(it) >= 3)
    (short_id,) = [it["MessageId"][:8] for it in messages if "customer" in it["Body"]]
    console.open(queue_route("inbox", "messages"))
    console.button("More filters").click()
    for label, text in (
        ("Body contains", '"Customer": "müller"'),
        ("Body contains", short_id),
        ("Message ID", short_id),
    ):
        expect(console.main).to_contain_text("3 messages listed")
        console.main.get_by_label(label, exact=True).fill(text)
        console.button("Search").click()
        expect(console.main).to_contain_text("1 message listed")
        expect(console.rows("Messages").first).to_contain_text(short_id)
        console.button("Clear filters").click()


@LONG
def test_tracebacks_show_their_exceptions(console, scene):
    def traceback(body: str) -> str:
        return f"Traceback (most recent call last):\n{FRAMES}{ERRORS[body]}\n"

    _, dead = scene.dead_letters("orders", *ERRORS, error_of=traceback)
    for tab, table in (("messages", "Messages"), ("causes", "Causes")):
        console.open(queue_route(dead.name, tab))
        for error in ERRORS.values():
            expect(console.rows(table).get_by_text(error, exact=True)).to_be_visible()


@LONG
def test_dead_letters_keep_their_causes_after_their_source_is_deleted(console, scene):
    source, dead = scene.dead_letters("orders", "a", error_of=ERRORS.get)
    source.delete_queue()
    dead.send("never failed")
    other = scene.queue("other")
    console.open(queue_route(dead.name))
    console.link("Causes").click()
    expect(console.rows("Causes")).to_contain_text([ERRORS["a"]])
    expect(console.rows("Causes")).to_have_count(1)
    console.button("Redrive").click()
    console.submit("Redrive 1 message")
    expect(console.dialog.get_by_role("alert")).to_contain_text("queue orders does not exist")
    console.field("Destination").fill("other")
    console.submit("Redrive 1 message")
    console.finish("Redrove 1 message.")
    scene.wait_for_bodies(other, "a")
