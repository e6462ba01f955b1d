"""Every page shows the cluster's data, and is accessible in both themes and on a narrow screen."""

import re

import pytest
from playwright.sync_api import expect

from squorum_tests.backup.repository import Repository
from squorum_tests.browser.console import function_route, queue_route, topic_route
from squorum_tests.nodes.keys import make_certificates
from squorum_tests.sqs.access_keys import ROOT
from squorum_tests.sqs.mapping import Mapping, lambda_at
from squorum_tests.sqs.topic import Topic, queue_at, sns_at

LONG = pytest.mark.long("visits every page again in another theme, size or configuration")
LONG_NAME = "a-very-long-name-" + "x" * 60
SETTINGS = ("attributes", "tags", "delivery controls", "redrive policy", "access policy")
MENU = ("Purge", "Delete queue", "Delete topic")

# Each page, a text that shows that its data has arrived, and the buttons that open its dialogs.
# Those in MENU are in the page's menu.
PAGES = [
    ("", "View the causes", []),
    ("queues", LONG_NAME, ["Create queue"]),
    (queue_route("orders"), "1 dead letter", ["Send message", "Pause", "Purge", "Delete queue"]),
    (queue_route("orders-dlq", "causes"), "1 cause", ["Redrive all", "Redrive", "Delete"]),
    (queue_route("orders-dlq", "messages"), "Source queue", []),
    (queue_route("jobs.fifo", "groups"), "customer-1", []),
    (
        queue_route(LONG_NAME, "settings"),
        "Visibility timeout",
        [f"Edit the {it}" for it in SETTINGS],
    ),
    ("topics", "events", ["Create topic"]),
    (topic_route("events"), LONG_NAME, ["Subscribe", "Publish message", "Delete topic"]),
    ("functions", "Last error", []),
    (function_route("resize"), "Flow", ["Pause the mapping of images"]),
    ("schedules", "No schedules in this region", ["Group and region"]),
    ("cluster", "No backup has been recorded.", []),
    (queue_route("missing"), "This queue does not exist", []),
    ("nowhere", "There is no page at this address", []),
]


@pytest.fixture
def shop(scene):
    scene.dead_letters("orders", '{"order": 1, "items": ["book", true, null]}')
    scene.queue("jobs.fifo").send(group="customer-1", id="1")
    scene.topic("events").subscribe(scene.queue(LONG_NAME), FilterPolicy={"kind": ["book"]})
    Mapping(lambda_at(scene.node.endpoint, ROOT), scene.queue("images", "a.png").arn, "resize")


def visit(console, route: str, text: str) -> None:
    console.open(route)
    expect(console.main).to_contain_text(text)
    console.wait_until_loaded()


def defects(console) -> list[str]:
    found = console.serious_violations()
    if overflow := console.overflow_pixels():
        found.append(f"the page scrolls horizontally by {overflow} pixels")
    return [f"{console.page.url}: {it}" for it in found]


@pytest.mark.parametrize(
    ("mode", "theme", "width"),
    [
        ("open", "light", 1280),
        pytest.param("open+proxy", "dark", 1280, marks=LONG),
        pytest.param("secured", "light", 360, marks=LONG),
        pytest.param("secured+proxy", "dark", 360, marks=LONG),
    ],
)
@pytest.mark.usefixtures("shop")
def test_every_page(console, theme, width):
    console.page.emulate_media(color_scheme=theme)
    console.page.set_viewport_size({"width": width, "height": 800})
    found = []
    for route, text, _ in PAGES:
        visit(console, route, text)
        found += defects(console)
    assert found == []


@LONG
@pytest.mark.parametrize(("theme", "width"), [("light", 360), ("dark", 1280)])
@pytest.mark.usefixtures("shop")
def test_every_dialog(console, theme, width):
    console.page.emulate_media(color_scheme=theme)
    console.page.set_viewport_size({"width": width, "height": 800})
    found = []
    for route, text, buttons in PAGES:
        visit(console, route, text)
        if route.endswith("/messages"):
            console.main.get_by_role("checkbox", name="Select all listed messages").check()
            buttons = ["Redrive", "Release", "Edit and resend", "Delete"]
        for name in buttons:
            if name in MENU:
                console.choose(name)
            else:
                console.button(name).first.click()
            expect(console.dialog).to_be_visible()
            console.wait_until_loaded()
            found += [f"{name}: {it}" for it in defects(console)]
            box = console.dialog.bounding_box()
            assert 0 <= box["x"] <= box["x"] + box["width"] <= width, name
            console.page.keyboard.press("Escape")
            expect(console.dialog).to_have_count(0)
    assert found == []


