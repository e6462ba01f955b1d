"""`squorum shard recover` brings back shards that have lost their majority."""

import json
import secrets
from dataclasses import dataclass

import pytest

from squorum_tests.nodes.large_cluster import EXIT_DEADLINE_SECONDS, LargeCluster
from squorum_tests.programs.documents import commands
from squorum_tests.sqs import client
from squorum_tests.sqs.placed import ATTEMPTS_MAX
from squorum_tests.sqs.queue import Queue, code_of, create_queue
from squorum_tests.sqs.redrive import move_back, send_dead_letters
from squorum_tests.sqs.topic import RAW, Topic, sns_at
from squorum_tests.waiting import wait_for
from squorum_tests.workloads.dead_letters import in_transfer

pytestmark = [pytest.mark.xdist_group("scale"), pytest.mark.timeout(900)]

MANUAL = "docs/operate/disaster-recovery.md"
WAIT_SECONDS = 20
MOVE_SECONDS = 120
LARGE_MESSAGES = 10
# The shards that the test arranges. The survivor of the first one misses some writes.
STALE, EXPOSED, HEALTHY = 0, 1, 2


@dataclass(frozen=True)
class Roles:
    """Node indexes. `gateway` and `bystander` vote in the metadata group, and so does `third`."""

    gateway: int
    bystander: int
    third: int
    survivor: int
    lost: tuple[int, int]


def documented(ending: str) -> list[str]:
    """Returns the arguments of the command in the manual that has this ending."""
    return next(it for it in commands(MANUAL) if it.endswith(ending)).split()[1:]


def place(cluster: LargeCluster, shard: int, indexes: set[int]) -> None:
    def voters() -> set[int]:
        return {cluster.index_of(node) for node in cluster.placement().shards[shard].voters}

    for old, new in zip(voters() - indexes, indexes - voters(), strict=True):
        cluster.run("cluster", "move", f"shard-{shard}", f"--from=node{old}", f"--to=node{new}")
        wait_for(
            lambda new=new: new in voters() and not cluster.rebalancing()["moving"],
            seconds=MOVE_SECONDS,
        )


def arrange(cluster: LargeCluster) -> Roles:
    meta = {cluster.index_of(node) for node in cluster.wait_until_settled().meta.voters}
    survivor, first, second = set(cluster.members) - meta
    roles = Roles(*meta, survivor, (first, second))
    cluster.run("cluster", "rebalance", "pause")
    place(cluster, STALE, {*roles.lost, roles.survivor})
    place(cluster, EXPOSED, {*roles.lost, roles.third})
    place(cluster, HEALTHY, {roles.gateway, roles.bystander, roles.survivor})
    return roles


def create_queues(cluster: LargeCluster, gateway: int, counts: dict[int, int]) -> list[list[Queue]]:
    """Creates queues until each shard in `counts` has that many, and returns them by shard. They are
    FIFO queues, because those have a single partition."""
    sqs = client.sqs_of_users(cluster.endpoints[gateway])
    found: dict[int, list[Queue]] = {shard: [] for shard in counts}
    for number in range(ATTEMPTS_MAX):
        queue = create_queue(sqs, f"queue{number}.fifo")
        (partition,) = cluster.partitions(queue.name, gateway)
        found.setdefault(partition["shard"], []).append(queue)
        if all(len(found[shard]) >= count for shard, count in counts.items()):
            return [found[shard][:count] for shard, count in counts.items()]
    raise AssertionError("some shards received too few queues")


def send(queue: Queue, body: str) -> None:
    queue.send(body, group=body, id=body)


def take(queue: Queue) -> str:
    message = queue.receive_one(WAIT_SECONDS)
    queue.delete(message)
    return message["Body"]


def pass_dead_letter(source: Queue, dead: Queue, body: str) -> None:
    send(source, body)
    assert source.receive_one(WAIT_SECONDS, VisibilityTimeout=0)["Body"] == body
    assert source.receive() == []
    assert take(dead) == body


