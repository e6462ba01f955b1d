"""While a shard has no majority, nothing reports that its messages are gone."""

import itertools

import pytest

from squorum_tests.nodes.large_cluster import LargeCluster
from squorum_tests.programs.migration import fill, finish, migrate, start
from squorum_tests.sqs.controls import diagnosed
from squorum_tests.sqs.placed import create_queue, through
from squorum_tests.sqs.queue import code_of
from squorum_tests.sqs.redrive import send_dead_letters
from squorum_tests.waiting import wait_for

pytestmark = [pytest.mark.xdist_group("scale"), pytest.mark.timeout(900)]

MESSAGES = 10


@pytest.fixture
def five(start_settled) -> LargeCluster:
    cluster = start_settled(5, "--shards", "5")
    cluster.run("cluster", "rebalance", "pause")
    return cluster


def plan_outage(cluster: LargeCluster) -> tuple[list[int], set[int]]:
    """Returns two nodes that the metadata group can spare, and the shards that stop without them."""
    placement = cluster.placement()
    for pair in itertools.combinations(cluster.members, 2):
        ids = set(map(cluster.id_of, pair))
        lost = {number for number, it in enumerate(placement.shards) if ids <= it.voters}
        if lost and not ids <= placement.meta.voters:
            return list(pair), lost
    raise AssertionError(f"no two nodes stop only a shard: {placement}")


def stop(cluster: LargeCluster, victims: list[int], lost: set[int]) -> None:
    cluster.kill(*victims)
    for node in cluster.running_nodes:
        wait_for(lambda node=node: node.metric("squorum_shards_unavailable") == len(lost))


def create_affected_queue(cluster: LargeCluster, lost: set[int]) -> str:
    """Creates a standard queue that loses some of its partitions, but not all."""
    return create_queue(cluster, where=lambda it: bool(lost & set(it) and set(it) - lost))


def test_counters_do_not_omit_a_stopped_shard(five):
    victims, lost = plan_outage(five)
    gateway = next(it for it in five.members if it not in victims)
    jobs = through(five, gateway, create_affected_queue(five, lost))
    stopped = through(five, gateway, create_queue(five, ".fifo", lambda it: it[0] in lost))
    fill(stopped, MESSAGES, groups=1)

    def exported() -> float:
        nodes = five.running_nodes
        return sum(it.metric("squorum_queue_messages", queue=stopped.name) for it in nodes)

    def is_replicated() -> bool:
        groups = five.nodes[gateway].status()["groups"]
        return all(len({it["applied_index"] for it in group["replicas"]}) == 1 for group in groups)

    wait_for(is_replicated)
    stop(five, victims, lost)
    wait_for(lambda: code_of(jobs.send) is None)
    for name in ("All", "ApproximateNumberOfMessages", "ApproximateNumberOfMessagesDelayed"):
        assert code_of(lambda name=name: jobs.attributes(name)) == "ServiceUnavailable"
    for queue in (jobs, stopped):
        assert queue.attributes("VisibilityTimeout") == {"VisibilityTimeout": "30"}
    wait_for(lambda: exported() == MESSAGES)


@pytest.mark.long("waits until the command has stopped retrying")
def test_migrate_fails_until_the_shard_returns(five, serve, tmp_path):
    victims, lost = plan_outage(five)
    gateway = next(it for it in five.members if it not in victims)
    jobs = through(five, gateway, create_affected_queue(five, lost))
    fill(jobs, MESSAGES)
    target = serve()

    stop(five, victims, lost)
    arguments = (five.endpoints[gateway], target.endpoint, "--queue", jobs.name)
    _, errors = finish(start(*arguments), exit_code=1)
    assert "GetQueueAttributes failed at the source" in errors

    # A node must become ready although it cannot count a queue that its resources file declares.
    resources = tmp_path / "resources.toml"
    resources.write_text(f"[queues.{jobs.name}]\n")
    five.kill(gateway)
    five.nodes[gateway].arguments += ("--resources", str(resources))
    five.nodes[gateway].start()

    for index in victims:
        five.start_node(index)
    five.wait_until_well()
    assert migrate(*arguments)["moved"] == MESSAGES


@pytest.mark.long("starts five nodes and waits for a stall")
def test_a_move_task_says_that_its_destination_has_stopped(five):
    victims, lost = plan_outage(five)
    gateway = next(it for it in five.members if it not in victims)
    stopped = through(five, gateway, create_queue(five, ".fifo", lambda it: it[0] in lost))
    dead = through(five, gateway, create_queue(five, ".fifo", lambda it: it[0] not in lost))
    send_dead_letters(stopped, dead)
    fill(dead, 1, groups=1)

    stop(five, victims, lost)
    wait_for(lambda: code_of(dead.counters) is None)
    dead.sqs.start_message_move_task(SourceArn=dead.arn, DestinationArn=stopped.arn)
    cause = diagnosed(five.nodes[gateway], dead, "stalled-redrive")["cause"]
    assert f"a shard of the destination {stopped.name} is unavailable" in cause
    for index in victims:
        five.start_node(index)
    five.wait_until_well()
    wait_for(lambda: stopped.counters() == (1, 0, 0))
