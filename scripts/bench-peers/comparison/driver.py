"""Runs one workload against a running cluster and prints each measurement as a line of JSON.

    LAUNCHER python3 -m comparison.driver ROUND WORKLOAD SYSTEM TIMING_JSON

This is a separate process because a launcher passes the cluster's addresses and process IDs to its
child in environment variables.
"""

import json
import math
import os
import signal
import subprocess
import sys
import time
import urllib.request
from collections.abc import Iterator
from dataclasses import asdict, dataclass, replace
from typing import Any

from comparison import crowd, machine
from comparison.metrics import Sample, idle_metrics, load_metrics, node_metrics
from comparison.results import Measurement
from comparison.systems import SYSTEMS, System
from comparison.workloads import BACKLOG, DRAIN, IDLE, IDLE_QUEUES, Timing, Workload, parse_workload

SAMPLE_INTERVAL_S = 0.2
BALANCE_TIMEOUT_S = 30
# The load generator omits the last second of a timeline unless the run is slightly longer.
TIMELINE_MARGIN_MS = 50
# Shards learn about new queues in rounds that can be eleven seconds apart.
IDLE_QUIET_S = 15
# A longer warm-up would hide the start of the backlog's growth.
BACKLOG_WARM_UP_MAX_S = 1


@dataclass(frozen=True)
class Driver:
    round: int
    system: System
    timing: Timing

    def run(self, workload: Workload) -> Iterator[Measurement]:
        if self.system.shows_leaders:
            wait_for_balanced_leaders()
        machine.wait_for_quiet_disk()
        if workload is IDLE:
            yield self.idle()
        elif workload is BACKLOG:
            yield from self.fill_and_drain()
        else:
            for queue in range(1, workload.series + 1):
                yield replace(
                    self.load(workload, f"--duration={self.timing.duration_s}s"), queue=queue
                )

    def idle(self) -> Measurement:
        crowd.create_queues(IDLE_QUEUES)
        wait_for_quiet_log(min(self.timing.duration_s, IDLE_QUIET_S))
        first = Sample.take()
        time.sleep(self.timing.duration_s)
        metrics = idle_metrics(first, Sample.take())
        return Measurement(self.round, IDLE.name, self.system.name, metrics)

    def fill_and_drain(self) -> Iterator[Measurement]:
        duration_ms = self.timing.backlog_duration_s * 1000 + TIMELINE_MARGIN_MS
        fill = self.load(BACKLOG, f"--duration={duration_ms}ms", "--timeline=1s")
        yield fill
        # The drain does not wait for a quiet disk, so it pays for any work that the fill deferred.
        os.sync()
        expected = f"--messages={fill.report['sent']}"
        yield self.load(DRAIN, expected, limit_s=self.timing.drain_limit_s)

    def load(self, workload: Workload, *options: str, limit_s: float = math.inf) -> Measurement:
        command = ["env", f"PEER_QUEUES={workload.queues}", *self.system.load_generator]
        command += [*workload.arguments.split(), f"--connections={workload.connections}", *options]
        if workload.rate:
            command.append(f"--rate={workload.rate}")
        # A temporary queue would be deleted before its leaders can be looked up.
        finds_leaders = self.system.shows_leaders and workload.rate and workload.queues == 1
        if finds_leaders:
            suffix = ".fifo" if workload.base.startswith("fifo") else ""
            command.append(f"--queue=bench-{time.monotonic_ns()}{suffix}")
        warm_up_s = self.timing.warm_up_s
        if workload is BACKLOG:
            warm_up_s = min(warm_up_s, BACKLOG_WARM_UP_MAX_S)
        command += [f"--warm-up={warm_up_s}s", "--json"]
        output, samples = run_and_sample(command, limit_s)
        if not output:
            sys.exit(f"{' '.join(command)} printed no report")
        report = json.loads(output)
        leaders = leaders_of(report["queue"]) if finds_leaders else None
        metrics = load_metrics(report, samples) | node_metrics(report, leaders)
        return Measurement(
            self.round, workload.name, self.system.name, metrics, report, leaders=leaders
        )


def admin(path: str) -> Any:
    with urllib.request.urlopen(os.environ["SQUORUM_ADMIN"] + path, timeout=30) as page:
        return json.load(page)


def wait_for_balanced_leaders() -> None:
    """A new cluster is ready before its leaders have moved to their preferred nodes."""
    deadline = time.monotonic() + BALANCE_TIMEOUT_S
    while time.monotonic() < deadline:
        counts = [node["leader_count"] for node in admin("/status")["nodes"]]
        if max(counts) - min(counts) <= 1:
            return
        time.sleep(SAMPLE_INTERVAL_S)
    print("the leaders are not balanced, so the roles may change", file=sys.stderr)


def leaders_of(queue: str) -> list[int]:
    """Returns the index of each node that leads a partition of the queue."""
    leaders = {it["leader"] for it in admin(f"/status/queue?name={queue}")["partitions"]}
    addresses = os.environ["CLUSTER_ADDRESSES"].split(",")
    nodes = admin("/status")["nodes"]
    return sorted(addresses.index(node["address"]) for node in nodes if node["id"] in leaders)


def wait_for_quiet_log(quiet_s: int) -> None:
    """Waits until the first node has not appended to its Raft log for `quiet_s` seconds."""
    previous, changed_at = None, time.monotonic()
    while time.monotonic() - changed_at < quiet_s:
        with urllib.request.urlopen(f"{os.environ['SQUORUM_ADMIN']}/metrics", timeout=30) as page:
            records = [line for line in page if line.startswith(b"squorum_log_records")]
        if not records:
            sys.exit("the node does not export the metric squorum_log_records")
        if records != previous:
            previous, changed_at = records, time.monotonic()
        time.sleep(1)


def run_and_sample(command: list[str], limit_s: float) -> tuple[str, list[Sample]]:
    """Runs the load generator. After `limit_s`, SIGINT makes it stop early and print its report."""
    samples = [Sample.take()]
    deadline = time.monotonic() + limit_s
    output = None
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as process:
        while output is None:
            try:
                output, _ = process.communicate(timeout=SAMPLE_INTERVAL_S)
            except subprocess.TimeoutExpired:
                if time.monotonic() > deadline:
                    process.send_signal(signal.SIGINT)
                    deadline = math.inf
            samples.append(Sample.take())
    return output, samples


def main() -> None:
    round_number, workload, system, timing = sys.argv[1:]
    driver = Driver(int(round_number), SYSTEMS[system], Timing(**json.loads(timing)))
    for measurement in driver.run(parse_workload(workload)):
        print(json.dumps(asdict(measurement)), flush=True)


if __name__ == "__main__":
    main()