def wait_until_replicated(cluster: LargeCluster, index: int, shard: int) -> None:
    def applied() -> dict[str, int | None]:
        groups = cluster.nodes[index].status()["groups"]
        (group,) = (it for it in groups if it["name"] == f"shard-{shard}")
        return {it["node"]: it["applied_index"] for it in group["replicas"]}

    newest = max(it or 0 for it in applied().values())
    wait_for(lambda: (applied()[cluster.id_of(index)] or 0) >= newest)


def is_key_scan_complete(cluster: LargeCluster) -> bool:
    return cluster.running_nodes[0].admin_json("/keys?messages=true")["message_scan"]["is_complete"]


def refusal(cluster: LargeCluster, *arguments: str) -> str:
    result = cluster.command(cluster.running[0], "shard", "recover", *arguments)
    assert result.returncode != 0, result.stdout
    return result.stderr


def recover(cluster: LargeCluster, lost: list[int]) -> dict[str, dict]:
    """Checks the safeguards, follows the manual, and returns the plan for each shard."""
    names = [f"--lost=node{index}" for index in lost]
    running = f"--lost=node{cluster.running[0]}"
    assert "add --yes to confirm" in refusal(cluster)
    assert "is still running" in refusal(cluster, "--yes", *names, running)
    assert "name exactly the others" in refusal(cluster, "--yes", names[0])
    assert "no member is named" in refusal(cluster, "--yes", "--lost=unknown")

    preview = documented("shard recover --dry-run")
    assert "MESSAGES KEPT" in cluster.run(*preview)
    plan = json.loads(cluster.run(*preview, "--output", "json"))
    assert set(plan["lost"]) == {cluster.id_of(index) for index in lost}
    assert "Removed node" in cluster.run(*documented("shard recover"), "--yes", *names)
    cluster.members = [index for index in cluster.members if index not in lost]
    return {shard["group"]: shard for shard in plan["shards"]}


@pytest.mark.documented("squorum shard recover", "squorum cluster rebalance status --wait")
@pytest.mark.parametrize(
    "lost_count", [pytest.param(2, marks=pytest.mark.long("starts another six nodes")), 3]
)
def test_lost_shards_are_recovered(kms, make_large_cluster, tmp_path, lost_count):
    cluster = make_large_cluster(6, arguments=("--shards", "3"))
    for node in cluster.nodes:
        kms.configure(node)
    cluster.start()
    roles = arrange(cluster)
    assert "No shard has lost its majority" in cluster.run("shard", "recover")
    on_stale, on_exposed, on_healthy = create_queues(
        cluster, roles.gateway, {STALE: 4, EXPOSED: 3, HEALTHY: 2}
    )
    (kept, purged), exposed = on_stale[2:], on_exposed[2]
    sources = [on_stale[0], on_healthy[0], on_exposed[0]]
    subscribers = [on_healthy[1], on_exposed[1], on_stale[1]]
    # Each of the three shards sends dead letters to the next one.
    pairs = list(zip(sources, subscribers, strict=True))
    for source, dead in pairs:
        send_dead_letters(source, dead)
    topic = Topic(sns_at(cluster.endpoints[roles.gateway]), "events.fifo")
    for subscriber in subscribers:
        topic.subscribe(subscriber, **RAW)

    def check_flows(body: str) -> None:
        for source, dead in pairs:
            pass_dead_letter(source, dead, body)
        topic.publish(body, group=body, id=body)
        assert [take(subscriber) for subscriber in subscribers] == [body] * 3

    send(kept, "held")
    held = kept.receive_one(WAIT_SECONDS, VisibilityTimeout=3600)
    for queue in (kept, purged, exposed):
        send(queue, "old")
    wait_until_replicated(cluster, roles.survivor, STALE)
    # The plan counts only the writes that the survivor's log marks as committed, and that mark is
    # stored with the next write.
    kept.set(DelaySeconds=0)
    wait_until_replicated(cluster, roles.survivor, STALE)

    # The survivor misses everything that follows, but the other shards do not.
    cluster.kill(roles.survivor)
    assert take(kept) == "old"
    send(kept, "lost")
    foreign = kept.receive_one(WAIT_SECONDS)
    purged.purge()
    kept.set(DelaySeconds=0, MessageRetentionPeriod=3600)
    check_flows("before")
    # A transfer whose acknowledgment is still on its way would be repeated after the recovery.
    wait_for(lambda: not any(in_transfer(cluster)))
    lost = [*roles.lost, roles.third][:lost_count]
    if roles.third not in lost:
        wait_until_replicated(cluster, roles.third, EXPOSED)
    cluster.kill(*lost)
    cluster.start_node(roles.survivor)

    plan = recover(cluster, lost)
    assert f"shard-{HEALTHY}" not in plan
    stale = plan[f"shard-{STALE}"]
    assert (stale["node"], stale["messages"]) == (cluster.id_of(roles.survivor), 3)
    assert plan[f"shard-{EXPOSED}"]["has_survivor"] == (lost_count == 2)

    send(kept, "new")
    messages = kept.receive(wait=WAIT_SECONDS)
    assert sorted(message["Body"] for message in messages) == ["new", "old"]
    # The handle may be rejected or ignored, but must not delete the new message.
    code_of(lambda: kept.delete(foreign))
    assert kept.counters() == (0, 3, 0)
    kept.delete(held)
    assert kept.counters() == (0, 2, 0)
    assert purged.counters() == (0, 0, 0)
    assert exposed.bodies() == (["old"] if lost_count == 2 else [])

    # Backups and key scans work although some shards have exchanged no message since the recovery.
    cluster.run("cluster", "rebalance", "resume")
    cluster.wait_until_settled()
    cluster.run("backup", "create", str(tmp_path / "backup"))
    cluster.run("backup", "verify", str(tmp_path / "backup"))
    wait_for(lambda: is_key_scan_complete(cluster))
    check_flows("after")
    source, dead = pairs[0]
    send(source, "again")
    source.receive_one(WAIT_SECONDS, VisibilityTimeout=0)
    assert source.receive() == []
    dead.receive_one(WAIT_SECONDS, VisibilityTimeout=0)
    move_back(dead)
    assert take(source) == "again"

    # The recovered shard no longer depends on its survivor, and a lost node cannot return.
    cluster.kill(roles.survivor)
    assert kept.counters() == (0, 2, 0)
    cluster.start_node(roles.survivor)
    returning = cluster.nodes[lost[0]]
    returning.spawn()
    returning.process.wait(EXIT_DEADLINE_SECONDS)
    assert "removed from the cluster" in returning.log_tail()
    cluster.run(*documented("rebalance status --wait"))
    cluster.wait_until_well()


