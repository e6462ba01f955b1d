"""An event source mapping whose function runs in AWS's Runtime Interface Emulator."""

import json
import socket
import time

import pytest

from squorum_tests.nodes.node import free_port
from squorum_tests.programs.function import receive_count
from squorum_tests.programs.lambda_runtimes import emulator, python, scripted
from squorum_tests.sqs import client
from squorum_tests.sqs.mapping import PARTIAL_RESPONSES, Mapping, lambda_at
from squorum_tests.sqs.queue import create_queue

pytestmark = [pytest.mark.long("downloads the emulator"), pytest.mark.timeout(900)]

TYPED = {"errorType": "Failure", "errorMessage": "it failed"}
TRACED = {**TYPED, "stackTrace": ["at handler"]}
TRUNCATED = {"errorMessage": "Exception exceeded maximum payload size of 256KB."}
# The shapes of the errors that AWS's runtime interface clients write.
ERRORS = {
    "python": {**TRACED, "requestId": "1"},
    "node": {**TYPED, "trace": ["at handler"]},
    "node-unreadable": {**TYPED, "errorType": "handled"},
    "java": TRACED,
    "java-cause": {**TRACED, "cause": TRACED},
    "java-wrong-handler": {"errorMessage": "No public method named handle"},
    "dotnet-cause": {**TRACED, "cause": TYPED},
    "dotnet-aggregate": {**TRACED, "cause": TRACED, "causes": [TRACED, TYPED]},
    "dotnet-no-message": {"errorType": "Failure", "stackTrace": ["at handler"]},
    "dotnet-truncated": TRUNCATED,
    "dotnet-truncated-cause": (
        f'{{"errorType": "AggregateException", "cause": {json.dumps(TRUNCATED)}\n"causes": []}}'
    ),
    "go-and-rust": TYPED,
    "go-panic": {**TYPED, "stackTrace": [{"path": "main.go", "line": 1, "label": "handler"}]},
    "empty": "",
}


@pytest.fixture
def connect(serve, host, tmp_path):
    """Starts the emulator with a runtime, and returns it with a queue that is mapped to it."""

    def connect(runtime: list[str], node_timeout=30, emulator_timeout=3, **settings):
        port = free_port()
        flags = ["--runtime-interface-emulator-address", f"127.0.0.1:{port}"]
        flags += ["--runtime-api-address", f"127.0.0.1:{free_port()}"]
        url = f"http://127.0.0.1:{port}/2015-03-31/functions/function/invocations"
        configuration = tmp_path / "squorum.toml"
        configuration.write_text(f'[functions.resize]\nurl = "{url}"\ntimeout = {node_timeout}\n')
        node = serve("--config", str(configuration))
        command = [emulator(), *flags, *runtime]
        function = host(command, node.endpoint, AWS_LAMBDA_FUNCTION_TIMEOUT=str(emulator_timeout))
        function.wait_until(lambda: is_listening(port))
        sqs = client.sqs(node.endpoint)
        source = create_queue(sqs, "photos")
        Mapping(lambda_at(node.endpoint), source.arn, "resize", **settings)
        source.set(VisibilityTimeout=1)
        return function, source

    return connect


def is_listening(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


@pytest.mark.parametrize("body", ["raise", "exit", "hang", "large"])
def test_a_failure_is_recognized_although_the_emulator_sends_no_error_header(connect, body):
    function, source = connect(python())
    source.send(body)
    function.wait_until(lambda: len(function.calls) >= 2 and source.counters() == (0, 0, 0))
    assert receive_count(function.records[0]) == 1
    assert receive_count(function.records[-1]) > 1


@pytest.mark.parametrize("route", ["error", "init"])
@pytest.mark.parametrize("shape", ERRORS)
def test_no_error_of_a_runtime_deletes_a_message(connect, shape, route):
    error = ERRORS[shape]
    function, source = connect(
        scripted(route, error if isinstance(error, str) else json.dumps(error))
    )
    for _ in range(5):
        source.send_batch([{"Id": str(n), "MessageBody": str(n)} for n in range(10)])
    function.wait_until(lambda: len(function.calls) >= 3 or source.counters() == (0, 0, 0))
    assert sum(source.counters()) == 50


def test_a_backlog_with_partial_failures_does_not_crash_the_emulator(connect):
    function, source = connect(python("with_powertools.handler"), **PARTIAL_RESPONSES)
    bodies = [str(number) for number in range(200)]
    for first in range(0, len(bodies), 8):
        batch = [*bodies[first : first + 8], "raise"]
        source.send_batch([{"Id": body, "MessageBody": body} for body in batch])
    function.wait_until(lambda: len(function.records) >= 250 and source.counters() == (0, 0, 0))
    assert set(function.bodies) == {*bodies, "raise"}
    assert len({call["pid"] for call in function.calls}) == 1


def test_a_call_that_times_out_does_not_crash_the_emulator(connect):
    function, source = connect(python(), node_timeout=1, emulator_timeout=300)
    source.send("wait")
    function.wait_until(lambda: function.calls)
    # This covers the timeout, its grace period and the visibility timeout.
    time.sleep(8)
    function.release()
    function.wait_until(lambda: source.counters() == (0, 0, 0))
    assert [receive_count(record) for record in function.records] == [1, 2]
    assert len({call["pid"] for call in function.calls}) == 1
