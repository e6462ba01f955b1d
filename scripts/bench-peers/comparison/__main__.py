"""Run the same workloads on Squorum, NATS JetStream and RabbitMQ, and compare the results."""

import argparse
import json
import os
import shutil
import signal
import sys
from collections.abc import Iterator
from itertools import product
from pathlib import Path

from comparison import machine, table
from comparison.measurement import MeasurementError, measure
from comparison.results import Measurement, Results
from comparison.systems import BASELINE, DEFAULT_SYSTEMS, SYSTEMS, WITH_CROWD
from comparison.workloads import DEFAULT_WORKLOADS, SELECTABLE_WORKLOADS, Timing


def main() -> int:
    arguments = parse_arguments()
    if "squorum-crowded" in arguments.systems and "CROWDED_PIDS" not in os.environ:
        os.execv(WITH_CROWD[0], (*WITH_CROWD, str(arguments.crowd_percent), *sys.orig_argv))
    timing = Timing(
        duration_s=arguments.duration,
        warm_up_s=arguments.warm_up,
        backlog_duration_s=arguments.backlog_duration,
        drain_limit_s=arguments.drain_limit,
    )
    crowded_resident_mib = json.loads(os.environ.get("CROWDED_RESIDENT_MIB", "{}"))
    results = Results(machine.describe(), timing, crowded_resident_mib)
    # Clusters run in their own sessions, so they would outlive this process unless it stops them.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        measure_rounds(arguments, results)
    except KeyboardInterrupt:
        return 130
    finally:
        print(table.render(results))
    if results.failures:
        return 2
    return 1 if any(measurement.errors for measurement in results.measurements) else 0


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        prog="scripts/bench-peers/run",
        description=__doc__,
        epilog="To print or draw saved results, use `%(prog)s report FILE... [--svg FILE]`.",
    )
    for option, default, text in (
        ("--rounds", os.environ.get("ROUNDS", "3"), "number of rounds"),
        ("--duration", os.environ.get("DURATION", "40"), "seconds to measure each workload"),
        ("--warm-up", "5", "seconds to run before each measurement"),
        ("--backlog-duration", None, "seconds to grow the backlog (default: 1.5 times --duration)"),
        (
            "--drain-limit",
            None,
            "maximum seconds to drain it (default: 5 times --backlog-duration)",
        ),
        ("--crowd-percent", "100", "percentage of the full data set for squorum-crowded"),
    ):
        suffix = f" (default: {default})" if default else ""
        parser.add_argument(option, type=int, metavar="N", default=default, help=text + suffix)
    parser.add_argument(
        "--json", type=Path, metavar="FILE", help="save the results after each measurement"
    )
    for option, choices, defaults in (
        ("--systems", list(SYSTEMS), DEFAULT_SYSTEMS),
        ("--workloads", SELECTABLE_WORKLOADS, DEFAULT_WORKLOADS),
    ):
        optional = [name for name in choices if name not in defaults]
        text = f"default: {' '.join(defaults)}; also available: {' '.join(optional)}"
        parser.add_argument(
            option, nargs="+", choices=choices, default=defaults, metavar="NAME", help=text
        )
    arguments = parser.parse_args()
    if arguments.backlog_duration is None:
        arguments.backlog_duration = arguments.duration * 3 // 2
    if arguments.drain_limit is None:
        arguments.drain_limit = arguments.backlog_duration * 5
    validate(parser, arguments)
    return arguments


def validate(parser: argparse.ArgumentParser, arguments: argparse.Namespace) -> None:
    minimums = {"rounds": 1, "duration": 2, "warm_up": 0, "backlog_duration": 2, "drain_limit": 5}
    for name, minimum in minimums.items():
        if getattr(arguments, name) < minimum:
            parser.error(f"--{name.replace('_', '-')} must be at least {minimum}")
    if not 1 <= arguments.crowd_percent <= 100:
        parser.error("--crowd-percent must be between 1 and 100")
    if "squorum-baseline" in arguments.systems and not BASELINE:
        parser.error("squorum-baseline requires the path of another build in BASELINE_BINARY")
    if not any(schedule(1, arguments.workloads, arguments.systems)):
        parser.error("none of the selected systems supports the selected workloads")
    if arguments.json and not os.access(arguments.json.parent, os.W_OK):
        parser.error(f"cannot write to the directory {arguments.json.parent.resolve()}")
    if arguments.json and arguments.json.exists():
        parser.error(f"{arguments.json.resolve()} already exists; delete it or choose another name")
    for name in ("SQUORUM_BINARY", "BASELINE_BINARY", "PEER_LOAD", "NATS_SERVER"):
        if (path := os.environ.get(name)) and not shutil.which(path):
            parser.error(f"{name} is set to {path}, which is not an executable")
    if (path := os.environ.get("SQUORUM_BENCH_DIR")) and not os.access(path, os.W_OK):
        parser.error(f"SQUORUM_BENCH_DIR is set to {path}, which is not a writable directory")


def schedule(
    rounds: int, workloads: list[str], systems: list[str]
) -> Iterator[tuple[int, str, str]]:
    """Yields the round, workload and system of each measurement.

    All systems run a workload consecutively, so that they see similar conditions. Their order
    rotates from one round to the next.
    """
    for index in range(rounds):
        first = index % len(systems)
        for workload, system in product(workloads, systems[first:] + systems[:first]):
            if workload in SYSTEMS[system].workloads:
                yield index + 1, workload, system


def measure_rounds(arguments: argparse.Namespace, results: Results) -> None:
    def save_and_log(message: str) -> None:
        if arguments.json:
            results.save(arguments.json)
        print(message, file=sys.stderr)

    def record(measurement: Measurement) -> None:
        results.measurements.append(measurement)
        save_and_log(table.progress(measurement))

    for number, workload, system in schedule(
        arguments.rounds, arguments.workloads, arguments.systems
    ):
        try:
            measure(number, workload, system, results.timing, record)
        except MeasurementError as error:
            results.failures.append(f"round {number}, {workload}, {system}: {error}")
            save_and_log(results.failures[-1])


if __name__ == "__main__":
    sys.exit(main())
