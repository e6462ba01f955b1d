"""Selected messages are redriven while nodes fail or their destination is deleted."""

import random
import threading
import time
import zlib
from collections import Counter, defaultdict
from concurrent.futures import ThreadPoolExecutor

import pytest

from squorum_tests.nodes.leaders import wait_for_leader
from squorum_tests.size import seed, size
from squorum_tests.sqs import client
from squorum_tests.sqs.bulk import send_all, tag_of
from squorum_tests.sqs.selected import Browser, outcomes_in
from squorum_tests.variants import long_variant
from squorum_tests.waiting import wait_for
from squorum_tests.workloads.dead_letters import (
    bury_all,
    kill_and_start,
    make,
    make_apart,
    wait_until_arrived,
)
from squorum_tests.workloads.scenarios import one_name

MESSAGES = size(450, 30_000)
KILLS = size(1, 12)
BATCH = size(5, 20)
OPERATORS = 4
DEADLINE_SECONDS = 300.0

pytestmark = pytest.mark.timeout(3600)


class Redrive:
    """Operators that redrive messages through random nodes, and repeat every unresolved request."""

    def __init__(self, cluster, dead, run_seed: int):
        self.browsers = [Browser(node, dead) for node in cluster.nodes]
        self.random = random.Random(run_seed)
        # Each permit allows one batch, which keeps the operators from finishing before the kills.
        self.permits = threading.Semaphore(0)
        self.outcomes: list[tuple[str, str]] = []
        self.failed_requests: list[int] = []

    def run(self, messages: list[dict]) -> None:
        for start in range(0, len(messages), BATCH):
            assert self.permits.acquire(timeout=DEADLINE_SECONDS)
            batch, deadline = messages[start : start + BATCH], time.monotonic() + DEADLINE_SECONDS
            while batch := self.attempt(batch):
                assert time.monotonic() < deadline, f"{len(batch)} messages do not move"
                time.sleep(0.05)

    def attempt(self, batch: list[dict]) -> list[dict]:
        """Returns the messages whose outcome is not known yet."""
        status, text = self.random.choice(self.browsers).post("redrive", batch)
        if status != 200:
            assert status in (0, 503), text
            self.failed_requests.append(status)
            return batch
        results = list(zip(batch, outcomes_in(text, batch), strict=True))
        assert {outcome for _, outcome in results} <= {"done", "not-found", "retry"}, text
        self.outcomes += [(tag_of(message), outcome) for message, outcome in results]
        return [message for message, outcome in results if outcome == "retry"]


def by_group(messages: list[dict]) -> dict[str, list[dict]]:
    """In a standard queue, the messages are divided into arbitrary groups."""
    groups = defaultdict(list)
    for message in messages:
        arbitrary = str(zlib.crc32(tag_of(message).encode()) % 50)
        groups[message["Attributes"].get("MessageGroupId", arbitrary)].append(message)
    return groups


def tags(messages: list[dict]) -> list[str]:
    return [tag_of(message) for message in messages]


def redrive_during_kills(cluster, pair, groups: list[list[dict]], run_seed: int) -> Redrive:
    redrive = Redrive(cluster, pair.dead, run_seed)
    shares = [[it for group in groups[n::OPERATORS] for it in group] for n in range(OPERATORS)]
    batches = sum(map(len, shares)) // BATCH
    with ThreadPoolExecutor(OPERATORS) as pool:
        operators = [pool.submit(redrive.run, share) for share in shares]
        try:
            for kill in range(KILLS):
                leader = wait_for_leader(cluster, (pair.dead, pair.source)[kill % 2].name)
                goal = len(redrive.outcomes) + 2 * BATCH
                redrive.permits.release(batches // KILLS)
                wait_for(lambda goal=goal: len(redrive.outcomes) >= goal, interval=0.001)
                kill_and_start(cluster, leader)
        finally:
            redrive.permits.release(batches + OPERATORS)
        for operator in operators:
            operator.result()
    return redrive


@pytest.mark.parametrize("kind", [long_variant("fifo"), "standard"])
def test_leaders_killed(cluster, figures, kind):
    """The first two thirds of every group are selected."""
    cluster.wait_until_well()
    with one_name(cluster) as endpoint:
        suffix = ".fifo" if kind == "fifo" else ""
        pair = make_apart(cluster, client.sqs_of_users(endpoint), suffix, receives_max=1)
        ids = send_all(endpoint, pair.source, (f"m{n}" for n in range(MESSAGES)))
        bury_all(cluster, endpoint, pair)
    source, dead = (Browser(cluster.nodes[0], queue) for queue in (pair.source, pair.dead))
    groups = {name: it[: len(it) * 2 // 3] for name, it in by_group(dead.messages()).items()}
    selected = Counter(tag for group in groups.values() for tag in tags(group))
    run_seed, began = seed(), time.monotonic()

    redrive = redrive_during_kills(cluster, pair, list(groups.values()), run_seed)
    wait_until_arrived(cluster)

    back, left = source.messages(), dead.messages()
    found, sent = Counter(tags(back + left)), Counter(ids.keys())
    figures.note(
        seed=run_seed,
        kills=KILLS,
        seconds=round(time.monotonic() - began, 1),
        messages=MESSAGES,
        selected=selected.total(),
        failed_requests=len(redrive.failed_requests),
        outcomes=dict(Counter(outcome for _, outcome in redrive.outcomes)),
        back=len(back),
        lost=len(sent - found),
        doubled=(found - sent).total(),
    )
    assert found == sent
    assert Counter(tags(back)) == selected
    assert max(Counter(it for it in redrive.outcomes if it[1] == "done").values()) == 1
    if kind == "fifo":
        order = {name: tags(group) for name, group in groups.items() if group}
        assert {name: tags(group) for name, group in by_group(back).items()} == order


def test_nothing_is_lost_if_the_destination_is_deleted(own_node):
    """Each redrive races with the deletion of its destination. A message that had arrived is
    deleted with that queue and counted as discarded. Every other message must be in its source."""
    sqs = client.sqs(own_node.endpoint)
    jobs = make(sqs, "jobs")
    browser, sent = Browser(own_node, jobs), 0
    for number in range(size(10, 200)):
        destination = make(sqs, f"destination{number}")
        arn, missing = destination.arn, 10 - jobs.counters()[0]
        for _ in range(missing):
            jobs.send()
        sent += missing
        selected = browser.messages()[:10]
        with ThreadPoolExecutor(1) as pool:
            deleted = pool.submit(destination.delete_queue)
            time.sleep(number % 5 / 1000)
            assert browser.post("redrive", selected, destination=arn)[0] in (200, 404)
            deleted.result()

        def is_complete(sent=sent) -> bool:
            discarded = own_node.metric("squorum_messages_discarded", reason="queue_deleted")
            return discarded + jobs.counters()[0] == sent

        wait_for(is_complete, "each message to be in its source or counted as discarded")
