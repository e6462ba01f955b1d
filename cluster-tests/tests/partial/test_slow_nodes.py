"""A node that is slow or unreliable hands over its leaderships, and does not delay the others."""

import contextlib
import itertools
import time

import pytest

from squorum_tests.faults.slow_disk import syncs_take
from squorum_tests.machines import cpu_quota
from squorum_tests.nodes.leaders import wait_for_meta_leader
from squorum_tests.nodes.load import loading
from squorum_tests.waiting import wait_for
from squorum_tests.workloads.service import (
    ADAPT_SECONDS,
    finding_codes,
    leader_counts,
    probing,
    terms,
)

pytestmark = [pytest.mark.long("measures time"), pytest.mark.timeout(1200)]

MEASURE_SECONDS = 15
FAULT_SECONDS = 300
SATURATION_SECONDS = 600


@pytest.mark.parametrize("leads_metadata", [True, False])
@pytest.mark.parametrize("round_trip_ms", [190, 230, 400, 600])
def test_a_distant_node(make_scene, figures, round_trip_ms, leads_metadata):
    scene = make_scene()
    cluster = scene.cluster
    slow = (wait_for_meta_leader(cluster) + (not leads_metadata)) % 3
    others = cluster.others(slow)
    with probing(cluster, others, scene.queues) as probes:
        began = time.monotonic()
        time.sleep(MEASURE_SECONDS)
        baseline = probes.p99(began)
        delayed = time.monotonic()
        cluster.links.delay(round_trip_ms / 1000, slow)
        time.sleep(ADAPT_SECONDS)
        adapted = time.monotonic()
        time.sleep(MEASURE_SECONDS)
        p99, gap = probes.p99(adapted), probes.longest_gap(delayed)
    figures.note(p99_seconds_before=baseline, p99_seconds=p99, gap_seconds=gap)
    assert not probes.failures(adapted)
    assert leader_counts(cluster, others[0])[slow] == 0
    # Beyond 500 ms, the node does not answer polls in time.
    code = "node-impaired" if round_trip_ms < 500 else "node-unreachable"
    for node in others:
        assert code in finding_codes(cluster, node)
        scene.background.assert_arrives(node)
    assert p99 <= 2 * baseline


def test_a_node_leads_again_when_it_has_been_well_for_a_while(make_scene):
    cluster = make_scene().cluster
    cluster.links.delay(0.23, 0)
    wait_for(lambda: cluster.nodes[0].metric("squorum_impaired") == 1)
    wait_for(lambda: leader_counts(cluster, 1)[0] == 0)
    cluster.heal()
    healed = time.monotonic()
    wait_for(lambda: leader_counts(cluster, 1)[0] > 0)
    assert time.monotonic() - healed >= 30


def flap(cluster, node):
    """The periods vary, so that the links fail at different points of the node's recovery."""
    ends = time.monotonic() + FAULT_SECONDS
    for down, up in itertools.cycle([(1, 1), (0.5, 6), (3, 12), (2, 2), (1, 40)]):
        if time.monotonic() >= ends:
            return
        cluster.isolate(node)
        time.sleep(down)
        cluster.heal()
        time.sleep(up)


@pytest.fixture
def quota():
    if reason := cpu_quota.why_not_available():
        pytest.skip(reason)
    with cpu_quota.CpuQuota() as created:
        yield created


@pytest.mark.parametrize("fault", ["flapping", "a fifth of a core", "slow syncs"])
def test_five_minutes_with_one_bad_node(quota, make_scene, figures, fault):
    scene = make_scene(prepare=lambda cluster: setattr(cluster.nodes[0], "under", quota.enter))
    cluster = scene.cluster
    before = terms(cluster, 1)
    with probing(cluster, [1, 2], scene.queues) as probes, contextlib.ExitStack() as stack:
        began = time.monotonic()
        if fault == "flapping":
            flap(cluster, 0)
        else:
            if fault == "slow syncs":
                stack.enter_context(syncs_take(0.4, cluster.nodes[:1]))
            else:
                # The load needs more than the quota. Docker and Kubernetes use this period.
                stack.enter_context(loading("pipeline", cluster.nodes[1:], "load", rate=3000))
                quota.limit(0.2, period_microseconds=100_000)
            time.sleep(FAULT_SECONDS)
        gap = probes.longest_gap(began)
        scene.background.assert_arrives(1)
    changes = {group: term - before[group] for group, term in terms(cluster, 1).items()}
    figures.note(gap_seconds=gap, failed=len(probes.failures(began)), new_terms=changes)
    assert gap <= 3
    assert max(changes.values()) <= 6


def test_saturation_alone_causes_no_handover_and_no_finding(make_scene):
    cluster = make_scene().cluster
    before, codes = terms(cluster, 0), set()
    with loading("pipeline", cluster.nodes, "load", batch=10):
        ends = time.monotonic() + SATURATION_SECONDS
        while time.monotonic() < ends:
            codes.update(*(finding_codes(cluster, node) for node in cluster.members))
            time.sleep(1)
    assert codes == {"authentication-disabled"}
    assert not any("handing over" in node.log_path.read_text() for node in cluster.nodes)
    assert terms(cluster, 0) == before
