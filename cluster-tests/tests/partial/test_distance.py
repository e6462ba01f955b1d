"""Clusters in which every round trip is long."""

import contextlib
import itertools
import statistics
import time

import pytest

from squorum_tests.nodes import keys
from squorum_tests.nodes.leaders import wait_for_leader, wait_for_meta_leader
from squorum_tests.sqs import access_keys, client
from squorum_tests.sqs.placed import create_queue, through
from squorum_tests.sqs.queue import Queue
from squorum_tests.waiting import wait_for
from squorum_tests.workloads.dead_letters import make
from squorum_tests.workloads.probe import SendProbe
from squorum_tests.workloads.service import finding_codes, probing

ROUND_TRIP_SECONDS = 0.4


@pytest.mark.long("every request takes a second")
def test_a_cluster_spans_regions(make_large_cluster, tmp_path, monkeypatch):
    arguments = ("--max-round-trip-ms", "500", "--shards", "3")
    cluster = make_large_cluster(3, 3, arguments=arguments)
    for index, node in enumerate(cluster.nodes):
        node.found_closed()
        keys.use_cluster_certificate(node, tmp_path / "tls", f"node{index}")
    cluster.links.delay(ROUND_TRIP_SECONDS)
    print(f"ready after {cluster.start():.1f} s")
    cluster.wait_until_well()
    assert cluster.nodes[0].status()["max_round_trip_ms"] == 500

    clients = [client.of_service("sqs", it, access_keys.ROOT) for it in cluster.endpoints]
    url = make(clients[0], "far.fifo", VisibilityTimeout="600").url
    sent = []

    def send_through(nodes):
        durations = []
        for node in nodes * 5:
            began, body = time.monotonic(), str(len(sent))
            Queue(clients[node], url).send(body, group=body, id=body)
            sent.append(body)
            durations.append(time.monotonic() - began)
        return max(durations)

    print(f"slowest send {send_through(cluster.members):.1f} s")
    for find in (wait_for_meta_leader, lambda it: wait_for_leader(it, "far.fifo")):
        leader = find(cluster)
        cluster.kill(leader)
        print(f"slowest send during a failover {send_through(cluster.others(leader)):.1f} s")
        cluster.start_node(leader)
        cluster.wait_until_well()
    for name, value in access_keys.ROOT.environment.items():
        monkeypatch.setenv(name, value)
    print(cluster.run("backup", "create", str(tmp_path / "backup"), "--max-pause-ms", "3000"))
    assert sorted(Queue(clients[0], url).all_bodies(wait=5)) == sorted(sent)


@pytest.mark.long("measures time")
@pytest.mark.parametrize("round_trip_seconds", [0.22, ROUND_TRIP_SECONDS])
def test_a_round_trip_above_the_setting_is_reported(make_scene, round_trip_seconds):
    scene = make_scene()
    cluster = scene.cluster
    with probing(cluster, cluster.members, scene.queues) as probes:
        delayed = time.monotonic()
        cluster.links.delay(round_trip_seconds)
        for node in cluster.members:
            wait_for(lambda node=node: "round-trip-exceeded" in finding_codes(cluster, node))
        reported = time.monotonic() - delayed
        assert "--max-round-trip-ms is 100" in cluster.command(0, "status").stdout
        time.sleep(15)
        cluster.heal()
        recovered = probes.wait_for_success(time.monotonic())
    print(f"reported after {reported:.1f} s, serves again after {recovered:.1f} s")
    assert reported <= 5
    assert recovered <= 5


@pytest.mark.long("measures time")
def test_a_backlog_from_three_zones_is_delivered_in_nearly_its_order(make_large_cluster):
    """Every node receives 50 messages a second, and one node consumes at most 100."""
    cluster = make_large_cluster(3, 3)
    cluster.links.delay(0.01)
    cluster.start()
    cluster.wait_until_leaders_are_even()
    name = create_queue(cluster, VisibilityTimeout=600)
    queue = through(cluster, 0, name)
    probes = [SendProbe(place, queue.url, period_seconds=0.02) for place in cluster.places]
    sent_at_ms = []

    def receive(wait):
        messages = queue.receive(wait=wait)
        sent_at_ms.extend(int(it["Attributes"]["SentTimestamp"]) for it in messages)
        return messages

    with contextlib.ExitStack() as stack:
        for probe in probes:
            stack.enter_context(probe)
        began = time.monotonic()
        for turn in range(200):
            time.sleep(max(0, began + turn * 0.1 - time.monotonic()))
            receive(wait=1)
    backlog = sum(len(probe.attempts) for probe in probes) - len(sent_at_ms)
    while receive(wait=2):
        pass

    newest_ms = itertools.accumulate(sent_at_ms, max)
    overtaken_ms = max(newest - it for newest, it in zip(newest_ms, sent_at_ms, strict=True))
    print(f"backlog of {backlog}, overtaken by at most {overtaken_ms} ms")
    assert [attempt for probe in probes for attempt in probe.failures()] == []
    assert len(sent_at_ms) == sum(len(probe.attempts) for probe in probes)
    assert backlog > 500
    # A send to another node's partition would take two round trips.
    for probe in probes:
        assert statistics.median(it.ended - it.started for it in probe.attempts) < 0.02
    assert overtaken_ms < 1000
