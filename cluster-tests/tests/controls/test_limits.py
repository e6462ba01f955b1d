"""`max-rate`, `max-in-flight` and `max-messages` hold across nodes and partitions."""

import time
import uuid

import pytest

from squorum_tests.nodes.cluster import started
from squorum_tests.nodes.large_cluster import LargeCluster
from squorum_tests.sqs import bulk, client, overflow
from squorum_tests.sqs.controls import FULL, burst_used, set_controls, through
from squorum_tests.sqs.placed import HIGH_THROUGHPUT
from squorum_tests.sqs.queue import Queue, code_of
from squorum_tests.sqs.redrive import send_dead_letters
from squorum_tests.sqs.selected import Browser, dead_letter_all
from squorum_tests.sqs.topic import RAW
from squorum_tests.waiting import wait_for
from squorum_tests.workloads.dead_letters import make
from squorum_tests.workloads.pollers import Pollers

BACKLOG = 40


@pytest.fixture(scope="module")
def wide_cluster(tmp_path_factory):
    """With more nodes than replicas, a high-throughput FIFO queue has a partition for each node."""
    cluster = LargeCluster(tmp_path_factory.mktemp("wide"), 4, arguments=("--shards", "4"))
    with started(*cluster.nodes):
        cluster.wait_until_well()
        yield cluster
        assert [line for node in cluster.nodes for line in node.unexpected_errors()] == []


@pytest.fixture(
    params=[
        pytest.param("one partition", marks=pytest.mark.core),
        "older backlog",
        "fifo partitions",
    ]
)
def backlog(request, shared_nodes, queue, unique):
    """Returns the nodes, and a queue without controls that holds at least `BACKLOG` messages."""
    if request.param == "fifo partitions":
        cluster = request.getfixturevalue("wide_cluster")
        nodes = cluster.nodes
        jobs = make(client.sqs(nodes[0].endpoint), unique(".fifo"), **HIGH_THROUGHPUT)
        assert len(set(cluster.shards_of(jobs.name))) > 1
    else:
        nodes, jobs = shared_nodes, queue()
    if request.param == "older backlog":
        overflow.spread(nodes, nodes[0], jobs)
    else:
        bulk.send_all(nodes[0].endpoint, jobs, map(str, range(BACKLOG)), own_groups=True)
    yield nodes, jobs
    jobs.delete_queue()


def send(queue: Queue, **more) -> str | None:
    """Returns the error code, if any."""
    group = uuid.uuid4().hex if queue.name.endswith(".fifo") else None
    return code_of(lambda: queue.send("new|", group=group, id=group, **more))


def fill(nodes, queue: Queue, room: int) -> None:
    """Sends through all nodes at once, and checks that exactly `room` messages are accepted."""
    clients = [through(node, queue) for node in nodes]
    codes = []

    def send_some(number: int) -> None:
        codes.extend([send(clients[number % len(clients)]) for _ in range(5)])

    def is_full() -> bool:
        bulk.in_parallel(send_some)
        return codes.count(None) >= room

    wait_for(is_full)
    bulk.in_parallel(send_some)
    assert (codes.count(None), set(codes) - {None}) == (room, {FULL})


def test_the_check_of_rates_finds_the_worst_period():
    assert burst_used([0, 500, 1000, 1500], 2) == 1
    assert burst_used([0, 0, 0, 500], 2) == 3
    assert burst_used([0, 9000, 9250, 9500, 20_000], 2) == 2


def test_max_rate(backlog):
    """No partition starves while new messages keep arriving."""
    nodes, jobs = backlog
    stored = jobs.counters()[0]
    rate = stored // 2
    set_controls(jobs, max_rate=f"{rate}/s burst=10")

    def old_ones_are_delivered() -> bool:
        bulk.in_parallel(lambda _: send(jobs), 4)
        return sum(bulk.tag_of(it) != "new" for it in list(pollers.received)) == stored

    with Pollers(nodes, jobs, 8) as pollers:
        wait_for(old_ones_are_delivered)
    assert burst_used(pollers.times_ms, rate) <= 10


