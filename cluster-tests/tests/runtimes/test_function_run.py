"""`squorum function run` with AWS's unmodified Python runtime."""

import base64
import http.client
import json
import signal
import sys
import time

import pytest

from squorum_tests.programs.function import receive_count
from squorum_tests.programs.lambda_runtimes import is_alive, python, scripted
from squorum_tests.sqs.client import ACCOUNT, REGION
from squorum_tests.sqs.queue import md5

POWERTOOLS = python("with_powertools.handler")
EMPTY = (0, 0, 0)


def drain(runner, queue, records: int) -> None:
    runner.wait_until(lambda: len(runner.records) >= records and queue.counters() == EMPTY)


@pytest.mark.core
def test_the_handler_receives_an_event_and_a_context(run, queue):
    source = queue()
    attributes = {
        "text": {"DataType": "String.label", "StringValue": "é"},
        "bytes": {"DataType": "Binary", "BinaryValue": b"\0\xff"},
    }
    sent = source.send('é "quoted"\n', MessageAttributes=attributes)
    runner = run(source.url, "--function-name", "resize", "--timeout", "200")
    drain(runner, source, 1)
    (call,), (record,) = runner.calls, runner.records
    assert call["arn"] == f"arn:aws:lambda:{REGION}:{ACCOUNT}:function:resize"
    assert call["name"] == "resize"
    assert 100_000 < call["remaining_ms"] <= 200_000
    assert call["trace"].startswith("Root=1-")
    assert (record["messageId"], record["body"]) == (sent["MessageId"], 'é "quoted"\n')
    assert record["md5OfBody"] == md5(record["body"])
    assert record["md5OfMessageAttributes"] == sent["MD5OfMessageAttributes"]
    assert (record["eventSourceARN"], receive_count(record)) == (source.arn, 1)
    text, binary = (record["messageAttributes"][name] for name in attributes)
    assert (text["dataType"], text["stringValue"]) == ("String.label", "é")
    assert base64.b64decode(binary["binaryValue"]) == b"\0\xff"


@pytest.mark.parametrize("flags", [[], ["--report-batch-item-failures"]], ids=["default", "flag"])
def test_powertools_retries_only_the_failed_record(run, queue, flags):
    source = queue(VisibilityTimeout=1)
    for body in ("first", "raise", "last"):
        source.send(body)
    runner = run(source.arn, *flags, command=POWERTOOLS)
    runner.wait_until(lambda: len(runner.records) >= 3 and source.counters() == EMPTY)
    assert sorted(runner.bodies) == ["first", "last", "raise", "raise"]


def test_powertools_keeps_a_fifo_group_in_order(run, fifo):
    source = fifo(VisibilityTimeout=1)
    for body in ("first", "raise", "last"):
        source.send(body, group="group", id=body)
    runner = run(source, "--report-batch-item-failures", command=POWERTOOLS)
    drain(runner, source, 5)
    assert runner.bodies == ["first", "raise", "last", "raise", "last"]
    assert runner.records[0]["attributes"]["MessageGroupId"] == "group"
    processed = [line for line in runner.log.splitlines() if line.startswith("processed")]
    assert processed == ["processed first", "processed raise", "processed last"]


@pytest.mark.core
@pytest.mark.parametrize(
    ("body", "logged"),
    [
        ("raise", "ValueError: the handler failed"),
        ("exit", "the process ended with exit status: 3"),
        ("large", "the response is larger than 6291456 bytes"),
    ],
)
def test_a_failed_invocation_is_retried(run, queue, body, logged):
    source = queue(VisibilityTimeout=1)
    source.send(body)
    runner = run(source)
    drain(runner, source, 2)
    assert [receive_count(record) for record in runner.records] == [1, 2]
    runner.wait_until(lambda: logged in runner.log)
    if body == "raise":
        assert len({call["pid"] for call in runner.calls}) == 1


