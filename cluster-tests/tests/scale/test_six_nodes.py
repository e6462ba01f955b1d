"""Six nodes with a replication factor of 3. Requests go through nodes that have no replica of the
shard concerned."""

import itertools
import statistics
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from squorum_tests.nodes.load import load
from squorum_tests.size import LONG, size
from squorum_tests.sqs import client
from squorum_tests.sqs.bulk import in_parallel, wait_until_empty
from squorum_tests.sqs.mapping import Mapping, lambda_at
from squorum_tests.sqs.placed import HIGH_THROUGHPUT, create_queue, remote_clients, through
from squorum_tests.sqs.queue import Queue, code_of, refused
from squorum_tests.sqs.redrive import move_back, send_dead_letters
from squorum_tests.sqs.topic import RAW, Topic, sns_at
from squorum_tests.waiting import wait_for
from squorum_tests.workloads.taking import take_bodies

pytestmark = [pytest.mark.xdist_group("scale"), pytest.mark.timeout(900)]
both_types = pytest.mark.parametrize("suffix", ["", ".fifo"], ids=["standard", "fifo"])

WAIT_SECONDS = 20
WAKE_UPS = size(3, 60)
WAKE_UP_MEDIAN_SECONDS_MAX = 0.05
IN_FLIGHT_MAX = 120_000


def send(queue: Queue, body: str, group: str = "g", **more: object) -> dict:
    if queue.name.endswith(".fifo"):
        more |= {"group": group, "id": body}
    return queue.send(body, **more)


@pytest.mark.core
def test_each_shard_has_one_replica_in_each_zone(six):
    placement = six.placement()
    for voters in placement.voters:
        assert sorted(six.zone_of(six.index_of(node)) for node in voters) == ["a", "b", "c"]
    assert len(placement.shards) == 16
    assert set(placement.replica_counts.values()) == {8}


@pytest.mark.core
@both_types
def test_counters_and_short_polls_are_exact(six, suffix):
    one, two, three = queues = remote_clients(six, create_queue(six, suffix))
    for number, (sender, receiver) in enumerate(itertools.permutations(queues, 2)):
        sent = send(sender, f"body{number}")
        assert receiver.counters() == (1, 0, 0)
        (message,) = receiver.receive()
        assert (message["MessageId"], message["Body"]) == (sent["MessageId"], f"body{number}")
        assert one.counters() == (0, 1, 0)
        assert two.receive() == []
        three.delete(message)
        assert sender.counters() == (0, 0, 0)


@both_types
def test_a_send_wakes_a_long_poll(six, suffix):
    name = create_queue(six, suffix)
    remote = six.without_replica(six.shards_of(name)[0])
    clients = [through(six, index, name) for index in range(6)]
    delays = []
    with ThreadPoolExecutor(1) as pool:
        for number in range(WAKE_UPS):
            index = remote[number % len(remote)]
            poll = pool.submit(clients[index].receive, wait=WAIT_SECONDS)
            wait_for(lambda index=index: six.nodes[index].metric("squorum_polls_waiting") > 0)
            send(clients[number % 6], str(number))
            sent = time.monotonic()
            (message,) = poll.result()
            delays.append(time.monotonic() - sent)
            clients[index].delete(message)
    assert max(delays) < WAIT_SECONDS / 2
    if LONG:
        assert statistics.median(delays) <= WAKE_UP_MEDIAN_SECONDS_MAX


def test_polls_on_every_node_get_one_message_each(six):
    name = create_queue(six)
    clients = [through(six, index, name) for index in range(6)]
    with ThreadPoolExecutor(6) as pool:
        polls = [pool.submit(queue.receive_one, WAIT_SECONDS) for queue in clients]
        wait_for(lambda: all(node.metric("squorum_polls_waiting") for node in six.nodes))
        clients[0].send_batch([{"Id": str(n), "MessageBody": str(n)} for n in range(6)])
        sent = time.monotonic()
        assert sorted(poll.result()["Body"] for poll in polls) == list("012345")
    assert time.monotonic() - sent < WAIT_SECONDS / 2


