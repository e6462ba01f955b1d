"""Event source mappings on three nodes, while nodes are killed or restarted and the function fails.

The *runner* is the node that calls the function. The tests recognize it by its address.
"""

import itertools
import random
import signal
import time
from dataclasses import dataclass, fields

import pytest

from squorum_tests.machines.machine import Stalls
from squorum_tests.machines.network import host_address
from squorum_tests.programs.function import write_configuration
from squorum_tests.reports.figures import Figures
from squorum_tests.size import LONG, seed, size
from squorum_tests.sqs.bulk import in_parallel, wait_until_empty
from squorum_tests.sqs.mapping import PARTIAL_RESPONSES, Mapping, lambda_at
from squorum_tests.sqs.topic import queue_at
from squorum_tests.waiting import wait_for
from squorum_tests.workloads.flaky_function import Call, FlakyFunction, Verdict, check

pytestmark = pytest.mark.timeout(1800)

MESSAGES = size(300, 50_000)
KILLS = size(1, 10)
RESTART_MESSAGES = size(100, 15_000)
RESTARTS = size(1, 3)
GROUP_MESSAGES = size(10, 50)
# Stopping a group at its first failure wastes part of each batch, so FIFO needs more calls.
CONCURRENCY = {"jobs": 10, "orders.fifo": 15}
TIMEOUT_SECONDS = 3
# At full size, this makes the backlog last until the final fault is over.
CALL_SECONDS = size(0.02, 0.25)
# The faults are spread over this fraction of the backlog.
FAULTY_FRACTION = 0.8
DEAD_FUNCTION_SECONDS = 0.3
RESUME_SECONDS_MAX = 3.0
# A call counts as interrupted if it ended this shortly before an outage, because the node may not
# have deleted its messages yet.
DELETE_SECONDS = size(10.0, 1.0)


@dataclass(frozen=True)
class Outage:
    # The address of the killed node, or None if the function died.
    node: str | None
    began: float
    ended: float

    def interrupts(self, call: Call) -> bool:
        overlaps = self.began - DELETE_SECONDS <= call.ended and call.started <= self.ended
        return overlaps and self.node in (call.caller, None)