def test_an_empty_response_is_a_success(run, queue):
    source = queue(VisibilityTimeout=1)
    source.send()
    runner = run(source, "--report-batch-item-failures", command=scripted("response"))
    runner.wait_until(lambda: len(runner.calls) > 1 or source.counters() == EMPTY)
    assert len(runner.calls) == 1


@pytest.mark.parametrize(
    ("response", "flags", "outcome"),
    [
        ("plain text", [], "INFO invocation succeeded"),
        ("plain text", ["--report-batch-item-failures"], "WARN invocation failed"),
        ('{"statusCode": 500}', [], "INFO invocation succeeded"),
        ("{'batchItemFailures': [", [], "WARN invocation failed"),
    ],
)
def test_a_result_without_a_valid_list(run, queue, response, flags, outcome):
    source = queue(VisibilityTimeout=600)
    source.send()
    runner = run(source, *flags, command=scripted("response", response))
    assert runner.wait_for_invocations(1)[0]["outcome"] == outcome
    assert runner.terminate() == 0
    assert sum(source.counters()) == ("failed" in outcome)


def test_the_handler_gets_the_endpoint_of_the_command(run, node, queue):
    script = 'echo "at $AWS_ENDPOINT_URL_SQS $AWS_ENDPOINT_URL_SNS ($AWS_ENDPOINT_URL)"; sleep 60'
    flags = ("--endpoint-url", node.endpoint)
    runner = run(queue(), *flags, command=["sh", "-c", script], AWS_ENDPOINT_URL="")
    runner.wait_until(lambda: "()" in runner.log)
    assert f"at {node.endpoint} {node.endpoint} ()" in runner.log


def start_backing_off(run, source, seconds: int, failures: list[str], group: bool = False):
    for failure in failures:
        name = failure if group else None
        source.send(json.dumps([source.url, seconds, failure]), group=name, id=name)
    flags = ("--batch-size", "1", "--report-batch-item-failures")
    timeout = "3" if "hang" in failures else "900"
    return run(source, *flags, "--timeout", timeout, command=python("backing_off.handler"))


FAILURES = [
    pytest.param(["reported", "malformed", "raise"], False, id="standard"),
    pytest.param(["hang", "exit", "reported"], True, id="fifo", marks=pytest.mark.long("hangs")),
]


@pytest.mark.parametrize(("failures", "is_fifo"), FAILURES)
def test_a_longer_visibility_timeout_of_the_handler_holds(run, queue, fifo, failures, is_fifo):
    source = (fifo if is_fifo else queue)(VisibilityTimeout=1)
    runner = start_backing_off(run, source, 600, failures, is_fifo)
    runner.wait_until(lambda: len(set(runner.bodies)) == len(failures))
    time.sleep(1.5)
    assert len(runner.records) == len(failures)


@pytest.mark.parametrize(("failures", "is_fifo"), FAILURES)
def test_a_shorter_visibility_timeout_of_the_handler_holds(run, queue, fifo, failures, is_fifo):
    source = (fifo if is_fifo else queue)(VisibilityTimeout=600)
    runner = start_backing_off(run, source, 4 if is_fifo else 1, failures, is_fifo)
    drain(runner, source, 2 * len(failures))


def test_the_runtime_api_rejects_requests_from_web_pages(run, queue):
    source = queue()
    source.send()
    runner = run(source, command=scripted("wait"))
    runner.wait_until(lambda: runner.calls)
    address = runner.calls[0]["api"]

    def call(method: str, path: str, headers: dict[str, str]) -> http.client.HTTPResponse:
        connection = http.client.HTTPConnection(address, timeout=60)
        connection.request(method, f"/2018-06-01/runtime/{path}", headers=headers)
        response = connection.getresponse()
        response.read()
        connection.close()
        return response

    foreign = [
        {"Host": "rebound.test"},
        {"Host": "rebound.test", "Origin": "http://rebound.test"},
        {"Origin": "https://page.test"},
        {"Origin": "http://localhost:3000"},
        {"Origin": "null"},
        {"Sec-Fetch-Site": "cross-site"},
    ]
    for headers in foreign:
        assert call("GET", "invocation/next", headers).status == 403, headers
        assert call("POST", "init/error", headers).status == 403, headers
    assert source.counters() == (1, 0, 0)
    event = call("GET", "invocation/next", {"Host": "localhost"})
    invocation = f"invocation/{event.headers['Lambda-Runtime-Aws-Request-Id']}"
    for headers in foreign:
        for route in ("response", "error"):
            assert call("POST", f"{invocation}/{route}", headers).status == 403, headers
    assert call("POST", f"{invocation}/response", {}).status == 202