@pytest.mark.core
@pytest.mark.parametrize("attributes", [{}, HIGH_THROUGHPUT], ids=["plain", "high-throughput"])
def test_fifo_groups_stay_ordered_and_deduplicated(six, attributes):
    name = create_queue(six, ".fifo", **attributes)
    if attributes:
        assert six.without_replica(*six.shards_of(name)) == []
    queues = remote_clients(six, name)
    bodies = [f"{group}:{number}" for number in range(4) for group in "abcdefgh"]
    for body, queue in zip([*bodies, *bodies[:8]], itertools.cycle(queues)):
        send(queue, body, group=body[0])
    received = take_bodies(len(bodies), *queues)
    assert sorted(received, key=lambda body: body[0]) == sorted(bodies)
    assert queues[0].counters() == (0, 0, 0)


def test_delays_and_visibility_timeouts_end_a_long_poll(six):
    one, two, three = remote_clients(six, create_queue(six))
    began = time.monotonic()
    one.send("delayed", DelaySeconds=1)
    two.receive_one(WAIT_SECONDS, VisibilityTimeout=1)
    assert time.monotonic() - began >= 0.95
    message = three.receive_one(WAIT_SECONDS)
    assert 1.95 <= time.monotonic() - began < WAIT_SECONDS
    one.change(message, 0)
    assert two.receive_one()["Attributes"]["ApproximateReceiveCount"] == "3"


@both_types
def test_peek_and_purge(six, suffix):
    name = create_queue(six, suffix)
    one, two, three = remote_clients(six, name)
    for body in "abc":
        send(one, body)
    for node in six.nodes:
        page = node.admin_json(f"/queues/{client.ACCOUNT}/{name}/messages")
        assert sorted(message["Body"] for message in page["messages"]) == list("abc")
    two.purge()
    assert (three.counters(), three.receive()) == ((0, 0, 0), [])


@pytest.mark.core
@both_types
def test_dead_letters_move_between_disjoint_nodes_and_back(six, suffix):
    shards = six.placement().shards
    # Not every shard has a counterpart that is stored on exactly the three other nodes.
    pairs = itertools.permutations(range(len(shards)), 2)
    first, _ = min(pairs, key=lambda pair: len(shards[pair[0]].voters & shards[pair[1]].voters))
    overlap = [len(shards[first].voters & shard.voters) for shard in shards]
    source = create_queue(six, suffix, lambda found: found[0] == first)
    dead = create_queue(six, suffix, lambda found: overlap[found[0]] == min(overlap))
    sources, deads = remote_clients(six, source), remote_clients(six, dead)
    send_dead_letters(sources[0], deads[0])
    send(sources[0], "poison")
    sources[1].receive_one(VisibilityTimeout=0)

    # A receive dead-letters the message only after the other node has confirmed its delivery.
    def has_arrived() -> bool:
        assert sources[2].receive() == []
        return deads[0].counters()[0] == 1

    wait_for(has_arrived)
    assert deads[1].receive_one(WAIT_SECONDS, VisibilityTimeout=0)["Body"] == "poison"
    move_back(deads[2])
    assert take_bodies(1, *sources) == ["poison"]
    assert deads[0].counters() == (0, 0, 0)


@both_types
def test_a_topic_delivers_through_every_node(six, suffix, unique):
    name = unique(suffix)
    topics = [Topic(sns_at(endpoint), name) for endpoint in six.endpoints]
    subscribers = [remote_clients(six, create_queue(six, suffix)) for _ in range(4)]
    for queues in subscribers:
        topics[0].subscribe(queues[0], **RAW)
    bodies = [f"{number:02}" for number in range(12)]
    for body, topic in zip(bodies, itertools.cycle(topics)):
        topic.publish(body, **({"group": "g", "id": body} if suffix else {}))
    if suffix:
        topics[1].publish(bodies[0], group="g", id=bodies[0])
    for queues in subscribers:
        received = take_bodies(len(bodies), *queues)
        assert (received if suffix else sorted(received)) == bodies
        assert queues[0].counters() == (0, 0, 0)


