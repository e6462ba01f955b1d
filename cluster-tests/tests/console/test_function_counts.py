"""The numbers on a function's page agree with the function's own log."""

import time
from datetime import UTC, datetime

import pytest
from playwright.sync_api import expect

from squorum_tests.browser.console import function_route
from squorum_tests.browser.scene import Scene
from squorum_tests.nodes.cluster import on_loopback, output_of, started
from squorum_tests.programs.function import ERROR, THROTTLED, failures, write_configuration
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import ROOT
from squorum_tests.sqs.bulk import wait_until_empty
from squorum_tests.sqs.identities import new_user
from squorum_tests.sqs.mapping import PARTIAL_RESPONSES, Mapping, lambda_at
from squorum_tests.sqs.policies import allow
from squorum_tests.waiting import wait_for


def get(node, path: str) -> dict:
    return wait_for(lambda: node.admin_json(path), ignoring=AssertionError)


def delivery(node) -> dict:
    return get(node, "/functions")["functions"][0]["triggers"][0]["delivery"]


def connect(scene, *bodies: str, **settings):
    queue = scene.queue("images", *bodies)
    # Failed messages must not return during a test.
    queue.set(VisibilityTimeout=600)
    api = lambda_at(scene.node.endpoint, ROOT)
    return queue, Mapping(api, queue.arn, "resize", **{"BatchSize": 1, **settings})


def expect_row(console, state: str, calls: int, errors: int, throttles: int = 0) -> None:
    cells = console.rows("Triggers").get_by_role("cell")
    for index, value in {1: state, 3: calls, 4: errors, 5: throttles}.items():
        expect(cells.nth(index)).to_have_text(str(value))


def test_failed_items_are_errors_and_a_pause_keeps_them(console, scene, failing_function):
    failing_function.answer(then=lambda records: failures(*records))
    queue, mapping = connect(scene, "a", "b", "c", **PARTIAL_RESPONSES)
    failing_function.wait_for_records(3)
    console.open(function_route("resize"))
    expect_row(console, "failing", 3, 3)
    assert scene.node.metric("squorum_function_errors", function="resize") == 3
    assert "1 of 1 batch items" in output_of(scene.node, "function", "list")
    since = delivery(scene.node)["counted_since_ms"]

    mapping.update(Enabled=False)
    wait_for(lambda: scene.node.metric("squorum_function_triggers", state="failing") == 0)
    console.page.reload()
    expect_row(console, "paused", 3, 3)
    expect(console.rows("Triggers")).to_contain_text("reported 1 of 1 batch items as failed")
    assert "function-failing" not in [it["code"] for it in scene.node.status()["findings"]]

    failing_function.answer(THROTTLED)
    mapping.update(Enabled=True, BatchSize=5)
    queue.send()
    wait_for(lambda: delivery(scene.node)["calls"] == 5)
    console.page.reload()
    expect_row(console, "running", len(failing_function.events), 3, 1)
    assert delivery(scene.node)["counted_since_ms"] == since

    failing_function.endpoint.stop()
    queue.send()
    wait_for(lambda: delivery(scene.node)["calls"] > 5)
    seen = delivery(scene.node)
    assert (seen["errors"], seen["throttles"]) == (seen["calls"] - 2, 1)


@pytest.mark.long("waits for the charts and for a restart")
def test_the_charts_and_the_problems_agree_with_the_log(console, scene, failing_function):
    node = scene.node
    failing_function.answer(then=lambda records: failures(records[0]))
    connect(scene, *"abcdefghijkl", BatchSize=2, **PARTIAL_RESPONSES)
    failing_function.wait_for_records(12)
    calls = len(failing_function.events)

    def charted() -> tuple[int, int]:
        history = get(node, "/functions/resize/history")
        return sum(history["delivered"]), sum(history["failed"])

    wait_for(lambda: charted() == (12 - calls, calls))
    console.open()
    expect(console.main).to_contain_text(f"The last {calls} calls to the function resize have")
    console.open(function_route("resize"))
    expect_row(console, "failing", calls, calls)
    expect(console.main.locator(".stats")).to_contain_text(f"Backlog{calls}")

    node.stop()
    expect(console.region("Triggers")).to_contain_text("Stale")
    restarted_at_ms = time.time() * 1000
    node.start()
    expect(console.region("Triggers")).not_to_contain_text("Stale")
    expect_row(console, "failing", calls, calls)
    assert get(node, "/functions")["outcomes_complete_since_ms"] > restarted_at_ms
    expect(console.main).to_contain_text("The rates and charts are complete since")


