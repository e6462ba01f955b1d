"""Seconds are seconds, whatever the wall clocks of nodes say: delays, visibility timeouts, retention,
deduplication, measured by a clock that is none of theirs."""

import contextlib
import itertools
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from squorum_tests.faults.wall_clock import WallClock
from squorum_tests.nodes.replicas import wait_until_equal
from squorum_tests.size import size
from squorum_tests.sqs import client
from squorum_tests.sqs.bulk import in_parallel
from squorum_tests.sqs.queue import Queue, create_queue
from squorum_tests.sqs.topic import typed
from squorum_tests.waiting import wait_for
from squorum_tests.workloads.promptness import assert_prompt, best_of_three
from squorum_tests.workloads.traffic import Traffic

pytestmark = pytest.mark.timeout(600)

HOUR = 3600
# Enough that every node leads the partitions of some.
QUEUES = 12
SECONDS = 2
OFF_SECONDS_MAX = 1.0
PATIENCE_SECONDS = 10
# The shortest that there is.
RETENTION_SECONDS = 60
SLEEP_SECONDS = size(4, 30)


@pytest.fixture
def clocks(make_cluster):
    """Starts a cluster whose nodes' wall clocks are ahead by so many seconds; gives both."""

    def start(*ahead_seconds: float):
        cluster = make_cluster()
        clocks = [WallClock(node.directory / "clock") for node in cluster.nodes]
        for node, clock, seconds in zip(cluster.nodes, clocks, ahead_seconds, strict=True):
            clock.set(seconds)
            node.environment |= clock.environment
        cluster.start()
        return cluster, clocks

    return start


def wait_until_leading_nothing(cluster, index: int) -> None:
    """The balancer moves leadership away from a node whose clock is wrong."""
    node = cluster.nodes[index]
    name = node.status()["this_node"]
    wait_for(lambda: not {None, name} & {it.get("leader") for it in node.status()["groups"]})


def test_a_node_that_was_behind_is_set_right(clocks, figures):
    cluster, (behind, _, _) = clocks(-20, 0, 0)
    assert_seconds_last(cluster, figures, 0, 1, 2)
    behind.set(0)
    cluster.kill(1)
    assert_seconds_last(cluster, figures, 0, 2)


def test_a_leader_that_is_an_hour_ahead_dies(clocks, figures):
    cluster, _ = clocks(HOUR, 0, 0)
    wait_until_leading_nothing(cluster, 0)
    assert_seconds_last(cluster, figures, 0, 1, 2)
    cluster.kill(0)
    assert_seconds_last(cluster, figures, 1, 2)


