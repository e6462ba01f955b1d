"""A node that lacks a queue's shard still monitors it, charges for it and finds its KMS key."""

import re

import pytest
from botocore.exceptions import ClientError

from squorum_tests.backup.contents import new_queue, queue_of
from squorum_tests.faults.fake_kms import arn_of
from squorum_tests.nodes.large_cluster import LargeCluster
from squorum_tests.nodes.node import Node
from squorum_tests.sqs.client import ACCOUNT
from squorum_tests.waiting import wait_for

NAME = "orders.fifo"
BODY = "x" * 200_000
# One more message of this size exceeds the quota of 1 MiB.
MESSAGES = 5
POISON_RECEIVES = 10


def listed(node: Node) -> dict:
    return next(it for it in node.admin_json("/queues")["queues"] if it["name"] == NAME)


def scan(node: Node) -> tuple[int | None, bool]:
    """Returns the number of messages that need the queue's key, and whether that is certain."""
    keys = node.admin_json("/keys?messages=true")
    counts = {key["key"]: key["messages"] for key in keys["kms_keys"]}
    return counts.get(arn_of("orders")), keys["message_scan"]["is_complete"]


def check_counts(cluster: LargeCluster, observer: Node) -> None:
    for node in cluster.running_nodes:
        wait_for(lambda node=node: listed(node)["visible"] == MESSAGES)
    shown = observer.admin_json(f"/queues/{ACCOUNT}/{NAME}")
    assert (shown["visible"], shown["sent"]["messages_last_minute"] > 0) == (MESSAGES, True)

    def exported() -> float:
        metrics = [node.admin_get("/metrics", 20)[1] for node in cluster.running_nodes]
        lines = [line for text in metrics for line in text.splitlines()]
        series = [it for it in lines if it.startswith("squorum_queue_messages{") and NAME in it]
        return sum(float(line.split()[-1]) for line in series)

    wait_for(lambda: exported() == MESSAGES)


def check_quota(observer: Node) -> None:
    def stored() -> float:
        return observer.metric("squorum_account_stored_bytes", account=ACCOUNT)

    wait_for(lambda: stored() // len(BODY) == MESSAGES)
    with pytest.raises(ClientError, match="max-stored-mib-per-account"):
        new_queue(observer, "other").send(BODY)


def check_diagnosis_and_history(holder: Node, observer: Node) -> None:
    queue = queue_of(holder, NAME)
    for _ in range(POISON_RECEIVES):
        [message] = queue.receive(maximum=1, wait=20, VisibilityTimeout=0)

    def stuck() -> list[str]:
        return [problem["message_id"] for problem in listed(observer)["problems"]]

    wait_for(lambda: message["MessageId"] in stuck())
    for path in ("/history", f"/queues/{ACCOUNT}/{NAME}/history"):
        wait_for(lambda path=path: MESSAGES in observer.admin_json(path)["visible"])


def check_lost_shard(cluster: LargeCluster, shard: int, observer: Node) -> None:
    *majority, last = cluster.with_replica(shard)
    cluster.kill(*majority)
    wait_for(lambda: scan(observer) == (None, False))
    wait_for(lambda: listed(observer)["visible"] == MESSAGES)
    cluster.kill(last)
    wait_for(lambda: shard in observer.admin_json("/queues")["uncounted_shards"])
    assert listed(observer)["visible"] == 0
    for command in (["queue", "list"], ["queue", "show", NAME], ["top"]):
        output = cluster.command(cluster.nodes.index(observer), *command).stdout
        assert re.search(rf"The counts omit the messages in .*shard-{shard},", output), output


def test_every_view_covers_the_shards_on_other_nodes(make_large_cluster, kms):
    arguments = ("--shards", "4", "--max-stored-mib-per-account", "1")
    cluster = make_large_cluster(6, arguments=arguments)
    for node in cluster.nodes:
        kms.configure(node)
    cluster.start()
    voters = cluster.wait_until_settled().meta.voters
    cluster.run("cluster", "rebalance", "pause")
    new_queue(cluster.nodes[0], NAME, KmsMasterKeyId="orders")
    [shard] = cluster.shards_of(NAME)
    holder = cluster.nodes[cluster.with_replica(shard)[0]]
    # Prefer a node that does not record the history either.
    others = sorted(cluster.without_replica(shard), key=lambda it: cluster.id_of(it) in voters)
    observer = cluster.nodes[others[0]]
    for number in range(MESSAGES):
        queue_of(holder, NAME).send(BODY, group="g", id=str(number))

    check_counts(cluster, observer)
    check_quota(observer)
    wait_for(lambda: scan(observer) == (MESSAGES, True))
    check_diagnosis_and_history(holder, observer)
    check_lost_shard(cluster, shard, observer)
