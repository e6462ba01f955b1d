"""The rules for tags below `squorum:control:`, and the filter of the queue list."""

import pytest

from squorum_tests.sqs import client
from squorum_tests.sqs.controls import (
    PREFIX,
    control_tags,
    controls_of,
    get,
    remove_controls,
    set_controls,
    tags_of,
    through,
)
from squorum_tests.sqs.queue import Queue, code_of, refused
from squorum_tests.waiting import wait_for

ALL = {
    "retry_delay": "max=600s min=1s",
    "paused": "true",
    "max_rate": "100/m burst=7",
    "max_in_flight": "120000",
    "max_messages": "1",
}
MALFORMED = {
    "retry_delay": ["", "1s", "max=1m", "min=2m max=1m", "min=1s max=13h", "min=1s factor=1.5"],
    "paused": ["", "yes", "2030-01-01", "10m"],
    "max_rate": ["", "14", "0/s", "-1/s", "14/d", "14/s burst=0", "99999999999999999999/s"],
    "max_in_flight": ["", "0", "120001", "1.5", "ten"],
    "max_messages": ["", "0", "-1", "99999999999999999999999"],
    "max_rates": ["14/s", "off"],
    "": ["true"],
}


def test_every_node_returns_the_original_text(shared_nodes, queue):
    jobs = queue()
    set_controls(jobs, **ALL)
    for node in shared_nodes:
        assert tags_of(through(node, jobs)) == control_tags(**ALL)
        assert {PREFIX + name for name in controls_of(node, jobs)} == set(control_tags(**ALL))


@pytest.mark.parametrize("how", ["off", "untag"])
def test_controls_end(node, queue, how):
    jobs = queue()
    set_controls(jobs, **ALL | {"max_rate": "1/h", "max_in_flight": 1, "retry_delay": "min=1h"})
    if how == "off":
        set_controls(jobs, **dict.fromkeys(ALL, "off"))
    else:
        remove_controls(jobs, *(name.replace("_", "-") for name in ALL))
    assert set(tags_of(jobs).values()) == ({"off"} if how == "off" else set())
    assert controls_of(node, jobs) == {}
    for _ in range(3):
        jobs.send()
    held = [jobs.receive_one() for _ in range(3)]
    jobs.change(held[0], 0)
    assert jobs.counters() == (1, 2, 0)


@pytest.mark.parametrize("protocol", client.PROTOCOLS)
def test_a_malformed_control_rejects_the_whole_request(node, queue, unique, protocol):
    sqs = client.sqs(node.endpoint, protocol=protocol)
    jobs, name = queue(), unique()
    for control, values in MALFORMED.items():
        for value in values:
            tags = {"team": "a", **control_tags(**{"max_messages": 5, control: value})}
            codes = [
                code_of(lambda tags=tags: sqs.tag_queue(QueueUrl=jobs.url, Tags=tags)),
                code_of(lambda tags=tags: sqs.create_queue(QueueName=name, tags=tags)),
            ]
            assert codes == ["InvalidParameterValue"] * 2, (control, value)
    assert (tags_of(jobs), controls_of(node, jobs)) == ({}, {})
    assert "QueueUrls" not in sqs.list_queues(QueueNamePrefix=name)


def test_the_error_names_the_tag(queue):
    with refused("InvalidParameterValue", f"…{PREFIX}max-rate…"):
        set_controls(queue(), max_rate="fast")


