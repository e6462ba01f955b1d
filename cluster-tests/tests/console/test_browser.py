"""The browser is not disturbed by the tests that run beside it."""

import threading

import pytest

from squorum_tests.machines import network
from squorum_tests.machines.http_server import QuietHandler, serving

# Chromium opens six connections to a host, so the other requests wait for one.
REQUESTS = 12
START_REQUESTS = """(count) => {
    const requests = Array.from({ length: count }, () => fetch("/", { method: "POST" }));
    window.outcomes = Promise.allSettled(requests).then((all) => all.map((it) => it.status));
}"""


def test_waiting_requests_survive_a_new_network_interface(browser):
    if reason := network.why_not_available():
        pytest.skip(reason)
    has_arrived, may_reply = threading.Event(), threading.Event()

    class Handler(QuietHandler):
        def do_GET(self):
            self.reply(200, [("Content-Type", "text/html")], b"<!doctype html>")

        def do_POST(self):
            has_arrived.set()
            may_reply.wait(60)
            self.reply(200, [], b"")

    with serving(Handler) as port, browser.new_context() as context:
        page = context.new_page()
        page.goto(f"http://127.0.0.1:{port}/")
        page.evaluate(START_REQUESTS, REQUESTS)
        assert has_arrived.wait(60)
        with network.Network(1):
            pass
        may_reply.set()
        assert page.evaluate("outcomes") == ["fulfilled"] * REQUESTS
