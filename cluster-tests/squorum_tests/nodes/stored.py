"""Checks of the data sets `one` and `three`, which `cluster-tests/released/README.md` describes."""

import json
import re
import time
from collections import defaultdict
from collections.abc import Iterable
from typing import Any

from squorum_tests.nodes.node import ADMIN_DEADLINE_SECONDS, Node
from squorum_tests.sqs.queue import Queue

JOBS, TENANT_MESSAGES, FIFO_MESSAGES = 200, 30, 60
ORDER_GROUPS, FAST_GROUPS = 4, 7
DELAY_SECONDS = {"15 minutes": 900, "ten days": 864_000}
RECEIVE_DEADLINE_SECONDS = 60.0


def queue(sqs: Any, name: str) -> Queue:
    return Queue(sqs, sqs.get_queue_url(QueueName=name)["QueueUrl"])


def queue_names(sqs: Any) -> list[str]:
    return sorted(url.rsplit("/", 1)[1] for url in sqs.list_queues()["QueueUrls"])


def receive_exactly(source: Queue, count: int, delete: bool = False) -> list[dict]:
    """Waits for `count` messages and checks that no further message is available."""
    messages: list[dict] = []
    deadline = time.monotonic() + RECEIVE_DEADLINE_SECONDS
    while (batch := source.receive(wait=1)) or len(messages) < count:
        messages += batch
        progress = f"received {len(messages)} messages from {source.name}, expected {count}"
        assert len(messages) <= count, progress
        assert time.monotonic() < deadline, progress
        if delete:
            for message in batch:
                source.delete(message)
    return messages


def bodies(messages: list[dict]) -> list[str]:
    return sorted(message["Body"] for message in messages)


def check_queues(sqs: Any, manifest: dict) -> None:
    """Checks names, attributes, message counts and tags without changing anything."""
    expected = manifest["queues"]
    assert queue_names(sqs) == sorted(expected)
    for name, stored in expected.items():
        found = queue(sqs, name)
        assert found.attributes() == normalized(stored["attributes"]), name
        tags = sqs.list_queue_tags(QueueUrl=found.url).get("Tags", {})
        assert tags == stored["tags"], name


def normalized(attributes: dict[str, str]) -> dict[str, str]:
    """Version 0.1.0 returned a redrive policy verbatim. Later versions normalize it, like AWS."""
    if "RedrivePolicy" not in attributes:
        return attributes
    given = json.loads(attributes["RedrivePolicy"])
    policy = {
        "deadLetterTargetArn": given["deadLetterTargetArn"],
        "maxReceiveCount": int(given["maxReceiveCount"]),
    }
    return {**attributes, "RedrivePolicy": json.dumps(policy, separators=(",", ":"))}


def check_messages(sqs: Any, node: Node, manifest: dict, shift_seconds_max: int = 0) -> None:
    """Checks deduplication, then receives and checks every message.

    A restore moves a scheduled message's `SentTimestamp`, by at most `shift_seconds_max`.
    """
    check_deduplication(sqs)
    check_jobs(sqs, manifest)
    check_tenants(sqs, node, shift_seconds_max)
    check_orders(sqs, manifest)
    check_fast(sqs)


def check_deduplication(sqs: Any) -> None:
    orders, fast = queue(sqs, "orders.fifo"), queue(sqs, "fast.fifo")
    before = orders.counters(), fast.counters()
    # Order 0 has been deleted, but its deduplication ID must still be known.
    for number in (0, 5):
        orders.send("again", group=f"c{number % ORDER_GROUPS}", id=f"o{number}")
    fast.send("fast 8", group=f"c{8 % FAST_GROUPS}")
    assert (orders.counters(), fast.counters()) == before


def check_jobs(sqs: Any, manifest: dict) -> None:
    """Messages that were already received once must move to the dead-letter queue."""
    poisoned = manifest["poison_received_once"]
    expected = sorted(set(range(JOBS)) - {number_of_body(body) for body in poisoned})
    messages = receive_exactly(queue(sqs, "jobs"), len(expected))
    assert sorted(map(number_of, messages)) == expected
    for message in messages:
        number, attributes = number_of(message), message["MessageAttributes"]
        assert attributes["n"] == {"StringValue": str(number), "DataType": "Number"}
        assert attributes["b"]["BinaryValue"] == bytes([0, 255, number % 10])
    assert bodies(receive_exactly(queue(sqs, "jobs-dead"), len(poisoned))) == sorted(poisoned)


def check_tenants(sqs: Any, node: Node, shift_seconds_max: int = 0) -> None:
    visible = receive_exactly(queue(sqs, "tenants"), TENANT_MESSAGES)
    assert bodies(visible) == sorted(f"tenant {number}" for number in range(TENANT_MESSAGES))
    path = "/queues/000000000000/tenants/messages?state=delayed"
    status, text = node.admin_get(path, ADMIN_DEADLINE_SECONDS)
    assert status == 200, text
    messages = json.loads(text)["messages"]
    delays = [m["VisibleAt"] - int(m["Attributes"]["SentTimestamp"]) for m in messages]
    delayed, scheduled = sorted(round(delay / 1000) for delay in delays)
    assert delayed == DELAY_SECONDS["15 minutes"]
    assert 0 <= DELAY_SECONDS["ten days"] - scheduled <= shift_seconds_max


def check_orders(sqs: Any, manifest: dict) -> None:
    """A group stays blocked until its in-flight messages are deleted with the stored handles."""
    orders = queue(sqs, "orders.fifo")
    held = [number_of(message) for message in manifest["held_orders"]]
    gone = {number_of_body(manifest["deleted_order"]), *held}
    expected = by_group((n for n in range(FIFO_MESSAGES) if n not in gone), ORDER_GROUPS)
    (group,) = by_group(held, ORDER_GROUPS)
    blocked = {group: expected.pop(group)}
    check_groups(orders, expected)
    for message in manifest["held_orders"]:
        orders.delete(message)
    check_groups(orders, blocked)


def check_fast(sqs: Any) -> None:
    check_groups(queue(sqs, "fast.fifo"), by_group(range(FIFO_MESSAGES), FAST_GROUPS))


def check_groups(fifo: Queue, expected: dict[str, list[int]]) -> list[dict]:
    """Consumes the available messages and checks the order within each group. Returns them."""
    messages = receive_exactly(fifo, sum(map(len, expected.values())), delete=True)
    found = defaultdict(list)
    for message in messages:
        found[message["Attributes"]["MessageGroupId"]].append(number_of(message))
    assert dict(found) == expected
    return messages


def by_group(numbers: Iterable[int], groups: int, prefix: str = "c") -> dict[str, list[int]]:
    found = defaultdict(list)
    for number in numbers:
        found[f"{prefix}{number % groups}"].append(number)
    return dict(found)


def number_of(message: dict) -> int:
    return number_of_body(message["Body"])


def number_of_body(body: str) -> int:
    return int(re.match(r"\w+ (\d+)", body)[1])
