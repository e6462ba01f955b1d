"""Derives metrics from the load generator's report and from samples of the kernel's counters."""

import os
import time
from dataclasses import dataclass
from statistics import median, quantiles
from typing import Self

from comparison import distance, machine
from comparison.results import Metrics, Report
from comparison.systems import REPLICAS

RATE = "messages_per_second"
SERVER_CPU = "server_cpu_us_per_message"


@dataclass(frozen=True)
class Sample:
    time_s: float
    busy_s: float
    # The CPU time of load generators that have exited.
    client_cpu_s: float
    servers: list[machine.ProcessUsage]
    disk: machine.DiskUsage | None
    delay_line_cpu_s: float
    round_trip_ms: float | None

    @classmethod
    def take(cls) -> Self:
        times = os.times()
        delay_line = os.environ.get("DELAY_LINE_PID")
        return cls(
            time_s=time.monotonic(),
            busy_s=machine.busy_s(),
            client_cpu_s=times.children_user + times.children_system,
            servers=machine.server_usage(),
            disk=machine.disk_usage(),
            delay_line_cpu_s=machine.process_usage(delay_line).cpu_s if delay_line else 0,
            round_trip_ms=distance.ping_ms() if delay_line else None,
        )


def load_metrics(report: Report, samples: list[Sample]) -> Metrics:
    """Returns the metrics of a load. The samples must span the load generator's whole lifetime."""
    names = (RATE, SERVER_CPU, "client_cpu_us_per_message", "server_cores")
    metrics = {name: report[name] for name in names if report[name] is not None}
    # At saturation, end-to-end latency only reflects the size of the backlog.
    for latency in ("send_ms", "end_to_end_ms") if report["rate"] else ("send_ms",):
        if report[latency]:
            metrics |= {f"{latency}_{p}": report[latency][p] for p in ("p50", "p99")}
    if "timeline" in report:
        metrics |= timeline_metrics(report["timeline"]["sent"], report["size"], samples)
    # Like the samples, these counts include the warm-up.
    if messages := max(report["sent"], report["deleted"]):
        metrics |= per_message_metrics(messages, report["size"], samples[0], samples[-1])
    return metrics | machine_metrics(samples)


def node_metrics(report: Report, leaders: list[int] | None) -> Metrics:
    """Returns the highest median send latency of all nodes, and of those that lead no partition."""
    sends = {it["endpoint"]: it["send_ms"]["p50"] for it in report["by_endpoint"] if it["send_ms"]}
    followers = [ms for node, ms in sends.items() if leaders and node not in leaders]
    groups = {"worst_node_send_ms_p50": [*sends.values()], "worst_follower_send_ms_p50": followers}
    return {name: max(values) for name, values in groups.items() if values}


def per_message_metrics(messages: int, size: int, first: Sample, last: Sample) -> Metrics:
    servers = zip(first.servers, last.servers, strict=True)
    page_faults = sum(after.page_faults - before.page_faults for before, after in servers)
    metrics = {"page_faults_per_message": page_faults / messages}
    if first.disk and last.disk:
        written = last.disk.written_bytes - first.disk.written_bytes
        metrics["write_amplification"] = written / (messages * size * REPLICAS)
        metrics["flushes_per_message"] = (last.disk.flushes - first.disk.flushes) / messages
    return metrics


def timeline_metrics(sent_per_second: list[int], size: int, samples: list[Sample]) -> Metrics:
    """Returns the stability of the send rate, and the costs during the last third of the run."""
    metrics = {}
    if typical := median(sent_per_second):
        metrics["slowest_second_to_median"] = min(sent_per_second) / typical
    # The time to connect varies, but a sender that keeps its queue exits as soon as the timeline
    # ends. The samples are therefore aligned with the end of the timeline.
    tail_s = max(1, len(sent_per_second) // 3)
    last = samples[-1]
    first = min(samples, key=lambda sample: abs(last.time_s - tail_s - sample.time_s))
    if messages := sum(sent_per_second[-tail_s:]):
        tail = per_message_metrics(messages, size, first, last)
        metrics |= {f"tail_{name}": value for name, value in tail.items()}
    return metrics


def idle_metrics(first: Sample, last: Sample) -> Metrics:
    cores = cores_by_server(first, last)
    return machine_metrics([first, last]) | {
        "server_cores": sum(cores),
        "busiest_node_cpu_percent": 100 * max(cores),
        "mean_node_cpu_percent": 100 * sum(cores) / len(cores),
    }


def machine_metrics(samples: list[Sample]) -> Metrics:
    first, last = samples[0], samples[-1]
    non_client_s = (last.busy_s - first.busy_s) - (last.client_cpu_s - first.client_cpu_s)
    seconds = last.time_s - first.time_s
    delay_line_cores = (last.delay_line_cpu_s - first.delay_line_cpu_s) / seconds
    other_cores = non_client_s / seconds - sum(cores_by_server(first, last)) - delay_line_cores
    metrics = {
        "other_cores": max(0.0, other_cores),
        "peak_resident_mib": max(server.resident_mib for s in samples for server in s.servers),
    }
    if round_trips := [sample.round_trip_ms for sample in samples if sample.round_trip_ms]:
        metrics["round_trip_ms_p50"] = median(round_trips)
        metrics["round_trip_ms_p99"] = quantiles(round_trips, n=100, method="inclusive")[-1]
        metrics["delay_line_cores"] = delay_line_cores
    return metrics


def cores_by_server(first: Sample, last: Sample) -> list[float]:
    seconds = last.time_s - first.time_s
    servers = zip(first.servers, last.servers, strict=True)
    return [(after.cpu_s - before.cpu_s) / seconds for before, after in servers]
