"""With one link cut, every node serves every queue and reports the link."""

import itertools
import time

import pytest

from squorum_tests.nodes.cluster import CLUSTER_PORT
from squorum_tests.sqs.placed import through
from squorum_tests.waiting import wait_for
from squorum_tests.workloads.service import ADAPT_SECONDS, finding_codes, leader_counts, probing


def test_the_third_node_leads_and_all_nodes_serve(make_scene):
    scene = make_scene()
    cluster = scene.cluster
    cluster.links.cut(0, 1)
    for node in cluster.members:
        wait_for(lambda node=node: "link-cut" in finding_codes(cluster, node))
    wait_for(lambda: leader_counts(cluster, 2) == [0, 0, 4])
    for node in cluster.members:
        wait_for(cluster.nodes[node].is_ready)
        for name in scene.queues:
            through(cluster, node, name).send(group="g", id=str(node))
        scene.background.assert_arrives(node)
    status = cluster.command(2, "status")
    assert "DEGRADED" in status.stdout
    assert "the link between nodes node0 and node1 is cut" in status.stdout
    assert cluster.nodes[0].metric("squorum_link_cut") == 1

    hub = cluster.command(2, "node", "prepare-stop", "--check")
    assert hub.returncode == 1, hub
    assert "cannot reach node" in hub.stdout, hub
    cluster.heal()
    cluster.wait_until_well()


def test_a_node_that_accepts_no_connections_hands_over_its_groups(make_scene):
    scene = make_scene()
    cluster = scene.cluster
    leader = cluster.placement().meta.leader
    blocked = cluster.index_of(leader)
    first, second = cluster.others(blocked)
    cluster.links.block_port(blocked, CLUSTER_PORT)

    def others_lead() -> bool:
        counts = leader_counts(cluster, first)
        return counts[first] + counts[second] == 4

    wait_for(others_lead)
    for node in (first, second):
        wait_for(cluster.nodes[node].is_ready)
        for name in scene.queues:
            through(cluster, node, name).send(group="g", id=str(node))
    wait_for(lambda: not cluster.nodes[blocked].is_ready())
    cluster.heal()
    cluster.wait_until_well()


@pytest.mark.long("cuts every link in three ways, and measures time")
@pytest.mark.timeout(1800)
@pytest.mark.parametrize("nodes", [3, 6])
def test_each_link_in_turn(make_scene, figures, nodes):
    scene = make_scene(nodes)
    cluster, gaps, problems = scene.cluster, [], []
    with probing(cluster, cluster.members, scene.queues, nodes / 6) as probes:
        for a, b in itertools.combinations(cluster.members, 2):
            # The ends lead nothing after the first cut, so the kinds take turns to come first.
            kinds, first = [[(a, b), (b, a)], [(a, b)], [(b, a)]], (a + b) % 3
            for directions in kinds[first:] + kinds[:first]:
                began = time.monotonic()
                for direction in directions:
                    cluster.links.cut(*direction)
                time.sleep(ADAPT_SECONDS)
                adapted = time.monotonic()
                silent = [n for n in cluster.members if "link-cut" not in finding_codes(cluster, n)]
                probes.wait_for_success(adapted)
                for node in cluster.members:
                    scene.background.assert_arrives(node)
                failures, gap = probes.failures(adapted), probes.longest_gap(began)
                print(f"{directions}: stall {gap:.2f} s, {len(failures)} failed, silent {silent}")
                gaps.append(gap)
                if failures or silent:
                    problems.append((directions, failures, silent))
                cluster.heal()
                cluster.wait_until_well()
    figures.note(cuts=len(gaps), gap_seconds=max(gaps))
    assert not problems
