"""Jobs that involve thousands of queues, topics or schedules."""

import json
import math
import time
from collections.abc import Iterator
from functools import cache

from features import wire
from features.api import Api, arn, body, url
from features.figures import Bar, Baseline, Figure
from features.messages import raw_publish
from features.testbed import CPU_US, Cost, Testbed
from features.wire import JobFailed
from squorum_tests.sqs.schedule import at, definition

QUEUES = 5000
PAGE = 1000
# The slowest creation of schedules for which they are all stored before they are due.
SCHEDULES_PER_SECOND_MIN = 2000


def schedules(bed: Testbed) -> Iterator[Figure]:
    count, scheduler = bed.scaled(10_000), Api("scheduler", bed.nodes[0])
    bed.create_queues("scheduled")
    baseline = bed.batched_sends
    due = math.ceil(time.time() + 1 + count / SCHEDULES_PER_SECOND_MIN)
    schedule = definition(arn("sqs", "scheduled"), at(due), Input=body())
    bed.call_all(
        scheduler.request("CreateSchedule", Name=f"s{n}", **schedule) for n in range(count)
    )
    if time.time() > due:
        raise JobFailed("the schedules were due before all of them had been created")
    time.sleep(due - time.time())
    bed.wait_for_count(count, "scheduled")
    yield Figure("schedules", count / (time.time() - due), baseline, Bar(1 / 3, is_minimum=True))


def apply(bed: Testbed) -> Iterator[Figure]:
    """Half of the resources are queues, a quarter are topics, and a quarter are subscriptions."""
    queues, topics = range(bed.scaled(500)), range(bed.scaled(500) // 2)
    creations = [bed.sqs.request("CreateQueue", QueueName=f"called-{n}") for n in queues]
    creations += [bed.sns.request("CreateTopic", Name=f"called-{n}") for n in topics]
    subscriptions = [bed.subscription(f"called-{n}", f"called-{n}") for n in topics]
    calls = bed.cost(lambda: (bed.call_all(creations), bed.call_all(subscriptions)))
    bed.settle()
    file = {
        "queues": {f"applied-{n}": {} for n in queues},
        "topics": {f"applied-{n}": {"subscriptions": [{"queue": f"applied-{n}"}]} for n in topics},
    }
    (bed.directory / "resources.json").write_text(json.dumps(file))
    applied = bed.cost(lambda: bed.run("apply", "resources.json", "--yes"))
    bed.run("apply", "resources.json", "--check")
    bed.settle()
    baseline = Baseline("parallel calls", calls.seconds * 1000, "ms")
    yield Figure("apply", applied.seconds * 1000, baseline, Bar(2))


@cache
def single_send(bed: Testbed) -> Baseline:
    count = bed.scaled(10_000)
    bed.create_queues("single")
    request = bed.sqs.request("SendMessage", QueueUrl=url("single"), MessageBody=body())
    bed.call_all([request] * wire.CONNECTIONS)
    cost = bed.cost(lambda: bed.call_all([request] * count))
    bed.expect(count + wire.CONNECTIONS, "single")
    return Baseline("a single send", cost.cpu_us_per(count), CPU_US)


def crowd(bed: Testbed) -> list[str]:
    return [f"crowd-{n:06}" for n in range(bed.scaled(QUEUES))]


@cache
def create_crowd(bed: Testbed) -> Cost:
    """Creates the queues that the following jobs share."""
    requests = [bed.sqs.request("CreateQueue", QueueName=name) for name in crowd(bed)]
    return bed.cost_with_background(lambda: bed.call_all(requests))


def expect_crowd(bed: Testbed, count: int) -> None:
    pages = bed.sqs.boto3.get_paginator("list_queues")
    pages = pages.paginate(QueueNamePrefix="crowd-", PaginationConfig={"PageSize": PAGE})
    if (found := sum(len(page.get("QueueUrls", [])) for page in pages)) != count:
        raise JobFailed(f"expected {count} queues, but found {found}")


def create_queue(bed: Testbed) -> Iterator[Figure]:
    baseline, count = single_send(bed), len(crowd(bed))
    cost = create_crowd(bed)
    expect_crowd(bed, count)
    yield Figure("create-queue", cost.cpu_us_per(count), baseline, Bar(5))


def list_queues(bed: Testbed) -> Iterator[Figure]:
    """The bars are 1.6 ms and 0.63 ms on a machine on which a raw publish takes 100 µs per message."""
    baseline, calls = raw_publish(bed), bed.scaled(300)
    create_crowd(bed)

    def cpu_us(expected: int, **options: object) -> float:
        requests = [bed.sqs.request("ListQueues", **options)] * calls
        cost = bed.cost(lambda: wire.call_all(bed.ports, requests, len(bed.ports)))
        if (found := len(json.loads(bed.call_all(requests[:1])[0])["QueueUrls"])) != expected:
            raise JobFailed(f"expected {expected} queues in the list, but found {found}")
        return cost.cpu_us_per(calls)

    page = min(PAGE, len(crowd(bed)))
    yield Figure("list-queues, a page", cpu_us(page, MaxResults=page), baseline, Bar(16))
    narrow = cpu_us(10, QueueNamePrefix=crowd(bed)[-1][:-1])
    yield Figure("list-queues, a narrow prefix", narrow, baseline, Bar(6.3))


def delete_queue(bed: Testbed) -> Iterator[Figure]:
    baseline = single_send(bed)
    create_crowd(bed)
    requests = [bed.sqs.request("DeleteQueue", QueueUrl=url(name)) for name in crowd(bed)]
    cost = bed.cost_with_background(lambda: bed.call_all(requests))
    expect_crowd(bed, 0)
    yield Figure("delete-queue", cost.cpu_us_per(len(requests)), baseline, Bar(5))
