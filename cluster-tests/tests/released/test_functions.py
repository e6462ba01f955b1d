"""Mappings and filter policies that a release stored."""

import json
import time

import pytest

from squorum_tests.nodes.cluster import output_of
from squorum_tests.nodes.released import RELEASES, newest_below
from squorum_tests.nodes.upgrading import finish_upgrade, restart
from squorum_tests.programs.function import Function, write_configuration
from squorum_tests.sqs.bulk import wait_until_empty
from squorum_tests.sqs.mapping import Mapping, filters, lambda_at, rejected
from squorum_tests.sqs.queue import queue_on
from squorum_tests.sqs.topic import sns_at
from squorum_tests.waiting import wait_for

pytestmark = pytest.mark.released_binary

EXCLUDES_EVERY_STRING = {"kind": [{"anything-but": {"prefix": ""}}]}
COUNT_HANDOVER_LEVEL = 18


@pytest.fixture
def function():
    with Function("resize", timeout=1) as function:
        yield function


@pytest.fixture
def old_node(make_node, function, tmp_path):
    """A running node of the last release that accepted such filters."""
    (release,) = (it for it in RELEASES if it.feature_level == 11)
    arguments = write_configuration(tmp_path / "squorum.toml", [function])
    node = make_node(program=release.binary(), arguments=arguments)
    node.start()
    return node


def test_stored_filters_that_exclude_every_string_can_be_kept(old_node, function):
    source, pattern = queue_on(old_node, "jobs"), {"body": EXCLUDES_EVERY_STRING}
    mapping = Mapping(lambda_at(old_node.endpoint), source.arn, function.name, **filters(pattern))
    sns = sns_at(old_node.endpoint)
    subscription = {
        "TopicArn": sns.create_topic(Name="events")["TopicArn"],
        "Protocol": "sqs",
        "Endpoint": source.arn,
        "Attributes": {"FilterPolicy": json.dumps(EXCLUDES_EVERY_STRING)},
    }
    sns.subscribe(**subscription)
    restart(old_node)

    sns.subscribe(**subscription)
    mapping.update(BatchSize=5)
    mapping.update(**filters(json.dumps(pattern, indent=2), {"body": ["other"]}))
    with rejected("Invalid filter pattern definition."):
        mapping.update(**filters({"body": {"other": EXCLUDES_EVERY_STRING}}))
    source.send('{"kind": "photo"}')
    wait_until_empty(source)
    assert function.bodies == ['{"kind": "photo"}']


@pytest.mark.long("restarts a node several times")
def test_counts_are_handed_over_only_after_the_upgrade(make_node, function, tmp_path):
    release = newest_below(COUNT_HANDOVER_LEVEL)
    arguments = write_configuration(tmp_path / "squorum.toml", [function])
    node = make_node(program=release.binary(), arguments=arguments)
    node.start()
    wait_for(lambda: node.status()["feature_level"] == release.feature_level)
    source = queue_on(node, "jobs")
    Mapping(lambda_at(node.endpoint), source.arn, function.name)

    def calls() -> int:
        (listed,) = json.loads(output_of(node, "function", "list", "-o", "json"))["functions"]
        return listed["triggers"][0]["delivery"]["calls"]

    def call_once() -> None:
        source.send()
        wait_until_empty(source)

    restart(node)
    call_once()
    restart(node)
    call_once()
    # A successor looks for the counts of its predecessor every two seconds.
    time.sleep(5)
    assert calls() == 1

    finish_upgrade(node)
    restart(node)
    call_once()
    wait_for(lambda: calls() == 2)
