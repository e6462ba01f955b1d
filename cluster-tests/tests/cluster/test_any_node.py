"""Any node answers any request, at once: what one node was told, every other node knows."""

import contextlib
import itertools
import json
import time
from concurrent.futures import Future, ThreadPoolExecutor

import pytest
from botocore.exceptions import ClientError

from squorum_tests.nodes.leaders import wait_for_leader
from squorum_tests.nodes.load import load
from squorum_tests.nodes.replicas import wait_until_equal
from squorum_tests.size import size
from squorum_tests.sqs import client, overflow
from squorum_tests.sqs.bulk import WORKERS, in_parallel
from squorum_tests.sqs.queue import Queue, code_of, queue_on, refused
from squorum_tests.sqs.raw_http import RawConnection, request_bytes
from squorum_tests.sqs.topic import queue_at
from squorum_tests.waiting import wait_for
from squorum_tests.workloads.dead_letters import make, policy
from squorum_tests.workloads.taking import take_bodies

PAIRS = list(itertools.permutations(range(3), 2))
QUEUES = size(20, 300)
BODY_BYTES_MAX = 1 << 20
IN_FLIGHT_MAX = 120_000
# A gateway's replica can be a few receives behind the leader, so the limit may be exceeded slightly.
LAG_MAX = 50
POLL_SECONDS = 20


@pytest.fixture
def on(three):
    """Makes a queue, by name, as one node sees it."""

    endpoints = three.endpoints
    clients = [client.sqs(endpoint) for endpoint in endpoints]
    return lambda index, name: Queue(clients[index], f"{endpoints[index]}/{client.ACCOUNT}/{name}")


@pytest.mark.core
def test_life_of_a_queue_over_all_nodes(on):
    for standard, number in itertools.product((True, False), range(3)):
        name = f"life{number}" + ("" if standard else ".fifo")
        one, two, three = (on((number + offset) % 3, name) for offset in range(3))
        more = {} if standard else {"group": "g", "id": "1"}
        attributes = {} if standard else {"FifoQueue": "true"}

        one.sqs.create_queue(QueueName=name, Attributes=attributes)
        assert two.attributes()["QueueArn"].endswith(name)
        assert three.sqs.get_queue_url(QueueName=name)["QueueUrl"] == three.url
        assert two.url in two.sqs.list_queues(QueueNamePrefix=name)["QueueUrls"]

        sent = two.send("body", **more)
        message = three.receive_one()
        assert message["MessageId"] == sent["MessageId"]
        assert [queue.counters() for queue in (one, two, three)] == [(0, 1, 0)] * 3
        one.change(message, 0)
        message = two.receive_one()
        three.delete(message)
        assert [queue.counters() for queue in (one, two, three)] == [(0, 0, 0)] * 3

        three.set(VisibilityTimeout=77)
        for queue in (one, two, three):
            assert queue.attributes()["VisibilityTimeout"] == "77"

        one.send("purged", **(more | {"id": "2"} if more else {}))
        two.purge()
        assert [queue.counters() for queue in (one, two, three)] == [(0, 0, 0)] * 3
        assert three.receive() == []

        two.delete_queue()
        for queue in (one, two, three):
            with refused("AWS.SimpleQueueService.NonExistentQueue"):
                queue.send("body", **more)


def test_first_use_of_a_node_opens_its_sessions(three, on):
    """Nothing has expired then, and nothing has to be submitted again."""
    on(0, "first-use").sqs.create_queue(QueueName="first-use")
    for index in range(3):
        for body in range(30):
            on(index, "first-use").send(str(body))
    assert [node.metric("squorum_sessions_reopened") for node in three.nodes] == [0, 0, 0]


