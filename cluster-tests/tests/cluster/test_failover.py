"""How long a leader's death stops a queue: SIGKILL of the leader of its only partition to the next
acknowledged send, through another node, under light load."""

import statistics
import time

import pytest

from squorum_tests.nodes.leaders import wait_for_leader
from squorum_tests.reports.runs import percentile
from squorum_tests.size import LONG, size
from squorum_tests.sqs.topic import queue_at
from squorum_tests.workloads.probe import SendProbe

KILLS = size(2, 100)
P50_SECONDS_MAX = 0.5
P99_SECONDS_MAX = 1.2
SETTLE_SECONDS = size(0.0, 1.0)


@pytest.mark.core
@pytest.mark.timeout(1800)
def test_kill_of_a_leader(cluster, figures):
    queue = "probe.fifo"
    path = queue_at(cluster.endpoints[0], queue).url.split("/", 3)[3]
    outages: list[float] = []
    # Those before a kill that fails the test are kept too.
    figures.note(seconds=outages)
    for _ in range(KILLS):
        cluster.wait_until_well()
        dying = wait_for_leader(cluster, queue)
        place = cluster.nodes[cluster.others(dying)[len(outages) % 2]].place
        with SendProbe(place, f"http://{place.host}:{place.port}/{path}") as probe:
            probe.wait_for_success(time.monotonic())
            time.sleep(SETTLE_SECONDS)
            killed = time.monotonic()
            cluster.kill(dying)
            outages.append(round(probe.wait_for_success(killed), 4))
            assert probe.failures() == []
        cluster.start_node(dying)

    p50, p99 = statistics.median(outages), percentile(outages, 99)
    figures.note(n=KILLS, p50=round(p50, 4), p99=p99, max=max(outages), seconds=outages)
    assert max(outages) <= 5.0, "held longer than any request may be"
    if LONG:
        assert p50 <= P50_SECONDS_MAX
        assert p99 <= P99_SECONDS_MAX
