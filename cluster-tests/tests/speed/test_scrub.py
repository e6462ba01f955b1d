"""The cost of a scrub to clients."""

import shutil
import statistics

import pytest

from squorum_tests.nodes.cluster import output_of
from squorum_tests.nodes.load import load
from squorum_tests.reports.runs import median_and_range
from squorum_tests.waiting import wait_for

pytestmark = [pytest.mark.long("measures speed, which needs an idle machine")]

MESSAGES = 5_000_000
DISK_BYTES = 12 << 30
RUNS_WITHOUT = 6
RUN_SECONDS = 8
COST_MAX = 0.05


@pytest.mark.timeout(3600)
def test_clients_keep_their_throughput_and_latency(own_node, tmp_path):
    """Measures before, during and after one complete pass."""
    if shutil.disk_usage(tmp_path).free < DISK_BYTES:
        pytest.skip(f"needs {DISK_BYTES >> 30} GiB of free disk space")
    assert load("send", own_node, "backlog", messages=MESSAGES, batch=10)["sent"] == MESSAGES

    def run(**options) -> dict:
        report = load("pipeline", own_node, "work", duration=RUN_SECONDS, batch=10, **options)
        assert (report["errors"], report["violations"]) == (0, 0)
        return report

    def is_scrubbing() -> bool:
        return own_node.status()["nodes"][0]["scrub"]["percent"] is not None

    # Latency is measured at a fixed rate that leaves the machine half idle.
    rate = int(run()["messages_per_second"] / 3)

    def measure() -> tuple[float, float]:
        return run()["messages_per_second"], run(rate=rate)["send_ms"]["p99"]

    without, during = [measure() for _ in range(RUNS_WITHOUT)], []
    output_of(own_node, "scrub")
    wait_for(is_scrubbing)
    while (figures := measure()) and is_scrubbing():
        during.append(figures)
    without += [measure() for _ in range(RUNS_WITHOUT)]

    medians = []
    for name, runs in (("without", without), ("during", during)):
        rates, latencies = zip(*runs, strict=True)
        print(f"messages per second {name} a scrub = {median_and_range(rates, 0)}, n = {len(runs)}")
        print(f"p99 in ms at {rate} per second {name} a scrub = {median_and_range(latencies, 2)}")
        medians.append((statistics.median(rates), statistics.median(latencies)))
    assert medians[1][0] >= medians[0][0] * (1 - COST_MAX)
    assert medians[1][1] <= medians[0][1] * (1 + COST_MAX)