@pytest.mark.core
def test_batches(on):
    for maker, (sender, receiver) in enumerate(PAIRS):
        name = f"batch{maker}.fifo" if maker % 2 else f"batch{maker}"
        make(on(maker % 3, name).sqs, name)
        ordered = {"MessageGroupId": "g"} if maker % 2 else {}
        entries = [{"Id": it, "MessageBody": it, **ordered} for it in "0123456789"]
        for entry in entries if ordered else ():
            entry["MessageDeduplicationId"] = entry["Id"]
        assert len(on(sender, name).send_batch(entries)["Successful"]) == 10
        found = take_bodies(10, on(receiver, name), on(sender, name))
        assert (found if ordered else sorted(found)) == list("0123456789")
        assert on(receiver, name).counters() == (0, 0, 0)


@pytest.mark.core
def test_new_queue_is_usable_everywhere_at_once(on):
    """No pause between the answer and its use elsewhere; and a deleted one is gone at once."""
    for number in range(QUEUES):
        maker, user = PAIRS[number % len(PAIRS)]
        queue_name = f"new{number}"
        on(maker, queue_name).sqs.create_queue(QueueName=queue_name)
        on(user, queue_name).send("body")
        on(user, queue_name).delete_queue()
        with pytest.raises(ClientError):
            on(maker, queue_name).send("body")