@best_of_three
def test_machines_sleep(clocks, figures):
    """All at once, as when a laptop is closed: what was due meanwhile is there when it is opened."""
    cluster, clocks = clocks(0, 0, 0)
    queue = queue_at(cluster, 0, "sleep")
    queue.send("meanwhile", DelaySeconds=SLEEP_SECONDS // 2)
    sending = time.monotonic()
    queue.send("later", DelaySeconds=SLEEP_SECONDS + SECONDS)
    sent = time.monotonic()
    for index in range(3):
        cluster.pause(index)
    time.sleep(SLEEP_SECONDS)
    for index, clock in enumerate(clocks):
        clock.sleep(SLEEP_SECONDS)
        cluster.resume(index)
    came = {}
    while len(came) < 2:
        body = queue.receive_one(wait=PATIENCE_SECONDS, VisibilityTimeout=600)["Body"]
        came[body] = time.monotonic() - SLEEP_SECONDS
    off = {
        "due meanwhile": came["meanwhile"] - sent,
        "due later": outside(came["later"] - SECONDS, sending, sent),
    }
    figures.note(slept_seconds=SLEEP_SECONDS, off_seconds_at_most=off)
    assert_on_time([off])


def test_timers_and_sessions_expire_while_the_majority_is_down_for_hours(clocks):
    """The third node is only paused, so it returns with sessions that the shards have ended."""
    cluster, clocks = clocks(0, 0, 0)
    timed = queue_at(cluster, 0, "timed")
    timed.send("delayed", DelaySeconds=900)
    for body, hours in (("due", 2), ("not due", 4)):
        deliver_at = {"squorum.deliver-at": round((time.time() + hours * HOUR) * 1000)}
        timed.send(body, MessageAttributes=typed(**deliver_at))
    ordered = queue_at(cluster, 2, "ordered.fifo")
    ordered.send(group="g", id="first")
    wait_until_equal(cluster.nodes[2])

    cluster.pause(2)
    cluster.kill(0, 1)
    for clock in clocks:
        clock.set(3 * HOUR)
    cluster.nodes[0].spawn()
    cluster.start_node(1)
    cluster.nodes[0].wait_until_ready()
    assert {timed.receive_one(PATIENCE_SECONDS)["Body"] for _ in range(2)} == {"delayed", "due"}
    assert timed.counters() == (0, 2, 1)
    queue_at(cluster, 0, "ordered.fifo").send(group="g", id="other")

    cluster.resume(2)
    cluster.wait_until_well()
    # The small send gets a batch of its own, which can overtake that of the others.
    sizes = [100_000, 1, 100_000]
    in_parallel(lambda it: ordered.send("x" * sizes[it], group="g", id=str(it)), len(sizes))
    assert ordered.counters() == (2 + len(sizes), 0, 0)
    assert cluster.nodes[2].metric("squorum_sessions_reopened") > 0


@pytest.mark.long("takes minutes")
@pytest.mark.parametrize(
    ("ahead_seconds", "steps", "dead"),
    [
        ((-HOUR, 0, 0), (), ()),
        ((HOUR, 0, 0), (), ()),
        ((-20, 0, 0), (), ()),
        ((0, 0, 0), (HOUR, 0, -HOUR, -20, 20), ()),
        ((0, 0, HOUR), (), (1,)),
        ((0, 0, -HOUR), (), (1,)),
    ],
    ids=["behind", "ahead", "a little behind", "steps", "ahead, one dead", "behind, one dead"],
)
def test_a_minute_with_a_wrong_clock(clocks, figures, ahead_seconds, steps, dead):
    """While it lasts all that counts time is used again and again; in the middle the leaders change."""
    cluster, (stepping, *_) = clocks(*ahead_seconds)
    if wrong := [index for index, seconds in enumerate(ahead_seconds) if seconds]:
        wait_until_leading_nothing(cluster, *wrong)
    else:
        wait_for(cluster.is_balanced)
    cluster.kill(*dead)
    alive = [index for index in range(3) if index not in dead]
    with stepped(stepping, steps):
        kept = queue_at(cluster, alive[0], "kept", MessageRetentionPeriod=RETENTION_SECONDS)
        fifo = queue_at(cluster, alive[0], "once.fifo")
        kept.send("kept")
        sent = time.monotonic()
        first = fifo.send("once", group="group", id="id")["MessageId"]
        while time.monotonic() - sent < RETENTION_SECONDS - 15:
            assert_seconds_last(cluster, figures, *alive)
            if not dead:
                restarted = alive[int(time.monotonic()) % 3]
                cluster.kill(restarted)
                cluster.start_node(restarted)
        time.sleep(sent + RETENTION_SECONDS - OFF_SECONDS_MAX - time.monotonic())
        assert kept.counters() == (1, 0, 0)
        time.sleep(2 * OFF_SECONDS_MAX)
        assert kept.counters() == (0, 0, 0)
        assert fifo.send("again", group="group", id="id")["MessageId"] == first


@contextlib.contextmanager
def stepped(clock: WallClock, steps: tuple[float, ...]):
    """The clock steps again and again, to the true time and so much more."""
    ahead_seconds = itertools.cycle(steps)

    def step() -> None:
        clock.set(next(ahead_seconds))
        time.sleep(SECONDS * 0.7)

    with Traffic([]) as traffic:
        if steps:
            traffic.repeat(step)
        yield


def queue_at(cluster, index: int, name: str, **attributes) -> Queue:
    """A queue as asked for through one node."""
    return create_queue(client.sqs_of_users(cluster.endpoints[index]), name, **attributes)


@best_of_three
def assert_seconds_last(cluster, figures, *alive: int) -> None:
    """On queues of all leaders, asked through the nodes that are alive. Messages tell when they were
    sent, too."""

    def measure(number: int) -> dict[str, float]:
        queue = queue_at(cluster, alive[number % len(alive)], f"seconds-{number}")
        sending, sending_at = time.monotonic(), time.time()
        queue.send(DelaySeconds=SECONDS)
        sent, sent_at = time.monotonic(), time.time()
        came, message = wait_for_message(queue, VisibilityTimeout=SECONDS)
        assert message, "the delay did not end"
        came_again, _ = wait_for_message(queue)
        shown_at = int(message["Attributes"]["SentTimestamp"]) / 1000
        return {
            "delay": outside(came - SECONDS, sending, sent),
            "visibility timeout": outside(came_again - SECONDS, min(sending + SECONDS, came), came),
            "SentTimestamp": outside(shown_at, sending_at, sent_at),
        }

    with ThreadPoolExecutor(QUEUES) as pool:
        measured = list(pool.map(measure, range(QUEUES)))
    off = {name: max((one[name] for one in measured), key=abs) for name in measured[0]}
    worst = figures.values.get("off_seconds_at_most", off)
    figures.note(off_seconds_at_most={name: max(worst[name], off[name], key=abs) for name in off})
    assert all(abs(one["SentTimestamp"]) <= OFF_SECONDS_MAX for one in measured), measured
    assert_on_time(measured)


def outside(moment: float, earliest: float, latest: float) -> float:
    """How far `moment` is before (negative) or after the interval.

    A call takes effect at some point between its start and its end, and it may be slow, for example
    during a failover. Only the distance from that interval is an error of the clock.
    """
    return min(moment - earliest, 0.0) + max(moment - latest, 0.0)


def assert_on_time(measured: list[dict[str, float]]) -> None:
    """A busy machine can deliver a message late, but never early."""
    errors = [seconds for one in measured for seconds in one.values()]
    assert min(errors) >= -OFF_SECONDS_MAX, measured
    assert_prompt(max(errors), OFF_SECONDS_MAX)


def wait_for_message(queue: Queue, **more) -> tuple[float, dict]:
    """When it came, and what it is; the end of time if it does not come soon."""
    messages = queue.receive(wait=PATIENCE_SECONDS, **more)
    if not messages:
        return float("inf"), {}
    if not more:
        queue.delete(messages[0])
    return time.monotonic(), messages[0]
