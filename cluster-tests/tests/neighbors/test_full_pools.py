"""One caller exhausts each pool of docs/reference/limits.md at its full size, on three nodes,
while another account needs the same pool. Each test prints one line of figures."""

import contextlib
import json
import os
import re
import select
import statistics
import time

import pytest

from squorum_tests.programs.function import SUCCESS
from squorum_tests.sqs.mapping import Mapping, lambda_at
from squorum_tests.sqs.signatures import Request
from squorum_tests.sqs.topic import RAW
from squorum_tests.waiting import wait_for
from squorum_tests.workloads.flood import flood
from squorum_tests.workloads.neighbors import MAPPINGS, Trial, delivery, for_each

pytestmark = pytest.mark.long("measures latency, which needs an idle machine")

MIB = 1 << 20
# Requests of this size stay just below the threshold for the threads of large requests.
LARGE = 500_000
CALL_SECONDS = 0.1
CORES = len(os.sched_getaffinity(0))


def flooding(call, connections: int):
    return flood(call.port, call.data, connections)


def is_queueing(node, slots: int) -> bool:
    """Returns whether the node handles more than twice `slots` requests at a time, on average."""

    def handled_seconds() -> float:
        text = node.admin_get("/metrics", 30)[1]
        return sum(map(float, re.findall(r"squorum_request_duration_seconds_sum\S* (\S+)", text)))

    started, before = time.monotonic(), handled_seconds()
    time.sleep(1)
    return handled_seconds() - before > 2 * slots * (time.monotonic() - started)


@pytest.mark.parametrize("connection", ["open", "new"])
@pytest.mark.parametrize(("port", "slots", "polls"), [("sqs", 10_000, 10_200), ("admin", 512, 530)])
def test_connections(start, port, slots, polls, connection):
    node, greedy, neighbor = start()
    poll = greedy.poll(greedy.queue("empty"), admin=port == "admin")
    send = neighbor.send(neighbor.queue("jobs"), admin=port == "admin")
    probe = send if connection == "new" else send.on_one_connection()
    trial = Trial(f"{connection} connection, {port} port", node, probe)
    # Only the SQS port reports its connections.
    held = "squorum_connections" if port == "sqs" else "squorum_polls_waiting"
    with flooding(poll, polls):
        trial.run(
            lambda: node.metric("squorum_connections_yielded", port=port) > 0,
            lambda: node.metric(held) / slots,
        )


@pytest.mark.parametrize(("port", "request_mib"), [("sqs", 256), ("admin", 32)])
def test_request_memory(start, port, request_mib):
    node, greedy, neighbor = start()
    poll = greedy.poll(greedy.queue("empty"), admin=port == "admin", Padding="x" * MIB)
    send = neighbor.send(neighbor.queue("jobs"), "x" * 100_000, admin=port == "admin")
    # A body is read before its signature, so only an open connection has a known caller.
    trial = Trial(f"request memory, {port} port", node, send.on_one_connection())
    # One eighth is reserved for small requests. Each poll also holds a read buffer of 128 KiB.
    slots = request_mib * (7 / 8) / (1 + 1 / 8)

    def yielded() -> float:
        return node.metric("squorum_connections_yielded", port=port)

    # Only waiting polls are visible, so the last ones start one at a time until one gives way.
    with contextlib.ExitStack() as held:
        count = 0
        while not yielded():
            assert count <= request_mib, "the pool is larger than it should be"
            held.enter_context(poll.start())
            count += 1
            if count > 0.8 * slots:
                wait_for(lambda n=count: node.metric("squorum_polls_waiting") == n or yielded())
    before = yielded()
    with flooding(poll, request_mib):
        trial.run(lambda: yielded() > before, lambda: (count - 1) / slots)


def test_sends(start):
    node, greedy, neighbor = start()
    trial = Trial("sends", node, neighbor.send(neighbor.queue("jobs")))
    with flooding(greedy.send(greedy.queue("large"), "x" * LARGE), 300):
        trial.run(lambda: node.metric("squorum_admission_refusals", operation="send") > 0)


def test_changes(start):
    node, *tenants = start()
    greedy, neighbor = (it.call("TagQueue", it.queue("jobs"), Tags={"a": "b"}) for it in tenants)
    trial = Trial("changes", node, neighbor)
    with flooding(greedy, 500):
        trial.run(lambda: is_queueing(node, 64))


def test_cpu_time_for_listings(start):
    node, greedy, neighbor = start()
    queues = [greedy.queue("jobs"), neighbor.queue("jobs")]
    for_each(range(999), lambda number: greedy.sqs.create_queue(QueueName=f"jobs{number}"))
    trial = Trial("CPU time, listings", node, neighbor.call("ListQueues", queues[1]))
    with flooding(greedy.call("ListQueues", queues[0]), 32 * CORES):
        trial.run(lambda: is_queueing(node, CORES))


