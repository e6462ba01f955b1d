"""Nine nodes each store about a third of the backlog."""

import pytest

from squorum_tests.nodes.large_cluster import ZONES
from squorum_tests.sqs.bulk import WORKERS, entry_of, in_parallel
from squorum_tests.sqs.placed import create_queue, through
from squorum_tests.waiting import wait_for
from squorum_tests.workloads.disk import state_bytes

pytestmark = [pytest.mark.long("writes several GiB"), pytest.mark.timeout(1800)]

NODES = 9
QUEUES = 240
BATCHES_PER_QUEUE = 20
MESSAGE_BYTES = 16 << 10
SHARE_MAX = 0.45


def test_nine_nodes(start_settled, figures):
    cluster = start_settled(NODES, zones=ZONES)
    names = [create_queue(cluster) for _ in range(QUEUES)]

    def fill(worker: int) -> None:
        for name in names[worker::WORKERS]:
            queue = through(cluster, worker, name)
            for _ in range(BATCHES_PER_QUEUE):
                entries = [entry_of(n, "backlog", MESSAGE_BYTES, None) for n in range(10)]
                assert not queue.send_batch(entries).get("Failed")

    in_parallel(fill)
    backlog_bytes = QUEUES * BATCHES_PER_QUEUE * 10 * MESSAGE_BYTES
    # The bodies do not compress, so the files hold three copies once every node has flushed. A node
    # flushes at most a minute after a write.
    wait_for(lambda: sum(state_bytes(cluster)) >= 3 * backlog_bytes)
    # Stopping ends the compactions, whose output would be counted in addition to their input.
    for node in cluster.nodes:
        assert node.stop() == 0
    shares = [round(size / backlog_bytes, 3) for size in state_bytes(cluster)]
    figures.note(backlog_mib=backlog_bytes >> 20, share_of_each_node=shares)
    assert max(shares) <= SHARE_MAX