def test_a_timeout_kills_the_handler_and_its_children(run, queue):
    source = queue(VisibilityTimeout=1)
    source.send("hang")
    runner = run(source, "--timeout", "2")
    drain(runner, source, 2)
    runner.wait_until(lambda: "the function timed out after 2 s" in runner.log)
    first = runner.calls[0]
    runner.wait_until(lambda: not is_alive(first["pid"]) and not is_alive(first["child"]))


def test_messages_are_received_only_for_a_waiting_process(run, queue):
    source = queue()
    for _ in range(8):
        source.send("wait")
    runner = run(source, "--concurrency", "3", "--batch-size", "1", "--timeout", "200")
    runner.wait_until(lambda: len(runner.calls) == 3 and source.counters() == (5, 3, 0))
    assert len({call["pid"] for call in runner.calls}) == 3
    runner.release()
    drain(runner, source, 8)
    assert len({call["request_id"] for call in runner.calls}) == 8


def test_a_window_fills_a_batch_and_a_filter_keeps_the_rest(run, queue):
    source = queue()
    for number in range(30):
        source.send(json.dumps({"keep": number >= 5}))
    flags = ("--batch-size", "25", "--batching-window", "60")
    runner = run(source, *flags, "--filter", '{"body":{"keep":[true]}}')
    # The queue does not guarantee order, so the full batch may leave filtered messages for later.
    runner.wait_until(lambda: runner.calls and sum(source.counters()) == 5)
    assert (len(runner.calls), runner.bodies) == (1, ['{"keep": true}'] * 25)


def test_a_filter_compares_numbers_by_value(run, queue):
    source = queue()
    for number in ("300.0", "301", "3e2"):
        source.send(f'{{"n":{number}}}')
    runner = run(source, "--filter", '{"body":{"n":[300]}}', command=scripted("response", "null"))
    runner.wait_until(lambda: len(runner.records) >= 2 and source.counters() == (0, 1, 0))
    assert sorted(runner.bodies) == ['{"n":300.0}', '{"n":3e2}']


def test_a_filter_causes_no_dead_letters_and_returns_the_rest_at_exit(run, queue):
    policy = {"deadLetterTargetArn": queue().arn, "maxReceiveCount": 2}
    source = queue(VisibilityTimeout=0, RedrivePolicy=json.dumps(policy))
    source.send("other")
    runner = run(source, "--filter", '{"body":["mine"]}')
    runner.wait_until(lambda: "until the command exits" in runner.log or not sum(source.counters()))
    source.send("mine")
    runner.wait_for_invocations(1)
    assert runner.terminate() == 0
    kept = source.receive_one()
    assert (kept["Body"], kept["Attributes"]["ApproximateReceiveCount"]) == ("other", "2")


def test_a_message_that_is_filtered_out_is_not_overtaken_in_its_group(run, fifo):
    source = fifo()
    for group, body in [("a", "mine 1"), ("a", "other"), ("a", "mine 2"), ("b", "mine 3")]:
        source.send(body, group=group, id=body[-1])
    runner = run(source, "--filter", '{"body":[{"prefix":"mine"}]}')
    runner.wait_until(lambda: len(runner.records) >= 2 and sum(source.counters()) <= 2)
    assert (sorted(runner.bodies), sum(source.counters())) == (["mine 1", "mine 3"], 2)


