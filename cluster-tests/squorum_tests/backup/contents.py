"""Fills a cluster with one resource of every kind and with messages in every state, and checks them.

The committed sample backup has these contents, so `check` must keep accepting what `fill` wrote.
"""

import json
from typing import Any

from squorum_tests.nodes.node import Node
from squorum_tests.nodes.stored import bodies, by_group, check_groups, receive_exactly
from squorum_tests.programs.function import Function
from squorum_tests.sqs import client, redrive
from squorum_tests.sqs.access_keys import ANY, ROOT, AccessKey
from squorum_tests.sqs.identities import new_user
from squorum_tests.sqs.mapping import Mapping, filters, members
from squorum_tests.sqs.policies import allow
from squorum_tests.sqs.queue import Queue, code_of
from squorum_tests.sqs.topic import RAW, Topic, queue_arn, typed

QUEUES = ("jobs", "jobs-dead", "orders.fifo", "inbox", "calls")
JOBS, ORDERS, ORDER_GROUPS = 12, 8, 2
HELD_SECONDS = 3600
FUNCTION = "work"
TAGS = {"team": "billing"}
TAG_LIST = [{"Key": "team", "Value": "billing"}]


def connect(node: Node, service: str = "sqs", key: AccessKey = ROOT) -> Any:
    return client.of_service(service, node.endpoint, key, attempts=5)


def queue_of(node: Node, name: str, key: AccessKey = ROOT) -> Queue:
    return Queue(connect(node, "sqs", key), f"{node.endpoint}/{client.ACCOUNT}/{name}")


def new_queue(node: Node, name: str, **attributes: object) -> Queue:
    sqs, texts = connect(node), {key: str(value) for key, value in attributes.items()}
    if name.endswith(".fifo"):
        texts["FifoQueue"] = "true"
    return Queue(sqs, sqs.create_queue(QueueName=name, Attributes=texts, tags=TAGS)["QueueUrl"])


def fill(node: Node) -> dict:
    """Returns what `check` needs, as JSON data. The node must have authentication and `FUNCTION`."""
    jobs, dead, orders, inbox, calls = (new_queue(node, name) for name in QUEUES)
    redrive.send_dead_letters(jobs, dead)
    jobs.send("poison")
    redrive.dead_letter(jobs, dead)
    jobs.send("deleted")
    jobs.delete(jobs.receive_one())
    jobs.send("held")
    held_job = jobs.receive_one(VisibilityTimeout=HELD_SECONDS)
    jobs.send("delayed", DelaySeconds=900)
    sent = [jobs.send(f"job {n}", MessageAttributes=attributes_of(n)) for n in range(JOBS)]

    for number in range(ORDERS):
        send_order(orders, number)
        if number == 0:
            orders.delete(orders.receive_one())
        if number == 1:
            held_order = orders.receive_one(VisibilityTimeout=HELD_SECONDS)

    topic = Topic(connect(node, "sns"), "events")
    topic.sns.tag_resource(ResourceArn=topic.arn, Tags=TAG_LIST)
    topic.may_send_to(inbox)
    topic.subscribe(inbox, FilterPolicy={"kind": ["wanted"]}, **RAW)
    topic.publish("before", MessageAttributes=typed(kind="wanted"))
    inbox.receive_one(wait=20, VisibilityTimeout=0)

    calls.send('{"n": 1}')
    only_numbers = filters({"body": {"n": [{"exists": True}]}})
    api = connect(node, "lambda")
    mapping = Mapping(api, calls.arn, FUNCTION, Enabled=False, Tags=TAGS, **only_numbers)

    iam = connect(node, "iam")
    reader = new_user(iam, "reader", allow("sqs:ReceiveMessage", queue_arn("inbox")))
    iam.tag_user(UserName="reader", Tags=TAG_LIST)
    return {
        "definitions": describe(node, mapping.uuid),
        "mapping": mapping.uuid,
        "job_ids": [response["MessageId"] for response in sent],
        "held_job": held_job["ReceiptHandle"],
        "held_order": held_order["ReceiptHandle"],
        "reader": [reader.id, reader.secret],
    }


