"""Mappings, filter policies and `squorum function run` with the data and the nodes of releases."""

import json
import time

import pytest

from squorum_tests.nodes.cluster import Cluster, output_of
from squorum_tests.nodes.released import RELEASES, newest_below
from squorum_tests.programs.background import wait_for
from squorum_tests.programs.function import ERROR, Function, write_configuration
from squorum_tests.programs.lambda_runtimes import Host, function_run, python
from squorum_tests.sqs import client
from squorum_tests.sqs.bulk import wait_until_empty
from squorum_tests.sqs.mapping import Mapping, filters, lambda_at, rejected
from squorum_tests.sqs.queue import Queue
from squorum_tests.sqs.topic import sns_at

EXCLUDES_EVERY_STRING = {"kind": [{"anything-but": {"prefix": ""}}]}
COUNT_HANDOVER_LEVEL = 18


@pytest.fixture
def function():
    with Function("resize", timeout=1) as function:
        yield function


@pytest.fixture
def old_node(make_node, function, tmp_path):
    """A running node of the last release that has no lease handles."""
    (release,) = (it for it in RELEASES if it.feature_level == 11)
    arguments = write_configuration(tmp_path / "squorum.toml", [function])
    node = make_node(program=release.binary(), arguments=arguments)
    node.start()
    return node


def create_queue(node, **attributes: str) -> Queue:
    sqs = client.sqs(node.endpoint)
    return Queue(sqs, sqs.create_queue(QueueName="jobs", Attributes=attributes)["QueueUrl"])


def upgrade(node) -> None:
    node.stop()
    node.program = None
    node.start()


def test_stored_filters_that_exclude_every_string_can_be_kept(old_node, function):
    source, pattern = create_queue(old_node), {"body": EXCLUDES_EVERY_STRING}
    mapping = Mapping(lambda_at(old_node.endpoint), source.arn, function.name, **filters(pattern))
    sns = sns_at(old_node.endpoint)
    subscription = {
        "TopicArn": sns.create_topic(Name="events")["TopicArn"],
        "Protocol": "sqs",
        "Endpoint": source.arn,
        "Attributes": {"FilterPolicy": json.dumps(EXCLUDES_EVERY_STRING)},
    }
    sns.subscribe(**subscription)
    upgrade(old_node)

    sns.subscribe(**subscription)
    mapping.update(BatchSize=5)
    mapping.update(**filters(json.dumps(pattern, indent=2), {"body": ["other"]}))
    with rejected("Invalid filter pattern definition."):
        mapping.update(**filters({"body": {"other": EXCLUDES_EVERY_STRING}}))
    source.send('{"kind": "photo"}')
    wait_until_empty(source)
    assert function.bodies == ['{"kind": "photo"}']


@pytest.mark.long("waits for the end of a lease")
def test_the_visibility_timeout_of_a_function_holds_during_an_upgrade(old_node, function):
    source = create_queue(old_node, VisibilityTimeout="1")
    Mapping(lambda_at(old_node.endpoint), source.arn, function.name)
    upgrade(old_node)

    def back_off(records):
        source.change({"ReceiptHandle": records[0]["receiptHandle"]}, 600)
        return ERROR

    for stage in ("unfinished", "finished"):
        function.answer(back_off, ERROR)
        for body in ("backs off", "fails"):
            count = len(function.records)
            source.send(f"{stage}: {body}")
            function.wait_for_records(count + 1)
        function.wait_for_records(count + 2)
        assert function.bodies[-3:] == [f"{stage}: {it}" for it in ("backs off", "fails", "fails")]
        assert Cluster([old_node]).command(0, "upgrade", "finish").returncode == 0


@pytest.mark.long("starts a released version")
def test_the_visibility_timeout_of_a_handler_holds_on_an_old_node(old_node, tmp_path):
    source = create_queue(old_node, VisibilityTimeout="1")
    bodies = [json.dumps([source.url, seconds, "raise"]) for seconds in (600, 2)]
    for body in bodies:
        source.send(body)
    flags = ("--batch-size", "1", "--timeout", "900")
    command = function_run("jobs", python("backing_off.handler"), *flags)
    with Host(command, tmp_path / "host", old_node.endpoint) as runner:
        runner.wait_until(lambda: len(runner.calls) >= 3)
        time.sleep(1)
        assert runner.bodies == [*bodies, bodies[1]]


@pytest.mark.long("restarts a node several times")
def test_counts_are_handed_over_only_after_the_upgrade(make_node, function, tmp_path):
    release = newest_below(COUNT_HANDOVER_LEVEL)
    arguments = write_configuration(tmp_path / "squorum.toml", [function])
    node = make_node(program=release.binary(), arguments=arguments)
    node.start()
    wait_for(lambda: node.status()["feature_level"] == release.feature_level)
    source = create_queue(node)
    Mapping(lambda_at(node.endpoint), source.arn, function.name)

    def calls() -> int:
        (listed,) = json.loads(output_of(node, "function", "list", "-o", "json"))["functions"]
        return listed["triggers"][0]["delivery"]["calls"]

    def call_once() -> None:
        source.send()
        wait_until_empty(source)

    upgrade(node)
    call_once()
    upgrade(node)
    call_once()
    # A successor looks for the counts of its predecessor every two seconds.
    time.sleep(5)
    assert calls() == 1

    output_of(node, "upgrade", "finish")
    upgrade(node)
    call_once()
    wait_for(lambda: calls() == 2)
