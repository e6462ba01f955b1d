"""Run the same workloads on Squorum, NATS JetStream and RabbitMQ, and compare the results."""

import argparse
import json
import os
import shutil
import signal
import subprocess
import sys
from collections.abc import Iterator
from itertools import product
from pathlib import Path

from comparison import machine, table
from comparison.conditions import Conditions
from comparison.measurement import MeasurementError, measure
from comparison.results import Measurement, Results
from comparison.systems import BASELINE, DEFAULT_SYSTEMS, PEERS, SYSTEMS, WITH_CROWD
from comparison.workloads import (
    DEFAULT_WORKLOADS,
    DRAIN,
    PARAMETERS,
    SELECTABLE_WORKLOADS,
    Timing,
    parse_workload,
)

DELAY_MS_MAX = 500


def main() -> int:
    arguments = parse_arguments()
    if "squorum-crowded" in arguments.systems and "CROWDED_PIDS" not in os.environ:
        os.execv(WITH_CROWD[0], (*WITH_CROWD, str(arguments.crowd_percent), *sys.orig_argv))
    install_peers(arguments.systems)
    timing = Timing(
        duration_s=arguments.duration,
        warm_up_s=arguments.warm_up,
        backlog_duration_s=arguments.backlog_duration,
        drain_limit_s=arguments.drain_limit,
    )
    crowded_resident_mib = json.loads(os.environ.get("CROWDED_RESIDENT_MIB", "{}"))
    conditions = Conditions(arguments.round_trip_ms, arguments.sync_ms)
    results = Results(machine.describe(), timing, conditions, crowded_resident_mib)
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
    for option, text in (
        ("--round-trip-ms", "delay the traffic between nodes by this round trip (requires root)"),
        ("--sync-ms", "let each node's disk serve one sync at a time, each taking this long"),
    ):
        parser.add_argument(option, type=float, metavar="MS", default=0, help=text)
    parser.add_argument(
        "--json", type=Path, metavar="FILE", help="save the results after each measurement"
    )
    for option, choices, defaults in (
        ("--systems", list(SYSTEMS), DEFAULT_SYSTEMS),
        ("--workloads", SELECTABLE_WORKLOADS, DEFAULT_WORKLOADS),
    ):
        optional = [name for name in choices if name not in defaults]
        text = f"default: {' '.join(defaults)}; also available: {' '.join(optional)}"
        if option == "--workloads":
            text += f"; append ,PARAMETER=N to set any of: {' '.join(PARAMETERS)}"
        parser.add_argument(option, nargs="+", default=defaults, metavar="NAME", help=text)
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
    for name in ("round_trip_ms", "sync_ms"):
        if not 0 <= getattr(arguments, name) <= DELAY_MS_MAX:
            parser.error(f"--{name.replace('_', '-')} must be between 0 and {DELAY_MS_MAX}")
    if arguments.round_trip_ms and os.geteuid() != 0:
        parser.error("--round-trip-ms requires root, to create a network namespace")
    if "squorum-crowded" in arguments.systems and (arguments.round_trip_ms or arguments.sync_ms):
        parser.error("squorum-crowded does not support --round-trip-ms or --sync-ms")
    for name in arguments.systems:
        if name not in SYSTEMS:
            parser.error(f"unknown system {name}; choose from {', '.join(SYSTEMS)}")
    try:
        if DRAIN in [parse_workload(name) for name in arguments.workloads]:
            parser.error("the drain is part of the workload backlog")
    except ValueError as error:
        parser.error(str(error))
    if "squorum-baseline" in arguments.systems and not BASELINE:
        parser.error("squorum-baseline requires the path of another build in BASELINE_BINARY")
    if not any(schedule(1, arguments.workloads, arguments.systems)):
        parser.error("none of the selected systems supports the selected workloads")
    if arguments.json and not os.access(arguments.json.parent, os.W_OK):
        parser.error(f"cannot write to the directory {arguments.json.parent.resolve()}")
    if arguments.json and arguments.json.exists():
        parser.error(f"{arguments.json.resolve()} already exists; delete it or choose another name")
    for name in (
        "SQUORUM_BINARY",
        "BASELINE_BINARY",
        "PEER_LOAD",
        "NATS_SERVER",
        "RABBITMQ_SERVER",
    ):
        if (path := os.environ.get(name)) and not shutil.which(path):
            parser.error(f"{name} is set to {path}, which is not an executable")
    if (path := os.environ.get("SQUORUM_BENCH_DIR")) and not os.access(path, os.W_OK):
        parser.error(f"SQUORUM_BENCH_DIR is set to {path}, which is not a writable directory")


def install_peers(systems: list[str]) -> None:
    """Installs the selected peers up front, because a network namespace cannot download them."""
    for peer in PEERS:
        variable = f"{peer.upper()}_SERVER"
        if not os.environ.get(variable) and any(name.startswith(peer) for name in systems):
            installer = f"scripts/bench-peers/install-{peer}-server"
            done = subprocess.run([installer], stdout=subprocess.PIPE, text=True)
            if done.returncode != 0:
                sys.exit(2)
            os.environ[variable] = done.stdout.strip()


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
            if parse_workload(workload).base in SYSTEMS[system].workloads:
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
            measure(number, workload, system, results, record)
        except MeasurementError as error:
            results.failures.append(f"round {number}, {workload}, {system}: {error}")
            save_and_log(results.failures[-1])


if __name__ == "__main__":
    sys.exit(main())
