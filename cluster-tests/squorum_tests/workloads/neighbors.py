"""Callers that share a node's pools, and a trial that measures how one of them affects another."""

import itertools
import json
import time
import weakref
from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from typing import Any
from urllib.parse import urlencode

from squorum_tests.machines.machine import cpu_ticks
from squorum_tests.nodes.node import Node
from squorum_tests.programs.web_endpoint import Route
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import AccessKey
from squorum_tests.sqs.identities import new_user
from squorum_tests.sqs.mapping import Mapping, lambda_at
from squorum_tests.sqs.policies import allow
from squorum_tests.sqs.queue import Queue
from squorum_tests.sqs.raw_http import Answer, RawConnection
from squorum_tests.sqs.redrive import send_dead_letters
from squorum_tests.sqs.signatures import Request, Signer
from squorum_tests.sqs.topic import Topic
from squorum_tests.waiting import wait_for
from squorum_tests.workloads.request_cost import p99, wire

HEALTH = b"GET /health/live HTTP/1.1\r\nHost: localhost\r\n\r\n"
BASELINE_SECONDS, LOADED_SECONDS = 2.0, 6.0
FILL_SECONDS_MAX = 15.0
MAPPINGS = 41


def for_each(items: Iterable[Any], work: Callable[[Any], object]) -> None:
    with ThreadPoolExecutor(4) as threads:
        list(threads.map(work, items))


@dataclass(frozen=True)
class Call:
    """A request that can be sent many times. Each time uses a new connection, without retries."""

    port: int
    data: bytes

    def start(self) -> RawConnection:
        # The timeout is shorter than a long poll, so a call cannot pass by outlasting one.
        connection = RawConnection(self.port, timeout_seconds=15)
        connection.send(self.data)
        return connection

    def __call__(self) -> Answer:
        with self.start() as connection:
            answer = connection.read_answer()
        assert answer.status == 200, answer
        return answer

    def on_one_connection(self) -> Callable[[], None]:
        """Returns a function that keeps its connection open between calls, as an SDK does."""
        connection = RawConnection(self.port, timeout_seconds=15)

        def call() -> None:
            connection.send(self.data)
            answer = connection.read_answer()
            assert answer.status == 200, answer

        weakref.finalize(call, connection.socket.close)
        return call


class Tenant:
    """A principal of a node that has authentication enabled."""

    def __init__(self, node: Node, key: AccessKey) -> None:
        self.node, self.key = node, key
        self.sqs = client.of_service("sqs", node.endpoint, key)

    def user(self, name: str, action: str) -> "Tenant":
        iam = client.of_service("iam", self.node.endpoint, self.key)
        key = new_user(iam, name, allow(action))
        iam.close()
        return Tenant(self.node, key)

    def queue(self, name: str) -> Queue:
        created = self.sqs.create_queue(QueueName=name, Attributes={"VisibilityTimeout": "900"})
        self.sqs.close()
        return Queue(self.sqs, created["QueueUrl"])

    def topic(self, name: str, **attributes: object) -> Topic:
        return Topic(client.of_service("sns", self.node.endpoint, self.key), name, **attributes)

    def sign(self, service: str, request: Request) -> Call:
        return Call(int(request.host.split(":")[1]), wire(Signer(self.key, service).sign(request)))

    def call(self, action: str, queue: Queue, admin: bool = False, **members: object) -> Call:
        port, path = (self.node.admin_port, "/aws") if admin else (self.node.port, "/")
        body = json.dumps({"QueueUrl": queue.url, **members}).encode()
        request = Request("POST", f"127.0.0.1:{port}", path, body=body)
        kind, target = "application/x-amz-json-1.0", f"AmazonSQS.{action}"
        return self.sign("sqs", request.having(content_type=kind, x_amz_target=target))

    def poll(self, queue: Queue, admin: bool = False, **members: object) -> Call:
        return self.call("ReceiveMessage", queue, admin, WaitTimeSeconds=20, **members)

    def send(self, queue: Queue, body: str = "probe", admin: bool = False) -> Call:
        return self.call("SendMessage", queue, admin, MessageBody=body)

    def fill(self, queue: Queue, count: int) -> None:
        """Sends the numbers below `count`, which must be a multiple of ten."""

        def send(first: int) -> None:
            entries = [{"Id": str(it), "MessageBody": str(it)} for it in range(first, first + 10)]
            assert not self.call("SendMessageBatch", queue, Entries=entries)().json.get("Failed")

        for_each(range(0, count, 10), send)

    def publish(self, topic: Topic, message: str = "probe") -> Call:
        fields = {"Action": "Publish", "Version": "2010-03-31", "TopicArn": topic.arn}
        form = urlencode({**fields, "Message": message})
        request = Request("POST", f"127.0.0.1:{self.node.port}", body=form.encode())
        return self.sign("sns", request.having(content_type="application/x-www-form-urlencoded"))

    def webhooks(self, route: Route, count: int) -> Topic:
        """Creates a topic with confirmed subscriptions to the route, and clears its requests."""
        topic = self.topic("hooks")
        sns, arn = topic.sns, topic.arn
        urls = [f"{route.url}?{number}" for number in range(count)]
        for_each(urls, lambda it: sns.subscribe(TopicArn=arn, Protocol="http", Endpoint=it))
        tokens = {request.json()["Token"] for request in route.wait_for(count)}
        for_each(tokens, lambda it: sns.confirm_subscription(TopicArn=arn, Token=it))
        route.requests.clear()
        return topic

    def mapped(self, function: str, count: int = 1, **settings: object) -> Queue:
        """Creates a queue, and maps it to the function under `count` made-up qualifiers."""
        queue, api = self.queue(function), lambda_at(self.node.endpoint, self.key)
        for number in range(count):
            Mapping(api, queue.arn, f"{function}:alias{number}", **settings)
        return queue

    def slow_moves(self, count: int) -> Callable[[], list[dict]]:
        """Starts move tasks that take 100 seconds. Returns a function that lists them."""
        queues = [self.queue(f"dead{number}") for number in range(count + 1)]
        arns = [queue.arn for queue in queues]

        def prepare(number: int) -> None:
            send_dead_letters(queues[number], queues[number + 1])
            self.fill(queues[number + 1], 100)

        for_each(range(count), prepare)
        for arn in arns[1:]:
            self.sqs.start_message_move_task(
                SourceArn=arn, DestinationArn=arns[0], MaxNumberOfMessagesPerSecond=1
            )
        return lambda: [self.latest_move(arn) for arn in arns[1:]]

    def quick_move(self) -> Callable[[], None]:
        """Returns a function that moves one message with a task, and waits for the task to end."""
        source, dead = self.queue("source"), self.queue("dead")
        arn, destination = dead.arn, source.arn
        send_dead_letters(source, dead)

        def move() -> None:
            dead.send()
            self.sqs.start_message_move_task(SourceArn=arn, DestinationArn=destination)
            wait_for(lambda: self.latest_move(arn)["Status"] == "COMPLETED")

        return move

    def latest_move(self, arn: str) -> dict:
        return self.sqs.list_message_move_tasks(SourceArn=arn)["Results"][0]


