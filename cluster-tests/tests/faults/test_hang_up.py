"""A consumer that hangs up takes no message with it: closed sockets during a long poll, between the
assignment and the answer, and with an answer half sent."""

import threading
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from squorum_tests.size import size
from squorum_tests.sqs.queue import Queue, queue_on
from squorum_tests.sqs.raw_http import RawConnection, request_bytes
from squorum_tests.waiting import wait_for
from squorum_tests.workloads.dead_letters import policy

# At once; in the short form, far less than the visibility timeout: what goes to a consumer that has
# hung up comes again after that, and counts.
HANDED_OVER_SECONDS_MAX = size(5.0, 0.2)
VISIBILITY_TIMEOUT_SECONDS = 30
SHORT_TIMEOUT_SECONDS = 3
HANG_UPS = size(50, 1000)
RACES = size(60, 1000)


@pytest.fixture
def timed_queue(queue):
    return queue(VisibilityTimeout=VISIBILITY_TIMEOUT_SECONDS).url


def poll_bytes(url: str, wait_seconds: int = 20, messages: int = 10) -> bytes:
    payload = {
        "QueueUrl": url,
        "WaitTimeSeconds": wait_seconds,
        "MaxNumberOfMessages": messages,
        "MessageSystemAttributeNames": ["ApproximateReceiveCount"],
    }
    return request_bytes("ReceiveMessage", payload)


def assert_handed_over(message: dict, body: str, seconds: float) -> None:
    assert message["Body"] == body
    assert message["Attributes"]["ApproximateReceiveCount"] == "1"
    assert seconds <= HANDED_OVER_SECONDS_MAX


def wait_for_polls(node, count: int) -> None:
    wait_for(lambda: node.metric("squorum_polls_waiting") >= count)


def poll(node, url: str, **parameters) -> tuple[list[dict], float]:
    """Messages of a long poll, and when they came."""
    with RawConnection(node.port, timeout_seconds=30) as connection:
        connection.send(poll_bytes(url, **parameters))
        answer = connection.read_answer()
        assert answer.status == 200, answer
        return answer.json.get("Messages", []), time.monotonic()


@pytest.mark.core
@pytest.mark.parametrize("hang_ups", [1, 20])
def test_closed_long_poll_takes_nothing(node, sqs, timed_queue, hang_ups):
    closed = [RawConnection(node.port) for _ in range(hang_ups)]
    for connection in closed:
        connection.send(poll_bytes(timed_queue))
    wait_for_polls(node, hang_ups)
    for connection in closed:
        connection.close()

    sent = time.monotonic()
    sqs.send_message(QueueUrl=timed_queue, MessageBody="mine")
    (message,), received = poll(node, timed_queue)

    assert_handed_over(message, "mine", received - sent)


def test_waiting_consumer_gets_it_past_closed_ones(node, sqs, timed_queue):
    """The closed polls stand before the living one in the line of waiters."""
    closed = [RawConnection(node.port) for _ in range(5)]
    for connection in closed:
        connection.send(poll_bytes(timed_queue))
    wait_for_polls(node, len(closed))
    with ThreadPoolExecutor(1) as pool:
        living = pool.submit(poll, node, timed_queue)
        wait_for_polls(node, len(closed) + 1)
        for connection in closed:
            connection.close()
        sent = time.monotonic()
        sqs.send_message(QueueUrl=timed_queue, MessageBody="mine")
        (message,), received = living.result()
    assert_handed_over(message, "mine", received - sent)


def test_fifo_group_is_free_after_a_hang_up(node, fifo):
    made = fifo(VisibilityTimeout=30)
    with RawConnection(node.port) as connection:
        connection.send(poll_bytes(made.url))
        wait_for_polls(node, 1)
    for body in "012":
        made.send(body, group="g", id=body)
    messages, _ = poll(node, made.url)

    assert [m["Body"] for m in messages] == ["0", "1", "2"]


