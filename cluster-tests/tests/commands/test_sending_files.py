"""`queue send` and `topic publish` with a file."""

import json

import pytest

from squorum_tests.sqs.controls import set_controls
from squorum_tests.sqs.queue import Queue
from squorum_tests.waiting import wait_for
from squorum_tests.workloads.taking import take

DOCUMENT = '{\n  "order": 17,\n  "city": "Zürich"\n}\n'
LINES = [json.dumps({"order": number}) for number in range(25)]


@pytest.fixture(params=["queue", "topic"])
def target(request, shell, fifo, unique) -> tuple[tuple[str, ...], Queue]:
    """A command that lacks only the body, and the FIFO queue in which its messages arrive."""
    jobs = fifo()
    if request.param == "queue":
        return ("queue", "send", jobs.name, "--group", "g"), jobs
    topic = unique(".fifo")
    shell.run("topic", "create", topic)
    shell.run("topic", "subscribe", topic, jobs.name, "--raw", "--grant")
    return ("topic", "publish", topic, "--group", "g"), jobs


def consume(queue: Queue, count: int) -> list[dict]:
    """Receives and deletes exactly `count` messages."""
    found = take(count, queue)
    assert (len(found), queue.counters()) == (count, (0, 0, 0))
    return found


def bodies(queue: Queue, count: int) -> list[str]:
    return [message["Body"] for message in consume(queue, count)]


def test_a_file_url_stands_for_the_contents_of_the_file(shell, target):
    command, jobs = target
    (shell.home / "msg.json").write_text(DOCUMENT)
    for body in ("file://msg.json", "fileb://~/msg.json", "see file://msg.json"):
        shell.run(*command, body)
    assert "cannot read absent.json" in shell.error(*command, "file://absent.json")
    assert bodies(jobs, 3) == [DOCUMENT, DOCUMENT, "see file://msg.json"]


def test_a_file_is_one_message(shell, target):
    command, jobs = target
    (shell.home / "msg.json").write_text(DOCUMENT)
    assert shell.json(*command, "--file", "msg.json")["MessageId"]
    shell.run(*command, "--file", "-", stdin=b"a\nb\n")
    assert bodies(jobs, 2) == [DOCUMENT, "a\nb\n"]


def test_only_a_leading_byte_order_mark_is_dropped(shell, target):
    command, jobs = target
    (shell.home / "msg.json").write_bytes("\ufeffa\r\n\ufeff".encode())
    shell.run(*command, "--file=~/msg.json")
    shell.run(*command, "file://msg.json")
    assert bodies(jobs, 2) == ["a\r\n\ufeff"] * 2


def test_each_line_is_a_message_and_the_order_is_kept(shell, target):
    command, jobs = target
    (shell.home / "orders.jsonl").write_text("\n".join(LINES) + "\n")
    shell.run(*command, "--file", "orders.jsonl", "--attribute", "kind=order")
    messages = consume(jobs, len(LINES))
    assert [message["Body"] for message in messages] == LINES
    assert {it["MessageAttributes"]["kind"]["StringValue"] for it in messages} == {"order"}


@pytest.mark.parametrize(
    ("arguments", "contents"),
    [
        (("--file", "a.ndjson"), b"1\n1\n2"),
        (("--file", "a.txt", "--lines"), b"\n1\n\n \t\n1\n2\n\n"),
        (("--file", "-", "--lines"), b"1\n1\n2\n"),
        (("--file", "windows.jsonl"), "1\r\n1\r\n\r\n2\r\n".encode("utf-8-sig")),
        (("--file", "/dev/stdin", "--lines"), "1\r\n1\r\n2".encode("utf-16")),
    ],
    ids=["ndjson", "blank lines", "standard input", "Windows", "UTF-16 in a pipe"],
)
def test_only_the_text_of_each_line_is_sent(shell, fifo, arguments, contents):
    """Equal lines are separate messages, although a FIFO queue deduplicates."""
    jobs, is_piped = fifo(), arguments[1] in ("-", "/dev/stdin")
    if not is_piped:
        (shell.home / arguments[1]).write_bytes(contents)
    stdin = contents if is_piped else b""
    shell.run("queue", "send", jobs.name, "--group", "g", *arguments, stdin=stdin)
    assert bodies(jobs, 3) == ["1", "1", "2"]


def test_long_lines_do_not_exceed_the_size_of_a_batch(shell, fifo):
    jobs, lines = fifo(), [letter * 400_000 for letter in "abcd"]
    (shell.home / "long").write_text("\n".join(lines))
    shell.run("queue", "send", jobs.name, "--group", "g", "--file", "long", "--lines")
    assert bodies(jobs, 4) == lines


