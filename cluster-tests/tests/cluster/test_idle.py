"""What a cluster costs that does nothing: CPU of each node with many queues."""

import time

import pytest

from squorum_tests.size import LONG, size
from squorum_tests.sqs import client
from squorum_tests.workloads.service import wait_until_idle

QUEUES = size(200, 2000)
# For so long nothing is written before a cluster counts as idle: shards hear of new queues in rounds,
# which may be eleven seconds apart.
QUIET_SECONDS = size(3, 15)
QUIET_DEADLINE_SECONDS = 300.0
MEASURED_SECONDS = 60
CORE_SHARE_MAX = 0.05
SHARDS = [8, 16, 64] if LONG else [8]


@pytest.mark.timeout(1800)
@pytest.mark.parametrize("shards", SHARDS)
def test_idle_cpu(make_cluster, shards, figures):
    cluster = make_cluster(arguments=("--shards", str(shards)))
    cluster.start()
    sqs = client.sqs_of_users(cluster.endpoints[0])
    for number in range(QUEUES):
        sqs.create_queue(QueueName=f"idle{number}")
    idle_after_seconds = wait_until_idle(cluster, QUIET_SECONDS, QUIET_DEADLINE_SECONDS)
    figures.note(idle_after_seconds=round(idle_after_seconds, 1))
    if not LONG:
        return

    before = [node.cpu_seconds() for node in cluster.nodes]
    began = time.monotonic()
    time.sleep(MEASURED_SECONDS)
    elapsed = time.monotonic() - began
    after = [node.cpu_seconds() for node in cluster.nodes]
    shares = [(b - a) / elapsed for a, b in zip(before, after, strict=True)]
    figures.note(
        shards=shards,
        queues=QUEUES,
        core_percent_of_each_node=[round(100 * share, 2) for share in shares],
    )
    if shards == 8:
        assert max(shares) <= CORE_SHARE_MAX
