"""The console explains an outage, marks its data as stale, and resumes by itself."""

import pytest
from playwright.sync_api import expect

from squorum_tests.browser.console import HOST_NAME, queue_route
from squorum_tests.browser.scene import Scene
from squorum_tests.nodes.cluster import on_loopback
from squorum_tests.sqs.access_keys import ROOT

pytestmark = pytest.mark.xdist_group("console")
LONG = pytest.mark.long("waits for several outages")


@pytest.fixture
def three(tmp_path, mode):
    cluster = on_loopback(tmp_path)
    try:
        for node in cluster.nodes if mode == "secured" else []:
            node.found_closed()
        cluster.start()
        yield cluster
        assert [line for node in cluster.nodes for line in node.unexpected_errors()] == []
    finally:
        for node in cluster.nodes:
            node.remove()


def test_with_a_node_killed_and_then_without_a_quorum(three, open_console):
    Scene(three.nodes[0]).queue("orders", "a")
    console = open_console(three.nodes[0])
    console.open("cluster")
    expect(console.rows("Nodes")).to_have_count(3)
    three.kill(2)
    expect(console.region("Health")).to_contain_text("2 of 3 nodes are up")
    expect(console.region("Health")).to_contain_text("Next step")
    expect(console.rows("Nodes").filter(has_text="Unreachable")).to_have_count(1)

    console.open()
    expect(console.main.get_by_role("region").first).to_contain_text("Cluster degraded")

    three.kill(1)
    outage = console.main.get_by_role("alert").filter(has_text="There is no quorum.")
    expect(outage).to_be_visible()
    console.open("queues")
    console.page.reload()
    expect(outage).to_be_visible()
    expect(console.link("orders")).to_be_visible()
    assert console.serious_violations() == []
    three.start_node(1)
    expect(outage).to_have_count(0)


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
    expect(console.main).to_contain_text("There is no quorum.")
    console.choose("Send message")
    console.field("Body").fill("c")
    console.submit("Send")
    expect(console.dialog.get_by_role("alert")).to_contain_text("unavailable")
    console.save("Cancel")
    for name in ("Overview", "Queues", "Topics", "Functions", "Schedules", "Cluster"):
        console.page.get_by_role("navigation", name="Main").get_by_role("link", name=name).click()
        expect(console.heading(name)).to_be_visible()
        console.wait_until_loaded()
        expect(console.main).to_contain_text("There is no quorum.")


@LONG
@pytest.mark.parametrize("mode", ["secured"])
def test_signing_in_waits_for_a_quorum(three, open_console):
    three.kill(1, 2)
    console = open_console(three.nodes[0])
    console.open()
    console.sign_in(ROOT)
    expect(console.main).to_contain_text("There is no quorum.")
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
    expect(console.main.get_by_role("alert")).to_contain_text("The node cannot be reached.")
    expect(console.main).to_contain_text("Stale since")
    expect(console.link("orders")).to_be_visible()
    scene.node.start()
    expect(console.main).not_to_contain_text("Stale since")
    expect(console.main.get_by_role("alert")).to_have_count(0)


@LONG
def test_a_cut_link_and_a_slow_node_are_named(make_large_cluster, open_console):
    arguments = ("--shards", "2", "--allowed-hosts", HOST_NAME)
    cluster = make_large_cluster(3, 3, replication_factor=None, arguments=arguments)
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
