"""The status and the readiness check wait for a leadership transfer instead of reporting it."""

import json
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from squorum_tests.nodes.node import ADMIN_DEADLINE_SECONDS, Node
from squorum_tests.size import size
from squorum_tests.waiting import wait_for

WAIT_SECONDS = 1.0
# From this many terms on, a group may count as unstable, and is then reported without a wait.
TERMS_MAX = 8


def early_reports(node: Node, path: str, done: threading.Event) -> list[str]:
    """Returns the responses that report a missing leader without having waited for one. On a busy
    machine an election can outlast the wait, and the report is then correct."""
    found = []
    while not done.is_set():
        started = time.monotonic()
        status, text = node.admin_get(path, ADMIN_DEADLINE_SECONDS)
        assert status != 0
        if "no leader" in text and time.monotonic() - started < WAIT_SECONDS:
            found.append(text)
    return found


def test_a_transfer_is_not_reported_but_a_lost_majority_is(cluster):
    cluster.wait_until_well()
    restarted, *staying = cluster.nodes
    done = threading.Event()
    with ThreadPoolExecutor(4) as pool:
        checks = [
            pool.submit(early_reports, node, path, done)
            for node in staying
            for path in ("/status", "/health/ready")
        ]
        try:
            for _ in range(size(1, 2)):
                wait_for(cluster.is_balanced)
                assert restarted.stop() == 0
                restarted.start()
            wait_for(cluster.is_balanced)
        finally:
            done.set()
    if all(group["term"] < TERMS_MAX for group in restarted.status()["groups"]):
        reports = [text for check in checks for text in check.result()]
        # A node that the machine has stalled really loses its majority, and must say so at once.
        if any("no response within" in node.log_path.read_text() for node in staying):
            reports = [text for text in reports if '"no-quorum"' not in text]
        assert reports == []

    cluster.kill(1, 2)
    wait_for(lambda: restarted.status()["health"] == "unavailable")
    status = json.loads(cluster.command(0, "status", "-o", "json").stdout)
    assert "no-quorum" in {finding["code"] for finding in status["findings"]}
    wait_for(lambda: restarted.admin_get("/health/ready")[0] == 503)