def test_threads_for_large_requests(start):
    node, *tenants = start()
    greedy, neighbor = (
        it.call("GetQueueAttributes", it.queue("jobs"), Padding=[0] * 200_000) for it in tenants
    )
    trial = Trial("threads, large requests", node, neighbor)
    with flooding(greedy, 32 * CORES):
        trial.run(lambda: is_queueing(node, CORES))


def subscribed(tenant, count: int = 1, **attributes):
    topic = tenant.topic("events")
    for number in range(count):
        topic.may_send_to(queue := tenant.queue(f"subscriber{number}"))
        topic.subscribe(queue, **attributes)
    return topic


def test_threads_for_filters(start):
    node, greedy, neighbor = start()
    on_body = {"FilterPolicy": {"a": ["never"]}, "FilterPolicyScope": "MessageBody", **RAW}
    # With many filters, a request costs much more to filter than to read.
    costly = greedy.publish(subscribed(greedy, 50, **on_body), json.dumps({"a": [0] * 10_000}))
    probe = neighbor.publish(subscribed(neighbor, **on_body), json.dumps({"a": "x" * 70_000}))
    trial = Trial("threads, filters", node, probe)
    with flooding(costly, 32 * CORES):
        trial.run(lambda: is_queueing(node, CORES))


def test_threads_that_sign(start):
    node, *tenants = start()
    greedy, neighbor = (it.publish(subscribed(it)) for it in tenants)
    trial = Trial("threads, signing", node, neighbor)
    with flooding(greedy, 100 * CORES):
        trial.run(lambda: is_queueing(node, 25 * CORES))


def test_peeks(start):
    node, *tenants = start()

    def search(tenant, messages: int):
        queue = tenant.queue("backlog")
        tenant.fill(queue, messages)
        path = f"/queues/{queue.arn.split(':')[4]}/backlog/messages"
        request = Request("GET", f"127.0.0.1:{node.admin_port}", path, (("body", "absent"),))
        return tenant.sign("squorum", request)

    greedy, neighbor = search(tenants[0], 10_000), search(tenants[1], 10)
    trial = Trial("peeks", node, neighbor)
    started = time.monotonic()
    greedy()
    alone = time.monotonic() - started
    with flooding(greedy, 64) as replies:
        trial.run(lambda: statistics.median([0, *(it.seconds for it in replies())]) > 5 * alone)


def test_move_tasks(start):
    node, greedy, neighbor = start()
    trial = Trial("move tasks", node, neighbor.quick_move())
    tasks = greedy.slow_moves(66)

    def moving() -> int:
        return sum(task["ApproximateNumberOfMessagesMoved"] > 0 for task in tasks())

    trial.run(lambda: moving() == 64, lambda: moving() / 64)


def test_http_requests(start, web, ended):
    node, greedy, neighbor = start("--push-allow", web.url)
    slow, quick = web.route("/slow"), web.route("/quick")
    own = neighbor.webhooks(quick, 1)
    held = greedy.webhooks(slow, 520)
    trial = Trial("HTTP requests", node, delivery(lambda it: neighbor.publish(own, it), quick))
    slow.handler = lambda _request: ended.wait(14) and None
    held.publish_batch({}, {})
    trial.run(lambda: slow.running == 512 - 51, lambda: slow.running / 512)


def function_trial(pool: str, neighbor, shared) -> Trial:
    own = neighbor.mapped("shared")
    return Trial(pool, neighbor.node, delivery(lambda it: neighbor.send(own, it), shared.route))


def is_probe(records: list[dict]) -> bool:
    return records[0]["body"].startswith("probe")


@pytest.mark.parametrize("concurrency", [1, 10])
def test_function_calls(start_shared, ended, concurrency):
    _, greedy, neighbor, shared, _ = start_shared(concurrency)
    shared.answer(then=lambda it: (is_probe(it) or ended.wait(CALL_SECONDS), SUCCESS)[1])
    backlog = greedy.mapped("shared", MAPPINGS, BatchSize=1)
    trial = function_trial(f"function, concurrency {concurrency}", neighbor, shared)
    greedy.fill(backlog, 2000)
    trial.run(
        lambda: backlog.counters()[0] > 1000,
        lambda: shared.route.running / concurrency,
        allowance_seconds=CALL_SECONDS,
    )