def test_max_in_flight(backlog):
    nodes, jobs = backlog
    earlier = jobs.receive_one(VisibilityTimeout=3600)
    set_controls(jobs, max_in_flight=7)

    def assert_settles_at(received: int, in_flight: int) -> None:
        wait_for(lambda: len(pollers.received) >= received)
        time.sleep(0.5)
        assert (len(pollers.received), jobs.counters()[1]) == (received, in_flight)

    with Pollers(nodes, jobs, 8, deletes=False) as pollers:
        assert_settles_at(6, 7)
        jobs.delete(earlier)
        jobs.change(pollers.received[0], 0)
        assert_settles_at(8, 7)
        set_controls(jobs, max_in_flight=12)
        assert_settles_at(13, 12)
        set_controls(jobs, max_in_flight=3)
        bulk.delete_all(jobs, pollers.received[1:11])
        assert_settles_at(14, 3)


def test_max_messages(backlog):
    nodes, jobs = backlog
    stored = jobs.counters()[0]
    set_controls(jobs, max_messages=stored - 1)
    fill(nodes, jobs, 0)
    set_controls(jobs, max_messages=stored + 12)
    fill(nodes, jobs, 12)
    held = [jobs.receive_one(VisibilityTimeout=3600) for _ in range(8)]
    fill(nodes, jobs, 0)
    bulk.delete_all(jobs, held)
    fill(nodes, jobs, 8)
    assert jobs.counters() == (stored + 12, 0, 0)


def test_a_purge_frees_room_and_places_but_does_not_refill_the_bucket(queue):
    jobs = queue(VisibilityTimeout=3600)
    set_controls(jobs, max_messages=3, max_in_flight=2, max_rate="1/h burst=3")
    assert [send(jobs) for _ in range(4)] == [None, None, None, FULL]
    assert len(jobs.receive()) == 2
    jobs.purge()
    assert [send(jobs) for _ in range(4)] == [None, None, None, FULL]
    assert (len(jobs.receive()), jobs.receive()) == (1, [])


def test_changing_a_limit_does_not_refill_the_bucket(queue):
    jobs = queue()
    set_controls(jobs, max_rate="1/h burst=2")
    for _ in range(5):
        jobs.send()
    assert len(jobs.receive()) == 2
    for controls in ({"max_rate": "2/h burst=2"}, {"max_in_flight": 100}):
        set_controls(jobs, **controls)
        assert jobs.receive() == []


def test_a_late_heartbeat_does_not_exceed_max_in_flight(queue):
    jobs = queue()
    set_controls(jobs, max_in_flight=2)
    for _ in range(2):
        jobs.send()
    late = jobs.receive(VisibilityTimeout=1)
    assert len(late) == 2
    set_controls(jobs, max_in_flight=1)
    replacement = jobs.receive_one(wait=20, VisibilityTimeout=3600)
    (other,) = (it for it in late if it["MessageId"] != replacement["MessageId"])
    jobs.change(other, 3600)
    assert jobs.counters() == (0, 1, 1)


def test_a_mapping_keeps_to_max_in_flight(queue, function, connect):
    jobs, in_flight = queue(), []
    set_controls(jobs, max_in_flight=2)
    jobs.send_batch([{"Id": str(number), "MessageBody": "m"} for number in range(10)])
    name, route = function(lambda _request: in_flight.append(jobs.counters()[1]))
    connect(jobs, name)
    bulk.wait_until_empty(jobs)
    assert max(in_flight) == 2
    assert sum(len(request.json()["Records"]) for request in route.requests) == 10


def test_messages_in_every_state_count_toward_max_messages(queue):
    jobs = queue()
    set_controls(jobs, max_messages=4, retry_delay="min=1h")
    for _ in range(3):
        jobs.send()
    jobs.change(jobs.receive_one(), 0)
    jobs.receive_one()
    jobs.send(DelaySeconds=900)
    assert (send(jobs), jobs.counters()) == (FULL, (1, 1, 2))


def test_a_batch_does_not_overfill_a_queue(queue):
    jobs = queue()
    set_controls(jobs, max_messages=4)
    response = jobs.send_batch([{"Id": str(it), "MessageBody": str(it)} for it in range(10)])
    assert {(it["Code"], it["SenderFault"]) for it in response["Failed"]} == {(FULL, False)}
    assert sorted(jobs.all_bodies(wait=0)) == sorted(it["Id"] for it in response["Successful"])
    assert len(response["Successful"]) == 4


