"""A message without an intact copy is named, holds up only its FIFO group, and can be deleted."""

import json
import time

import pytest

from squorum_tests.faults import damage
from squorum_tests.nodes.cluster import output_of
from squorum_tests.nodes.released import RELEASES
from squorum_tests.programs.web_endpoint import Response
from squorum_tests.sqs import bulk
from squorum_tests.sqs.queue import queue_on
from squorum_tests.sqs.redrive import redrive_policy
from squorum_tests.sqs.topic import Topic, sns_at
from squorum_tests.sqs.web_subscriber import WebSubscriber
from squorum_tests.waiting import wait_for

pytestmark = pytest.mark.timeout(600)

MESSAGES = 200


def expect_losses(node):
    node.expected_errors.append(damage.NO_COPY)


def consume(queue, count):
    """Receives and deletes `count` messages, and returns their bodies by ID."""
    received = {}

    def is_done():
        while batch := queue.receive():
            bulk.delete_all(queue, batch)
            received.update({it["MessageId"]: it["Body"] for it in batch})
        return len(received) >= count

    wait_for(is_done)
    return received


def behind(sent, lost):
    """Returns the lost messages of a FIFO queue, and the later ones in their groups."""
    ids = list(sent)
    return {it for one in lost if one in sent for it in ids[ids.index(one) :: damage.GROUPS]}


def listed(backup):
    return {it["message_id"] for it in backup["damaged_messages"]}


def delete(node, queue, ids):
    for message_id in ids:
        output_of(node, "message", "delete", queue.name, message_id, "--include-in-flight")


def test_ten_damaged_bodies_on_a_single_node(start_node, repository):
    node = start_node(expect_losses)
    plain, ordered = queue_on(node, "plain"), queue_on(node, "ordered.fifo", FifoQueue="true")
    unordered, in_order = damage.send(plain, MESSAGES), damage.send(ordered, MESSAGES)
    damage.scrub(node)
    intact = repository.create(node)["backup"]["id"]
    # These five are in the middle of different groups.
    lost = {*damage.in_files([node], unordered)[:5], *list(in_order)[100:105]}
    assert len(lost) == 10
    damage.damage(node, lost)

    assert listed(repository.create(node)["backup"]) == lost
    assert damage.named(damage.scrub(node, status=1)) == lost
    wait_for(lambda: "messages-damaged" in [it["code"] for it in node.status()["findings"]])
    assert node.status()["health"] != "healthy"
    assert node.metric("squorum_damaged_messages") == 10
    node.kill()
    assert listed(repository.salvage(node.data_dir)["backup"]) == lost
    repository.prune("--keep", "1")
    assert len(ids := repository.verify()) == 2
    assert intact in ids

    node.start()
    waiting = lost | behind(in_order, lost)
    for queue, sent in ((plain, unordered), (ordered, in_order)):
        expected = {it: body for it, body in sent.items() if it not in waiting}
        assert consume(queue, len(expected)) == expected
    assert damage.named(damage.scrub(node, status=1)) == lost

    delete(node, plain, lost & set(unordered))
    delete(node, ordered, lost & set(in_order))
    assert set(consume(ordered, len(waiting - lost))) == waiting - lost
    assert damage.named(damage.scrub(node)) == set()
    wait_for(lambda: node.status()["health"] == "healthy")

    repository.restore(target := start_node(expect_losses))
    assert damage.named(damage.scrub(target, status=1)) == lost


@pytest.mark.long("the simulation covers this in the short form")
def test_a_message_without_any_copy_is_dead_lettered_and_stays_named(start_cluster):
    cluster = start_cluster(3, expect_losses)
    entry = cluster.nodes[0]
    dead = queue_on(entry, "dead")
    source = queue_on(entry, "source", RedrivePolicy=redrive_policy(dead))
    sent = damage.send(source, 2 * MESSAGES)
    damage.scrub(entry)
    held = {}
    while len(held) < len(sent):
        held |= {it["MessageId"]: it for it in source.receive(VisibilityTimeout=600)}
    lost = set(damage.in_files(cluster.nodes, sent)[:3])
    for node in cluster.nodes:
        damage.damage(node, lost)
    for message in held.values():
        source.change(message, 0)
    with bulk.Burial(entry.endpoint, source, workers=1):
        wait_for(lambda: sum(dead.counters()) == len(sent))

    overview = damage.scrub(cluster.nodes[1], status=1)
    assert damage.named(overview) == lost
    assert len(lost) == 3
    assert {it["queue_arn"] for it in overview["damaged_messages"]} == {dead.arn}
    assert set(consume(dead, len(sent) - 3)) == set(sent) - lost
    delete(cluster.nodes[2], dead, lost)
    cluster.wait_until_well()


def test_a_lost_notification_of_an_http_subscription_can_be_deleted(make_node, web):
    expect_losses(node := make_node(arguments=("--shards", "1")))
    node.environment["SQUORUM_PUSH_ALLOW"] = f"{web.url}/"
    node.start()
    damage.scrub(node)
    topic = Topic(sns_at(node.endpoint), "news")
    WebSubscriber(topic, route := web.route("/news")).confirm()
    route.handler = lambda _: Response(503)
    ids = [topic.publish(bulk.body_of("", 100_000))["MessageId"] for _ in range(5)]
    damage.scrub(node)
    damage.damage(node, damage.in_files([node], ids)[:1])
    (lost,) = damage.scrub(node, status=1)["damaged_messages"]
    backlog = lost["queue_arn"]
    # The other notifications stay private.
    assert json.loads(output_of(node, "queue", "peek", backlog, "-o", "json"))["messages"] == []
    output_of(node, "message", "delete", backlog, lost["message_id"], "--include-in-flight")
    damage.scrub(node)


def is_key_scan_complete(node):
    return node.admin_json("/keys?messages=true")["message_scan"]["is_complete"]


def test_a_stub_may_need_any_kms_key(make_node, kms):
    expect_losses(node := kms.configure(make_node(arguments=("--shards", "1"))))
    node.start()
    damage.scrub(node)
    sent = damage.send(queue_on(node, "kept", KmsMasterKeyId="jobs"), MESSAGES)
    damage.scrub(node)
    assert is_key_scan_complete(node)
    damage.damage(node, damage.in_files([node], sent)[:1])
    wait_for(lambda: not is_key_scan_complete(node))
    damage.scrub(node, status=1)


@pytest.mark.released_binary
def test_bodies_of_a_release_without_repairs_are_protected_after_the_upgrade(make_node):
    [release] = [it for it in RELEASES if it.version == "0.3.0"]
    node = make_node(program=release.binary())
    # That release enables body files in the background, and does not report when it has done so.
    for seconds in (1, 3, 10):
        node.start()
        time.sleep(seconds)
        queue = queue_on(node, f"kept-{seconds}.fifo", FifoQueue="true")
        sent = damage.send(queue, MESSAGES)
        assert node.stop() == 0
        if damage.body_files(node):
            break
    node.program = None
    expect_losses(node)
    node.start()
    damage.scrub(node)
    lost = damage.in_files([node], sent)[0]
    node.kill()
    damage.damage(node, [lost])
    node.start()
    assert damage.named(damage.scrub(node, status=1)) == {lost}
    delete(node, queue, [lost])
    assert set(consume(queue, MESSAGES - 1)) == set(sent) - {lost}