def test_large_messages_are_split_into_several_events(run, fifo):
    source = fifo()
    for number in range(7):
        source.send(str(number) * 1_000_000, group="group", id=str(number))
    runner = run(source)
    drain(runner, source, 7)
    assert [body[0] for body in runner.bodies] == list("0123456")
    assert len(runner.calls) > 1


@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGINT])
def test_a_signal_lets_the_invocation_finish_and_leaves_no_process(run, queue, number):
    source = queue()
    source.send("wait")
    runner = run(source, "--timeout", "200")
    runner.wait_until(lambda: runner.calls)
    runner.process.send_signal(number)
    runner.wait_until(lambda: "finishing the running invocations" in runner.log)
    source.send("later")
    runner.release()
    assert runner.exit_code() == 0
    (call,) = runner.calls
    assert not is_alive(call["pid"])
    while is_alive(call["child"]):
        pass
    later = source.receive_one()
    assert (later["Body"], later["Attributes"]["ApproximateReceiveCount"]) == ("later", "1")
    assert source.counters() == (0, 1, 0)


def test_a_second_signal_aborts_the_invocation_and_returns_its_message(run, queue):
    source = queue()
    source.send("hang")
    runner = run(source, "--timeout", "900")
    runner.wait_until(lambda: runner.calls)
    runner.process.terminate()
    runner.wait_until(lambda: "finishing the running invocations" in runner.log)
    assert runner.terminate() == 0
    assert not is_alive(runner.calls[0]["pid"])
    assert source.receive_one()["Body"] == "hang"


@pytest.mark.parametrize(
    ("command", "message"),
    [
        (["./missing"], "squorum: cannot start ./missing: No such file or directory"),
        (["true"], "start a Lambda runtime"),
        (["false"], "failed to initialize 5 times in a row: the process ended with exit status: 1"),
        (python("missing.handler"), "5 times in a row: Runtime.ImportModuleError"),
    ],
    ids=["no-program", "no-runtime", "exits", "no-module"],
)
def test_a_broken_command_exits_without_receiving(run, queue, command, message):
    source = queue()
    source.send()
    runner = run(source, command=command)
    assert runner.exit_code() == 1
    assert message in runner.log.splitlines()[-1]
    assert source.receive_one()["Attributes"]["ApproximateReceiveCount"] == "1"


@pytest.mark.long("the deletion is noticed when the long poll ends")
def test_a_deleted_queue_ends_the_command(run, queue):
    source = queue()
    source.send()
    runner = run(source)
    drain(runner, source, 1)
    source.delete_queue()
    assert runner.exit_code() == 1
    assert runner.log.endswith(
        f"squorum: the queue {source.name} does not exist in the region us-east-1\n"
    )


@pytest.mark.parametrize(
    ("name", "flags", "message"),
    [
        ("missing", [], "the queue missing does not exist"),
        ("missing", ["--filter", '{"kind":["photo"]}'], 'the key "kind", which no record has'),
        ("arn:aws:sqs:eu-west-1:000000000000:a", [], "does not exist in the region eu-west-1"),
        ("a", ["--batch-size", "11"], "requires a --batching-window"),
        ("a.fifo", ["--batching-window", "1"], "a FIFO queue allows"),
        ("a", ["--filter", "{}"], "--filter must be a filter pattern"),
        ("missing", ["--filter", '{"$or":[{"body":["a"]},{"kind":["b"]}]}'], 'the key "kind"'),
        ("a", ["--filter", '{"body":[{"anything-but":{"prefix":""}}]}'], "excludes every string"),
        ("a", ["--endpoint-url", "localhost"], "must be a URL"),
        ("a", ["--function-name", "a b"], "must be 1 to 64 letters"),
    ],
)
def test_invalid_arguments_are_reported_before_the_command_starts(run, name, flags, message):
    runner = run(name, *flags, command=[sys.executable, "-c", "print('started')"])
    assert runner.exit_code() != 0
    assert message in runner.log
    assert "started" not in runner.log