@LONG
def test_the_theme_is_remembered(console):
    console.open()
    background = "getComputedStyle(document.body).backgroundColor"
    light = console.page.evaluate(background)
    console.page.get_by_role("button", name="Switch to the dark theme").click()
    console.page.reload()
    expect(console.page.get_by_role("button", name="Switch to the light theme")).to_be_visible()
    assert console.page.evaluate(background) != light


def tab_to(console, target) -> None:
    expect(target).to_be_visible()
    for _ in range(50):
        if target.evaluate("(element) => element === document.activeElement"):
            return
        console.page.keyboard.press("Tab")
    pytest.fail(f"the Tab key does not reach {target}")


@LONG
def test_a_message_can_be_found_and_deleted_by_keyboard(console, scene):
    queue, keyboard = scene.queue("orders", "apple", "banana"), console.page.keyboard
    scene.queue("other")
    visit(console, "cluster", "node1")
    keyboard.press("/")
    expect(console.main.get_by_role("searchbox")).to_be_focused()
    keyboard.type("ord")
    expect(console.rows("Queues")).to_have_text([re.compile("^orders")])
    tab_to(console, console.link("orders"))
    keyboard.press("Enter")
    expect(console.heading("orders")).to_be_focused()
    tab_to(console, console.main.get_by_role("link", name=re.compile("^Messages")))
    keyboard.press("Enter")
    tab_to(console, console.rows("Messages").filter(has_text="apple").get_by_role("checkbox"))
    keyboard.press("Space")
    tab_to(console, console.button("Delete"))
    keyboard.press("Enter")
    expect(console.dialog).to_be_visible()
    keyboard.press("Escape")
    expect(console.button("Delete")).to_be_focused()
    keyboard.press("Enter")
    tab_to(console, console.field("Type orders to confirm"))
    keyboard.type("orders\n")
    expect(console.dialog).to_contain_text("Deleted 1 message.")
    scene.wait_for_bodies(queue, "banana")


@LONG
def test_the_menu_works_by_keyboard(console, scene):
    keyboard = console.page.keyboard
    console.open(queue_route(scene.queue("orders").name))
    tab_to(console, console.button("More actions"))
    keyboard.press("Enter")
    expect(console.main.get_by_role("menuitem").first).to_be_focused()
    keyboard.press("ArrowUp")
    keyboard.press("Enter")
    expect(console.dialog).to_contain_text("Delete the queue")
    keyboard.press("Escape")
    expect(console.button("More actions")).to_be_focused()
    expect(console.main.get_by_role("menu")).to_have_count(0)


@LONG
def test_a_topic_shows_its_rates_and_its_flow(console, scene):
    images, _ = scene.dead_letters("images")
    Mapping(lambda_at(scene.node.endpoint), images.arn, "resize")
    topic = scene.topic("uploads")
    topic.subscribe(images)
    topic.publish_batch(*[{}] * 6)
    console.open(topic_route("uploads"))
    expect(console.main).to_contain_text(re.compile(r"Published0\.\d+/sDelivered0\.\d+/s"))
    flow = console.region("Flow").get_by_role("link")
    expect(flow).to_contain_text(["images", "resize", "images-dlq"])
    flow.nth(1).click()
    expect(console.heading("resize")).to_be_visible()
    expect(console.main).to_contain_text(re.compile(r"Failed0\.\d+/s"))
    expect(flow).to_contain_text(["uploads", "images", "images-dlq"])
    expect(console.main.get_by_role("img", name="Chart: Failures per second")).to_be_visible()


@pytest.mark.long("starts a node and a browser for one more kind of problem")
def test_dropped_notifications_are_the_first_problem(console, scene):
    scene.dead_letters("payments", "a")
    topic = Topic(sns_at(scene.node.endpoint), "orders")
    topic.subscribe(subscriber := queue_at(scene.node.endpoint, "subscriber"))
    subscriber.sqs.delete_queue(QueueUrl=subscriber.url)
    topic.publish_batch({}, {}, {})
    console.page.goto(f"{console.base}/")
    problem = console.region("Problems").get_by_role("listitem").first
    for text in ("Dropped notifications", "3 notifications were dropped"):
        expect(problem).to_contain_text(text)
    console.open("topics")
    expect(console.main).to_contain_text("3 dropped, 1 failing")