@pytest.mark.core
def test_answer_that_was_not_taken_is_released(node, queue):
    """Ten bodies of 100 KB fit into no socket buffer of a client that does not read: when it hangs
    up, most of the answer was never sent, so the messages go to the next consumer, uncounted."""
    made = queue(VisibilityTimeout=3600)
    bodies = {f"{number}" * 100_000 for number in range(10)}
    for body in bodies:
        made.send(body)
    deaf = RawConnection(node.port, narrow=True)
    deaf.send(poll_bytes(made.url, wait_seconds=0))
    wait_for(lambda: made.counters()[1] > 0)
    deaf.close()

    found: dict[str, dict] = {}
    while found.keys() != bodies:
        messages, _ = poll(node, made.url, wait_seconds=5)
        assert messages, f"only {len(found)} messages were released"
        found.update({m["Body"]: m for m in messages})
    counts = {m["Attributes"]["ApproximateReceiveCount"] for m in found.values()}
    assert counts == {"1"}


def test_a_stopping_node_undoes_the_receives_that_it_has_not_delivered(own_node):
    made = queue_on(own_node, "jobs", VisibilityTimeout="3600")
    for number in range(10):
        made.send(f"{number}" * 100_000)
    with RawConnection(own_node.port, narrow=True) as deaf:
        deaf.send(poll_bytes(made.url, wait_seconds=0))
        wait_for(lambda: made.counters()[1] > 0)
        assert own_node.stop(60) == 0
    own_node.start()
    assert made.counters() == (10, 0, 0)
    assert {it["Attributes"]["ApproximateReceiveCount"] for it in made.receive()} == {"1"}


def test_unsent_answer_makes_no_dead_letters_after_its_timeout(node, queue):
    """The node is still writing the response when the visibility timeout ends."""
    dead, source = queue(), queue(VisibilityTimeout=1)
    source.set(RedrivePolicy=policy(dead.name, 1))
    for number in range(10):
        source.send(f"{number}" * 100_000)
    with RawConnection(node.port, narrow=True) as deaf:
        deaf.send(poll_bytes(source.url, wait_seconds=0))
        wait_for(lambda: source.counters()[1] > 0)
        wait_for(lambda: source.counters()[1] == 0)
        found = source.receive(VisibilityTimeout=600)

    while len(found) < 10:
        assert dead.counters() == (0, 0, 0)
        found += source.receive(wait=1, VisibilityTimeout=600)
    assert {m["Attributes"]["ApproximateReceiveCount"] for m in found} == {"1"}


def test_hang_up_just_before_the_send(node, sqs, timed_queue):
    """No time between the close and the send: the next consumer still has it at once."""
    made = Queue(sqs, timed_queue)
    for number in range(HANG_UPS):
        with RawConnection(node.port) as connection:
            connection.send(poll_bytes(timed_queue))
            time.sleep(0.02)
        sent = time.monotonic()
        made.send(str(number))
        message = made.receive_one(wait=20)
        assert_handed_over(message, str(number), time.monotonic() - sent)
        made.delete(message)


@pytest.mark.timeout(900)
def test_hang_up_racing_with_the_send_loses_nothing(node, queue):
    """The socket closes at any moment around the assignment. Where the kernel took the whole answer
    before the close, the message may be gone for its visibility timeout, as it is for a consumer
    that dies after reading; but nothing is lost."""
    made, found = queue(VisibilityTimeout=SHORT_TIMEOUT_SECONDS), set()

    def consume() -> set[str]:
        for message in made.receive():
            found.add(message["Body"])
            made.delete(message)
        return found

    for number in range(RACES):
        connection = RawConnection(node.port)
        connection.send(poll_bytes(made.url))
        time.sleep(0.005)
        closing = threading.Timer((number % 20) * 0.0003, connection.close)
        closing.start()
        made.send(str(number))
        closing.join()
        time.sleep(0.02)
        consume()
    print(f"{len(found)} of {RACES} were handed over at once")
    wait_for(lambda: consume() == set(map(str, range(RACES))), seconds=SHORT_TIMEOUT_SECONDS + 30)
