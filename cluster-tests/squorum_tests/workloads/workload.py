"""A queue's producers and consumers over boto3, which record all they do, for campaigns with faults."""

import contextlib
import threading
import time
from collections.abc import Callable

from squorum_tests.reports.figures import Figures
from squorum_tests.sqs import client
from squorum_tests.sqs.queue import Queue, create_queue
from squorum_tests.workloads.caller import Caller
from squorum_tests.workloads.checker import check
from squorum_tests.workloads.consumer import Consumer
from squorum_tests.workloads.history import History
from squorum_tests.workloads.producer import Producer
from squorum_tests.workloads.profile import Profile

JOIN_SECONDS_MAX = 60.0


class Workload:
    """One queue's load. `stop_producers`, `begin_drain`, `drain`, then check `history`. Producers take
    the endpoints in turn, consumers from the second on, each with a client of its own that `connect`
    makes."""

    def __init__(
        self,
        endpoints: list[str],
        profile: Profile,
        seed: int,
        connect: Callable = client.impatient_sqs,
    ):
        self.profile = profile
        self.endpoints = endpoints
        self._connect = connect
        self.history = History(profile.queue_name, fifo=profile.fifo)
        self._producing = threading.Event()
        self._consuming = threading.Event()
        self._draining = threading.Event()
        self._drain_began = 0.0
        self._failures: list[BaseException] = []
        self.queue_url = self._create_queue()
        self._producers = [self._thread(self._produce, n, n) for n in range(profile.producers)]
        self._consumers = [
            self._thread(self._consume, n + 1, seed * 1000 + n) for n in range(profile.consumers)
        ]

    def start(self) -> None:
        self._producing.set()
        self._consuming.set()
        for thread in self._producers + self._consumers:
            thread.start()

    def wait_for_sends(self, count: int) -> None:
        """Keeps producing until `count` sends are acknowledged, however soon the faults ended."""
        deadline = time.monotonic() + JOIN_SECONDS_MAX
        while self._producing.is_set() and time.monotonic() < deadline:
            self._assert_no_failure()
            if len({send.tag for send in self.history.sends[:] if send.acked}) >= count:
                return
            time.sleep(0.1)

    def stop_producers(self) -> None:
        """Returns when every message begun was acknowledged."""
        self._producing.clear()
        join(self._producers)
        self._assert_no_failure()

    def begin_drain(self) -> None:
        """From now on consumers neither forget nor return a message."""
        self._draining.set()
        self._drain_began = time.monotonic()

    def drain(self, deadline_seconds: float = 300.0) -> None:
        """Consumes until nothing came for more than a visibility timeout, then ends the consumers."""
        quiet_seconds = self.profile.visibility_timeout_seconds + 2.0
        began = self._drain_began
        while time.monotonic() - max(began, self.history.last_delivery_ended()) < quiet_seconds:
            assert time.monotonic() - began < deadline_seconds, "the queue does not get empty"
            self._assert_no_failure()
            time.sleep(0.1)
        self._consuming.clear()
        join(self._consumers)
        self._assert_no_failure()

    def counters(self) -> tuple[int, int, int]:
        return Queue(self._connect(self.endpoints[0]), self.queue_url).counters()

    def abandon(self) -> None:
        """Lets all threads end, whatever they were doing."""
        self._producing.clear()
        self._consuming.clear()

    def _create_queue(self) -> str:
        attributes = {"VisibilityTimeout": str(self.profile.visibility_timeout_seconds)}
        if self.profile.fifo:
            scope = self.profile.deduplication_scope
            attributes["DeduplicationScope"] = scope
            limit = "perQueue" if scope == "queue" else "perMessageGroupId"
            attributes["FifoThroughputLimit"] = limit
        sqs = self._connect(self.endpoints[0])
        return create_queue(sqs, self.profile.queue_name, **attributes).url

    def _thread(self, role: Callable, index: int, argument: int) -> threading.Thread:
        endpoint = self.endpoints[index % len(self.endpoints)]
        return threading.Thread(target=self._run, args=(role, endpoint, argument), daemon=True)

    def _run(self, role: Callable, endpoint: str, argument: int) -> None:
        try:
            caller = Caller(self.history, self.queue_url, endpoint)
            role(self._connect(endpoint), caller, argument)
        except BaseException as failure:
            self._failures.append(failure)

    def _produce(self, sqs, caller: Caller, index: int) -> None:
        producer = Producer(sqs, caller, self.profile, self.history, index)
        producer.run(self._producing)

    def _consume(self, sqs, caller: Caller, seed: int) -> None:
        consumer = Consumer(sqs, caller, self.profile, self.history, seed)
        consumer.run(self._consuming, self._draining)

    def _assert_no_failure(self) -> None:
        assert not self._failures, f"a worker failed: {self._failures[0]!r}"


def join(threads: list[threading.Thread]) -> None:
    deadline = time.monotonic() + JOIN_SECONDS_MAX
    for thread in threads:
        thread.join(max(0.0, deadline - time.monotonic()))
        assert not thread.is_alive(), "a worker hangs: some call is never answered as it should"


def judge(workloads: list[Workload], acked_min: int, figures: Figures | None = None) -> None:
    """Ends the load, drains the queues, and asserts that every history is clean."""
    for workload in workloads:
        workload.wait_for_sends(acked_min + 1)
    for workload in workloads:
        workload.stop_producers()
    for workload in workloads:
        workload.begin_drain()
    for workload in workloads:
        workload.drain()
    verdicts = [check(workload.history) for workload in workloads]
    if figures is not None:
        figures.note(
            acknowledged=sum(verdict.acked for verdict in verdicts),
            received=sum(verdict.received for verdict in verdicts),
            violations=sum(len(verdict.violations) for verdict in verdicts),
        )
    for workload, verdict in zip(workloads, verdicts, strict=True):
        print(verdict.summary())
        verdict.assert_clean()
        assert verdict.acked > acked_min, "too little load to mean anything"
        assert workload.counters() == (0, 0, 0), "drained, and yet not empty"


@contextlib.contextmanager
def running(
    endpoints: str | list[str],
    profiles: list[Profile],
    seed: int,
    connect: Callable = client.impatient_sqs,
):
    """Workloads on several queues at once; whatever happens, their threads end with the block. Each
    starts with another one of the endpoints."""
    if isinstance(endpoints, str):
        endpoints = [endpoints]
    turns = [n % len(endpoints) for n in range(len(profiles))]
    workloads = [
        Workload(endpoints[turn:] + endpoints[:turn], profile, seed + n, connect)
        for n, (turn, profile) in enumerate(zip(turns, profiles, strict=True))
    ]
    try:
        for workload in workloads:
            workload.start()
        yield workloads
    finally:
        for workload in workloads:
            workload.abandon()
