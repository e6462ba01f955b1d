"""The console explains an outage, marks its data as stale, and resumes by itself."""

import json
import re

import pytest
from playwright.sync_api import expect

from squorum_tests.browser.console import HOST_NAME, queue_route
from squorum_tests.browser.scene import Scene
from squorum_tests.nodes.node import ADMIN_DEADLINE_SECONDS
from squorum_tests.sqs.access_keys import ROOT
from squorum_tests.sqs.client import ACCOUNT
from squorum_tests.waiting import wait_for

LONG = pytest.mark.long("waits for several outages")
HAS_GREEN = """[...document.querySelectorAll("body *")].some((it) =>
    it.checkVisibility() && getComputedStyle(it).color === "rgb(20, 115, 63)")"""


def staleness(node) -> set[str | None]:
    """Returns the values of `stale` in the responses of the routes that need no quorum."""
    queue = f"/queues/{ACCOUNT}/orders"
    paths = ("/queues", "/problems", "/history", queue, f"{queue}/history", f"{queue}/clients")
    return {json.loads(node.admin_get(it, ADMIN_DEADLINE_SECONDS)[1]).get("stale") for it in paths}


@pytest.fixture
def three(make_local_cluster, mode):
    cluster = make_local_cluster()
    for node in cluster.nodes if mode == "secured" else []:
        node.found_closed()
    cluster.start()
    return cluster


def test_with_a_node_killed_and_then_without_a_quorum(three, open_console):
    node = three.nodes[0]
    Scene(node).queue("orders", "a")
    console = open_console(node)
    console.open("cluster")
    expect(console.rows("Nodes")).to_have_count(3)
    three.kill(2)
    expect(console.region("Health")).to_contain_text("2 of 3 nodes are up")
    expect(console.region("Health")).to_contain_text("Next step")
    expect(console.rows("Nodes").filter(has_text="Unreachable")).to_have_count(1)

    console.open()
    expect(console.main.get_by_role("region").first).to_contain_text("Cluster degraded")

    three.kill(1)
    outage = console.main.get_by_role("alert").filter(has_text="This node has no quorum.")
    expect(outage).to_be_visible()
    expect(console.region("Problems")).to_contain_text("Problems cannot be ruled out")
    expect(console.page.locator("body")).not_to_contain_text(re.compile("No problems|healthy"))
    assert staleness(node) == {"this node has no quorum"}
    assert node.admin_get(f"/queues/{ACCOUNT}/unknown", ADMIN_DEADLINE_SECONDS)[0] == 503
    console.open("queues")
    console.page.reload()
    expect(outage).to_be_visible()
    expect(console.link("orders")).to_be_visible()
    expect(console.main.get_by_text("Stale", exact=True)).to_be_visible()
    expect(console.rows("Queues")).to_contain_text("Unknown")
    assert console.serious_violations() == []
    three.start_node(1)
    expect(outage).to_have_count(0)
    expect(console.rows("Queues")).to_contain_text("OK")
    expect(console.main).not_to_contain_text("Stale")
    wait_for(lambda: staleness(node) == {None})


@LONG
def test_a_node_that_restarts_alone_does_not_pass_old_data_off_as_current(three, open_console):
    node, scene = three.nodes[0], Scene(three.nodes[1])
    orders = scene.queue("orders", "a")
    three.wait_until_well()
    three.kill(0)
    orders.delete_queue()
    three.kill(1, 2)
    node.spawn()
    listed = wait_for(lambda: node.admin_json("/queues"), ignoring=(AssertionError, OSError))
    assert [(it["name"], bool(it["stale"])) for it in listed["queues"]] == [("orders", True)]
    console = open_console(node)
    console.open()
    expect(console.region("Problems")).to_contain_text("Problems cannot be ruled out")
    expect(console.region("Busiest queues")).to_contain_text(re.compile("Stale.*orders.*Unknown"))
    three.nodes[1].spawn()
    expect(console.region("Busiest queues")).to_contain_text("No queues yet")


@LONG
def test_a_node_that_is_cut_off_while_the_others_serve(make_large_cluster, open_console):
    arguments = ("--shards", "2", "--allowed-hosts", HOST_NAME)
    cluster = make_large_cluster(3, 3, arguments=arguments)
    cluster.start()
    scene = Scene(cluster.nodes[0])
    gone = scene.queue("gone")
    scene.queue("orders", "a")
    console = open_console(cluster.nodes[2], is_proxied=True)
    console.open()
    expect(console.heading("No problems")).to_be_visible()
    cluster.isolate(2)
    gone.delete_queue()
    scene.queue("orders", "b", "c")
    expect(console.heading("This node has no quorum")).to_be_visible()
    claims = re.compile(r"No problems|Cluster (healthy|unavailable)|\bOK\b|No queues yet")
    for route in ("", "queues", queue_route("gone"), queue_route("orders", "settings"), "cluster"):
        console.open(route)
        expect(console.main).to_contain_text("Stale")
        expect(console.page.locator("body")).not_to_contain_text(claims, use_inner_text=True)
        assert not console.page.evaluate(HAS_GREEN)

    cluster.heal()
    console.open("queues")
    expect(console.rows("Queues")).to_have_text([re.compile(r"^orders\s*OK\s*3")])
    expect(console.main).not_to_contain_text("Stale")


