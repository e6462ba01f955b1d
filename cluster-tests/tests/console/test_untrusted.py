"""Users' text stays text in the console, and a page on another origin cannot use a node."""

import json
import re

import pytest
from playwright.sync_api import expect

from squorum_tests.browser.console import queue_route, topic_route
from squorum_tests.browser.servers import empty_page
from squorum_tests.programs.web_endpoint import Response
from squorum_tests.sqs.client import ACCOUNT
from squorum_tests.sqs.mapping import Mapping, lambda_at
from squorum_tests.sqs.topic import typed
from squorum_tests.waiting import wait_for

LONG = pytest.mark.long("visits more pages with the same texts")

# If this were parsed as HTML, the script would report an incident or violate the page's policy.
MARKUP = "<img src=x onerror=reportIncident(1)><script>reportIncident(2)</script>"
FORMULA = "=SUM(A1:A9)+cmd"
CONTROLS = "left\u202eright\x9b31m\x7f\u2028 שלום"
SHOWN_CONTROLS = r"left\u202eright\u009b31m\u007f\u2028 שלום"
NUMBER = '{"id":3544790567247868102,  "price":1.10,"id":"\\u0041"}'
BODIES = [MARKUP, FORMULA, CONTROLS, NUMBER, "one\r\ntwo\r\n", " mixed\r\n\r\n\t\rend\n"]
RAW_CONTROLS = re.compile("[\x7f-\x9f\u2028\u202e]")


def assert_only_text(console) -> None:
    assert console.page.locator("body script, img[src=x]").count() == 0
    assert not RAW_CONTROLS.search(console.page.locator("body").inner_text())


def test_bodies_are_shown_exported_and_resent_unchanged(console, scene):
    queue, copies = scene.queue("orders"), scene.queue("copies")
    attributes = typed(markup=MARKUP, controls=CONTROLS, number=3544790567247868102)
    for body in BODIES:
        queue.send(body, MessageAttributes=attributes)
    console.open(queue_route("orders", "messages"))
    expect(console.rows("Messages")).to_have_count(len(BODIES))
    for _ in BODIES:
        console.rows("Messages").get_by_role("button", expanded=False).first.click()
    shown = console.main.get_by_role("figure", name="Message body")
    for text in (MARKUP, FORMULA, SHOWN_CONTROLS, "3544790567247868102", "1.10"):
        expect(shown.filter(has_text=text)).to_have_count(1)
    assert_only_text(console)

    console.main.get_by_role("checkbox", name="Select all listed messages").check()
    with console.page.expect_download() as download:
        console.button("Export").click()
    exported = download.value.path().read_text()
    assert not RAW_CONTROLS.search(exported)
    assert not re.search('<|"=', exported)
    assert sorted(it["Body"] for it in json.loads(exported)["Messages"]) == sorted(BODIES)

    console.button("Edit and resend").click()
    console.field("Destination").fill("copies")
    console.submit(f"Resend {len(BODIES)} messages")
    console.finish(f"Resent {len(BODIES)} messages.")
    scene.wait_for_bodies(copies, *BODIES)
    assert [it["MessageAttributes"] for it in scene.messages(copies)] == [attributes] * len(BODIES)


@LONG
def test_a_body_that_passes_through_the_editor_is_unchanged(console, scene):
    queue, copies = scene.queue("orders"), scene.queue("copies")
    for body in BODIES:
        sent = queue.send(body)["MessageId"]
        console.open(queue_route("orders", "messages") + f"?id={sent}")
        console.main.get_by_role("checkbox", name=f"Select message {sent}").check()
        console.button("Edit and resend").click()
        # Typing makes the form read the text back from the editor, which normalizes line endings.
        console.field("Body").press("x")
        console.field("Body").press("Backspace")
        console.field("Destination").fill("copies")
        console.submit("Resend 1 message")
        console.finish("Resent 1 message.")
    scene.wait_for_bodies(copies, *BODIES)