class Trial:
    """Measures the neighbor's probe on creation, and again while the greedy caller fills a pool."""

    def __init__(self, pool: str, node: Node, probe: Callable[[], object]) -> None:
        self.pool, self.node, self.probe = pool, node, probe
        self.errors: list[Exception] = []
        # The first call may create state, such as the signing key.
        probe()
        self.baseline = self._repeat(probe, BASELINE_SECONDS, 0.005)

    def run(
        self,
        is_exhausted: Callable[[], bool],
        share: Callable[[], float] | None = None,
        allowance_seconds: float = 0.0,
    ) -> None:
        """`share` returns the part of the pool that the greedy caller holds, if that is visible."""
        deadline, held = time.monotonic() + FILL_SECONDS_MAX, 0.0
        while time.monotonic() < deadline:
            held = max(held, share()) if share else 1.0
            if was_exhausted := held >= 0.9 and is_exhausted():
                break
            time.sleep(0.1)
        idle_before, ticks_before = cpu_ticks()
        with ThreadPoolExecutor(1) as thread:
            health = Call(self.node.admin_port, HEALTH)
            checks = thread.submit(self._repeat, health, LOADED_SECONDS, 0.1)
            loaded = self._repeat(self.probe, LOADED_SECONDS, 0.005)
        idle, ticks = cpu_ticks()
        before, after, slowest = p99(self.baseline), p99(loaded), max(checks.result())
        print(
            f"\n{self.pool:<26} baseline p99 {before * 1e3:6.1f} ms, loaded p99 {after * 1e3:7.1f} ms,"
            f" {len(loaded):3} samples, {len(self.errors)} errors, slowest health check"
            f" {slowest * 1e3:6.1f} ms, greedy share {f'{held:.1%}' if share else 'not visible'},"
            f" CPU {(idle - idle_before) / (ticks - ticks_before):.0%} idle"
        )
        assert held >= 0.9, "the greedy caller did not get nine tenths of the pool"
        assert was_exhausted, "the pool was not exhausted"
        assert self.errors == []
        assert slowest <= 1
        assert after <= 3 * before + 0.05 + allowance_seconds

    def _repeat(self, call: Callable[[], object], seconds: float, pause: float) -> list[float]:
        latencies, deadline = [], time.monotonic() + seconds
        while (started := time.monotonic()) < deadline:
            try:
                call()
            except Exception as error:
                self.errors.append(error)
            latencies.append(time.monotonic() - started)
            time.sleep(pause)
        return latencies


def delivery(
    make_call: Callable[[str], Call], route: Route, seconds: float = 10
) -> Callable[[], None]:
    """Returns a probe that sends a message and waits until it has reached the route."""
    numbers = itertools.count()

    def probe() -> None:
        marker, seen = f"probe-{next(numbers)}-", len(route.requests)
        make_call(marker)()
        # Only the start is searched, because the greedy caller's messages can be large.
        route.wait_until(
            lambda: any(marker.encode() in it.body[:2000] for it in route.requests[seen:]), seconds
        )

    return probe
