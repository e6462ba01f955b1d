"""Ratios between measurements of the same round, which cancel out slow drift in machine speed."""

from collections.abc import Iterator
from dataclasses import dataclass

from comparison.metrics import RATE, SERVER_CPU
from comparison.results import Results
from comparison.systems import PEERS, SYSTEMS
from comparison.workloads import WORKLOADS, Workload

METRIC_TITLES = {
    RATE: "throughput",
    SERVER_CPU: "server CPU per message",
    "send_ms_p50": "send p50",
    "end_to_end_ms_p50": "end-to-end p50",
    "end_to_end_ms_p99": "end-to-end p99",
}
FIXED_RATE_METRICS = ("send_ms_p50", "end_to_end_ms_p50", "end_to_end_ms_p99", SERVER_CPU)


@dataclass(frozen=True)
class Ratio:
    workload: Workload
    metric: str
    # Describes the numerator and the denominator.
    title: str
    # One value for each round in which both were measured.
    values: list[float]


def to_better_peer(results: Results) -> Iterator[Ratio]:
    """Compares Squorum with the better peer, which is chosen for each round and metric."""
    for workload in results.workloads():
        name = workload.name
        peers = [peer for peer in PEERS if results.select(name, peer)]
        if not peers:
            continue
        title = f"Squorum / {'better peer' if len(peers) > 1 else SYSTEMS[peers[0]].title}"
        for metric in FIXED_RATE_METRICS if workload.rate else (RATE,):
            own = results.by_round(name, "squorum", metric)
            others = [results.by_round(name, peer, metric) for peer in peers]
            better = max if metric == RATE else min
            # A round that lacks one of the peers would overstate Squorum's lead.
            complete = set(own).intersection(*others)
            best = {number: better(other[number] for other in others) for number in complete}
            if values := divide(own, best):
                yield Ratio(workload, metric, title, values)


def fifo_to_standard(results: Results) -> Iterator[Ratio]:
    for name, workload in WORKLOADS.items():
        if name.startswith("fifo"):
            batch = name.rpartition("-")[2]
            standard = results.by_round(f"pipeline-{batch}", "squorum", RATE)
            if values := divide(results.by_round(name, "squorum", RATE), standard):
                yield Ratio(workload, RATE, "FIFO / standard queue", values)


def between_variants(results: Results) -> Iterator[Ratio]:
    """Compares the default configuration with the optional systems."""
    for title, numerator, denominator in (
        ("crowded / fresh nodes", "squorum-crowded", "squorum"),
        ("authenticated / default", "squorum-closed", "squorum"),
        ("encrypted / default", "squorum-encrypted", "squorum"),
        ("Squorum / baseline", "squorum", "squorum-baseline"),
        ("Squorum / NATS, retaining all", "squorum", "nats-limits"),
    ):
        for workload in results.workloads():
            name = workload.name
            for metric in FIXED_RATE_METRICS if workload.rate else (RATE, SERVER_CPU):
                reference = results.by_round(name, denominator, metric)
                if values := divide(results.by_round(name, numerator, metric), reference):
                    yield Ratio(workload, metric, title, values)


def divide(numerators: dict[int, float], denominators: dict[int, float]) -> list[float]:
    return [value / denominators[n] for n, value in numerators.items() if denominators.get(n)]