def test_the_troubled_queue_among_200_is_redriven_with_six_clicks_at_most(console, scene):
    for number in range(198):
        scene.queue(f"queue-{number:03}")
    source, dead = scene.dead_letters("queue-123-payments", "a", "b", "c")
    clicks = console.count_clicks()
    console.page.goto(f"{console.base}/")
    # The problems come first, and a queue shares one line with its dead-letter queue.
    problems = console.main.get_by_role("region").first
    expect(problems.get_by_role("heading")).to_have_text("1 problem")
    problem = problems.get_by_role("listitem").first
    expect(problem).to_contain_text(f"+1 related{source.name}3 messages")
    expect(problem).not_to_contain_text("Next step")
    problem.get_by_role("button", expanded=False).click()
    expect(problem.get_by_role("heading")).to_contain_text(["Dead letters", "Holds dead letters"])
    expect(problem).to_contain_text(re.compile(r"since \d\d:\d\d:\d\d [A-Z]+.*Next step"))
    console.link("View the causes").click()
    console.button("Redrive all").click()
    expect(console.dialog).to_contain_text(f"moves 3 messages from {dead.name}")
    console.submit("Start the redrive")
    console.finish("Redrove 3 messages.")
    assert 0 < clicks() <= 6
    scene.wait_for_bodies(source, "a", "b", "c")
    scene.wait_for_bodies(dead)


@LONG
def test_queues_can_be_paged_sorted_searched_and_filtered(console, scene):
    for number in range(60):
        scene.queue(f"queue-{number:02}")
    scene.dead_letters("zebra", "a")
    console.open("queues")
    rows = console.rows("Queues")
    expect(rows.first).to_contain_text("zebra")
    console.button("Queue").click()
    expect(rows.first).to_contain_text("queue-00")
    console.button("Next page").click()
    expect(rows).to_have_count(12)
    console.button("With problems").click()
    expect(rows).to_have_text([re.compile("^zebra"), re.compile("^zebra-dlq")])
    console.button("All").click()
    console.main.get_by_role("searchbox").fill("queue-4")
    expect(rows).to_have_count(10)
    console.page.reload()
    expect(rows).to_have_count(10)
    for name, team in (("queue-41", "shop"), ("queue-42", "mail")):
        scene.sqs.tag_queue(QueueUrl=scene.queue(name).url, Tags={"team": team})
    console.main.get_by_label("Filter by tag").fill("team")
    expect(rows).to_have_count(2)
    console.main.get_by_label("Filter by tag").fill("team=mail")
    expect(rows).to_have_text([re.compile("^queue-42")])


@LONG
def test_ten_open_consoles_change_no_message(scene, open_console):
    queue = scene.queue("jobs.fifo")
    for number in range(20):
        queue.send(str(number), group="g", id=str(number))
    before = scene.messages(queue)
    for _ in range(10):
        console = open_console(scene.node)
        visit(console, queue_route(queue.name, "groups"), "Free")
        visit(console, queue_route(queue.name, "messages"), "20 messages listed")
    assert scene.messages(queue) == before
    assert queue.counters() == (20, 0, 0)
    assert queue.bodies(wait=20) == [str(number) for number in range(10)]


@LONG
def test_the_cluster_page_shows_certificates_and_the_last_backup(make_node, open_console, tmp_path):
    node, files = make_node(), make_certificates(tmp_path / "tls", "node1", "127.0.0.1")
    node.environment["SQUORUM_TLS_CERTIFICATE"] = str(files / "node.pem")
    node.environment["SQUORUM_TLS_KEY"] = str(files / "node-key.pem")
    node.environment["SQUORUM_REQUIRE_TLS"] = "false"
    node.start()
    Repository(tmp_path / "backups", tmp_path).create(node)
    console = open_console(node)
    visit(console, "cluster", "Last backup")
    expect(console.region("Certificates")).to_contain_text(re.compile(r"Clients.*expires\sin "))
    expect(console.region("Details")).to_contain_text(re.compile(r"Last backup.* ago"))
    expect(console.region("Details")).to_contain_text(re.compile(r"Last scrub.* ago"))