@pytest.mark.long("starts nine nodes")
@pytest.mark.parametrize("is_chosen_lost", [False, True])
def test_the_second_survivor_is_kept_until_the_shard_is_copied(make_large_cluster, is_chosen_lost):
    # At this rate, copying the shard takes long enough to lose its only voter meanwhile.
    arguments = ("--shards", "3", "--snapshot-mib-per-second", "1")
    cluster = make_large_cluster(9, replication_factor=5, arguments=arguments)
    cluster.start()
    gateway, voter, *others = map(cluster.index_of, cluster.wait_until_settled().meta.voters)
    *lost, learner = set(cluster.members) - {gateway, voter, *others}
    cluster.run("cluster", "rebalance", "pause")
    place(cluster, 0, {*lost, learner, voter})
    ((queue,),) = create_queues(cluster, gateway, {0: 1})
    for number in map(str, range(LARGE_MESSAGES)):
        queue.send(secrets.token_urlsafe(500_000), group=number, id=number)
    for survivor in (learner, voter):
        wait_until_replicated(cluster, survivor, 0)

    def lose(*indexes: int) -> int:
        """Kills the nodes, recovers their shards, and returns the node that restarts shard 0."""
        cluster.kill(*indexes)
        cluster.members = [index for index in cluster.members if index not in indexes]
        names = [f"--lost=node{index}" for index in indexes]
        plan = json.loads(cluster.run("shard", "recover", "--yes", *names, "--output", "json"))
        assert queue.counters() == (LARGE_MESSAGES, 0, 0)
        return cluster.index_of(plan["shards"][0]["node"])

    chosen = lose(*lost)
    if is_chosen_lost:
        assert {chosen, lose(chosen)} == {learner, voter}
    cluster.run("cluster", "rebalance", "resume")
    cluster.wait_until_settled()
    cluster.wait_until_well()
    assert queue.counters() == (LARGE_MESSAGES, 0, 0)
