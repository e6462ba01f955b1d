"""What `squorum function run` prints: the handler's output, and one line for each invocation."""

import json
import re

from squorum_tests.programs.lambda_runtimes import invocations, python, scripted

SUCCEEDED = "INFO invocation succeeded"
FAILED = "WARN invocation failed"


def test_a_traceback_is_readable_and_appears_once(run, queue):
    source = queue(VisibilityTimeout=600)
    source.send("raise")
    runner = run(source)
    runner.wait_until(lambda: "invocation failed" in runner.log or b"\r" in runner.output)
    assert b"\r" not in runner.output
    assert runner.terminate() == 0
    assert runner.log.splitlines().count("Traceback (most recent call last):") == 1
    assert runner.log.count('raise ValueError("the handler failed")') == 1


def test_each_invocation_prints_one_line_after_the_output_of_the_handler(run, queue):
    source = queue(VisibilityTimeout=1)
    message = source.send("raise")["MessageId"]
    runner = run(source, command=python("handlers.talkative"))
    failure, success = runner.wait_for_invocations(2)
    assert (failure["outcome"], failure["messages"]) == (FAILED, f"{message} (receive 1)")
    assert (success["outcome"], success["messages"]) == (SUCCEEDED, f"{message} (receive 2)")
    first, second = (rf"duration=[\d.]+m?s request_id={it['request_id']}" for it in runner.calls)
    assert re.fullmatch(f'{first} error="ValueError: the handler failed"', failure["details"])
    assert re.fullmatch(second, success["details"])
    assert re.findall(r"was called|Traceback|INFO invocation \w+|WARN \w+ \w+", runner.log) == [
        *("was called", "Traceback", FAILED),
        *("was called", SUCCEEDED),
    ]


def test_a_partial_failure_marks_the_failed_messages(run, queue):
    source = queue(VisibilityTimeout=600)
    good, bad = (source.send(body)["MessageId"] for body in ("good", "raise"))
    flags = ("--report-batch-item-failures", "--batch-size", "2", "--batching-window", "60")
    runner = run(source, *flags, command=python("with_powertools.handler"))
    (line,) = runner.wait_for_invocations(1)
    assert line["outcome"] == "WARN invocation partly failed"
    assert sorted(re.split(r"(?<=\)), ", line["messages"])) == sorted(
        [f"{good} (receive 1)", f"{bad} (receive 1, failed)"]
    )


def test_an_invalid_batch_response_is_reported_as_a_failure(run, queue):
    source = queue(VisibilityTimeout=600)
    source.send()
    response = '{"batchItemFailures": [{"itemIdentifier": "unknown"}]}'
    runner = run(source, "--report-batch-item-failures", command=scripted("response", response))
    (line,) = runner.wait_for_invocations(1)
    assert line["outcome"] == FAILED
    assert "error=" in line["details"]


def test_the_log_can_be_json(run, queue):
    source = queue()
    sent = source.send()
    runner = run(source, "-o", "json", command=scripted("response"))
    runner.wait_until(lambda: "invocation succeeded" in runner.log and runner.log.endswith("\n"))
    *_, line = map(json.loads, runner.log.splitlines())
    assert (line["level"], line["messages"]) == ("INFO", f"{sent['MessageId']} (receive 1)")
    assert re.fullmatch(r"[\d-]{10}T[\d:.]+Z", line["time"])


def test_a_line_lists_at_most_ten_messages(run, queue):
    source = queue()
    for _ in range(13):
        source.send()
    flags = ("--batch-size", "13", "--batching-window", "60")
    runner = run(source, *flags, command=scripted("response", "null"))
    (line,) = runner.wait_for_invocations(1)
    listed = ", ".join(rf"{it['messageId']} \(receive 1\)" for it in runner.records[:10])
    assert re.fullmatch(f"{listed},? and 3 more", line["messages"])


def test_the_level_warn_hides_successes(run, queue):
    source = queue(VisibilityTimeout=1)
    source.send("exit")
    runner = run(source, SQUORUM_LOG="warn")
    runner.wait_until(lambda: len(runner.calls) == 2 and source.counters() == (0, 0, 0))
    (line,) = invocations(runner.log)
    assert line["outcome"] == FAILED
    assert 'error="the process ended with exit status: 3' in line["details"]


def test_output_passes_through_with_line_feeds_for_carriage_returns(run, queue, monkeypatch):
    monkeypatch.delenv("PYTHONUNBUFFERED", raising=False)
    script = r'printf "a\rb\r\nc\377 $PYTHONUNBUFFERED no line feed"; exec sleep 300'
    runner = run(queue(), command=["sh", "-c", script])
    runner.wait_until(lambda: b"no line feed" in runner.output)
    assert re.search(b"a\nb\r?\nc\xff 1 no line feed", runner.output)