class Campaign:
    """A standard queue and a FIFO queue that are mapped to the same function."""

    def __init__(self, cluster, function: FlakyFunction, stalls: Stalls, figures: Figures):
        self.cluster, self.function, self.stalls = cluster, function, stalls
        self.random = random.Random(figures.values["seed"])
        self.queues = [queue_at(cluster.endpoints[0], name) for name in CONCURRENCY]
        self.sent: list[str] = []
        self.outages: list[Outage] = []
        self.figures = figures

    def send(self, group: str, count: int) -> None:
        """Sends the same messages to both queues."""
        bodies = [f"{group}:{number}" for number in range(1, count + 1)]
        for queue, at in itertools.product(self.queues, range(0, count, 10)):
            entries = [
                {"Id": str(n), "MessageBody": it} for n, it in enumerate(bodies[at : at + 10])
            ]
            if queue.name.endswith(".fifo"):
                for entry in entries:
                    entry.update(MessageGroupId=group, MessageDeduplicationId=entry["MessageBody"])
            assert not queue.send_batch(entries).get("Failed")
        self.sent += bodies

    def start(self, messages: int) -> None:
        def fill(worker: int) -> None:
            for group in range(worker, messages // GROUP_MESSAGES, 4):
                self.send(f"g{group}", GROUP_MESSAGES)

        in_parallel(fill, 4)
        api = lambda_at(self.cluster.endpoints[0])
        for queue in self.queues:
            scaling = {"MaximumConcurrency": CONCURRENCY[queue.name]}
            # Create requires a visibility timeout that covers the function's timeout.
            queue.set(VisibilityTimeout=TIMEOUT_SECONDS)
            Mapping(api, queue.arn, self.function.name, ScalingConfig=scaling, **PARTIAL_RESPONSES)
            queue.set(VisibilityTimeout=1)

    def wait_for_progress(self, fraction: float) -> None:
        """Waits until the faster queue has passed this fraction of the time for faults."""
        count = fraction * FAULTY_FRACTION * len(self.sent)
        processed = self.function.processed
        self.function.route.wait_until(lambda: any(processed[it] >= count for it in CONCURRENCY))

    def hold_a_call(self) -> int:
        """Keeps at least one call running until the function is released. Returns the runner."""
        self.function.hold()
        route, since = self.function.route, time.monotonic()
        # The short form may already have used up its backlog.
        self.send(f"extra{len(self.sent)}", 1)
        route.wait_until(lambda: route.running and (LONG or route.requests[-1].time > since))
        return [place.host for place in self.cluster.places].index(route.requests[-1].peer[0])

    def kill_function(self) -> None:
        self.hold_a_call()
        began = time.monotonic()
        self.function.endpoint.stop()
        self.function.abandon_calls()
        self.function.release()
        time.sleep(DEAD_FUNCTION_SECONDS)
        self.outages.append(Outage(None, began, time.monotonic()))
        self.function.endpoint.start()

    def kill_node(self, is_runner: bool) -> float:
        """Kills and restarts a node. Returns the longest pause in the calls for either queue."""
        runner = self.hold_a_call()
        victim = runner if is_runner else self.random.choice(self.cluster.others(runner))
        address, began = self.cluster.places[victim].host, time.monotonic()
        self.cluster.kill(victim)
        self.function.abandon_calls(address)
        self.function.release()
        if LONG:
            # Calls may continue briefly and then stall, so the first call proves nothing.
            time.sleep(RESUME_SECONDS_MAX)
        watched = time.monotonic()
        pause = max(self.longest_pause(queue, address, began, watched) for queue in CONCURRENCY)
        self.outages.append(Outage(address, began, time.monotonic()))
        self.cluster.start_node(victim)
        self.cluster.wait_until_well()
        return round(pause, 2)

    def longest_pause(self, queue: str, victim: str, began: float, watched: float) -> float:
        """Waits until a surviving node has made a call after `watched`."""

        def starts() -> list[float] | None:
            calls = [it for it in self.function.calls[:] if it.started > began]
            found = sorted(it.started for it in calls if it.queue == queue and it.caller != victim)
            return found if found and found[-1] > watched else None

        found = wait_for(starts, f"the calls for {queue} to resume")
        return max(later - earlier for earlier, later in itertools.pairwise([began, *found]))

    def restart_runner(self) -> None:
        node = self.cluster.nodes[self.hold_a_call()]
        node.process.send_signal(signal.SIGTERM)
        time.sleep(0.5)
        self.function.release()
        assert node.process.wait(60) == 0
        node.start()
        self.cluster.wait_until_well()

    def is_interrupted(self, call: Call) -> bool:
        # In the short form, a busy machine may make a call exceed the function's timeout.
        seconds = call.ended - call.started + self.stalls.longest(call.started, call.ended)
        is_late = not LONG and seconds > TIMEOUT_SECONDS - 1
        return is_late or any(outage.interrupts(call) for outage in self.outages)

    def drain_and_check(self) -> None:
        wait_until_empty(*self.queues)
        calls = self.function.calls
        verdicts = {it: check(it, self.sent, calls, self.is_interrupted) for it in CONCURRENCY}
        self.figures.note(messages_per_queue=len(self.sent), calls=len(calls))
        for field in fields(Verdict):
            values = {queue: getattr(it, field.name) for queue, it in verdicts.items()}
            counts = {
                queue: len(it) if isinstance(it, list) else it for queue, it in values.items()
            }
            self.figures.note(**{field.name: counts})
        for verdict in verdicts.values():
            assert not verdict.lost[:5]
            assert not verdict.out_of_order[:5]
            assert not verdict.repeated_without_cause[:5], self.outages


@pytest.fixture
def campaign(make_cluster, tmp_path, figures):
    cluster, run_seed = make_cluster(), seed()
    figures.note(seed=run_seed)
    function = FlakyFunction(
        "flaky",
        run_seed,
        CALL_SECONDS,
        host=host_address(cluster.places[0].host),
        timeout=TIMEOUT_SECONDS,
        concurrency=sum(CONCURRENCY.values()),
    )
    for node in cluster.nodes:
        node.arguments += write_configuration(tmp_path / "squorum.toml", [function])
    with function, Stalls() as stalls:
        cluster.start()
        cluster.wait_until_well()
        yield Campaign(cluster, function, stalls, figures)


def test_kills_lose_nothing_and_keep_groups_in_order(campaign):
    campaign.start(MESSAGES)
    pauses = {"runner": [], "other": []}
    for kill in range(KILLS):
        campaign.wait_for_progress(kill / KILLS)
        victim = "other" if kill % 4 == 3 else "runner"
        pauses[victim].append(campaign.kill_node(victim == "runner"))
        if kill % 2 == 0:
            campaign.kill_function()
            campaign.wait_for_progress((kill + 0.5) / KILLS)
    deaths = sum(outage.node is None for outage in campaign.outages)
    campaign.figures.note(kills=KILLS, function_deaths=deaths, pause_seconds=pauses)
    campaign.drain_and_check()
    if LONG:
        assert max(pauses["runner"] + pauses["other"]) <= RESUME_SECONDS_MAX


def test_graceful_restart_of_the_runner_repeats_nothing(campaign):
    campaign.start(RESTART_MESSAGES)
    for restart in range(RESTARTS):
        campaign.wait_for_progress(restart / RESTARTS)
        campaign.restart_runner()
    campaign.figures.note(restarts=RESTARTS)
    campaign.drain_and_check()
