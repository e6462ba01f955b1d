"""Data directories and replicated state are the same on x86-64 and aarch64."""

import subprocess

import pytest

from squorum_tests.faults import wall_clock
from squorum_tests.machines import aarch64
from squorum_tests.nodes import stored
from squorum_tests.nodes import stored_placed as placed
from squorum_tests.nodes import stored_secured as secured
from squorum_tests.nodes.cluster import Cluster, peers_on_loopback
from squorum_tests.nodes.released import RELEASES
from squorum_tests.nodes.replicas import wait_until_equal
from squorum_tests.nodes.stored_cluster import stored_cluster
from squorum_tests.sqs import bulk, client
from squorum_tests.sqs.queue import Queue
from squorum_tests.sqs.topic import queue_at

pytestmark = aarch64.MARKS


def send(queue: Queue, numbers: range) -> list[tuple[str, str]]:
    bodies = [bulk.body_of(f"é{number}", number * 101) for number in numbers]
    return [
        (queue.send(body, group="g", id=str(number))["MessageId"], body)
        for number, body in zip(numbers, bodies, strict=True)
    ]


def assert_contains(queue: Queue, sent: list[tuple[str, str]]) -> None:
    """Checks the deduplication IDs, and then the IDs, bodies and order of the messages."""
    queue.send("duplicate", group="g", id="7")
    received = stored.receive_exactly(queue, len(sent), delete=True)
    assert [(message["MessageId"], message["Body"]) for message in received] == sent


@pytest.mark.parametrize(("writer", "reader"), [("x86_64", "aarch64"), ("aarch64", "x86_64")])
def test_a_data_directory_opens_on_the_other_architecture(make_node, tmp_path, writer, reader):
    """The clean stop flushes the first messages to RocksDB. The rest are replayed from the log."""
    programs = {"x86_64": None, "aarch64": aarch64.emulated(tmp_path)}
    node = make_node(program=programs[writer])
    node.start()
    queue = queue_at(node.endpoint, "orders.fifo")
    sent = send(queue, range(100))
    assert node.stop() == 0
    assert list(node.data_dir.rglob("*.sst"))
    node.start()
    sent += send(queue, range(100, 200))
    node.kill()
    node.program = programs[reader]
    node.start()
    assert_contains(queue, sent)


def test_replicas_of_a_mixed_cluster_are_identical(make_node, tmp_path):
    cluster = Cluster([make_node(arguments=peers) for peers in peers_on_loopback(3)])
    native, emulated, _ = cluster.nodes
    emulated.program = aarch64.emulated(tmp_path)
    cluster.start()
    cluster.wait_until_well()
    url = queue_at(native.endpoint, "orders.fifo").url
    first, second = (Queue(client.sqs_of_users(it.endpoint), url) for it in (native, emulated))
    sent = send(first, range(50)) + send(second, range(50, 100))
    (partition,) = cluster.partitions("orders.fifo")
    ((index, _digest),) = wait_until_equal(native)[f"shard-{partition['shard']}"]
    assert index >= len(sent)
    # Every quorum now includes the aarch64 node.
    assert native.stop() == 0
    assert_contains(second, sent)


@pytest.fixture
def make_emulated_node(make_node, tmp_path):
    """Creates nodes whose clock library is preloaded into the emulated process instead of QEMU."""
    library, program = tmp_path / "wall_clock.so", aarch64.emulated(tmp_path)
    command = ["aarch64-linux-gnu-gcc", "-O2", "-shared", "-fPIC", "-o", library, wall_clock.SOURCE]
    subprocess.run(command, check=True, timeout=120)

    def make(**arguments):
        node = make_node(program=program, **arguments)
        node.under = ("env", "--unset=LD_PRELOAD", f"QEMU_SET_ENV=LD_PRELOAD={library}")
        return node

    return make


@pytest.mark.parametrize(
    ("release", "data_set"), [(it, name) for it in RELEASES for name in it.data_sets], ids=str
)
def test_data_that_a_release_wrote_on_x86_64(make_emulated_node, tmp_path, release, data_set):
    with stored_cluster(release, data_set, tmp_path / "stored", make_emulated_node) as cluster:
        if data_set == "secured":
            secured.check_authentication(cluster)
            secured.check_user(cluster)
            secured.check_topics(cluster)
            secured.check_deliveries(cluster, secured.STORED_MESSAGES)
            secured.check_role(cluster)
        elif data_set == "placed":
            placed.check_definitions(cluster)
            placed.check_large_messages(cluster)
        else:
            sqs = client.sqs(cluster.endpoints[-1])
            stored.check_queues(sqs, cluster.manifest)
            stored.check_messages(sqs, cluster.nodes[-1], cluster.manifest)