def test_a_near_miss_is_rejected_with_the_right_spelling(sqs, queue, unique):
    jobs = queue()
    for key, intended in (
        ("squorum:controls:paused", f"{PREFIX}paused"),
        ("squorum:paused", f"{PREFIX}paused"),
        ("Squorum.Control.Max_Rate", f"{PREFIX}max-rate"),
        ("squorum:procesing-seconds", "squorum:processing-seconds"),
    ):
        with refused("InvalidParameterValue", f"…Did you mean {intended}?"):
            sqs.tag_queue(QueueUrl=jobs.url, Tags={key: "true"})
        with refused("InvalidParameterValue", f"…Did you mean {intended}?"):
            sqs.create_queue(QueueName=unique(), tags={key: "true"})
    with refused("InvalidParameterValue", "…must be a whole number of seconds."):
        sqs.tag_queue(QueueUrl=jobs.url, Tags={"squorum:processing-seconds": "5m"})
    assert tags_of(jobs) == {}


def test_other_tags_are_stored_without_effect(node, queue):
    jobs = queue()
    keys = ("paused", "squorum:control", "squorum:owner", "squorum:resources-file")
    tags = dict.fromkeys(keys, "true")
    jobs.sqs.tag_queue(QueueUrl=jobs.url, Tags=tags)
    assert (tags_of(jobs), controls_of(node, jobs)) == (tags, {})
    jobs.send("delivered")
    assert jobs.receive_one()["Body"] == "delivered"


def test_a_new_queue_has_its_controls_from_the_start(shared_nodes, sqs, unique):
    tags = control_tags(max_in_flight=1)
    jobs = Queue(sqs, sqs.create_queue(QueueName=unique(), tags=tags)["QueueUrl"])
    clients = [through(node, jobs) for node in shared_nodes]
    for each in clients:
        each.send()
    jobs.receive_one()
    assert [each.receive() for each in clients] == [[], [], []]


def test_creating_an_existing_queue_neither_compares_nor_applies_controls(node, sqs, unique):
    """An application must still start after an operator has changed its limit."""
    name, own = unique(), {"team": "a", **control_tags(max_in_flight=5)}
    jobs = Queue(sqs, sqs.create_queue(QueueName=name, tags=own)["QueueUrl"])
    set_controls(jobs, max_in_flight=2, paused="true")
    changed = tags_of(jobs)
    other, malformed = control_tags(paused="false", max_messages=1), control_tags(max_rate="fast")
    for tags in (own, own | other, own | malformed, {"team": "a"}):
        assert sqs.create_queue(QueueName=name, tags=tags)["QueueUrl"] == jobs.url
        assert tags_of(jobs) == changed
        assert controls_of(node, jobs) == {"max-in-flight": "2", "paused": "true"}


def test_other_changes_keep_the_controls(node, queue):
    jobs = queue()
    set_controls(jobs, paused="true")
    set_controls(jobs, max_messages=5)
    jobs.sqs.tag_queue(QueueUrl=jobs.url, Tags={"team": "a"})
    jobs.sqs.untag_queue(QueueUrl=jobs.url, TagKeys=["team", f"{PREFIX}max-rate"])
    jobs.set(VisibilityTimeout=7)
    jobs.purge()
    jobs.send()
    assert controls_of(node, jobs) == {"paused": "true", "max-messages": "5"}
    assert jobs.receive() == []


def test_queues_are_filtered_by_tag(node, sqs, unique):
    key = unique()
    tags = {"a": {key: "red"}, "b": {key: "x=y z"}, "c": {key: ""}, "d": {f"{key}2": "red"}}
    for name, own in tags.items():
        Queue(sqs, sqs.create_queue(QueueName=f"{key}-{name}", tags=own)["QueueUrl"]).send()

    def names(tag: str, **more: object) -> str:
        listed = get(node, "/queues", tag=tag, **more)["queues"]
        return "".join(sorted(it["name"].removeprefix(f"{key}-") for it in listed))

    assert names(key) == "abc"
    assert [names(f"{key}={value}") for value in ("red", "x=y z", "", "re")] == ["a", "b", "c", ""]
    assert names(key, search=f"{key}-b") == "b"
    assert get(node, "/queues", tag=key, limit=1)["queue_count"] == 3
    wait_for(lambda: get(node, "/queues", tag=key)["totals"]["visible"] == 3)
