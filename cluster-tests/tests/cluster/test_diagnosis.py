"""Every node names each kind of problem, with its cause, its start time and the next step."""

import json
import re
import time

import pytest

from squorum_tests.nodes.cluster import output_of
from squorum_tests.programs.web_endpoint import Response
from squorum_tests.sqs.mapping import Mapping, lambda_at
from squorum_tests.sqs.redrive import send_dead_letters
from squorum_tests.sqs.topic import Topic, queue_at, sns_at
from squorum_tests.sqs.web_subscriber import function_arn, subscribe
from squorum_tests.waiting import wait_for

# A start time that is not stored anywhere is accurate to one sampling interval.
SLACK_SECONDS = 15
PROCESSING_SECONDS = 60


@pytest.fixture(scope="module")
def node_arguments(web):
    return ("--function", f"resize={web.url}/resize", "--function", f"audit={web.url}/audit")


def problems(node, resource):
    found = node.admin_json("/problems")["problems"]
    return {it["problem"]: it for it in found if it["resource"] == resource}


def diagnosed(nodes, resource, problem, began):
    """Waits until every node reports the problem, and returns the last node's diagnosis."""
    for node in nodes:
        wait_for(lambda node=node: problem in problems(node, resource))
        found = problems(node, resource)[problem]
        assert began - SLACK_SECONDS <= found["since_ms"] / 1000 <= time.time() + 1
        assert found["next_step"].endswith(".")
    print(f"{problem} was named by all nodes {time.time() - began:.1f} s after it began")
    return found


def resolved(nodes, resource):
    wait_for(lambda: not any(problems(node, resource) for node in nodes))


def listed_as(node, queue):
    row = output_of(node, "queue", "list", "--search", queue.name).splitlines()[1]
    return re.split(r"\s{2,}", row.strip())[1]


def exported(node, *parts):
    lines = node.admin_get("/metrics", 30)[1].splitlines()
    series = [line for line in lines if "_problem_start_time_seconds{" in line]
    return any(all(part in line for part in parts) for line in series)


def test_a_poison_message_is_found_behind_an_older_message(node, shared_nodes):
    queue = queue_at(node.endpoint, "poisoned")
    queue.send_batch(
        [{"Id": str(n), "MessageBody": "later", "DelaySeconds": 900} for n in range(10)]
    )
    poison, began = queue.send("poison")["MessageId"], time.time()
    for _ in range(66):
        message = queue.receive_one(VisibilityTimeout=0)
    assert poison in diagnosed(shared_nodes, queue.arn, "poison-message", began)["cause"]
    wait_for(lambda: "66 times" in problems(node, queue.arn)["poison-message"]["cause"])
    assert listed_as(node, queue) == "poison message"
    assert f"/poisoned --id {poison}" in output_of(node, "queue", "show", queue.name)
    assert exported(node, 'queue="poisoned"', 'problem="poison-message"')
    queue.delete(message)
    resolved(shared_nodes, queue.arn)


def test_a_blocked_group_is_named(node, shared_nodes):
    queue, group = queue_at(node.endpoint, "blocked.fifo"), 'acme"}\\<b>$(id)'
    first = queue.send(group=group, id="1")["MessageId"]
    for number in range(2, 6):
        queue.send(group=group, id=str(number))
    began = time.time()
    for _ in range(3):
        queue.receive(maximum=1, wait=5, VisibilityTimeout=0)
    found = diagnosed(shared_nodes, queue.arn, "blocked-group", began)
    assert (found["group_id"], found["message_id"]) == (group, first)
    assert f"The group {group} has 4 messages waiting" in found["cause"]
    assert group not in found["command"]
    assert listed_as(node, queue) == "blocked group"
    assert exported(node, f"group={json.dumps(group)}")
    queue.purge()
    resolved(shared_nodes, queue.arn)


def test_a_redrive_policy_without_effect_is_reported(node, shared_nodes):
    source, dead = queue_at(node.endpoint, "source"), queue_at(node.endpoint, "target")
    send_dead_letters(source, dead, 3)
    assert not problems(node, source.arn)
    began = time.time()
    dead.set(RedriveAllowPolicy=json.dumps({"redrivePermission": "denyAll"}))
    found = diagnosed(shared_nodes, source.arn, "dead-letter-queue-denied", began)
    assert "RedriveAllowPolicy of target" in found["cause"]
    began = time.time()
    dead.delete_queue()
    found = diagnosed(shared_nodes, source.arn, "dead-letter-queue-missing", began)
    assert found["command"] == "squorum queue create 000000000000/us-east-1/target"
    assert listed_as(node, source) == "dead-letter queue missing"
    source.set(RedrivePolicy="")
    resolved(shared_nodes, source.arn)