def test_a_frozen_node_is_unreachable(console, scene):
    scene.queue("orders")
    # The deadline is measured on the page's simulated clock, so a slow machine cannot miss it.
    console.page.clock.install()
    console.open()
    expect(console.heading("No problems")).to_be_visible()
    console.page.clock.pause_at(console.page.evaluate("Date.now()") / 1000 + 60)
    scene.node.pause()
    try:
        # A response that was on its way counts as contact when it arrives.
        console.page.wait_for_timeout(200)
        console.page.clock.run_for(5000)
        expect(console.main.get_by_role("alert")).to_contain_text("This node is unreachable.")
        expect(console.page.get_by_role("banner")).to_contain_text("This node is unreachable")
        expect(console.region("Problems")).to_contain_text("Stale since")
        assert not console.page.evaluate(HAS_GREEN)
    finally:
        scene.node.resume()
    console.page.clock.resume()
    expect(console.heading("No problems")).to_be_visible()
    assert console.page.evaluate(HAS_GREEN)


@LONG
@pytest.mark.parametrize("fault", ["pause", "kill"])
def test_the_loss_of_the_consoles_node_shows_within_five_seconds(three, open_console, fault):
    console = open_console(three.nodes[0])
    console.open()
    expect(console.heading("Cluster healthy")).to_be_visible()
    getattr(three, fault)(0)
    expect(console.heading("This node is unreachable")).to_be_visible(timeout=5000)
    expect(console.page.locator("body")).not_to_contain_text("Cluster unavailable")


@LONG
def test_actions_work_with_a_node_killed_and_fail_clearly_without_a_quorum(three, open_console):
    scene = Scene(three.nodes[0])
    source, dead = scene.dead_letters("orders", "a", "b")
    console = open_console(three.nodes[0])
    console.open(queue_route(dead.name, "messages"))
    expect(console.rows("Messages")).to_have_count(2)
    console.main.get_by_role("checkbox", name="Select all listed messages").check()
    three.kill(2)
    expect(console.page.get_by_role("banner")).to_contain_text("Cluster degraded")
    console.button("Redrive").click()
    console.submit("Redrive 2 messages")
    console.finish("Redrove 2 messages.")
    scene.wait_for_bodies(source, "a", "b")

    three.kill(1)
    expect(console.main).to_contain_text("This node has no quorum.")
    console.choose("Send message")
    console.field("Body").fill("c")
    console.submit("Send")
    expect(console.dialog.get_by_role("alert")).to_contain_text("unavailable")
    console.save("Cancel")
    for name in ("Overview", "Queues", "Topics", "Functions", "Schedules", "Cluster"):
        console.page.get_by_role("navigation", name="Main").get_by_role("link", name=name).click()
        expect(console.heading(name)).to_be_visible()
        console.wait_until_loaded()
        expect(console.main).to_contain_text("This node has no quorum.")


@LONG
@pytest.mark.parametrize("mode", ["secured"])
def test_signing_in_waits_for_a_quorum(three, open_console):
    three.kill(1, 2)
    console = open_console(three.nodes[0])
    console.open()
    expect(console.main).to_contain_text("This node has no quorum.")
    console.sign_in(ROOT)
    expect(console.main.locator("form").get_by_role("alert")).to_be_visible()
    three.start_node(1)
    three.nodes[0].wait_until_ready(300)
    console.sign_in(ROOT)
    expect(console.region("Health")).to_contain_text("2 of 3 nodes are up")


@LONG
@pytest.mark.parametrize("mode", ["open", "secured+proxy"])
def test_data_is_marked_as_stale_while_the_console_has_lost_its_node(console, scene):
    scene.queue("orders")
    console.open("queues")
    expect(console.link("orders")).to_be_visible()
    scene.node.kill()
    expect(console.main.get_by_role("alert")).to_contain_text("This node is unreachable.")
    expect(console.main).to_contain_text("Stale since")
    expect(console.link("orders")).to_be_visible()
    scene.node.start()
    expect(console.main).not_to_contain_text("Stale since")
    expect(console.main.get_by_role("alert")).to_have_count(0)


@LONG
def test_a_cut_link_and_a_slow_node_are_named(make_large_cluster, open_console):
    arguments = ("--shards", "2", "--allowed-hosts", HOST_NAME)
    cluster = make_large_cluster(3, 3, arguments=arguments)
    cluster.start()
    # The browser connects only to the loopback interface, and the nodes have their own networks.
    console = open_console(cluster.nodes[2], is_proxied=True)
    console.open("cluster")
    cluster.links.cut(0, 1)
    expect(console.region("Health")).to_contain_text("link between nodes node0 and node1 is cut")
    expect(console.rows("Nodes").filter(has_text="Badly connected")).to_have_count(2)
    assert console.serious_violations() == []

    cluster.heal()
    cluster.links.delay(0.23, 0)
    expect(console.rows("Nodes").filter(has_text="Slow")).to_contain_text(["node0"])
    expect(console.rows("Nodes").filter(has_text="Recovering")).to_contain_text(["node1"])
