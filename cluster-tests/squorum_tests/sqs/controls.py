"""Sets delivery controls, and reads what the admin API reports about them and about dead letters."""

import time
import urllib.parse
from collections.abc import Iterable
from fractions import Fraction
from typing import Any

from squorum_tests.nodes.node import Node
from squorum_tests.sqs import client
from squorum_tests.sqs.queue import Queue
from squorum_tests.sqs.selected import Browser
from squorum_tests.waiting import wait_for

PREFIX = "squorum:control:"
FULL = "ThrottlingException"
DIAGNOSIS_SECONDS_MAX = 120.0


def control_tags(**controls: object) -> dict[str, str]:
    """Turns `max_rate="14/s"` into the tag `squorum:control:max-rate`."""
    return {PREFIX + name.replace("_", "-"): str(value) for name, value in controls.items()}


def set_controls(queue: Queue, **controls: object) -> None:
    queue.sqs.tag_queue(QueueUrl=queue.url, Tags=control_tags(**controls))


def remove_controls(queue: Queue, *names: str) -> None:
    queue.sqs.untag_queue(QueueUrl=queue.url, TagKeys=[PREFIX + name for name in names])


def tags_of(queue: Queue) -> dict[str, str]:
    return queue.sqs.list_queue_tags(QueueUrl=queue.url).get("Tags", {})


def through(node: Node, queue: Queue) -> Queue:
    """Returns a client for the queue that uses only this node and never retries."""
    return Queue(client.sqs(node.endpoint), queue.url)


def get(node: Node, path: str, **parameters: object) -> Any:
    return node.admin_json(f"{path}?{urllib.parse.urlencode(parameters)}")


def summary(node: Node, queue: Queue) -> dict:
    return get(node, f"/queues/{client.ACCOUNT}/{queue.name}")


def controls_of(node: Node, queue: Queue) -> dict[str, str]:
    """Returns the controls that are in effect."""
    return summary(node, queue).get("controls", {})


def problems_of(node: Node, queue: Queue) -> dict[str, dict]:
    """Returns the queue's problems by kind, starting with the most serious one."""
    return {it["kind"]: it for it in summary(node, queue).get("problems", [])}


def diagnosed(node: Node, queue: Queue, kind: str) -> dict:
    problems = wait_for(
        lambda: problems_of(node, queue), until=lambda it: kind in it, seconds=DIAGNOSIS_SECONDS_MAX
    )
    return problems[kind]


def causes(node: Node, queue: Queue, **parameters: object) -> list[dict]:
    """Returns the groups of all pages added up, starting with the largest."""
    groups: dict[str, dict] = {}
    for page in Browser(node, queue).pages("causes", **parameters):
        assert page["unreadable"] == 0
        assert page["scanned"] == sum(group["count"] for group in page["causes"])
        for group in page["causes"]:
            groups.setdefault(group["id"], {**group, "count": 0})["count"] += group["count"]
    return sorted(groups.values(), key=lambda group: -group["count"])


def report_error(queue: Queue, text: str, *messages: dict, seconds: int = 0) -> None:
    """Changes the visibility of the messages with a `Squorum-Error` header."""

    def add_header(request: Any, **_details: object) -> None:
        request.headers["Squorum-Error"] = urllib.parse.quote(text)

    queue.sqs.meta.events.register("before-sign", add_header)
    try:
        if len(messages) == 1:
            queue.change(messages[0], seconds)
            return
        entries = [
            {"Id": str(number), "ReceiptHandle": it["ReceiptHandle"], "VisibilityTimeout": seconds}
            for number, it in enumerate(messages)
        ]
        response = queue.sqs.change_message_visibility_batch(QueueUrl=queue.url, Entries=entries)
        assert not response.get("Failed"), response["Failed"]
    finally:
        queue.sqs.meta.events.unregister("before-sign", add_header)


def now_ms() -> int:
    return time.time_ns() // 1_000_000


def first_receive_ms(message: dict) -> int:
    """Returns the server's time of the first delivery, from a receive, a peek or an event."""
    attributes = message.get("Attributes") or message["attributes"]
    return int(attributes["ApproximateFirstReceiveTimestamp"])


def burst_used(times_ms: Iterable[int], per_second: int) -> Fraction:
    """Returns the most by which the deliveries of any period exceed `per_second * period`."""
    largest, lowest = Fraction(0), None
    for number, time_ms in enumerate(sorted(times_ms)):
        ahead = number - Fraction(per_second * time_ms, 1000)
        lowest = ahead if lowest is None else min(lowest, ahead)
        largest = max(largest, ahead - lowest + 1)
    return largest