def test_a_loop_of_dead_letter_queues_is_reported(node, shared_nodes):
    first, second = queue_at(node.endpoint, "first"), queue_at(node.endpoint, "second")
    began = time.time()
    for source in (first, second):
        send_dead_letters(source, first, 3)
    assert listed_as(node, first) == "dead-letter loop"
    found = diagnosed(shared_nodes, first.arn, "dead-letter-loop", began)
    assert (found["kind"], found["severity"]) == ("dead-letter-loop", "critical")
    assert "its own dead-letter queue" in found["cause"]
    assert not problems(node, second.arn)
    send_dead_letters(first, second, 3)
    found = diagnosed(shared_nodes, second.arn, "dead-letter-loop", began)
    assert "first leads back to this queue" in found["cause"]
    first.set(RedrivePolicy="")
    resolved(shared_nodes, first.arn)
    resolved(shared_nodes, second.arn)


def test_a_failing_function_is_a_problem_of_its_queue(node, shared_nodes, web):
    web.route("/resize", lambda _request: Response(429))
    queue = queue_at(node.endpoint, "images")
    Mapping(lambda_at(node.endpoint), queue.arn, "resize")
    began = time.time()
    queue.send()
    found = diagnosed(shared_nodes, queue.arn, "failing-function", began)
    assert "the function resize" in found["cause"]
    assert "429" in found["cause"]
    assert function_arn("resize") in output_of(node, "queue", "show", queue.name)
    queue.purge()
    resolved(shared_nodes, queue.arn)


def test_failing_subscriptions_are_reported(node, shared_nodes, web):
    web.route("/audit", lambda _request: Response(429))
    topic, queue = Topic(sns_at(node.endpoint), "orders"), queue_at(node.endpoint, "subscriber")
    to_queue, to_function = topic.subscribe(queue), subscribe(topic, function_arn("audit"))
    assert f"Topics:          {topic.arn}" in output_of(node, "queue", "show", queue.name)
    began = time.time()
    for _ in range(3):
        topic.publish("order")
    queue.delete_queue()
    found = diagnosed(shared_nodes, to_queue.arn, "failing-subscription", began)
    assert found["cause"].endswith(":subscriber, because the queue does not exist.")
    assert "429" in diagnosed(shared_nodes, to_function.arn, "failing-subscription", began)["cause"]
    assert output_of(node, "topic", "show", "orders").count("failing subscription since") == 2
    assert f"{to_queue.arn}: failing subscription" in output_of(node, "queue", "list")
    assert exported(node, 'topic="orders"', to_queue.arn.rsplit(":", 1)[1])
    to_queue.end()
    resolved(shared_nodes, to_queue.arn)


@pytest.mark.long("waits for a minute")
def test_hung_consumers_and_expiring_messages_are_reported(node, shared_nodes):
    hung, slow, short = (queue_at(node.endpoint, name) for name in ("hung", "slow", "short"))
    slow.sqs.tag_queue(QueueUrl=slow.url, Tags={"squorum:processing-seconds": "3600"})
    short.set(MessageRetentionPeriod=60)
    began = time.time()
    for queue in (slow, hung, short):
        queue.send()
    slow.receive_one(VisibilityTimeout=43200)
    held = hung.receive_one(VisibilityTimeout=43200)
    assert not problems(node, hung.arn)

    time.sleep(max(0, began + 0.8 * 60 - time.time()))
    assert "expire" in diagnosed(shared_nodes, short.arn, "expiring-messages", began + 48)["cause"]
    time.sleep(max(0, began + PROCESSING_SECONDS - time.time()))
    found = diagnosed(shared_nodes, hung.arn, "hung-consumer", began)
    assert found["message_id"] == held["MessageId"]
    assert listed_as(node, hung) == "hung consumer"
    assert not problems(node, slow.arn)
    wait_for(lambda: "1 message expired" in problems(node, short.arn)["expiring-messages"]["cause"])
    hung.delete(held)
    resolved(shared_nodes, hung.arn)