@pytest.mark.long("needs a browser for each user")
@pytest.mark.parametrize("mode", ["secured"])
def test_a_mapping_is_resumed_only_by_those_who_can(console, scene, open_console):
    queue, mapping = connect(scene)
    iam = client.of_service("iam", scene.node.endpoint, ROOT)

    def button_for(user: str, verb: str, *actions: str):
        other = open_console(scene.node)
        other.open(function_route("resize"))
        other.sign_in(new_user(iam, user, allow(["squorum:GetStatus", *actions])))
        return other.button(f"{verb} the mapping of images")

    refused = button_for("viewer", "Pause")
    expect(refused).to_have_attribute("aria-disabled", "true")
    assert "lambda:UpdateEventSourceMapping" in refused.get_attribute("title")
    mapping.update(Enabled=False)
    refused = button_for("pauser", "Resume", "lambda:*")
    expect(refused).to_have_attribute("aria-disabled", "true")
    assert "sqs:ReceiveMessage" in refused.get_attribute("title")

    queue.set(VisibilityTimeout=1)
    console.open(function_route("resize"))
    console.button("Resume the mapping of images").press("Enter")
    console.dialog_button("Resume mapping").press("Enter")
    expect(console.dialog.get_by_role("alert")).to_contain_text("Raise it to at least 30 seconds")
    assert console.serious_violations() == []


@pytest.mark.long("stops and kills nodes")
def test_the_counts_follow_a_runner_that_moves(tmp_path, failing_function, open_console):
    function = failing_function
    cluster = on_loopback(tmp_path, write_configuration(tmp_path / "squorum.toml", [function]))

    def runner() -> int:
        return ids.index(wait_for(lambda: delivery(node)["runner"]))

    def call(errors: int) -> None:
        """Sends a message that fails this many times and then succeeds."""
        function.answer(*[ERROR] * errors)
        queue = Scene(node).queue("images")
        queue.send()
        wait_until_empty(queue)

    def console_beside(index: int):
        survivor = cluster.nodes[cluster.others(index)[0]]
        console = open_console(survivor)
        console.open(function_route("resize"))
        return survivor, console

    with started(*cluster.nodes):
        wait_for(cluster.is_balanced)
        node, ids = cluster.nodes[0], [it.status()["this_node"] for it in cluster.nodes]
        connect(Scene(node))[0].set(VisibilityTimeout=1)
        call(errors=2)
        since, first = delivery(node)["counted_since_ms"], runner()

        # One call is still running when its runner gives up the job.
        node, console = console_beside(first)
        function.hold()
        Scene(node).queue("images", "held")
        function.wait_until_running(1)
        cluster.nodes[first].process.terminate()
        wait_for(lambda: runner() != first)
        function.release()
        assert cluster.nodes[first].process.wait(60) == 0
        call(errors=0)
        expect_row(console, "running", len(function.events), 2)
        expect(console.rows("Triggers")).to_contain_text("the function failed with Exception")

        cluster.start_node(first)
        wait_for(cluster.is_balanced)
        call(errors=1)
        expect_row(console, "running", len(function.events), 3)
        assert delivery(node)["counted_since_ms"] == since

        dying, earlier = runner(), len(function.events)
        node, console = console_beside(dying)
        killed_at_ms = time.time() * 1000
        cluster.kill(dying)
        wait_for(lambda: runner() != dying)
        call(errors=1)
        expect_row(console, "running", len(function.events) - earlier, 1)
        since = delivery(node)["counted_since_ms"]
        assert since > killed_at_ms
        seconds = datetime.fromtimestamp(since // 1000, UTC).strftime(":%S ")
        expect(console.rows("Triggers").get_by_role("cell").nth(6)).to_contain_text(seconds)
        assert get(node, "/functions")["outcomes_complete_since_ms"] > killed_at_ms - 5_000