@LONG
def test_tags_groups_envelopes_errors_and_searches_are_text(console, scene, failing_function):
    queue, group = scene.queue("orders"), MARKUP.replace(" ", "/")
    # Names and tags cannot contain markup, so these are the worst that SQS accepts.
    tags = {"=1+cmd": "javascript:reportIncident", "__proto__": "@שלום"}
    scene.sqs.tag_queue(QueueUrl=queue.url, Tags=tags)
    error = {"errorMessage": MARKUP, "errorType": "<img src=x>\u202e"}
    failing_function.answer(then=Response(200, error, {"X-Amz-Function-Error": "Unhandled"}))
    Mapping(lambda_at(scene.node.endpoint), scene.queue("images", "a").arn, "resize")
    scene.dead_letters("failed", "a", error_of=lambda _body: MARKUP + CONTROLS)
    scene.queue("jobs.fifo").send(group=group, id=group)
    topic = scene.topic("events")
    topic.subscribe(queue)
    topic.subscribe(scene.queue("filtered"), FilterPolicy={"kind": [MARKUP]})
    topic.publish(CONTROLS, Subject=MARKUP)
    queue.receive_one(wait=20)
    for route, texts in (
        (queue_route("orders", "settings"), [*tags, *tags.values()]),
        ("functions", ["<img src=x>"]),
        (queue_route("orders", "messages"), [MARKUP, SHOWN_CONTROLS, "SNS notification"]),
        (queue_route("failed-dlq", "causes"), [MARKUP, SHOWN_CONTROLS]),
        (queue_route("failed-dlq", "messages"), [MARKUP, SHOWN_CONTROLS]),
        (queue_route("jobs.fifo", "groups"), [group]),
        (queue_route("jobs.fifo", "messages"), [group, "Deduplication ID"]),
        (topic_route("events"), [MARKUP]),
        (f"queues?search={MARKUP}", ["No queue matches"]),
        (queue_route(MARKUP), ["Page not found"]),
    ):
        console.open(route)
        for text in texts:
            expect(console.main).to_contain_text(text)
        assert_only_text(console)


@LONG
def test_the_checks_detect_a_page_that_misbehaves(console):
    console.open()
    expect(console.heading("Overview")).to_be_visible()
    markup = f"{MARKUP}<pre>{'wide' * 1000}</pre>"
    console.page.evaluate("(it) => document.body.insertAdjacentHTML('beforeend', it)", markup)
    assert any("image-alt" in it for it in console.serious_violations())
    assert console.overflow_pixels() > 0
    with pytest.raises(AssertionError):
        assert_only_text(console)
    # Playwright delivers events only during its own calls.
    wait_for(lambda: console.page.evaluate("null") or console.incidents)
    assert console.incidents == ["script-src-attr blocked inline"]
    console.incidents.clear()


SEND_FROM_PAGE = """async (calls) => {
    const readable = [];
    for (const [url, type, body] of calls) {
        for (const mode of ["no-cors", "cors"]) {
            const post = { method: "POST", headers: { "content-type": type }, body };
            const response = await fetch(url, { mode, ...(body && post) }).catch(() => null);
            if (response?.status) readable.push(url);
        }
    }
    return readable;
}"""


def test_a_page_on_another_origin_changes_and_reads_nothing(browser, scene):
    queue = scene.queue("orders", "a")
    node, (message,) = scene.node, scene.messages(queue)
    admin = f"http://{node.place.host}:{node.admin_port}"
    purge = f"Action=PurgeQueue&Version=2012-11-05&QueueUrl={queue.url}"
    form, peek = "application/x-www-form-urlencoded", f"{admin}/queues/{ACCOUNT}/orders/messages"
    calls = [
        (f"{node.endpoint}/?{purge}", None, None),
        (node.endpoint, form, purge),
        (f"{admin}/aws", form, purge),
        (peek, None, None),
        (f"{peek}/delete", "application/json", json.dumps({"positions": [message["Position"]]})),
    ]
    with empty_page() as port, browser.new_context() as context:
        page = context.new_page()
        page.goto(f"http://127.0.0.1:{port}/")
        assert page.evaluate(SEND_FROM_PAGE, calls) == []
    assert queue.counters() == (1, 0, 0)
    # The requests did reach the node, so it was not only the browser that stopped them.
    assert node.metric("squorum_access_denied", reason="browser") >= len(calls)
