"""What the console reports about an action during a failover agrees with the queues' contents."""

import re

import pytest
from playwright.sync_api import expect

from squorum_tests.browser.console import queue_route
from squorum_tests.browser.scene import Scene
from squorum_tests.nodes.leaders import wait_for_leader

pytestmark = pytest.mark.long("waits for a failover")


@pytest.fixture
def three(make_local_cluster):
    cluster = make_local_cluster()
    cluster.start()
    cluster.wait_until_well()
    return cluster


def fail_during(console, url: str, number: int, fail) -> None:
    """Calls `fail` as the browser makes its `number`th request to `url`."""
    requests = []

    def handle(route) -> None:
        requests.append(route.request)
        if len(requests) == number:
            fail()
        route.fallback()

    console.page.route(url, handle)


def ending_of(console) -> str:
    expect(console.dialog_button("Close")).to_be_visible()
    return console.dialog.get_by_role("status").inner_text()


def test_a_redrive_moves_each_message_once(three, open_console):
    bodies = [str(number) for number in range(450)]
    source, dead = Scene(three.nodes[0]).dead_letters("orders", *bodies)
    leader = wait_for_leader(three, dead.name)
    scene = Scene(three.nodes[three.others(leader)[0]])
    console = open_console(scene.node)
    fail_during(console, "**/messages/redrive*", 3, lambda: three.kill(leader))
    console.open(queue_route(dead.name, "messages"))
    console.button("Select all messages").click()
    console.button("Redrive").click()
    console.submit("Redrive 450 messages")
    assert ending_of(console) == "Redrove 450 messages."
    scene.wait_for_bodies(source, *bodies)
    scene.wait_for_bodies(dead)


@pytest.mark.parametrize("fault", ["leader killed", "quorum frozen"])
def test_a_resend_stores_each_copy_once(three, open_console, fault):
    names = [f"m{number}" for number in range(20)]
    queue = Scene(three.nodes[0]).queue("jobs.fifo")
    for name in names:
        queue.send(f"{name} old", group="g", id=name)
    leader = wait_for_leader(three, queue.name)
    # A leader whose followers are frozen has the copy in its log, but cannot confirm it.
    frozen = three.others(leader) if fault == "quorum frozen" else []
    scene = Scene(three.nodes[leader if frozen else three.others(leader)[0]])
    console = open_console(scene.node)

    def fail() -> None:
        for index in frozen:
            three.pause(index)
        if not frozen:
            three.kill(leader)

    fail_during(console, "**/aws", 8, fail)
    console.open(queue_route(queue.name, "messages"))
    console.button("Select all messages").click()
    console.button("Edit and resend").click()
    console.field("Find in each body").fill("old")
    console.field("Replace with").fill("new")
    console.field("Delete the originals").check()
    console.submit("Resend 20 messages", confirm=queue.name)
    ending = ending_of(console)
    for index in frozen:
        three.resume(index)
    if frozen or not ending.startswith("Resent 20 messages."):
        assert re.match(r"Resent at least 7 of 20 messages\. Deleted 7 .* 1 message is unk", ending)
        stored = [it["Body"] for it in scene.messages(queue)]
        assert sum(it.endswith("old") for it in stored) == 13
        assert sum(it.endswith("new") for it in stored) in (7, 8)
        console.submit("Back to the form")
        console.submit("Resend 13 remaining messages", confirm=queue.name)
        assert ending_of(console) == "Resent 13 messages. Deleted 13 originals."
    scene.wait_for_bodies(queue, *(f"{name} new" for name in names))
