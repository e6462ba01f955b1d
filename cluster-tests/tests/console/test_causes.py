"""Dead letters are grouped by cause, and an action on one group leaves the others alone."""

import re

import pytest
from playwright.sync_api import expect

from squorum_tests.browser.console import queue_route, topic_route
from squorum_tests.browser.scene import Scene
from squorum_tests.programs.web_endpoint import Response, WebEndpoint
from squorum_tests.sqs.web_subscriber import WebSubscriber, redrive_to, retries

LONG = pytest.mark.long("starts a node and a browser for one more action on dead letters")
ERRORS = {"a": "the card was declined", "b": "the database is down", "c": ""}


def error_of(body: str) -> str:
    return ERRORS[body[0]]


def bodies(prefix: str, total: int) -> list[str]:
    return [f"{prefix}{number}" for number in range(total)]


def test_the_most_common_of_three_causes_is_redriven_with_five_clicks_at_most(console, scene):
    common, others = bodies("b", 600), bodies("a", 300) + bodies("c", 100)
    source, dead = scene.dead_letters("orders", *others, *common, error_of=error_of)
    clicks = console.count_clicks()
    console.page.goto(f"{console.base}/")
    console.link("View the causes").click()
    groups = console.rows("Causes")
    expect(groups).to_contain_text(
        [f"600 60%error {ERRORS['b']}", f"300 30%error {ERRORS['a']}", "100 10%returned"]
    )
    groups.first.get_by_role("button", name="Redrive").click()
    expect(console.dialog).to_contain_text(ERRORS["b"])
    console.submit("Redrive 600 messages")
    console.finish("Redrove 600 messages.")
    assert clicks() == 4
    expect(groups).to_have_count(2)
    scene.wait_for_bodies(source, *common)
    scene.wait_for_bodies(dead, *others)


@LONG
def test_a_group_can_be_viewed_and_deleted(console, scene):
    _, dead = scene.dead_letters("orders", "a1", "b1", "b2", error_of=error_of)
    dead.send("sent directly")
    console.open(queue_route(dead.name, "causes"))
    groups = console.rows("Causes")
    groups.filter(has_text=ERRORS["a"]).get_by_role("link", name="View").click()
    expect(console.main.get_by_role("figure", name="Message body")).to_have_text("a1")
    expect(console.region("Cause")).to_contain_text(ERRORS["a"])
    console.link("View all causes").click()
    for cause, total in ((ERRORS["b"], "2 messages"), ("No cause was recorded", "1 message")):
        groups.filter(has_text=cause).get_by_role("button", name="Delete").click()
        expect(console.dialog).to_contain_text(cause)
        console.submit(f"Delete {total}", confirm=dead.name)
        console.finish(f"Deleted {total}.")
    scene.wait_for_bodies(dead, "a1")


@LONG
def test_dead_letters_return_to_their_subscription_alone(serve, open_console):
    with WebEndpoint() as web:
        node = serve("--push-allow", web.url)
        scene = Scene(node)
        topic, dead, other = scene.topic("events"), scene.queue("dead"), scene.queue("other")
        topic.subscribe(other, RawMessageDelivery="true")
        policies = {"DeliveryPolicy": retries(0), "RedrivePolicy": redrive_to(dead)}
        webhook = WebSubscriber(topic, web.route("/hook"), **policies).confirm()
        webhook.answer(Response(500, "the disk is full"), Response(200))
        topic.publish("hello")

        console = open_console(node)
        console.open(topic_route("events"))
        console.region("Flow").get_by_role("link", name="1 dead letter").click()
        expect(console.rows("Causes")).to_contain_text(re.compile(r"the disk is full.*/\*{4}"))
        console.button("Redrive all").click()
        console.submit("Redrive 1 message")
        console.finish("Redrove 1 message.")
        assert webhook.messages(2) == ["hello", "hello"]
        scene.wait_for_bodies(dead)
        scene.wait_for_bodies(other, "hello")
