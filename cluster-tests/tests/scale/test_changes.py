"""Members join and leave a small cluster, and the operator controls rebalancing."""

import time

import pytest

from squorum_tests.size import seed, size
from squorum_tests.sqs import client
from squorum_tests.workloads.continuity import assert_none, check_exceptions
from squorum_tests.workloads.profile import Profile
from squorum_tests.workloads.scenarios import histories
from squorum_tests.workloads.workload import judge, running

pytestmark = pytest.mark.timeout(900)

PAUSED_SECONDS = size(2, 20)
ACKED_MIN = 50
LOAD = {"send_period_seconds": 0.1, "visibility_timeout_seconds": 2}


def test_a_join_and_a_drain_under_load(make_large_cluster):
    """The node joins while rebalancing is paused. Clients use only the two nodes that stay."""
    cluster = make_large_cluster(3)
    cluster.start()
    before = cluster.wait_until_settled()
    run_seed = seed()
    print(f"seed = {run_seed}")
    profiles = [Profile("jobs", **LOAD), Profile("orders.fifo", **LOAD)]
    with running(cluster.endpoints[1:], profiles, run_seed, client.sqs_of_users) as workloads:
        cluster.run("cluster", "rebalance", "pause")
        (new,) = cluster.grow()
        assert f"node{new}" in cluster.run("cluster", "rebalance", "--dry-run")
        time.sleep(PAUSED_SECONDS)
        plan = cluster.rebalancing()
        assert (plan["is_paused"], plan["moving"]) == (True, [])
        assert plan["planned"]
        assert cluster.placement().voters == before.voters

        cluster.run("cluster", "rebalance", "resume")
        grown = cluster.wait_until_settled()
        assert len(grown.shards) > len(before.shards)
        assert max(grown.replica_counts.values()) - min(grown.replica_counts.values()) <= 1

        cluster.drain(0)
        remaining = frozenset(map(cluster.id_of, cluster.members))
        assert cluster.placement().voters[1:] == [remaining] * len(grown.shards)
        judge(workloads, ACKED_MIN)
        assert_none(check_exceptions(histories(workloads)))