@pytest.mark.parametrize(
    "line",
    [b'"\x00"', b'"\xff"', b"1" * (1 << 20) + b"1", b'{"order":'],
    ids=["control", "binary", "long", "incomplete"],
)
def test_an_invalid_line_is_found_before_anything_is_sent(shell, queue, line):
    jobs = queue()
    (shell.home / "orders.jsonl").write_bytes("\n".join(LINES).encode() + b"\n\n" + line)
    error = shell.error("queue", "send", jobs.name, "--file", "orders.jsonl")
    assert "orders.jsonl" in error
    assert "27" in error
    assert jobs.counters() == (0, 0, 0)


def test_a_failure_midway_says_how_many_lines_were_sent(shell, queue):
    """Only the node knows that this queue takes short messages."""
    jobs = queue(MaximumMessageSize=1024)
    (shell.home / "orders.jsonl").write_text("\n".join([*LINES[:13], "1" * 2000, *LINES[13:]]))
    error = shell.error("queue", "send", jobs.name, "--file", "orders.jsonl")
    assert "1024" in error.replace(",", "")
    assert "after sending 13 messages" in error
    assert "first unsent line is 14," in error
    assert jobs.counters() == (13, 0, 0)


def test_lines_wait_for_space_in_a_full_queue(shell, queue):
    jobs = queue()
    set_controls(jobs, max_messages=15)
    (shell.home / "orders.jsonl").write_text("\n".join(LINES))
    with shell.start("queue", "send", jobs.name, "--file", "orders.jsonl") as process:
        wait_for(lambda: jobs.counters()[0] == 15)
        set_controls(jobs, max_messages=25)
        process.communicate()
    assert process.returncode == 0
    assert sorted(bodies(jobs, 25)) == sorted(LINES)


def test_a_failure_before_the_first_message_prints_no_token(shell):
    (shell.home / "orders.jsonl").write_text("\n".join(LINES))
    error = shell.error("queue", "send", "missing", "--file", "orders.jsonl")
    assert "no messages were sent" in error
    assert "--resume" not in error


def test_a_token_continues_only_the_file_and_the_queue_that_it_came_from(shell, queue):
    jobs, file = queue(MaximumMessageSize=1024), shell.home / "orders.jsonl"
    file.write_text("\n".join([*LINES[:13], "1" * 2000, *LINES[13:]]))
    token = shell.error("queue", "send", jobs.name, "--file", file.name).split()[-1]
    resume = ("queue", "send", "--file", file.name, "--resume")
    assert "whole token" in shell.error(*resume, token[:20], jobs.name, code=2)
    assert "another file" in shell.error(*resume, token, queue().name)
    file.write_text("\n".join(LINES[1:]))
    assert "another file" in shell.error(*resume, token, jobs.name)
    file.write_text("\n".join([*LINES[:13], "", *LINES[13:]]))
    assert "Sent 12 messages" in shell.run(*resume, token, jobs.name)
    assert sorted(bodies(jobs, 25)) == sorted(LINES)


def test_a_field_names_the_group_of_each_line(shell, target):
    command, jobs = target
    lines = [json.dumps({"to": ("a", 7)[number % 2], "n": number}) for number in range(24)]
    send = (*command[:3], "--file", "-", "--group-field", "to")
    for invalid in ('{"to": "a b"}', '{"to": null}', "[]", "text"):
        assert "line 2 " in shell.error(*send, stdin=f"{lines[0]}\n{invalid}".encode())
    assert len(shell.json(*send, stdin="\n".join(lines).encode())["Messages"]) == 24
    found = [(it["Attributes"]["MessageGroupId"], it["Body"]) for it in consume(jobs, 24)]
    assert [body for group, body in found if group == "a"] == lines[::2]
    assert [body for group, body in found if group == "7"] == lines[1::2]


@pytest.mark.parametrize("encoding", ["utf-8", "utf-16-le", "utf-16-be"])
def test_a_line_may_span_the_blocks_in_which_a_file_is_read(shell, fifo, encoding):
    """In UTF-16, U+0A0A consists of two bytes that look like line feeds."""
    jobs, lines = fifo(), [f"{number}" + "\u0a0a" * 330_000 for number in range(7)]
    contents = ("\ufeff" + "\r\n".join(lines)).encode(encoding)
    shell.run("queue", "send", jobs.name, "--group", "g", "--file", "-", "--lines", stdin=contents)
    assert bodies(jobs, 7) == lines


def test_batches_shrink_to_the_size_that_a_topic_takes(shell, queue, unique):
    jobs, topic, lines = queue(), unique(), [f"{number:0900}" for number in range(12)]
    shell.run("topic", "create", topic, "--attribute", "MaximumMessageSize=1024")
    shell.run("topic", "subscribe", topic, jobs.name, "--raw")
    shell.run("topic", "publish", topic, "--file", "-", "--lines", stdin="\n".join(lines).encode())
    assert sorted(bodies(jobs, 12)) == lines


def test_a_missing_body_or_file_is_explained(shell, queue):
    send = ("queue", "send", queue().name)
    assert "absent.json" in shell.error(*send, "--file", "absent.json")
    assert "--file" in shell.error(*send, "text", "--file", "absent.json", code=2)
    assert "BODY" in shell.error(*send, code=2)