def test_largest_messages(on):
    """A message, and a batch, as large as SQS allows, through nodes that do not keep it."""
    on(0, "large").sqs.create_queue(QueueName="large")
    for sender, receiver in PAIRS:
        body = str(sender) * BODY_BYTES_MAX
        on(sender, "large").send(body)
        message = on(receiver, "large").receive_one()
        assert message["Body"] == body
        on(sender, "large").delete(message)
        part = str(receiver) * (BODY_BYTES_MAX // 10)
        entries = [{"Id": str(n), "MessageBody": part} for n in range(10)]
        assert len(on(sender, "large").send_batch(entries)["Successful"]) == 10
        assert take_bodies(10, on(receiver, "large")) == [part] * 10


def polling(pool, cluster, index: int, queue: Queue) -> Future[list[dict]]:
    """Starts a long poll, and returns once its node, and no other, counts it as waiting."""
    expected = [int(it == index) for it in range(3)]
    poll = pool.submit(queue.receive, wait=POLL_SECONDS)
    wait_for(lambda: [it.metric("squorum_polls_waiting") for it in cluster.nodes] == expected)
    return poll


@pytest.mark.core
def test_long_poll_is_woken_through_any_pair(three, on):
    """A poll through one node gets what another node sends, without waiting for its end."""
    queue_on(three.nodes[0], "polled", VisibilityTimeout="600")
    with ThreadPoolExecutor(1) as pool:
        for poller, sender in PAIRS:
            poll = polling(pool, three, poller, on(poller, "polled"))
            sent = on(sender, "polled").send()
            [message] = poll.result(POLL_SECONDS / 2)
            assert message["MessageId"] == sent["MessageId"]


@pytest.mark.core
def test_a_waiting_poll_uses_the_new_visibility_timeout(three, on):
    queue = queue_on(three.nodes[0], "retimed", VisibilityTimeout="3600")
    with ThreadPoolExecutor(1) as pool:
        poll = polling(pool, three, 1, on(1, "retimed"))
        queue.set(VisibilityTimeout=1)
        queue.send()
        assert len(poll.result()) == 1
    queue.receive_one(POLL_SECONDS)


def test_a_waiting_poll_receives_in_the_entry_of_a_send_on_its_node(three, on):
    def entries() -> float:
        return sum(node.metric("squorum_entries_proposed") for node in three.nodes)

    def entries_for_a_delivery(index: int, **parameters) -> float:
        poll, before = polling(pool, three, index, queue := on(index, "shared")), entries()
        sent = queue.send(**parameters)
        [message], used = poll.result(), entries() - before
        assert message["MessageId"] == sent["MessageId"]
        assert message["Attributes"]["ApproximateReceiveCount"] == "1"
        assert queue.counters() == (0, 1, 0)
        queue.delete(message)
        return used

    queue_on(three.nodes[0], "shared")
    fifo = queue_on(three.nodes[0], "shared.fifo", FifoQueue="true")
    with ThreadPoolExecutor(1) as pool:
        # A poll is briefly not waiting while it queries the leaders, and shards have other entries.
        for index in range(3):
            assert any(entries_for_a_delivery(index) == 1 for _ in range(10))
        assert entries_for_a_delivery(0, DelaySeconds=1) > 1

        fifo.send("first", group="locked", id="first")
        first = fifo.receive_one()
        poll = polling(pool, three, 0, fifo)
        fifo.send("second", group="locked", id="second")
        assert fifo.counters() == (1, 1, 0)
        fifo.delete(first)
        assert [it["Body"] for it in poll.result()] == ["second"]


def test_concurrent_permissions_and_tags_are_all_kept(three, on):
    def add(number: int) -> None:
        queue, label = on(number % 3, "labeled"), str(number)
        grant = {"AWSAccountIds": [client.ACCOUNT], "Actions": ["*"]}
        queue.sqs.add_permission(QueueUrl=queue.url, Label=label, **grant)
        queue.sqs.tag_queue(QueueUrl=queue.url, Tags={label: ""})

    queue = queue_on(three.nodes[0], "labeled")
    in_parallel(add, 12)
    assert len(json.loads(queue.attributes()["Policy"])["Statement"]) == 12
    assert len(queue.sqs.list_queue_tags(QueueUrl=queue.url)["Tags"]) == 12


def test_concurrent_changes_each_get_their_own_outcome(three):
    """The changes share log entries, and half of the creations conflict with an existing queue."""

    def change(number: int) -> None:
        name, place = f"outcome{number}", three.places[number % 3]
        with RawConnection(place.port, host=place.host) as connection:
            url = connection.call("CreateQueue", {"QueueName": name}).json["QueueUrl"]
            assert url.endswith(f"/{name}")
            again = {"QueueName": name, "Attributes": {"DelaySeconds": str(number % 2)}}
            assert connection.call("CreateQueue", again).status == (400 if number % 2 else 200)
            if number % 5:
                assert connection.call("DeleteQueue", {"QueueUrl": url}).status == 200

    with ThreadPoolExecutor(48) as pool:
        list(pool.map(change, range(150)))
    for endpoint in three.endpoints:
        urls = client.sqs(endpoint).list_queues(QueueNamePrefix="outcome")["QueueUrls"]
        assert [it.rpartition("/")[2] for it in urls] == sorted(
            f"outcome{number}" for number in range(0, 150, 5)
        )


def test_a_dead_letter_has_arrived_when_its_receive_returns(three, on):
    """A receive waits for at most 200 ms, so a slower one proves nothing."""
    queue_on(three.nodes[0], "dead")
    queue_on(three.nodes[0], "source", VisibilityTimeout="0", RedrivePolicy=policy("dead", 1))
    for index in [0, 1, 2] * 3:
        source, dead = on(index, "source"), on(index, "dead")
        source.send()
        source.receive_one()
        wait_for(lambda source=source: source.counters() == (1, 0, 0))
        began = time.monotonic()
        assert source.receive() == []
        dead.delete(dead.receive_one(0 if time.monotonic() - began < 0.2 else POLL_SECONDS))


def test_a_page_after_a_purge_has_only_new_messages(three):
    queue = queue_on(three.nodes[0], "paged.fifo", FifoQueue="true")
    for body in "abcd":
        queue.send(body, group="g", id=body)
    path = f"/queues/{client.ACCOUNT}/paged.fifo/messages?limit=2"
    token = three.nodes[1].admin_json(path)["next_token"]
    queue.purge()
    queue.send("new", group="g", id="new")
    page = three.nodes[2].admin_json(f"{path}&token={token}")
    assert ([it["Body"] for it in page["messages"]], page["next_token"]) == (["new"], None)


def test_many_receive_the_largest_messages_at_once(three):
    """They exceed the size of a response between nodes, and the gateway does not lead."""
    name, count, consumers = "large.fifo", 60, 8
    queue = queue_on(three.nodes[0], name, FifoQueue="true", VisibilityTimeout="600")
    endpoint = three.endpoints[three.others(wait_for_leader(three, name))[0]]
    queue, received = Queue(client.sqs_of_users(endpoint), queue.url), []

    def send(worker: int) -> None:
        for body in map(str, range(worker, count, consumers)):
            queue.send(f"{body} ".ljust(BODY_BYTES_MAX, "x"), group=body, id=body)

    def receive(_worker: int) -> None:
        while messages := queue.receive(wait=1):
            for it in messages:
                received.append(
                    (it["Body"].split()[0], it["Attributes"]["ApproximateReceiveCount"])
                )
                queue.delete(it)

    in_parallel(send, consumers)
    in_parallel(receive, consumers)
    assert sorted(received) == sorted((str(body), "1") for body in range(count))
    assert queue.counters() == (0, 0, 0)


def test_a_node_with_outdated_attributes_applies_the_new_ones(three):
    """The node is paused during the changes, so it finds the requests and the changes together."""
    stale, other, _ = three.nodes
    small, slow = queue_at(other.endpoint, "small"), queue_at(other.endpoint, "slow")
    ordered = queue_at(other.endpoint, "ordered.fifo")
    ordered.set(ContentBasedDeduplication="true")
    sends = [(small, {}), (slow, {}), (ordered, {"MessageGroupId": "g"})]
    sends = [{"QueueUrl": it.url, "MessageBody": "x" * 1025, **more} for it, more in sends]
    with contextlib.ExitStack() as stack:
        connections = [stack.enter_context(RawConnection(stale.port)) for _ in sends]
        for connection, send in zip(connections, sends, strict=True):
            assert connection.call("SendMessage", send).status == 200
        stale.pause()
        try:
            small.set(MaximumMessageSize=1024)
            slow.set(DelaySeconds=900)
            ordered.set(ContentBasedDeduplication="false")
            for connection, send in zip(connections, sends, strict=True):
                connection.send(request_bytes("SendMessage", send))
        finally:
            stale.resume()
        statuses = [connection.read_answer().status for connection in connections]
    three.wait_until_well()
    # After a long pause, the node may consider itself cut off.
    assert all(it in (due, 503) for it, due in zip(statuses, (400, 200, 400), strict=True)), (
        statuses
    )
    assert slow.counters()[0] == 1


@pytest.mark.timeout(600)
@pytest.mark.fact("limit.in-flight-standard")
def test_the_in_flight_limit_covers_all_partitions(three, on):
    wait_for(three.is_balanced)
    gateway = three.nodes[0]
    queue = queue_on(gateway, "limited", VisibilityTimeout="43200")
    load("send", gateway, queue.name, messages=IN_FLIGHT_MAX - 400, batch=10, size=64)
    overflow.spread(three.nodes, gateway, queue)
    # The limits of the single partitions would allow too many.
    stored = overflow.stored_by_leader(three.nodes, queue)
    assert sum(min(count, IN_FLIGHT_MAX) for count in stored) > IN_FLIGHT_MAX + LAG_MAX
    three.wait_until_well()

    def receive_most(_worker: int) -> None:
        left = (IN_FLIGHT_MAX - 100) // WORKERS
        with RawConnection(gateway.port) as connection:
            while left:
                request = {"QueueUrl": queue.url, "MaxNumberOfMessages": min(10, left)}
                left -= len(connection.call("ReceiveMessage", request).json.get("Messages", []))

    in_parallel(receive_most)
    for index, node in enumerate(three.nodes):
        receive = on(index, queue.name).receive
        wait_for(
            lambda it=node, call=receive: wait_until_equal(it) and code_of(call) == "OverLimit"
        )
    assert IN_FLIGHT_MAX <= queue.counters()[1] <= IN_FLIGHT_MAX + LAG_MAX
    assert queue.receive(wait=1) == []
    queue.delete_queue()
