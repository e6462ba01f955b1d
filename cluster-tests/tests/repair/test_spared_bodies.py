"""While one copy of a body is intact, nothing is lost and no operator is needed."""

import pytest

from squorum_tests.faults import damage
from squorum_tests.nodes.cluster import output_of
from squorum_tests.nodes.keys import use_master_keys
from squorum_tests.sqs import bulk
from squorum_tests.sqs.queue import queue_on
from squorum_tests.sqs.redrive import redrive_policy
from squorum_tests.waiting import wait_for

pytestmark = pytest.mark.timeout(600)

MESSAGES = 400
DAMAGED_PER_NODE = 100


def bodies_of(messages):
    return sorted(message["Body"] for message in messages)


def assert_in_order(messages):
    groups = {}
    for message in messages:
        group = groups.setdefault(message["Attributes"]["MessageGroupId"], [])
        group.append(int(bulk.tag_of(message)))
    assert all(numbers == sorted(numbers) for numbers in groups.values())


def consume_bury_and_redrive(cluster, messages):
    nodes, entry = cluster.nodes, cluster.nodes[0]
    pids = [node.pid for node in nodes]
    dead = queue_on(entry, "dead")
    source = queue_on(entry, "source", RedrivePolicy=redrive_policy(dead))
    ordered = queue_on(entry, "ordered.fifo", FifoQueue="true")
    doomed, in_order = damage.send(source, messages), damage.send(ordered, messages)
    # These are dead-lettered as stubs, without being delivered again.
    received = set()
    while len(received) < messages // 2:
        batch = source.receive(VisibilityTimeout=600)
        entries = [{**it, "VisibilityTimeout": 5} for it in bulk.handles(batch)]
        if batch:
            source.sqs.change_message_visibility_batch(QueueUrl=source.url, Entries=entries)
        received |= {it["MessageId"] for it in batch}

    damage.scrub(entry)
    damage.damage_all_but_one_copy(nodes, doomed | in_order, DAMAGED_PER_NODE)
    with bulk.Burial(entry.endpoint, source, workers=2):
        delivered = bulk.drain(nodes[1].endpoint, ordered)
        wait_for(lambda: sum(dead.counters()) == messages)
    assert bodies_of(delivered) == sorted(in_order.values())
    assert_in_order(delivered)

    damage.scrub(entry)
    damage.damage_all_but_one_copy(nodes, doomed, DAMAGED_PER_NODE, source.arn)
    target = queue_on(entry, "target")
    dead.sqs.start_message_move_task(SourceArn=dead.arn, DestinationArn=target.arn)
    wait_for(lambda: sum(target.counters()) == messages)
    assert bodies_of(bulk.drain(nodes[2].endpoint, target)) == sorted(doomed.values())

    overview = damage.scrub(entry)
    assert sum(node["scrub"]["repaired_messages"] for node in overview["nodes"]) > 0
    cluster.wait_until_well()
    assert [node.pid for node in nodes if node.is_running()] == pids


def test_damaged_bodies_are_consumed_dead_lettered_and_redriven(start_cluster):
    # The share of the dead letters that reach a body file depends on timing.
    consume_bury_and_redrive(start_cluster(3), 2 * MESSAGES)


@pytest.mark.long("repeats the test with encryption")
def test_encrypted_bodies_are_repaired(start_cluster):
    consume_bury_and_redrive(start_cluster(3, lambda node: use_master_keys(node, "one")), MESSAGES)


@pytest.mark.long("repeats the test on six nodes")
def test_bodies_are_repaired_on_more_nodes_than_replicas(make_large_cluster):
    cluster = make_large_cluster(6, arguments=("--shards", "6"))
    cluster.start()
    cluster.wait_until_settled()
    consume_bury_and_redrive(cluster, 4 * MESSAGES)


def test_a_new_disk_gets_the_bodies_of_two_damaged_followers(start_cluster):
    cluster = start_cluster(3, shards=1)
    queue = queue_on(cluster.nodes[0], "kept")
    sent = damage.send(queue, MESSAGES)
    damage.scrub(cluster.nodes[0])
    leader = cluster.leader_of("kept")
    lost = cluster.nodes[leader].status()["this_node"]
    one, other = cluster.others(leader)
    ids = damage.in_files(cluster.nodes, sent)
    damage.damage(cluster.nodes[one], ids[:100])
    damage.damage(cluster.nodes[other], ids[100:200])
    cluster.kill_and_wipe(leader)
    cluster.start_waiting(leader, through=one)
    output_of(cluster.nodes[one], "node", "replace", lost)
    cluster.wait_until_well()
    damage.scrub(cluster.nodes[one])

    # The new node has body files of its own, which are now the only intact copies.
    ids = damage.in_files([cluster.nodes[leader], cluster.nodes[other]], sent)
    damage.damage(cluster.nodes[other], ids)
    damage.damage(cluster.nodes[one], damage.in_files([cluster.nodes[one]], ids))
    assert len(ids) > 200
    assert bodies_of(bulk.drain(cluster.endpoints[one], queue)) == sorted(sent.values())


@pytest.mark.long("moves a replica")
def test_a_decommissioned_node_hands_over_the_last_copies(make_large_cluster):
    cluster = make_large_cluster(4, arguments=("--shards", "1"))
    cluster.start()
    cluster.wait_until_settled()
    queue = queue_on(cluster.nodes[0], "kept.fifo")
    leaving, *others = cluster.with_replica(*cluster.shards_of(queue.name))
    sent = damage.send(queue, MESSAGES)
    damage.scrub(cluster.nodes[0])
    ids = damage.in_files([cluster.nodes[index] for index in (leaving, *others)], sent)[:100]
    for index in others:
        damage.damage(cluster.nodes[index], ids)
    cluster.drain(leaving)
    damage.scrub(cluster.nodes[others[0]])
    assert bodies_of(bulk.drain(cluster.endpoints[others[0]], queue)) == sorted(sent.values())


def test_backups_and_salvage_use_every_copy(start_cluster, start_node, repository):
    cluster = start_cluster(3)
    queue = queue_on(cluster.nodes[0], "kept")
    sent = damage.send(queue, MESSAGES)
    damage.scrub(cluster.nodes[0])
    damage.damage_all_but_one_copy(cluster.nodes, sent, DAMAGED_PER_NODE)
    created = repository.create(cluster.nodes[0])["backup"]
    assert (created["messages"], created["damaged_message_count"]) == (MESSAGES, 0)

    damage.scrub(cluster.nodes[0])
    cluster.kill(0, 1, 2)
    survivors = cluster.nodes[:2]
    damage.damage_all_but_one_copy(survivors, damage.in_files(survivors, sent), 30)
    salvaged = repository.salvage(*(node.data_dir for node in survivors))["backup"]
    assert (salvaged["messages"], salvaged["damaged_message_count"]) == (MESSAGES, 0)
    repository.restore(target := start_node())
    restored = queue_on(target, "kept")
    assert bodies_of(bulk.drain(target.endpoint, restored)) == sorted(sent.values())