def test_messages_in_delivery(start_shared, ended):
    _, greedy, neighbor, shared, _ = start_shared(concurrency=1000)
    shared.answer(then=lambda it: (is_probe(it) or ended.wait(), SUCCESS)[1])
    backlog = greedy.mapped("shared", MAPPINGS, BatchSize=1)
    trial = function_trial("messages in delivery", neighbor, shared)
    send = greedy.send(backlog, "x" * MIB)
    for_each(range(140), lambda _: send())
    # The message that no longer fits is counted, because the pool hands out only whole messages.
    trial.run(lambda: backlog.counters()[0] > 140 - 128, lambda: (shared.route.running + 1) / 128)


def test_two_users_leave_delivery_memory_for_another_account(start_shared, ended):
    _, greedy, neighbor, shared, _ = start_shared(concurrency=1000)
    shared.answer(then=lambda it: (is_probe(it) or ended.wait(), SUCCESS)[1])
    own = neighbor.mapped("shared")
    for name, held in (("first", 115), ("second", 121)):
        user = greedy.user(name, "*")
        queue, api = user.queue(name), lambda_at(user.node.endpoint, user.key)
        for number in range(MAPPINGS):
            Mapping(api, queue.arn, f"shared:alias{number}", BatchSize=1)
        for_each([user.send(queue, "x" * MIB)] * 125, lambda send: send())
        wait_for(lambda held=held: shared.route.running >= held)
    # What is left is less than the ten messages for which the neighbor's mapping asks.
    delivery(lambda it: neighbor.send(own, it), shared.route)()


class Pipe:
    """A named pipe that a node writes to, and that is read only on request."""

    def __init__(self, path):
        os.mkfifo(path)
        self.path = path
        self.end = os.open(path, os.O_RDONLY | os.O_NONBLOCK)

    def read(self) -> tuple[bytes, int]:
        """Reads until the node has written nothing for a second. Returns the data, and how many of
        its bytes had waited in the node because the pipe was full."""
        data = os.read(self.end, MIB)
        in_pipe = len(data)
        while select.select([self.end], [], [], 1)[0] and (more := os.read(self.end, MIB)):
            data += more
        return data, len(data) - in_pipe


@pytest.fixture
def pipes():
    """The pipe of each node."""
    made = {}
    yield made
    for pipe in made.values():
        os.close(pipe.end)


def assert_kept(pool: str, is_kept: bool, share: float) -> None:
    print(f"\n{pool:<26} neighbor's record kept: {is_kept}, greedy share {share:.1%}")
    assert is_kept
    assert share >= 0.9


def test_audit_events(start, pipes):
    def audit_to_pipe(node):
        pipes[node] = Pipe(node.directory / "pipe")
        node.arguments += ("--audit-log", str(pipes[node].path))

    node, *tenants = start(setup=audit_to_pipe)
    greedy, neighbor = (it.call("ListQueueTags", it.queue("jobs")) for it in tenants)
    with flooding(greedy, 8):
        wait_for(lambda: node.metric("squorum_audit_log_lost_lines") > 0)
        ids = [neighbor().headers["x-amzn-requestid"].encode() for _ in range(100)]
    log, queued = pipes[node].read()
    assert_kept("audit events", all(it in log for it in ids), queued / (4 * MIB))


def test_log_lines(start, pipes):
    def log_to_pipe(node):
        pipes[node] = Pipe(node.directory / "pipe")
        node.under = ("sh", "-c", f'exec "$@" 2>{pipes[node].path}', "sh")
        # At this level, each malformed request is logged.
        node.environment["SQUORUM_LOG"] = "info,squorum_http=debug"

    node, _, neighbor = start(setup=log_to_pipe)
    topic = undeliverable(neighbor, 1)
    with flood(node.port, b"malformed\r\n\r\n", 8):
        wait_for(lambda: node.metric("squorum_output_lost_lines") > 0)
        topic.publish()
    log, queued = pipes[node].read()
    assert_kept("log lines", topic.arn.encode() in log, queued / MIB)


def undeliverable(tenant, count: int):
    """Creates a topic whose subscribed queues do not exist."""
    topic = tenant.topic("lost")
    prefix = topic.arn.replace(":sns:", ":sqs:")
    for_each(range(count), lambda number: topic.subscribe(f"{prefix}{number}", **RAW))
    return topic


def test_drop_reports(start):
    node, greedy, neighbor = start()
    many, own = undeliverable(greedy, 1000), undeliverable(neighbor, 1)

    def reported(topic) -> int:
        problems = json.loads(node.admin_get("/problems?limit=10000", 30)[1])["problems"]
        return sum(it["resource"].startswith(topic.arn) for it in problems if it.get("dropped"))

    many.publish()
    own.publish()
    wait_for(lambda: reported(many) >= 900)
    # The list of problems can be four seconds old.
    time.sleep(5)
    assert reported(many) < 1000, "the pool was not exhausted"
    assert_kept("drop reports", reported(own) == 1, reported(many) / 1000)
