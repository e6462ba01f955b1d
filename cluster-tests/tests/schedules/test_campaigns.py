"""Schedules at full size: exactly once through node kills, lateness, and a million in one group."""

import math
import random
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from squorum_tests.nodes.cluster import NODES, Cluster
from squorum_tests.reports.figures import Figures
from squorum_tests.reports.runs import percentile
from squorum_tests.size import seed
from squorum_tests.sqs.queue import Queue, queue_on
from squorum_tests.sqs.schedule import Group, assert_no_run, at, scheduler_at
from squorum_tests.waiting import wait_for
from squorum_tests.workloads.schedules import Arrivals, call_all, creation, deletion

pytestmark = [
    pytest.mark.long("takes minutes, and needs an idle machine"),
    pytest.mark.timeout(3600),
]
MIB = 1 << 20
# After the last due time, a test waits this long for missing messages, and then for surplus ones.
MISSING_SECONDS, SURPLUS_SECONDS = 120, 10
CACHES_MIB = {"memtable-mib": 32, "block-cache-mib": 16, "log-tail-mib": 16}
METADATA_QUOTA = "max-metadata-mib-per-account"


def sleep_until(seconds: float) -> None:
    time.sleep(max(0.0, seconds - time.time()))


def spread(prefix: str, count: int, lead_seconds: int, seconds: int) -> dict[str, int]:
    """Returns names with due times that are spread evenly over a period."""
    start = math.ceil(time.time()) + lead_seconds
    return {f"{prefix}-{number}": start + number * seconds // count for number in range(count)}


def create_all(cluster: Cluster, groups: dict[str, str], jobs: Queue, due: dict[str, int]) -> None:
    """`groups` has the group of each schedule."""
    target, began = jobs.arn, time.time()
    call_all(cluster.nodes, (creation(groups[it], it, target, due[it]) for it in due))
    print(f"created {len(due)} schedules in {time.time() - began:.1f} s")
    assert time.time() < min(due.values()), "the schedules were not created before the first run"


def in_groups(cluster: Cluster, names: dict[str, int], count: int) -> dict[str, str]:
    """Creates groups, or finds them again, and assigns the names to them in turn."""
    api = scheduler_at(cluster.endpoints[0])
    groups = [Group(api, f"group-{number}", ClientToken="same").name for number in range(count)]
    return {name: groups[number % count] for number, name in enumerate(names)}


def lateness_of(figures: Figures, arrivals: Arrivals, due: dict[str, int]) -> list[float]:
    lateness = arrivals.lateness(due)
    figures.note(runs=len(due), p99_seconds=round(percentile(lateness, 99), 3))
    figures.note(max_seconds=round(lateness[-1], 3))
    return lateness


def leader_of(cluster: Cluster, shard: str) -> int:
    def leaders() -> dict[str, str | None]:
        return {it["name"]: it["leader"] for it in cluster.nodes[0].status()["groups"]}

    return cluster.index_of(wait_for(lambda: leaders()[shard]))


def interrupt(cluster: Cluster, index: int, seconds: float) -> None:
    cluster.kill(index)
    time.sleep(seconds)
    cluster.start_node(index)


def test_runs_happen_exactly_once_through_kills(start_cluster, figures):
    count, seconds, kills, delete_lead_seconds = 20_000, 120, 10, 20
    figures.note(seed=(run_seed := seed()))
    chance, cluster = random.Random(run_seed), start_cluster(NODES, shards=NODES)
    jobs = queue_on(cluster.nodes[0], "jobs")
    due = spread("reminder", count, 60, seconds)
    groups, start = in_groups(cluster, due, NODES), min(due.values())
    create_all(cluster, groups, jobs, due)
    doomed = sorted(chance.sample(list(due), count // 2), key=due.get)
    remaining = {name: due[name] for name in due.keys() - doomed}

    with Arrivals(cluster.nodes, jobs) as arrivals, ThreadPoolExecutor(1) as pool:
        deletions = [deletion(groups[it], it, due[it] - delete_lead_seconds) for it in doomed]
        deleting = pool.submit(call_all, cluster.nodes, deletions)
        for number in range(kills):
            sleep_until(start + (number + chance.random() / 4) * seconds / kills)
            assert time.time() < start + seconds, f"only {number} kills happened during the runs"
            interrupt(cluster, number % NODES, chance.uniform(0, 4))
        returned = zip(doomed, deleting.result(), strict=True)
        deleted = {name for name, returned_at in returned if returned_at < due[name]}
        arrivals.wait_for(remaining, start + seconds + MISSING_SECONDS)
        sleep_until(max(time.time(), start + seconds) + SURPLUS_SECONDS)

    violations = {
        "missing": sorted(remaining.keys() - arrivals.receipts.keys()),
        "repeated": arrivals.repeated(),
        "early": arrivals.early(due),
        "arrived_although_deleted": sorted(deleted & arrivals.receipts.keys()),
    }
    figures.note(schedules=count, kills=kills, deleted_in_time=len(deleted))
    figures.note(**{kind: len(names) for kind, names in violations.items()})
    lateness_of(figures, arrivals, remaining)
    assert {kind: names[:10] for kind, names in violations.items() if names} == {}
    assert len(deleted) >= 0.99 * len(doomed)
    assert scheduler_at(cluster.endpoints[0]).list_schedules()["Schedules"] == []


def balanced_cluster(start_cluster) -> tuple[Cluster, Queue]:
    cluster = start_cluster(NODES, shards=NODES)
    wait_for(lambda: cluster.is_balanced())
    return cluster, queue_on(cluster.nodes[0], "jobs")


def test_lateness_when_idle(start_cluster, figures):
    cluster, jobs = balanced_cluster(start_cluster)
    due = spread("idle", 600, 10, 60)
    create_all(cluster, in_groups(cluster, due, 1), jobs, due)
    with Arrivals(cluster.nodes, jobs) as idle:
        idle.wait_for(due, max(due.values()) + MISSING_SECONDS)
    figures.note(schedules=len(due))
    lateness = lateness_of(figures, idle, due)
    assert (idle.early(due), idle.repeated()) == ([], [])
    assert percentile(lateness, 99) <= 1
    assert lateness[-1] <= 15


def test_lateness_when_a_leader_is_killed(start_cluster, figures):
    cluster, jobs = balanced_cluster(start_cluster)
    # The API does not reveal the group's shard, so the leader of every shard is killed in turn. It
    # stays down for longer than the limit, so that its return cannot be what resumes the runs.
    round_seconds, down_seconds = 40, 20
    due = spread("failover", 10 * NODES * round_seconds, 10, NODES * round_seconds)
    create_all(cluster, in_groups(cluster, due, 1), jobs, due)
    start, end = min(due.values()), max(due.values())
    with Arrivals(cluster.nodes, jobs) as failover:
        for number in range(NODES):
            sleep_until(start + 2 + number * round_seconds)
            assert time.time() + down_seconds < end, "the runs ended before the last kill"
            interrupt(cluster, leader_of(cluster, f"shard-{number}"), down_seconds)
            cluster.wait_until_well()
        failover.wait_for(due, end + MISSING_SECONDS)
    figures.note(schedules=len(due), kills=NODES)
    lateness = lateness_of(figures, failover, due)
    assert (failover.early(due), failover.repeated()) == ([], [])
    assert lateness[-1] <= 15


def resident_mib_after_restart(node, group: Group, jobs: Queue) -> float:
    """Measures after a run and a list, in case either of them loads the group into memory."""
    assert node.stop() == 0
    node.start()
    group.api = scheduler_at(node.endpoint)
    assert_no_run(group, queue_on(node, jobs.name))
    group.api.list_schedules()
    time.sleep(10)
    return node.resident_bytes() / MIB


def metadata_of(node) -> tuple[float, float]:
    """Returns the bytes of the account's metadata, and the number of entries in the metadata log."""
    size = node.metric("squorum_quota_usage", limit=METADATA_QUOTA)
    return size, node.metric("squorum_group_applied_index", group="meta")


def test_a_million_in_one_group(serve, figures):
    count, together = 1_000_000, 10_000
    settings = {**CACHES_MIB, METADATA_QUOTA: 64}
    node = serve(*(f"--{name}={value}" for name, value in settings.items()))
    jobs, group = queue_on(node, "jobs"), Group(scheduler_at(node.endpoint), "reminders")
    empty_mib = resident_mib_after_restart(node, group, jobs)
    bytes_before, entries_before = metadata_of(node)
    assert bytes_before > 0

    cluster, later = Cluster([node]), spread("later", count, 86_400, 365 * 86_400)
    create_all(cluster, dict.fromkeys(later, group.name), queue_on(node, "jobs"), later)
    figures.note(resident_mib_before_restart=node.resident_bytes() // MIB)
    full_mib = resident_mib_after_restart(node, group, jobs)
    bytes_after, entries_after = metadata_of(node)
    caches_mib = sum(CACHES_MIB.values())
    figures.note(schedules=count, added_mib=round(full_mib - empty_mib), caches_mib=caches_mib)
    figures.note(metadata_bytes=(bytes_before, bytes_after))
    figures.note(new_metadata_entries=entries_after - entries_before)
    for name in list(later)[:: count // 100]:
        assert group.get(name)["ScheduleExpression"] == at(later[name])

    jobs, due = queue_on(node, "jobs"), spread("together", together, 30, 0)
    create_all(cluster, dict.fromkeys(due, group.name), jobs, due)
    with Arrivals([node], jobs, consumers_per_node=4) as arrivals:
        arrivals.wait_for(due, max(due.values()) + MISSING_SECONDS)
    lateness = lateness_of(figures, arrivals, due)
    assert (arrivals.early(due), arrivals.repeated()) == ([], [])
    assert lateness[-1] <= 30
    assert full_mib - empty_mib <= caches_mib + 100
    assert bytes_after == bytes_before
    # A restart and background work also write entries.
    assert entries_after - entries_before < count / 1000
