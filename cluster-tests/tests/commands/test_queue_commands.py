"""The commands that create, change, fill and empty queues."""

import json
import os
import re

import pytest

from squorum_tests.nodes.shell import Shell
from squorum_tests.sqs import access_keys, client
from squorum_tests.sqs.queue import Queue
from squorum_tests.sqs.redrive import redrive_policy

HOSTILE = "=cmd|' /C calc'!A0 <b>é😀</b>\nID: FORGED\r\t\x7f\x9b2J\u202eevil\u2066\n"
UNSAFE = re.compile("[\x00-\x09\x0b-\x1f\x7f-\x9f\u2028-\u202e\u2066-\u2069]")


@pytest.mark.core
def test_create_and_set_turn_flags_into_attributes(shell, sqs, unique):
    name, dead = unique(".fifo"), unique(".fifo")
    create = ("queue", "create", name, "--dead-letter-queue", dead, "--retention", "2d")
    create += ("--attribute", "DelaySeconds=7", "--high-throughput", "--tag", "a=b=c")
    assert shell.run(*create).startswith("Created")
    assert "already exists" in shell.run(*create)
    assert "squorum queue set" in shell.error("queue", "create", name, "--delay", "1")
    created = shell.json(*create)
    assert created["QueueUrl"] == sqs.get_queue_url(QueueName=name)["QueueUrl"]
    jobs = Queue(sqs, created["QueueUrl"])
    expected = {"FifoQueue": "true", "MessageRetentionPeriod": "172800", "DelaySeconds": "7"}
    assert jobs.attributes().items() >= (expected | {"DeduplicationScope": "messageGroup"}).items()
    assert shell.json("queue", "tags", name) == {"Tags": {"a": "b=c"}}

    shell.run("queue", "set", name, "--max-receives", "2", "--content-based-deduplication")
    attributes = shell.json("queue", "attributes", name)["Attributes"]
    assert attributes == jobs.attributes()
    assert attributes["ContentBasedDeduplication"] == "true"
    policy = json.loads(attributes["RedrivePolicy"])
    assert (policy["deadLetterTargetArn"].split(":")[-1], policy["maxReceiveCount"]) == (dead, 2)
    shell.run("queue", "set", name, "--no-dead-letter-queue")
    assert "RedrivePolicy" not in jobs.attributes()
    assert "no attribute" in shell.error("queue", "set", name)
    assert ".fifo" in shell.error("queue", "create", unique(), "--high-throughput")


def test_policy_and_tags(shell, queue):
    jobs = queue()
    statement = {"Effect": "Allow", "Principal": "*", "Action": "sqs:*", "Resource": jobs.arn}
    policy = json.dumps({"Version": "2012-10-17", "Statement": [statement]})
    shell.run("queue", "policy", jobs.name, "--set", "-", stdin=policy.encode())
    assert "is empty" in shell.error("queue", "policy", jobs.name, "--set", "-")
    assert json.loads(shell.run("queue", "policy", jobs.name)) == json.loads(policy)
    shell.run("queue", "policy", jobs.name, "--remove")
    assert shell.json("queue", "policy", jobs.name) is None
    shell.run("queue", "tags", jobs.name, "a=1", "b=2")
    assert shell.json("queue", "tags", jobs.name, "b=3", "--remove", "a") == {"Tags": {"b": "3"}}


@pytest.mark.core
def test_bodies_are_exact_and_hostile_text_stays_text(shell, queue):
    jobs = queue(VisibilityTimeout=0)
    attributes = ("--attribute", f"text={HOSTILE}", "--attribute", "data:Binary=AP8=")
    shell.run("queue", "send", jobs.name, "-", *attributes, stdin=HOSTILE.encode())
    message = jobs.receive_one(MessageAttributeNames=["All"])
    assert message["Body"] == message["MessageAttributes"]["text"]["StringValue"] == HOSTILE
    assert message["MessageAttributes"]["data"]["BinaryValue"] == b"\x00\xff"
    assert shell.json("queue", "receive", jobs.name)["Messages"][0]["Body"] == HOSTILE

    statement = {"Sid": HOSTILE, "Effect": "Allow", "Principal": "*", "Action": "sqs:*"}
    jobs.set(Policy=json.dumps({"Statement": [statement]}))
    shell.run("queue", "tags", jobs.name, "key==1+1\u2028ID: FORGED")
    texts = [
        shell.run("queue", command, jobs.name, "-o", format)
        for command in ("receive", "peek", "attributes", "policy", "tags")
        for format in ("text", "json")
    ]
    texts += [
        shell.error("queue", "create", HOSTILE + "\x1b[2J"),
        shell.error("queue", "set", jobs.name, "--attribute", f"DelaySeconds\u202e={HOSTILE}"),
        shell.error("message", "delete", jobs.name, "--all", "--body", HOSTILE),
        shell.error("message", "delete", jobs.name, HOSTILE),
    ]
    for text in texts:
        assert re.search("202[8e]|009b", text)
        assert UNSAFE.findall(text) == []
        assert not re.search(r"^\s*ID: FORGED", text, re.MULTILINE)


@pytest.mark.parametrize(
    ("stdin", "problem"),
    [(b"\xff", "not UTF-8"), (b"a" * (2**20 + 1), "longer than"), (b"\x1b", "nvalid")],
    ids=["binary", "long", "control"],
)
def test_unsendable_input_is_explained(shell, queue, stdin, problem):
    assert problem in shell.error("queue", "send", queue().name, "-", stdin=stdin)


