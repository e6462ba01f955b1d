"""HTTP subscriptions on three nodes, while the node that delivers them is killed."""

import contextlib
import itertools
import threading
import time
from pathlib import Path

import pytest
from botocore.exceptions import BotoCoreError, ClientError

from squorum_tests.programs.examples import kills_in_turn
from squorum_tests.programs.web_endpoint import HANG, Response
from squorum_tests.size import LONG
from squorum_tests.sqs import client
from squorum_tests.sqs.queue import Queue
from squorum_tests.sqs.topic import RAW, Topic, queue_at, sns_at
from squorum_tests.sqs.web_subscriber import WebSubscriber, dead_letter, gaps, redrive_to, retries
from squorum_tests.waiting import wait_for

RETRY_SECONDS = 4
KILLS = 10


@pytest.fixture
def cluster(make_local_cluster, web):
    made = make_local_cluster("--push-allow", web.url)
    made.start()
    wait_for(made.is_balanced)
    return made


def sender_of(cluster, request) -> int:
    """Returns the index of the node that holds the client side of the request's connection."""
    rows = [line.split() for line in Path("/proc/net/tcp").read_text().splitlines()[1:]]
    server_port = int(request.headers["Host"].rpartition(":")[2])
    ends = [f"0100007F:{port:04X}" for port in (request.peer[1], server_port)]
    (socket,) = [f"socket:[{row[9]}]" for row in rows if row[1:3] == ends]
    for index, node in enumerate(cluster.nodes):
        for descriptor in Path(f"/proc/{node.pid}/fd").iterdir():
            with contextlib.suppress(OSError):
                if str(descriptor.readlink()) == socket:
                    return index
    raise AssertionError(f"no node owns {socket}")


def test_a_kill_between_retries_keeps_the_schedule(cluster, route):
    topic, dead = Topic(sns_at(cluster.endpoints[0]), "t"), queue_at(cluster.endpoints[0], "dead")
    topic.may_send_to(dead)
    policy = retries(3, RETRY_SECONDS, numNoDelayRetries=1)
    hook = WebSubscriber(topic, route(), DeliveryPolicy=policy, RedrivePolicy=redrive_to(dead))
    hook.confirm()
    senders = []

    def fail(request):
        senders.append(sender_of(cluster, request) if len(senders) < 2 else None)
        return Response(500)

    hook.route.handler = fail
    topic.publish()
    hook.route.wait_until(lambda: len(senders) == 2)
    # If the runner has not recorded the failure by then, the retry is late but not lost.
    time.sleep(1)
    cluster.kill(senders[1])
    survivor = cluster.endpoints[cluster.others(senders[1])[0]]
    letter = dead_letter(Queue(client.sqs_of_users(survivor), dead.url))
    assert [request.body.decode() for request in hook.requests()] == [letter["Body"]] * 4
    for gap in gaps(hook.requests())[1:]:
        assert gap > RETRY_SECONDS - 0.1
        assert not LONG or gap < RETRY_SECONDS + 1


@pytest.mark.long("waits for the timeout of the interrupted request")
def test_a_request_that_a_kill_interrupts_is_repeated(cluster, route):
    """The policy has no retries, but the outcome of the only attempt is unknown."""
    topic, dead = Topic(sns_at(cluster.endpoints[0]), "t"), queue_at(cluster.endpoints[0], "dead")
    topic.may_send_to(dead)
    hook = WebSubscriber(topic, route(), DeliveryPolicy=retries(0), RedrivePolicy=redrive_to(dead))
    hook.confirm().answer(HANG, Response(200))
    topic.publish()
    cluster.kill(sender_of(cluster, hook.wait_for(1)[0]))
    first, second = hook.wait_for(2)
    assert first.body == second.body
    assert second.time - first.time < 25


@pytest.mark.long("kills ten nodes")
@pytest.mark.timeout(900)
def test_each_message_reaches_all_subscribers_or_none(cluster, route):
    topics = [Topic(sns_at(endpoint), "t") for endpoint in cluster.endpoints]
    topics[0].may_send_to(inbox := queue_at(cluster.endpoints[0], "inbox"))
    topics[0].subscribe(inbox, **RAW)
    hooks = [
        WebSubscriber(topics[0], route(), DeliveryPolicy=retries(100), **RAW).confirm()
        for _ in range(4)
    ]
    accepted = [set() for _ in hooks]
    lock, calls = threading.Lock(), itertools.count()

    def handler(bodies):
        def handle(request):
            with lock:
                if next(calls) % 10 == 0:
                    return Response(503)
                bodies.add(request.body.decode())
            return None

        return handle

    for hook, bodies in zip(hooks, accepted, strict=True):
        hook.route.handler = handler(bodies)
    acknowledged = set()
    with kills_in_turn(cluster) as kills:
        for number in itertools.count():
            if kills.count >= KILLS or kills.failure:
                break
            with contextlib.suppress(BotoCoreError, ClientError):
                topics[number % 3].publish(str(number))
                acknowledged.add(str(number))
            time.sleep(0.005)
    inbox.set(VisibilityTimeout=3600)
    in_queue = set(inbox.all_bodies(wait=5))
    print(f"{len(acknowledged)} acknowledged, {len(in_queue)} delivered")
    assert acknowledged <= in_queue
    wait_for(lambda: all(len(bodies) >= len(in_queue) for bodies in accepted))
    assert accepted == [in_queue] * len(hooks)
