"""Filter criteria: matching messages reach the function, and the others are deleted."""

import json

import pytest

from squorum_tests.sqs.bulk import wait_until_empty
from squorum_tests.sqs.mapping import filters, rejected
from squorum_tests.sqs.redrive import send_dead_letters


@pytest.fixture
def check(connect, queue, function):
    """Checks that the patterns pass the bodies in `matching` and none of the `others`."""

    def check(patterns, matching, others):
        source, before = queue(), len(function.records)
        texts = [it if isinstance(it, str) else json.dumps(it) for it in matching + others]
        source.send_batch([{"Id": str(n), "MessageBody": text} for n, text in enumerate(texts)])
        connect(source, function, **filters(*patterns))
        wait_until_empty(source)
        assert sorted(function.bodies[before:]) == sorted(texts[: len(matching)]), patterns

    return check


@pytest.mark.lambda_fact("6.1-2")
def test_one_pattern_must_match_with_all_its_keys(check):
    check(
        [
            {"body": {"city": ["Rome", {"prefix": "Par"}], "n": [{"numeric": [">", 100]}]}},
            {"body": {"order": {"urgent": [True]}}},
        ],
        [{"city": "Rome", "n": 101}, {"city": "Paris", "n": 200}, {"order": {"urgent": True}}],
        [
            {"city": "Rome", "n": 100},
            {"city": "Oslo", "n": 101},
            {"city": "Rome"},
            {"urgent": True},
        ],
    )


@pytest.mark.lambda_fact("6.1")
def test_the_last_of_two_equal_keys_counts(check):
    check(['{"body": {"a": ["first"], "a": ["last"]}}'], [{"a": "last"}], [{"a": "first"}])


@pytest.mark.lambda_fact("6.3-4")
def test_operators(check):
    for rule, matching, others in (
        (None, [None], ["", "null"]),
        ("", [""], [None, " "]),
        ({"anything-but": ["x"]}, ["y"], ["x"]),
        ({"numeric": [">=", 100, "<", 200]}, [100, 199.5], [99, 200, "150"]),
        ({"prefix": "yes"}, ["yes-value"], ["no-yes"]),
        ({"suffix": ".png"}, ["a.png"], ["a.png.txt"]),
        ({"equals-ignore-case": "rome"}, ["ROME"], ["Roma"]),
    ):
        bodies = ([{"a": value} for value in values] for values in (matching, others))
        check([{"body": {"a": [rule]}}], *bodies)
    check([{"body": {"a": [{"exists": True}]}}], [{"a": 0}], [{"b": 0}])
    check([{"body": {"a": [{"exists": False}]}}], [{"b": 0}], [{"a": 0}])
    check([{"body": {"$or": [{"a": [1]}, {"b": [2]}]}}], [{"a": 1}, {"b": 2}], [{"a": 2}])


@pytest.mark.lambda_fact("6.4")
def test_numbers_are_compared_by_value(check):
    equal = [f'{{"n": {number}}}' for number in ("300", "300.0", "3e2", "[[30000E-2]]")]
    others = ['{"n": 300.5}', '{"n": "300"}']
    for rule in (300, 300.0, {"numeric": ["=", 300]}):
        check([{"body": {"n": [rule]}}], equal, others)
    check([{"body": {"n": [{"anything-but": [300]}]}}], others, equal)
    check([{"body": {"$or": [{"m": [1]}, {"n": [0]}]}}], ['{"n": -0.0}', '{"m": 1.0}'], others)


def test_a_large_integer_differs_from_its_neighbour(check):
    check([{"body": {"id": [{"anything-but": 2**53}]}}], [{"id": 2**53 + 1}], [{"id": 2**53}])


@pytest.mark.parametrize(
    "excluded", [{"prefix": ""}, {"suffix": ""}, {"prefix": ["a", ""]}, {"wildcard": "*"}], ids=str
)
def test_a_rule_that_excludes_every_string_is_rejected(connect, queue, function, excluded):
    settings = filters({"body": {"a": [{"anything-but": excluded}]}})
    with rejected("Invalid filter pattern definition."):
        connect(queue(), function, **settings)
    mapping = connect(queue(), function)
    with rejected("Invalid filter pattern definition."):
        mapping.update(**settings)


@pytest.mark.lambda_fact("6.5-8")
def test_the_pattern_and_the_body_must_be_of_the_same_kind(check):
    check([{"body": ["plain"]}], ["plain"], ["other", {"a": "plain"}])
    check([{"body": [{"prefix": "{"}]}], ["{ not JSON"], [{"a": 1}])
    check([{"body": {"a": [1]}}], [{"a": 1}], ["plain", '{"a": 1'])
    check([{"eventSource": ["aws:sqs"]}], ["plain", {"a": 1}], [])
    check([{"eventSource": ["aws:kinesis"]}], [], ["plain", {"a": 1}])


@pytest.mark.lambda_fact("6.2 6.8")
def test_a_pattern_can_match_attributes(connect, queue, function):
    pattern = {
        "messageAttributes": {"kind": {"stringValue": ["order"]}},
        "attributes": {"ApproximateReceiveCount": ["1"]},
    }
    connect(source := queue(), function, **filters(pattern))
    for kind in ("refund", "order"):
        source.send(kind, MessageAttributes={"kind": {"DataType": "String", "StringValue": kind}})
    source.send("no attributes")
    wait_until_empty(source)
    assert function.bodies == ["order"]


def test_other_messages_are_deleted_at_once_and_take_no_place_in_a_batch(connect, queue, function):
    source, dead = queue(), queue()
    send_dead_letters(source, dead)
    window = {"BatchSize": 2, "MaximumBatchingWindowInSeconds": 300}
    connect(source, function, **window, **filters({"body": ["keep"]}))
    for _ in range(3):
        source.send("drop")
    wait_until_empty(source)
    for body in ("keep", "drop", "keep"):
        source.send(body)
    wait_until_empty(source)
    assert [[record["body"] for record in event] for event in function.events] == [["keep"] * 2]
    assert dead.counters() == (0, 0, 0)


def test_a_filtered_message_does_not_block_its_group(connect, fifo, function):
    source = fifo()
    for number, body in enumerate(("drop", "keep 1", "drop", "drop", "keep 2")):
        source.send(body, group="g", id=str(number))
    connect(source, function, BatchSize=2, **filters({"body": [{"prefix": "keep"}]}))
    wait_until_empty(source)
    assert function.bodies == ["keep 1", "keep 2"]


def test_a_removed_filter_deletes_nothing_more(connect, queue, function):
    mapping = connect(source := queue(), function, **filters({"body": ["keep"]}))
    source.send("first")
    wait_until_empty(source)
    mapping.update(FilterCriteria={})
    source.send("second")
    wait_until_empty(source)
    assert function.bodies == ["second"]
