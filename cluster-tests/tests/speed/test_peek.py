"""The speed of peeks and searches in a queue with a million messages."""

import json
import statistics
import time
import uuid

import pytest

from squorum_tests.nodes.keys import use_master_keys
from squorum_tests.nodes.load import load
from squorum_tests.sqs import client
from squorum_tests.sqs.queue import Queue
from squorum_tests.sqs.selected import Browser

pytestmark = [
    pytest.mark.long("measures speed, which needs an idle machine"),
    pytest.mark.timeout(1800),
]

MESSAGES = 1_000_000
PAGE = 50
FIRST_PAGE_MS_MAX = 300


def first_page_ms(browser: Browser, state: str, expected: int) -> float:
    times = []
    for _ in range(5):
        began = time.monotonic()
        status, text = browser.get("messages", state=state, limit=PAGE)
        times.append(1000 * (time.monotonic() - began))
        assert status == 200, text
        assert len(json.loads(text)["messages"]) == expected
    return round(statistics.median(times), 1)


def search_seconds(browser: Browser, total: int, **condition: object) -> float:
    """Times a search that matches nothing, and therefore reads the whole queue."""
    began = time.monotonic()
    pages = browser.pages("messages", state="all", limit=PAGE, **condition)
    assert sum(page["scanned"] for page in pages) == total
    return round(time.monotonic() - began, 1)


@pytest.mark.parametrize("kind", ["standard", "encrypted-fifo"])
def test_a_million_messages(make_node, kind):
    """Only a few messages are in flight or delayed, so those pages never fill up."""
    node, name, options, late = make_node(), "backlog", {}, {}
    if kind == "encrypted-fifo":
        use_master_keys(node, "one")
        name, options, late = "backlog.fifo", {"groups": 1000}, {"group": "late", "id": "late"}
    node.start()
    sent = load("send", node, name, messages=MESSAGES, batch=10, size=256, **options)
    sqs = client.sqs(node.endpoint)
    queue = Queue(sqs, sqs.get_queue_url(QueueName=name)["QueueUrl"])
    assert (sent["sent"], sent["errors"]) == (MESSAGES, 0)
    in_flight = len(queue.receive(VisibilityTimeout=3600))
    queue.set(DelaySeconds=900)
    queue.send(**late)
    browser = Browser(node, queue)

    counts = {"visible": PAGE, "in-flight": in_flight, "delayed": 1, "all": PAGE}
    pages = {state: first_page_ms(browser, state, count) for state, count in counts.items()}
    searches = {
        "id": search_seconds(browser, MESSAGES + 1, id=uuid.uuid4()),
        "body": search_seconds(browser, MESSAGES + 1, body="no message has this"),
        "search": search_seconds(browser, MESSAGES + 1, search="no message has this"),
    }
    print(f"first page in ms: {pages}; whole search in seconds: {searches}")
    assert max(pages.values()) <= FIRST_PAGE_MS_MAX
