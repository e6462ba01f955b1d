"""Founding happens once, whatever the order of start; a data directory with an owner is refused."""

import subprocess
import time

import pytest

from squorum_tests.nodes.node import START_DEADLINE_SECONDS
from squorum_tests.size import size
from squorum_tests.sqs import client
from squorum_tests.sqs.queue import Queue
from squorum_tests.variants import long_variant

LATE_SECONDS = size(5, 120)
REFUSAL_DEADLINE_SECONDS = 20


def use(cluster, name: str) -> None:
    """A round trip from each node to the next: they are one cluster."""
    for index, endpoint in enumerate(cluster.endpoints):
        queue_name = f"{name}-{index}"
        here = client.sqs(endpoint)
        here.create_queue(QueueName=queue_name)
        here.send_message(QueueUrl=url(endpoint, queue_name), MessageBody=queue_name)
        next_endpoint = cluster.endpoints[(index + 1) % 3]
        there = Queue(client.sqs(next_endpoint), url(next_endpoint, queue_name))
        assert there.receive_one()["Body"] == queue_name


def url(endpoint: str, queue: str) -> str:
    return f"{endpoint}/{client.ACCOUNT}/{queue}"


@pytest.mark.timeout(900)
@pytest.mark.parametrize(
    "order", [long_variant((0, 1, 2)), (2, 0, 1), long_variant((1, 2, 0))], ids=str
)
def test_any_order_with_the_last_one_late(make_cluster, order):
    cluster = make_cluster()
    *early, late = (cluster.nodes[index] for index in order)
    for node in early:
        node.spawn()
        time.sleep(0.3)
    deadline = time.monotonic() + LATE_SECONDS
    while time.monotonic() < deadline:
        for node in early:
            assert node.is_running(), node.log_tail()
            status, text = node.admin_get("/health/ready")
            assert status != 200, "ready without the third seed"
        time.sleep(0.2)
    assert late.place.host in text, f"the node does not say for whom it waits: {text}"
    assert early[0].admin_get("/health/live")[0] == 200

    late.start()
    for node in early:
        # The deadline counts from the start of the process, so it must include the wait above.
        node.wait_until_ready(LATE_SECONDS + START_DEADLINE_SECONDS)
    use(cluster, "first")
    assert len({node.status()["cluster_id"] for node in cluster.nodes}) == 1
    assert len({node.status()["this_node"] for node in cluster.nodes}) == 3


def test_identities_survive_a_restart_of_all(cluster):
    def identities():
        return [(s["cluster_id"], s["this_node"]) for s in (n.status() for n in cluster.nodes)]

    use(cluster, "before")
    before = identities()
    cluster.kill(0, 1, 2)
    cluster.start()
    assert identities() == before
    use(cluster, "after")


def test_second_process_on_a_data_directory_is_refused(cluster):
    """Even on another machine, where no port is in use."""
    owner, other = cluster.nodes[0], cluster.nodes[1]
    command = owner.command()
    command[: len(owner.place.enter)] = other.place.enter
    for flag, port in (("--listen", 19324), ("--admin-listen", 19325)):
        command[command.index(flag) + 1] = f"127.0.0.1:{port}"
    for flag in ("--cluster-listen", "--advertise"):
        command[command.index(flag) + 1] = f"{other.place.host}:19326"
    command.append("--allow-unauthenticated")
    second = subprocess.run(
        command, capture_output=True, text=True, timeout=REFUSAL_DEADLINE_SECONDS
    )
    said = second.stdout + second.stderr
    assert second.returncode not in (0, -6), said
    assert "in use by another process" in said
    use(cluster, "undisturbed")


def test_a_node_that_moved_is_shown_where_it_is(cluster):
    moved = cluster.nodes[2]
    place = moved.arguments.index("--advertise") + 1
    before = moved.arguments[place]
    after = f"{before.rsplit(':', 1)[0]}:19326"
    cluster.kill(2)
    moved.arguments = tuple(after if one == before else one for one in moved.arguments)
    cluster.start_node(2)
    cluster.wait_until_well()
    for node in cluster.nodes:
        shown = {member["address"] for member in node.status()["nodes"]}
        assert after in shown
        assert before not in shown