def test_fifo_messages_need_a_group_but_no_deduplication_id(shell, fifo):
    jobs = fifo()
    assert "add --group" in shell.error("queue", "send", jobs.name, "a")
    for more in ((), (), ("--deduplication-id", "same"), ("--deduplication-id", "same")):
        shell.run("queue", "send", jobs.name, "a", "--group", "g", *more)
    jobs.send(group="idle", id="other")
    assert jobs.counters() == (4, 0, 0)
    (head,) = shell.json("queue", "receive", jobs.name)["Messages"]
    (group,) = shell.json("queue", "groups", jobs.name, "--locked")["groups"]
    assert group["head_message_id"] == head["MessageId"]
    assert len(shell.run("queue", "groups", jobs.name).splitlines()) == 3


@pytest.mark.core
def test_receive_deletes_only_what_it_has_printed(shell, queue):
    jobs = queue()
    for number in range(12):
        jobs.send(str(number))
    shell.run("queue", "send", jobs.name, "later", "--delay", "15m")
    reader, writer = os.pipe()
    os.close(reader)
    receive = ("queue", "receive", jobs.name, "--delete", "--count", "100")
    with shell.start(*receive, "--visibility-timeout", "0", stdout=writer) as process:
        assert b"no messages were deleted" in process.communicate(timeout=60)[1]
    os.close(writer)
    assert jobs.counters() == (12, 0, 1)
    assert {it["Body"] for it in shell.json(*receive)["Messages"]} == set(map(str, range(12)))
    assert jobs.counters() == (0, 0, 1)
    assert shell.json(*receive) == {"Messages": []}


@pytest.mark.core
def test_purge_and_delete_need_confirmation(shell, queue):
    jobs = queue()
    jobs.send()
    for command in ("purge", "delete"):
        error = shell.error("queue", command, jobs.name, stdin=f"{jobs.name}\n".encode())
        assert "1 message" in error
        assert "--yes" in error
    for answer, code, left in (("y", 1, 1), (jobs.name, 0, 0)):
        with shell.terminal("queue", "purge", jobs.name) as terminal:
            assert "1 visible" in terminal.expect(f"Type {jobs.name} to confirm: ")
            terminal.type(answer + "\n")
            assert terminal.exit_code() == code
        assert jobs.counters() == (left, 0, 0)
    shell.run("queue", "delete", jobs.url, "--yes")
    assert "does not exist" in shell.error("queue", "delete", jobs.name, "--yes")


def test_without_the_console_the_commands_use_the_sqs_port(serve, shell):
    node = serve("--console", "off")
    shell = Shell(shell.home, node, shell.variables)
    error = shell.error("queue", "create", "jobs")
    assert "--console off" in error
    assert "--endpoint-url" in error
    for variables in ({}, access_keys.of_users().environment):
        shell.having(**variables).run("--endpoint-url", node.endpoint, "queue", "create", "jobs")
    assert client.sqs(node.endpoint).get_queue_url(QueueName="jobs")


@pytest.mark.parametrize("has_flag", [True, False])
@pytest.mark.parametrize("deletes", [True, False])
def test_one_run_receives_a_message_only_once(shell, queue, has_flag, deletes):
    dead = queue()
    policy = redrive_policy(dead)
    jobs = queue(RedrivePolicy=policy, VisibilityTimeout=600 if has_flag else 0)
    jobs.send()
    flags = ["--visibility-timeout", "0"] * has_flag + ["--delete"] * deletes
    (message,) = shell.json("queue", "receive", jobs.name, "-n", "10", *flags)["Messages"]
    assert message["Attributes"]["ApproximateReceiveCount"] == "1"
    assert (jobs.counters(), dead.counters()) == ((0 if deletes else 1, 0, 0), (0, 0, 0))


def test_only_existing_tags_count_as_removed(shell, queue):
    name = queue().name
    shell.run("queue", "tags", name, "a=1")
    absent = f'The queue {name} has no tag "nope".\n'
    assert shell.run("queue", "tags", name, "--remove", "nope") == absent
    text = shell.run("queue", "tags", name, "--remove", "a", "--remove", "a", "--remove", "nope")
    assert text == f"Removed 1 tag from {name}.\n{absent}"


def test_a_queue_cannot_be_its_own_dead_letter_queue(shell, queue):
    jobs = queue()
    policy = redrive_policy(jobs)
    for flags in (("--dead-letter-queue", jobs.name), ("--attribute", f"RedrivePolicy={policy}")):
        assert "its own dead-letter queue" in shell.error("queue", "set", jobs.name, *flags)
    assert "RedrivePolicy" not in jobs.attributes()


@pytest.mark.skipif(access_keys.is_secured, reason="a signed request may use any host name")
def test_an_unknown_host_name_is_not_blamed_on_a_policy(shell, queue):
    # The resolver accepts this short form of the node's address, but the node sees a name.
    first, second, third, fourth = map(int, shell.node.place.host.split("."))
    admin = f"http://{first}.{second}.{third * 256 + fourth}:{shell.node.admin_port}"
    error = shell.error("queue", "send", queue().name, "a", "--admin", admin)
    assert "--allowed-hosts" in error
    assert "IP address" in error
    assert "policy explain" not in error
