"""What is taken away through one node is taken away at a node that cannot hear of it."""

import itertools
import time
from functools import partial

import pytest

from squorum_tests.nodes.cluster import Cluster
from squorum_tests.nodes.securing import secure
from squorum_tests.size import LONG
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import ANY, ROOT, AccessKey
from squorum_tests.sqs.identities import new_user, set_policy
from squorum_tests.sqs.policies import allow, deny, document
from squorum_tests.sqs.queue import Queue, code_of, create_queue
from squorum_tests.sqs.signatures import admin_request
from squorum_tests.variants import long_variant
from squorum_tests.waiting import wait_for

# The promise: a node judges by nothing that is older.
STALE_SECONDS_MAX = 1.0
# The same while the cluster is open.
OPEN_STALE_SECONDS_MAX = 10.0
UNAVAILABLE = "ServiceUnavailable"
FAULTS = {
    "cut off": (Cluster.isolate, lambda cluster, _: cluster.heal()),
    "deaf": (Cluster.deafen, lambda cluster, _: cluster.heal()),
    "hung": (Cluster.pause, Cluster.resume),
}
CASES = list(itertools.product(range(3), FAULTS)) if LONG else list(enumerate(FAULTS))


def lists(cluster: Cluster, index: int, key: AccessKey) -> str | None:
    sqs = client.of_service("sqs", cluster.nodes[index].endpoint, key)
    return code_of(sqs.list_queues)


@pytest.mark.parametrize("change", ["key", long_variant("policy")])
def test_a_node_that_is_behind_lets_nobody_in(closed_cluster, change):
    cluster = closed_cluster
    cluster.wait_until_well()
    for index, fault in CASES:
        begin, end = FAULTS[fault]
        name = f"user-{index}-{fault.replace(' ', '-')}"
        # It may have to wait for a new leader.
        other = cluster.nodes[cluster.others(index)[0]].endpoint
        iam = client.of_service("iam", other, ROOT, attempts=10)
        key = new_user(iam, name, allow("sqs:ListQueues"))
        assert lists(cluster, index, key) is None
        begin(cluster, index)
        if change == "key":
            iam.update_access_key(UserName=name, AccessKeyId=key.id, Status="Inactive")
            refusal = "InvalidClientTokenId"
        else:
            set_policy(iam, name, deny("sqs:*"))
            refusal = "AccessDenied"
        time.sleep(STALE_SECONDS_MAX)
        if fault == "hung":
            end(cluster, index)
        assert lists(cluster, index, key) in (refusal, UNAVAILABLE), f"{fault}: node {index}"
        if fault != "hung":
            end(cluster, index)
        code = wait_for(partial(lists, cluster, index, key), until=lambda it: it != UNAVAILABLE)
        assert code == refusal
        cluster.wait_until_well()


def test_a_node_that_is_behind_obeys_no_old_queue_policy(closed_cluster):
    cluster = closed_cluster
    sqs = client.of_service("sqs", cluster.nodes[0].endpoint, ROOT, attempts=10)
    queue = create_queue(sqs, "jobs")
    behind = Queue(client.of_service("sqs", cluster.nodes[2].endpoint, ROOT), queue.url)
    behind.send()
    cluster.pause(2)
    queue.set(Policy=document(deny("sqs:SendMessage", Principal="*")))
    time.sleep(STALE_SECONDS_MAX)
    cluster.resume(2)
    assert code_of(behind.send) in ("AccessDenied", UNAVAILABLE)


def test_the_last_node_of_an_open_cluster_says_how_it_is(cluster):
    node = cluster.nodes[0]
    cluster.kill(1)
    cluster.kill(2)
    time.sleep(OPEN_STALE_SECONDS_MAX + 1)
    for path in ("/metrics", "/status"):
        assert admin_request(node, path).send().status == 200


def test_a_node_that_misses_the_closing_lets_nobody_in(open_cluster):
    cluster = open_cluster
    client.sqs(cluster.nodes[2].endpoint).create_queue(QueueName="jobs")
    cluster.isolate(2)
    secure(cluster)
    node = cluster.nodes[2]
    assert admin_request(node, "/keys").send().status == 503
    assert lists(cluster, 2, ANY) == UNAVAILABLE
    cluster.heal()
