"""`squorum node prepare-stop`, and the guards of membership changes."""

import json
import signal
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from squorum_tests.nodes.load import load
from squorum_tests.size import size
from squorum_tests.sqs import access_keys
from squorum_tests.waiting import wait_for
from squorum_tests.workloads.service import probing, queue_on_each_shard

PAIRS = size(3, 100)


def prepare_stop(cluster, node, *arguments):
    return cluster.command(node, "node", "prepare-stop", *arguments)


def post_at_once(cluster, path, bodies):
    """Sends each body to the node whose index is its key."""
    with ThreadPoolExecutor() as pool:
        posts = {n: pool.submit(cluster.nodes[n].admin_post, path, it) for n, it in bodies.items()}
    return {node: post.result() for node, post in posts.items()}


def test_only_one_of_three_nodes_holds_a_permit(make_large_cluster):
    arguments = ("--shards", "2", "--stop-wait-seconds", "120")
    cluster = make_large_cluster(3, arguments=arguments)
    cluster.start()
    for pair in range(PAIRS):
        asking = cluster.others(pair % 3)
        for node in asking:
            assert prepare_stop(cluster, node, "--check", "--wait").returncode == 0
        responses = post_at_once(cluster, "/nodes/prepare-stop", {node: {} for node in asking})
        holders = [node for node, (_, text) in responses.items() if json.loads(text)["has_permit"]]
        assert len(holders) == 1, responses
        assert prepare_stop(cluster, holders[0], "--cancel").returncode == 0

    assert prepare_stop(cluster, 0, "--wait").returncode == 0
    refused = prepare_stop(cluster, 1)
    assert refused.returncode == 1, refused
    assert "node0 holds a stop permit" in refused.stdout, refused
    assert cluster.nodes[0].stop() == 0

    # SIGTERM waits until the first node is back, which also ends that node's permit.
    cluster.nodes[1].process.send_signal(signal.SIGTERM)
    cluster.nodes[1].wait_for_log("must not stop yet")
    assert cluster.nodes[1].is_ready()
    cluster.start_node(0)
    assert cluster.nodes[1].process.wait(60) == 0
    assert "without a permit" not in cluster.nodes[1].log_path.read_text()

    cluster.kill(0)
    last = prepare_stop(cluster, 2, "--wait")
    assert last.returncode == 3, last
    assert "already lost its majority" in last.stdout, last


def test_a_single_node_has_nothing_to_wait_for(make_large_cluster):
    cluster = make_large_cluster(1)
    cluster.start()
    answer = prepare_stop(cluster, 0, "--wait")
    assert answer.returncode == 3, answer
    assert "fewer than three voters" in answer.stdout, answer


@pytest.mark.timeout(1800)
def test_only_one_of_two_concurrent_drains_is_accepted(make_large_cluster):
    cluster = make_large_cluster(4, arguments=("--shards", "4"))
    cluster.start()
    cluster.wait_until_settled()
    for pair in range(PAIRS):
        wait_for(lambda: all(node.is_ready() for node in cluster.nodes))
        cluster.wait_until_well()
        holder, *leaving = ((pair + offset) % 4 for offset in range(3))
        # No replica moves while a permit is held, so there is time to cancel the drain.
        assert prepare_stop(cluster, holder, "--wait").returncode == 0
        bodies = {node: {"change": "drain", "node": f"node{node}"} for node in leaving}
        responses = post_at_once(cluster, "/nodes", bodies)
        accepted = [node for node, (status, _) in responses.items() if status == 200]
        assert len(accepted) == 1, responses
        cluster.run("node", "drain", "--cancel", f"node{accepted[0]}")
        assert prepare_stop(cluster, holder, "--cancel").returncode == 0
    cluster.wait_until_settled()
    cluster.wait_until_well()
    assert cluster.running == [0, 1, 2, 3]


@pytest.mark.long("rebuilds replicas")
def test_a_permit_does_not_delay_the_removal_of_its_holder(make_large_cluster):
    cluster = make_large_cluster(4, arguments=("--shards", "4", "--stop-wait-seconds", "60"))
    cluster.start()
    cluster.wait_until_settled()
    assert cluster.nodes[3].stop() == 0
    assert any(node["has_stop_permit"] for node in cluster.nodes[0].status()["nodes"])
    cluster.remove(3)
    assert len(cluster.wait_until_settled(60).replica_counts) == 3


@pytest.mark.long("sends a large backlog, and measures time")
@pytest.mark.timeout(900)
def test_a_rolling_restart_waits_for_snapshots(make_large_cluster, figures):
    arguments = ("--shards", "3", "--log-retention-mib", "1", "--checkpoint-mib", "8")
    cluster = make_large_cluster(3, arguments=arguments)
    cluster.start()
    queues, gaps, waits = queue_on_each_shard(cluster), [], []
    for node in cluster.members * 2:
        others = cluster.others(node)
        with probing(cluster, others, queues) as probes:
            began = time.monotonic()
            assert prepare_stop(cluster, node, "--wait").returncode == 0
            waits.append(time.monotonic() - began)
            assert cluster.nodes[node].stop() == 0
            sender = cluster.nodes[others[0]]
            load("send", sender, "backlog", batch=10, size=8000, messages=20_000, rate=4000)
            cluster.nodes[node].spawn()
            gaps.append(probes.longest_gap(began))
        assert not probes.failures(began)
        cluster.nodes[node].wait_until_ready()
    cluster.wait_until_well()
    figures.note(gap_seconds=max(gaps), wait_seconds=waits)
    assert all("snapshot" in node.log_path.read_text() for node in cluster.nodes)
    assert max(gaps) <= 1


def test_status_explains_a_lost_majority_to_a_caller_with_an_access_key(
    make_large_cluster, monkeypatch
):
    cluster = make_large_cluster(3, arguments=("--shards", "1"))
    for node in cluster.nodes:
        node.found_closed()
    cluster.start()
    for name, value in access_keys.ROOT.environment.items():
        monkeypatch.setenv(name, value)
    cluster.kill(1, 2)
    wait_for(lambda: "reach a majority" in cluster.nodes[0].readiness())
    status = cluster.command(0, "status")
    # Both the full report and the short one for a key that cannot be verified have this headline.
    assert status.stdout.startswith("UNAVAILABLE: "), status.stdout + status.stderr
    assert "majority" in status.stdout
    assert status.returncode == 2
