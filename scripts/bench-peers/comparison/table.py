"""Formats results as Markdown tables, aligned so that they are also readable in a terminal."""

from collections.abc import Collection, Iterable, Iterator
from dataclasses import dataclass
from itertools import product
from statistics import median

from comparison import ratios
from comparison.metrics import RATE, SERVER_CPU
from comparison.results import Measurement, Report, Results
from comparison.systems import SYSTEMS

OPERATIONS = {
    "send_ms": "send",
    "receive_ms": "receive",
    "delete_ms": "delete",
    "end_to_end_ms": "end-to-end",
}


@dataclass(frozen=True)
class Column:
    metric: str
    title: str
    digits: int
    shows_range: bool = False

    def format(self, values: Collection[float]) -> str:
        if not values:
            return "-"
        return median_and_range(values if self.shows_range else [median(values)], self.digits)


THROUGHPUT = Column(RATE, "messages/s", 0, shows_range=True)
CPU = Column(SERVER_CPU, "server µs/message", 1)
DISK = Column("write_amplification", "disk bytes/byte", 2)
OTHER_CORES = Column("other_cores", "other cores", 2, shows_range=True)
MEMORY = Column("peak_resident_mib", "peak MiB/node", 0)
IDLE_CPU = Column("busiest_node_cpu_percent", "% of a core, busiest node", 2, shows_range=True)

# Each table has a row for every workload and system that has a value in its first column.
TABLES = {
    "Throughput": [
        THROUGHPUT,
        CPU,
        Column("client_cpu_us_per_message", "client µs/message", 1),
        Column("server_cores", "server cores", 2),
        OTHER_CORES,
    ],
    "Memory and disk": [
        Column("page_faults_per_message", "page faults/message", 2),
        MEMORY,
        DISK,
        Column("flushes_per_message", "flushes/message", 3),
    ],
    "Growing backlog": [
        Column("slowest_second_to_median", "slowest second / median", 2, shows_range=True),
        Column("tail_write_amplification", "disk bytes/byte, last third", 2, shows_range=True),
    ],
    "Latency in milliseconds": [
        Column("end_to_end_ms_p50", "end-to-end p50", 2),
        Column("end_to_end_ms_p99", "end-to-end p99", 2),
        Column("send_ms_p50", "send p50", 2),
        Column("send_ms_p99", "send p99", 2),
    ],
    "Slowest node, in milliseconds": [
        Column("worst_node_send_ms_p50", "send p50, any node", 2, shows_range=True),
        Column("worst_follower_send_ms_p50", "send p50, follower", 2, shows_range=True),
    ],
    "Delay between nodes": [
        Column("round_trip_ms_p50", "ping p50, ms", 2),
        Column("round_trip_ms_p99", "ping p99, ms", 2),
        Column("delay_line_cores", "delay line cores", 2),
    ],
    "Idle cluster": [IDLE_CPU, Column("mean_node_cpu_percent", "mean of all nodes", 2), MEMORY],
}


def render(results: Results) -> str:
    sections = {"Conditions": results.conditions.describe()}
    sections |= {title: metric_table(results, columns) for title, columns in TABLES.items()}
    sections["Each node, p50 / p99 in milliseconds"] = node_table(results)
    memory = [[step, f"{mib:,.0f}"] for step, mib in results.crowded_resident_mib.items()]
    sections["Filling the crowded cluster"] = markdown(["added"], ["MiB, largest node"], memory)
    sections["Ratios within each round"] = ratio_table(results)
    notes = [f"{label(m)}: {warning}" for m in results.measurements for warning in warnings(m)]
    sections["Warnings"] = "\n".join(f"- {note}" for note in [*results.failures, *notes])
    return "\n\n".join(f"### {title}\n\n{text}" for title, text in sections.items() if text)


