"""Saturates a cluster with the pipeline workload, and measures what each message costs."""

import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

from squorum_tests.nodes.load import load
from squorum_tests.nodes.node import Node

# The load grows with the cluster, so that every node has the same number of clients.
CONNECTIONS_PER_NODE = 32
BACKLOG_PER_NODE = 1_600


@dataclass(frozen=True)
class Capacity:
    """The costs are sums over all nodes."""

    messages_per_second: float
    cpu_us_per_message: float
    disk_bytes_per_message: float
    network_bytes_per_message: float
    # The CPU usage of the average node during the measurement, and that of all load generators.
    node_cores: float
    client_cores: float
    failed_requests: int


def measure(nodes: list[Node], queues: list[str], warm_up_seconds: int, seconds: int) -> Capacity:
    """Runs one `squorum bench` for each queue. Each node must have its own network namespace."""

    def run(number: int) -> dict:
        # Each process starts at another node, because it may have fewer connections than nodes.
        first = number % len(nodes)
        return load(
            "pipeline",
            nodes[first:] + nodes[:first],
            queues[number],
            batch=10,
            connections=CONNECTIONS_PER_NODE * len(nodes) // len(queues),
            max_backlog=BACKLOG_PER_NODE * len(nodes) // len(queues),
            warm_up=f"{warm_up_seconds}s",
            duration=f"{seconds}s",
        )

    with ThreadPoolExecutor(len(queues)) as pool:
        runs = [pool.submit(run, number) for number in range(len(queues))]
        time.sleep(warm_up_seconds)
        before = usage(nodes)
        time.sleep(seconds)
        after = usage(nodes)
    reports = [it.result() for it in runs]
    for report in reports:
        assert report["violations"] == 0, report
    cpu, disk, network = ((new - old) / seconds for old, new in zip(before, after, strict=True))
    rate = sum(report["messages_per_second"] for report in reports)
    client_us = sum(
        (report["client_cpu_us_per_message"] or 0) * report["messages_per_second"]
        for report in reports
    )
    return Capacity(
        messages_per_second=round(rate),
        cpu_us_per_message=round(cpu * 1e6 / rate),
        disk_bytes_per_message=round(disk / rate),
        network_bytes_per_message=round(network / rate),
        node_cores=round(cpu / len(nodes), 3),
        client_cores=round(client_us / 1e6, 3),
        failed_requests=sum(report["errors"] for report in reports),
    )


def usage(nodes: list[Node]) -> tuple[float, float, float]:
    """Returns the CPU seconds, the bytes written to disk and the bytes transmitted so far."""
    return (
        sum(node.cpu_seconds() for node in nodes),
        sum(counters(node, "io", "write_bytes")[0] for node in nodes),
        sum(counters(node, "net/dev", "eth0")[8] for node in nodes),
    )


def counters(node: Node, file: str, name: str) -> list[int]:
    """Returns the numbers on the line of a file in /proc that starts with this name."""
    lines = (
        line.partition(":") for line in Path(f"/proc/{node.pid}/{file}").read_text().splitlines()
    )
    return next([*map(int, values.split())] for key, _, values in lines if key.strip() == name)