def test_an_sdk_retries_a_send_to_a_full_queue(node, queue):
    jobs = queue()
    set_controls(jobs, max_messages=1)
    jobs.send("first")
    held, sqs = [jobs.receive_one()], client.sqs_of_users(node.endpoint)

    def make_room(**_details: object) -> None:
        while held:
            jobs.delete(held.pop())

    sqs.meta.events.register("response-received", make_room)
    assert Queue(sqs, jobs.url).send("second")["ResponseMetadata"]["RetryAttempts"] == 1
    assert jobs.bodies() == ["second"]


def test_a_duplicate_send_succeeds_although_the_queue_is_full(fifo):
    orders = fifo()
    set_controls(orders, max_messages=1)
    first = orders.send(group="g", id="1")
    assert orders.send(group="g", id="1")["MessageId"] == first["MessageId"]
    assert (send(orders), orders.counters()) == (FULL, (1, 0, 0))


def test_a_publish_fails_while_a_subscribed_queue_is_full(topic, queue):
    full, other = queue(), queue()
    for each in (full, other):
        topic.subscribe(each, **RAW)
    set_controls(full, max_messages=1)
    accepted = []

    def publish() -> str | None:
        code = code_of(lambda: topic.publish(str(len(accepted))))
        if code is None:
            accepted.append(str(len(accepted)))
        return code

    # The limit is not exact for copies, but every accepted message reaches both queues.
    wait_for(publish)
    assert publish() == "Throttling"
    for each in (full, other):
        wait_for(lambda each=each: each.counters() == (len(accepted), 0, 0))
    full.purge()
    wait_for(lambda: publish() is None)
    assert full.receive_one()["Body"] == accepted[-1]


def test_a_full_queue_accepts_dead_letters(queue):
    source, dead = queue(), queue()
    send_dead_letters(source, dead)
    set_controls(dead, max_messages=1)
    for _ in range(3):
        source.send()
    dead_letter_all(source, dead, 3)
    assert (send(dead), dead.counters()) == (FULL, (3, 0, 0))


def move_task(dead: Queue) -> dict:
    return dead.sqs.list_message_move_tasks(SourceArn=dead.arn)["Results"][0]


def test_a_move_task_waits_while_its_destination_is_full(node, sqs, queue):
    source, dead = queue(), queue()
    send_dead_letters(source, dead)
    for body in "abc":
        dead.send(body)
    set_controls(source, max_messages=1)
    source.send("blocker")
    assert send(source) == FULL
    sqs.start_message_move_task(SourceArn=dead.arn, DestinationArn=source.arn)

    def status() -> str:
        return move_task(dead)["Status"]

    time.sleep(2)
    assert (status(), dead.counters(), source.counters()) == ("RUNNING", (3, 0, 0), (1, 0, 0))
    set_controls(source, max_messages=4)
    wait_for(lambda: status() == "COMPLETED")
    wait_for(lambda: sorted(Browser(node, source).by_body()) == ["a", "b", "blocker", "c"])


def test_a_fast_move_task_counts_the_messages_that_are_on_their_way(node, sqs, queue):
    source, dead = queue(), queue()
    send_dead_letters(source, dead)
    bulk.send_all(node.endpoint, dead, map(str, range(4000)), 16)
    set_controls(source, max_messages=1500)
    sqs.start_message_move_task(SourceArn=dead.arn, DestinationArn=source.arn)
    wait_for(lambda: sum(source.counters()) >= 1500)
    sqs.cancel_message_move_task(TaskHandle=move_task(dead)["TaskHandle"])
    wait_for(lambda: move_task(dead)["Status"] == "CANCELLED")
    assert (source.counters(), dead.counters()) == ((1500, 0, 0), (2500, 0, 0))


def test_a_short_poll_waits_for_its_turn_at_the_rate(queue):
    jobs = queue()
    set_controls(jobs, max_rate="5/s")
    jobs.send_batch([{"Id": str(number), "MessageBody": "m"} for number in range(5)])
    polls = [jobs.receive(maximum=1) for _ in range(5)]
    # A poll is empty only after a stall of a second, and the next one then has a message.
    assert sum(map(len, polls)) >= 3
