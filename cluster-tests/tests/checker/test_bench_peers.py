"""The calculations and reports of `scripts/bench-peers`."""

import os
import subprocess
import sys
from xml.etree import ElementTree

import pytest

from squorum_tests.repository import ROOT

sys.path.insert(0, str(ROOT / "scripts/bench-peers"))

from comparison import chart, machine, ratios
from comparison.metrics import RATE, SERVER_CPU, Sample, idle_metrics, timeline_metrics
from comparison.results import Measurement, Results
from comparison.workloads import Timing


def results_of(*measurements):
    return Results({}, Timing(40, 1, 60, 300), measurements=list(measurements))


def rounds(workload, metric, values_by_system):
    return [
        Measurement(number, workload, system, {metric: value})
        for system, values in values_by_system.items()
        for number, value in enumerate(values, start=1)
    ]


def sample(time_s, written_bytes=0, cpu_s=(0, 0, 0)):
    servers = [machine.ProcessUsage(used, 0, 0) for used in cpu_s]
    return Sample(time_s, 0, 0, servers, machine.DiskUsage(written_bytes, 0))


def run_report(*arguments):
    command = [ROOT / "scripts/bench-peers/run", "report", *arguments]
    return subprocess.run(command, capture_output=True, text=True, timeout=60)


@pytest.mark.parametrize(
    ("workload", "metric", "expected"),
    [("send-1", RATE, [2, 1.5]), ("rate-500", "end_to_end_ms_p99", [6, 3])],
)
def test_the_better_peer_is_chosen_in_each_complete_round(workload, metric, expected):
    values = {"squorum": [60, 60, 60], "nats": [30, 20, 1], "rabbitmq": [10, 40]}
    (ratio,) = ratios.to_better_peer(results_of(*rounds(workload, metric, values)))
    assert ratio.values == expected


def test_fifo_is_compared_with_a_standard_queue_at_the_same_batch_size():
    rates = {"fifo-10": 70, "pipeline-10": 100, "pipeline-1": 10}
    measurements = [Measurement(1, name, "squorum", {RATE: rate}) for name, rate in rates.items()]
    (ratio,) = ratios.fifo_to_standard(results_of(*measurements))
    assert ratio.values == [0.7]


def test_crowded_nodes_are_compared_with_fresh_nodes():
    values = {"squorum": [100], "squorum-crowded": [125]}
    (ratio,) = ratios.between_variants(results_of(*rounds("pipeline-1", SERVER_CPU, values)))
    assert ratio.values == [1.25]


def test_writeback_does_not_change_the_count_of_written_bytes():
    stat = "0 0 0 0 0 0 {} 0 0 0 0 0 0 0 0 7 0"
    before = machine.parse_disk_usage(stat.format(0), "Dirty: 3 kB\nWriteback: 1 kB")
    after = machine.parse_disk_usage(stat.format(8), "Dirty: 0 kB\nWriteback: 0 kB")
    assert before == after == machine.DiskUsage(written_bytes=4096, flushes=7)


def test_process_counters_are_parsed_after_the_command_name():
    usage = machine.parse_process_usage("4 (a) b) S 1 4 4 0 -1 0 90 5 9 5 70 30 5 5 20 0 1 0 0 0 8")
    assert (usage.page_faults, usage.cpu_s) == (99, 1.0)


def test_the_last_third_is_aligned_with_the_end_of_the_load():
    # The load generator connects for two seconds and then sends for six.
    written = [0, 0, 0, 20_000, 40_000, 60_000, 80_000, 86_000, 92_000]
    samples = [sample(*entry) for entry in enumerate(written)]
    metrics = timeline_metrics([30, 4, 10, 10, 10, 10], 100, samples)
    assert metrics["tail_write_amplification"] == 2
    assert metrics["slowest_second_to_median"] == 0.4


def test_idle_cpu_is_reported_per_node():
    metrics = idle_metrics(sample(0, cpu_s=(9, 1, 1)), sample(100, cpu_s=(10, 5, 2)))
    assert metrics["busiest_node_cpu_percent"] == pytest.approx(4)
    assert metrics["mean_node_cpu_percent"] == pytest.approx(2)


def test_the_chart_shows_the_stalls_of_the_median_round():
    measurements = [
        Measurement(number, "backlog", "nats", {RATE: sum(sent) / 2}, {"timeline": {"sent": sent}})
        for number, sent in enumerate([[10, 0], [9, 9], [2, 2]])
    ]
    assert chart.median_timelines(results_of(*measurements)) == {"nats": [10, 0]}


def test_saved_results_produce_tables_warnings_and_a_chart(tmp_path):
    results_of(
        *rounds("send-1", RATE, {"squorum": [30, 40], "nats": [20, 20]}),
        Measurement(1, "backlog", "nats", {RATE: 5}, {"timeline": {"sent": [4, 6]}}),
        Measurement(1, "drain", "nats", {RATE: 5}, {"interrupted": True, "messages": 7}),
    ).save(tmp_path / "results.json")
    report = run_report(tmp_path / "results.json", "--svg", tmp_path / "chart.svg")
    assert "1.75 (1.50 to 2.00)" in report.stdout
    assert "round 1, drain, nats: stopped at the time limit" in report.stdout
    assert {"NATS", "1.75×"} <= set(ElementTree.parse(tmp_path / "chart.svg").getroot().itertext())


def test_runs_are_combined_only_if_their_workloads_differ(tmp_path):
    first, second = tmp_path / "first.json", tmp_path / "second.json"
    results_of(*rounds("send-1", RATE, {"squorum": [30], "nats": [20]})).save(first)
    results_of(*rounds("1-mb", RATE, {"squorum": [5], "nats": [20]})).save(second)
    combined = run_report(first, second).stdout
    assert "1.50" in combined
    assert "0.25" in combined
    assert "more than one run contains send-1" in run_report(first, first).stderr


def test_runs_from_different_machines_are_not_combined():
    with pytest.raises(ValueError, match="different machines"):
        results_of().combine(Results({"processors": 8}, Timing(40, 1, 60, 300)))


def test_a_file_without_results_is_rejected(tmp_path):
    (tmp_path / "other.json").write_text("{}")
    report = run_report(tmp_path / "other.json")
    assert report.returncode == 2
    assert "does not contain results" in report.stderr


def rejection(*arguments, **variables):
    executables = dict.fromkeys(("SQUORUM_BINARY", "PEER_LOAD", "NATS_SERVER"), "false")
    command = [ROOT / "scripts/bench-peers/run", "--systems", "squorum", *arguments]
    environment = os.environ | executables | variables
    run = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=60)
    assert run.returncode == 2
    return run.stderr


def test_existing_results_are_not_overwritten(tmp_path):
    (tmp_path / "results.json").write_text("earlier results")
    assert "already exists" in rejection("--json", tmp_path / "results.json")
    assert (tmp_path / "results.json").read_text() == "earlier results"


@pytest.mark.parametrize("name", ["SQUORUM_BINARY", "PEER_LOAD", "SQUORUM_BENCH_DIR"])
def test_a_missing_path_is_reported_with_its_variable(tmp_path, name):
    assert f"{name} is set to" in rejection(**{name: str(tmp_path / "missing")})