def progress(measurement: Measurement) -> str:
    values = [
        f"{column.format([measurement.metrics[column.metric]])} {column.title}"
        for column in (THROUGHPUT, CPU, DISK, IDLE_CPU, OTHER_CORES)
        if column.metric in measurement.metrics
    ]
    return f"{label(measurement)}: {'; '.join([*values, *warnings(measurement)])}"


def label(measurement: Measurement) -> str:
    queue = f", queue {measurement.queue}" if measurement.queue > 1 else ""
    return f"round {measurement.round}, {measurement.workload}, {measurement.system}{queue}"


def warnings(measurement: Measurement) -> Iterator[str]:
    report = measurement.report
    if report.get("violations"):
        yield f"{report['violations']:,} messages were lost, duplicated, corrupted or reordered"
    if report.get("errors"):
        yield f"{report['errors']:,} requests failed ({report['last_error']})"
    if report.get("interrupted"):
        yield f"stopped at the time limit after {report['messages']:,} messages"


def metric_table(results: Results, columns: list[Column]) -> str:
    rows = []
    for workload, system in product(results.workloads(), SYSTEMS):
        values = [results.by_round(workload.name, system, c.metric).values() for c in columns]
        if values[0]:
            rows.append(
                [workload.title, SYSTEMS[system].title, *map(Column.format, columns, values)]
            )
    return markdown(["workload", "system"], [column.title for column in columns], rows)


def node_table(results: Results) -> str:
    """Lists the workloads with a fixed rate. A node has a row for each role that it had."""
    rows = []
    for workload, system in product(results.workloads(), SYSTEMS):
        rounds: dict[tuple[int, int, str], list[Report]] = {}
        for m in results.select(workload.name, system) if workload.rate else []:
            for report in m.report.get("by_endpoint", []):
                node = report["endpoint"]
                role = "-" if not m.leaders else "leader" if node in m.leaders else "follower"
                rounds.setdefault((m.queue, node + 1, role), []).append(report)
        for key, reports in sorted(rounds.items()):
            cells = [percentiles([it[name] for it in reports if it[name]]) for name in OPERATIONS]
            rows.append([workload.title, SYSTEMS[system].title, *map(str, key), *cells])
    return markdown(["workload", "system", "queue", "node", "role"], [*OPERATIONS.values()], rows)


def percentiles(latencies: list[dict[str, float]]) -> str:
    if not latencies:
        return "-"
    return " / ".join(f"{median(it[p] for it in latencies):,.2f}" for p in ("p50", "p99"))


def ratio_table(results: Results) -> str:
    rows = [
        [
            ratio.workload.title,
            ratios.METRIC_TITLES[ratio.metric],
            ratio.title,
            median_and_range(ratio.values, 2),
            str(len(ratio.values)),
        ]
        for compare in (ratios.to_better_peer, ratios.fifo_to_standard, ratios.between_variants)
        for ratio in compare(results)
    ]
    return markdown(["workload", "metric", "ratio"], ["median (range)", "rounds"], rows)


def median_and_range(values: Collection[float], digits: int) -> str:
    middle, low, high = (f"{v:,.{digits}f}" for v in (median(values), min(values), max(values)))
    return middle if len(values) == 1 else f"{middle} ({low} to {high})"


def markdown(text_titles: list[str], number_titles: list[str], rows: list[list[str]]) -> str:
    """Returns a table with right-aligned numbers, or an empty string if there are no rows."""
    if not rows:
        return ""
    titles = text_titles + number_titles
    widths = [max(map(len, column)) for column in zip(titles, *rows, strict=True)]

    def line(cells: Iterable[str], fill: str = " ") -> str:
        padded = [
            cell.ljust(widths[i], fill) if i < len(text_titles) else cell.rjust(widths[i], fill)
            for i, cell in enumerate(cells)
        ]
        return f"| {' | '.join(padded)} |"

    rule = line("-" * len(text_titles) + ":" * len(number_titles), fill="-")
    return "\n".join([line(titles), rule, *map(line, rows)])
