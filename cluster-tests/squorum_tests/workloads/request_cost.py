"""Measures what one request costs a node, and how it affects another client."""

import statistics
import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

from squorum_tests.nodes.node import Node
from squorum_tests.sqs.raw_http import Answer, RawConnection
from squorum_tests.sqs.signatures import Request

TIMEOUT_SECONDS = 120
# The allocator returns unused memory to the kernel within this time.
SETTLE_SECONDS = 0.8


@dataclass(frozen=True)
class Cost:
    status: int
    cpu_seconds: float
    # How far resident memory rose during the request, and its highest value.
    added_bytes: int
    peak_bytes: int


def wire(request: Request) -> bytes:
    headers = {"host": request.host, **request.headers, "content-length": str(len(request.body))}
    lines = [f"{request.method} {request.target} HTTP/1.1"]
    lines += [f"{name}: {value}" for name, value in headers.items()]
    return "\r\n".join([*lines, "", ""]).encode() + request.body


def exchange(port: int, data: bytes) -> Answer:
    with RawConnection(port, TIMEOUT_SECONDS) as connection:
        connection.send(data)
        return connection.read_answer()


def measure(node: Node, port: int, data: bytes, runs: int) -> Cost:
    """Returns the medians of several runs, and the highest peak."""
    costs = [_measure_once(node, port, data) for _ in range(runs)]
    return Cost(
        costs[-1].status,
        statistics.median(cost.cpu_seconds for cost in costs),
        statistics.median_low(cost.added_bytes for cost in costs),
        max(cost.peak_bytes for cost in costs),
    )


def cpu_seconds_of(node: Node, port: int, data: bytes) -> tuple[Answer, float]:
    # Linux derives the id of a process's CPU clock from its pid. /proc only counts steps of 10 ms.
    clock = ~node.pid << 3 | 2
    before = time.clock_gettime(clock)
    answer = exchange(port, data)
    return answer, time.clock_gettime(clock) - before


def _measure_once(node: Node, port: int, data: bytes) -> Cost:
    time.sleep(SETTLE_SECONDS)
    # This resets the peak to the current value.
    Path(f"/proc/{node.pid}/clear_refs").write_text("5")
    before = node.resident_bytes()
    answer, cpu_seconds = cpu_seconds_of(node, port, data)
    peak = node.peak_resident_bytes()
    return Cost(answer.status, cpu_seconds, max(peak - before, 0), peak)


def p99_beside(node: Node, probe: bytes, port: int, data: bytes, seconds: float) -> float:
    """Returns the p99 latency of `probe` while another client repeats a request without a pause."""
    deadline = time.monotonic() + seconds

    def repeat() -> None:
        while time.monotonic() < deadline:
            exchange(port, data)

    latencies: list[float] = []
    with ThreadPoolExecutor(1) as pool, RawConnection(node.port, TIMEOUT_SECONDS) as connection:
        repeating = pool.submit(repeat)
        while not latencies or not repeating.done():
            started = time.monotonic()
            connection.send(probe)
            assert connection.read_answer().status == 200
            latencies.append(time.monotonic() - started)
            time.sleep(0.005)
        repeating.result()
    return p99(latencies)


def p99(values: Sequence[float]) -> float:
    return sorted(values)[len(values) * 99 // 100]
