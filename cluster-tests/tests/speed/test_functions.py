"""The throughput, latency and idle cost of event source mappings on three nodes."""

import statistics
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from squorum_tests.machines.network import host_address
from squorum_tests.programs.function import Function
from squorum_tests.reports.runs import TOO_BUSY, median_and_range
from squorum_tests.sqs import client
from squorum_tests.sqs.bulk import send_all, wait_until_empty
from squorum_tests.sqs.mapping import Mapping, lambda_at
from squorum_tests.sqs.queue import Queue
from squorum_tests.sqs.raw_http import RawConnection, request_bytes
from squorum_tests.sqs.topic import queue_arn, queue_at
from squorum_tests.waiting import wait_for
from squorum_tests.workloads.function_speed import counting_function, poller, take_calls
from squorum_tests.workloads.service import wait_until_idle

pytestmark = [pytest.mark.long("measures speed, which needs an idle machine")]

# The default concurrency of a function.
CONCURRENCY = 10
BACKLOG = 10_000
BODY_BYTES = 256
DRAIN_RUNS = 5
SPEEDUP_MIN = 1.5

LATENCY_QUEUES = 3
SENDS = 100
SEND_PAUSE_SECONDS = 0.05
LATENCY_MS_MAX = 10.0

IDLE_MAPPINGS = 1_000
# Shards learn of new queues in rounds, which can be eleven seconds apart.
QUIET_SECONDS = 12
IDLE_RUNS = 3
IDLE_RUN_SECONDS = 8
CORE_PERCENT_MAX = 2.0


@pytest.fixture
def cluster(make_cluster):
    """A cluster that has not been started yet."""
    return make_cluster()


@pytest.fixture
def host(cluster):
    return host_address(cluster.places[0].host)


def start(cluster, function_url: str) -> None:
    for node in cluster.nodes:
        node.arguments += ("--function", f"work={function_url}")
    cluster.start()
    cluster.wait_until_well()
    wait_for(cluster.is_balanced)


def report(name: str, runs: list[float], digits: int = 2) -> float:
    """Prints the median and the range of the runs, and returns the median."""
    print(f"{name} = {median_and_range(runs, digits)}")
    return statistics.median(runs)


def test_a_mapping_drains_faster_than_a_poller(cluster, host):
    """Each run is timed from the first call of the function to the last."""
    endpoint = cluster.endpoints[0]

    def drain_by_mapping(queue: Queue) -> None:
        mapping = Mapping(lambda_at(endpoint), queue.arn, "work", BatchSize=10)
        wait_until_empty(queue)
        mapping.delete()

    with counting_function(host) as url, poller(cluster.endpoints, url, CONCURRENCY) as drain:
        start(cluster, url)
        drains = {"mapping": drain_by_mapping, "poller": drain}
        rates = {name: [] for name in drains}
        for run in range(DRAIN_RUNS):
            # Both sides use the same queue, and they take turns in going first.
            queue = queue_at(endpoint, f"backlog{run}")
            for name in sorted(drains, reverse=run % 2 == 1):
                send_all(endpoint, queue, map(str, range(BACKLOG)), BODY_BYTES)
                drains[name](queue)
                times, records = zip(*take_calls(url), strict=True)
                assert sum(records) == BACKLOG
                rates[name].append(sum(records[1:]) / (times[-1] - times[0]))
    print(f"{BACKLOG} messages of {BODY_BYTES} bytes per run, concurrency {CONCURRENCY}")
    for name, runs in rates.items():
        report(f"{name}_messages_per_second", runs, digits=0)
    speedups = [ours / theirs for ours, theirs in zip(*rates.values(), strict=True)]
    assert report("speedup", speedups) >= SPEEDUP_MIN


def measure_latencies(function: Function, queue: Queue, place) -> list[float]:
    """Returns the milliseconds from just before each send until the function has read its event."""
    request = request_bytes("SendMessage", {"QueueUrl": queue.url, "MessageBody": "x" * BODY_BYTES})
    latencies = []
    with RawConnection(place.port, host=place.host) as connection:
        for _ in range(SENDS):
            time.sleep(SEND_PAUSE_SECONDS)
            calls = len(function.route.requests)
            sent = time.monotonic()
            connection.send(request)
            assert connection.read_answer().status == 200
            latencies.append(1000 * (function.route.wait_for(calls + 1)[calls].time - sent))
    return latencies


def test_latency_from_send_to_invocation(cluster, host):
    """There is one run for each pair of a queue and the node that receives the sends."""
    runs = []
    with Function("work", host=host) as function:
        start(cluster, function.url)
        for number in range(LATENCY_QUEUES):
            queue = queue_at(cluster.endpoints[0], f"jobs{number}")
            Mapping(lambda_at(cluster.endpoints[0]), queue.arn, "work")
            queue.send("warm-up")
            wait_until_empty(queue)
            runs += [measure_latencies(function, queue, place) for place in cluster.places]
    report("p50_ms_of_a_run", [statistics.median(run) for run in runs])
    latencies = [latency for run in runs for latency in run]
    percentiles = statistics.quantiles(latencies, n=100, method="inclusive")
    p50, p99 = percentiles[49], percentiles[98]
    print(f"all {len(latencies)} sends: p50 = {p50:.2f} ms, p99 = {p99:.2f} ms")
    assert p50 <= LATENCY_MS_MAX


def measure_idle_cpu(cluster) -> list[float]:
    """Returns the CPU use of all nodes together in each run, as a percentage of one core."""
    wait_until_idle(cluster, QUIET_SECONDS, deadline_seconds=120)
    runs = []
    for _ in range(IDLE_RUNS):
        before, began = sum(node.cpu_seconds() for node in cluster.nodes), time.monotonic()
        time.sleep(IDLE_RUN_SECONDS)
        used = sum(node.cpu_seconds() for node in cluster.nodes) - before
        runs.append(100 * used / (time.monotonic() - began))
    return runs


def test_idle_mappings_use_little_cpu(cluster, host):
    endpoint, names = cluster.endpoints[0], [f"idle{n}" for n in range(IDLE_MAPPINGS)]
    sqs, api = client.sqs_of_users(endpoint), lambda_at(endpoint)

    def for_each_queue(action) -> None:
        with ThreadPoolExecutor(10) as pool:
            list(pool.map(action, names))

    with Function("work", host=host) as function:
        start(cluster, function.url)
        for_each_queue(lambda name: sqs.create_queue(QueueName=name))
        without = report("core_percent_without_mappings", measure_idle_cpu(cluster))
        for_each_queue(lambda name: Mapping(api, queue_arn(name), "work"))
        runs = measure_idle_cpu(cluster)
        report(f"core_percent_with_{IDLE_MAPPINGS}_mappings", runs)
        additional = report("additional_core_percent", [run - without for run in runs])

        # The result would be meaningless if the mappings were not running.
        sample = names[:: IDLE_MAPPINGS // 10]
        for name in sample:
            queue_at(endpoint, name).send(name)
        function.wait_for_records(len(sample))
        assert set(function.bodies) == set(sample)
    assert additional >= -CORE_PERCENT_MAX, TOO_BUSY
    assert additional <= CORE_PERCENT_MAX
