"""The Extensions API of `squorum function run`, as internal extensions use it."""

import http.client
import json
import re

import pytest

from squorum_tests.programs.lambda_runtimes import is_alive, python, scripted

WITH_EXTENSION = python("with_extension.handler")
EXTENSION = "/2020-01-01/extension"
IDENTIFIER = "Lambda-Extension-Identifier"


def events(runner) -> list[dict]:
    return [json.loads(it) for it in re.findall(r"extension event (.*)\n", runner.log)]


@pytest.fixture
def call(run, queue):
    """Calls the API of a runtime that is still initializing. Header names keep their case."""
    runner = run(queue(), "--function-name", "resize", command=scripted("wait"))
    runner.wait_until(lambda: runner.calls)

    def call(method: str, path: str, body: object, headers: dict[str, str]):
        connection = http.client.HTTPConnection(runner.calls[0]["api"], timeout=60)
        connection.request(method, path, json.dumps(body), headers)
        response = connection.getresponse()
        result = response.status, dict(response.getheaders()), response.read()
        connection.close()
        return result

    return call


def register(call, **more: str):
    headers = {"Lambda-Extension-Name": "agent", **more}
    return call("POST", f"{EXTENSION}/register", {"events": []}, headers)


def test_an_extension_without_events_lets_the_runtime_receive_sigterm(run, queue):
    source = queue()
    source.send()
    runner = run(source, command=WITH_EXTENSION)
    runner.wait_until(lambda: runner.calls and source.counters() == (0, 0, 0))
    assert runner.terminate() == 0
    assert f"SIGTERM in {runner.calls[0]['pid']}\n" in runner.log
    assert events(runner) == []
    assert "Traceback" not in runner.log


def test_a_runtime_that_ignores_sigterm_is_killed(run, queue):
    source = queue()
    source.send()
    runner = run(source, command=WITH_EXTENSION, IGNORE_SIGTERM="1")
    runner.wait_until(lambda: runner.calls and source.counters() == (0, 0, 0))
    assert runner.terminate() == 0
    assert not is_alive(runner.calls[0]["pid"])


def test_a_restart_after_a_change_sends_sigterm(run, queue, tmp_path):
    source, watched = queue(), tmp_path / "settings"
    watched.touch()
    source.send()
    runner = run(source, "--watch", str(watched), command=WITH_EXTENSION)
    runner.wait_for_invocations(1)
    watched.write_text("changed")
    runner.wait_until(lambda: f"SIGTERM in {runner.calls[0]['pid']}\n" in runner.log)
    source.send()
    runner.wait_for_invocations(2)


def test_an_extension_receives_an_event_for_each_invocation(run, queue):
    source = queue()
    for _ in range(3):
        source.send()
    runner = run(source, "--batch-size", "1", command=WITH_EXTENSION, EXTENSION_EVENTS="INVOKE")
    runner.wait_until(lambda: len(runner.calls) == len(events(runner)) == 3)
    for event, call in zip(events(runner), runner.calls, strict=True):
        assert (event["eventType"], event["requestId"]) == ("INVOKE", call["request_id"])
        assert event["invokedFunctionArn"] == call["arn"]
        assert isinstance(event["deadlineMs"], int)


def test_registration_describes_the_function_and_subscriptions_are_accepted(call):
    status, headers, body = register(call)
    assert status == 200
    assert headers.keys() >= {IDENTIFIER, "Content-Type", "Content-Length"}
    function = json.loads(body)
    assert (function["functionName"], function["functionVersion"]) == ("resize", "$LATEST")
    assert isinstance(function["handler"], str)
    destination = {"protocol": "HTTP", "URI": "http://127.0.0.1:1/"}
    subscription = {"types": ["platform"], "destination": destination}
    for path in ("/2022-07-01/telemetry", "/2020-08-15/logs"):
        assert call("PUT", path, subscription, {IDENTIFIER: headers[IDENTIFIER]})[0] == 202


@pytest.mark.parametrize("phase", ["init", "exit"])
def test_an_extension_can_report_an_error(call, phase):
    status, headers, _ = register(call)
    assert status == 200
    headers = {
        IDENTIFIER: headers[IDENTIFIER],
        "Lambda-Extension-Function-Error-Type": "Extension.ConfigInvalid",
    }
    assert call("POST", f"{EXTENSION}/{phase}/error", {"errorMessage": "bad"}, headers)[0] == 202


def test_an_unknown_extension_and_a_web_page_are_rejected(call):
    unknown = {IDENTIFIER: "00000000-0000-4000-8000-000000000000"}
    assert call("GET", f"{EXTENSION}/event/next", None, unknown)[0] == 403
    assert register(call, Origin="https://page.test")[0] == 403