def attributes_of(number: int) -> dict:
    return typed(n=number, b=bytes([0, 255, number]))


def send_order(orders: Queue, number: int) -> None:
    orders.send(f"order {number}", group=f"c{number % ORDER_GROUPS}", id=f"o{number}")


def describe(node: Node, mapping_id: str) -> dict:
    """Returns the definitions and the message counts, without changing anything."""
    sns, api, iam = (connect(node, service) for service in ("sns", "lambda", "iam"))
    found = {}
    for name in QUEUES:
        queue = queue_of(node, name)
        found[name] = queue.attributes() | queue.sqs.list_queue_tags(QueueUrl=queue.url)["Tags"]
    arn = f"arn:aws:sns:{client.REGION}:{client.ACCOUNT}:events"
    (subscription,) = sns.list_subscriptions_by_topic(TopicArn=arn)["Subscriptions"]
    mapping = api.get_event_source_mapping(UUID=mapping_id)
    responses = {
        "topic": sns.get_topic_attributes(TopicArn=arn),
        "topic tags": sns.list_tags_for_resource(ResourceArn=arn),
        "subscription": sns.get_subscription_attributes(
            SubscriptionArn=subscription["SubscriptionArn"]
        ),
        "mapping": mapping,
        "mapping tags": api.list_tags(Resource=mapping["EventSourceMappingArn"]),
        "user": iam.get_user(UserName="reader"),
        "user policy": iam.get_user_policy(UserName="reader", PolicyName="own"),
    }
    found |= {name: members(response) for name, response in responses.items()}
    return json.loads(json.dumps(found, default=lambda time: time.timestamp()))


def assert_includes(found: Any, expected: Any, path: str = "") -> None:
    """Allows additional keys, because a later version may return more attributes."""
    if not isinstance(expected, dict):
        assert found == expected, path
        return
    for key, value in expected.items():
        assert key in found, f"{path}/{key} is missing"
        assert_includes(found[key], value, f"{path}/{key}")


def check(node: Node, filled: dict, function: Function) -> None:
    """Checks everything that `fill` made. This consumes the messages."""
    assert_includes(describe(node, filled["mapping"]), filled["definitions"])
    check_jobs(node, filled)
    check_orders(node, filled)

    assert code_of(connect(node, "sqs", ANY).list_queues) == "InvalidClientTokenId"
    topic = Topic(connect(node, "sns"), "events")
    for kind in ("unwanted", "wanted"):
        topic.publish(kind, MessageAttributes=typed(kind=kind))
    inbox = queue_of(node, "inbox", AccessKey(*filled["reader"]))
    assert bodies(receive_exactly(inbox, 2)) == ["before", "wanted"]
    assert code_of(inbox.send) == "AccessDenied"

    connect(node, "lambda").update_event_source_mapping(UUID=filled["mapping"], Enabled=True)
    assert [record["body"] for record in function.wait_for_records(1)] == ['{"n": 1}']


def check_jobs(node: Node, filled: dict) -> None:
    jobs = queue_of(node, "jobs")
    assert jobs.counters() == (JOBS, 1, 1)
    messages = receive_exactly(jobs, JOBS, delete=True)
    assert {it["Body"]: (it["MessageId"], it["MessageAttributes"]) for it in messages} == {
        f"job {n}": (message_id, attributes_of(n)) for n, message_id in enumerate(filled["job_ids"])
    }
    jobs.delete({"ReceiptHandle": filled["held_job"]})
    assert jobs.counters() == (0, 0, 1)
    assert queue_of(node, "jobs-dead").receive_one()["Body"] == "poison"


def check_orders(node: Node, filled: dict) -> None:
    """Order 0 was deleted. Order 1 is in flight, and blocks its group."""
    orders = queue_of(node, "orders.fifo")
    for duplicate in range(3):
        send_order(orders, duplicate)
    send_order(orders, ORDERS)
    expected = by_group(range(2, ORDERS + 1), ORDER_GROUPS)
    check_groups(orders, {"c0": expected["c0"]})
    orders.delete({"ReceiptHandle": filled["held_order"]})
    check_groups(orders, {"c1": expected["c1"]})