def test_mappings_call_their_function(six, function):
    queues = [remote_clients(six, create_queue(six, suffix))[0] for suffix in ("", ".fifo") * 3]
    mappings = [
        Mapping(lambda_at(endpoint), queue.arn, function.name)
        for endpoint, queue in zip(six.endpoints, queues, strict=True)
    ]
    for queue in queues:
        send(queue, queue.name)
    wait_until_empty(*queues)
    assert sorted(function.bodies) == sorted(queue.name for queue in queues)
    for mapping in mappings:
        mapping.delete()


@pytest.mark.long("sends 120,000 messages")
def test_the_in_flight_limit_covers_all_partitions(six):
    name = create_queue(six)
    load("send", six.nodes, name, messages=IN_FLIGHT_MAX + 1000, batch=10, size=64)
    queues = remote_clients(six, name)

    def receive_until_limit(worker: int) -> None:
        while queues[worker % len(queues)].receive(wait=2, VisibilityTimeout=43_200):
            pass

    in_parallel(receive_until_limit)
    # Concurrent receives from several partitions may exceed the limit slightly.
    assert IN_FLIGHT_MAX <= queues[0].counters()[1] <= IN_FLIGHT_MAX + 500
    for queue in queues:
        with refused("OverLimit", status=403):
            queue.receive()
    queues[0].delete_queue()


def test_a_shard_without_a_majority_affects_only_its_own_partitions(six):
    placement = six.placement()
    pairs = (set(pair) for it in placement.shards for pair in itertools.combinations(it.voters, 2))
    dying = next(pair for pair in pairs if not pair <= placement.meta.voters)
    lost = {number for number, shard in enumerate(placement.shards) if dying <= shard.voters}
    stuck = create_queue(six, ".fifo", lambda shards: shards[0] in lost)
    spared = create_queue(six, ".fifo", lambda shards: shards[0] not in lost)
    standard = create_queue(six, "", lambda shards: shards[0] in lost and bool({*shards} - lost))
    purged = create_queue(six, ".fifo", lambda shards: shards[0] in lost)
    for name in (stuck, standard, purged):
        send(through(six, 0, name), "before")
    indexes = [six.index_of(node) for node in dying]
    six.kill(*indexes)
    try:
        for node in six.running_nodes:
            wait_for(lambda node=node: node.metric("squorum_members_alive") == 4)
            wait_for(node.is_ready)
        bodies = [f"during{index}" for index in six.running]
        for name in (standard, spared, create_queue(six)):
            queues = [through(six, index, name) for index in six.running]
            for queue, body in zip(queues, bodies, strict=True):
                send(queue, body)
            if any(it["shard"] in lost for it in six.partitions(name, six.running[0])):
                assert code_of(queues[0].counters) == "ServiceUnavailable"
            else:
                assert queues[0].counters() == (len(bodies), 0, 0)
            assert sorted(take_bodies(len(bodies), *queues)) == bodies
        unavailable = through(six, six.running[0], stuck)
        assert code_of(lambda: send(unavailable, "before")) == "ServiceUnavailable"
        assert code_of(through(six, six.running[0], purged).purge) == "ServiceUnavailable"
        for index in six.running:
            assert [it["leader"] for it in six.partitions(stuck, index)] == [None]
        blocked = {it["group"] for it in six.rebalancing()["blocked"]}
        assert blocked >= {f"shard-{number}" for number in lost}
    finally:
        for index in indexes:
            six.nodes[index].spawn()
        six.wait_until_well()
    # The purge is still pending. It must delete the old message, but not a new one.
    send(through(six, 0, purged), "after")
    assert take_bodies(1, *remote_clients(six, purged)) == ["after"]
    for name in (stuck, standard):
        queues = remote_clients(six, name)
        assert take_bodies(1, *queues) == ["before"]
        wait_for(lambda queues=queues: queues[0].counters() == (0, 0, 0))
