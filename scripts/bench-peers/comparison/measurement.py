"""Starts a cluster, runs the driver against it and collects the measurements."""

import contextlib
import json
import os
import signal
import subprocess
import sys
import threading
from collections.abc import Callable
from dataclasses import asdict

from comparison.results import Measurement, Results
from comparison.systems import SYSTEMS
from comparison.workloads import BACKLOG, parse_workload

# Time allowed for starting and stopping the nodes, and for waiting for missing messages.
TIMEOUT_MARGIN_S = 300


class MeasurementError(Exception):
    """The cluster or the load generator failed. The details are on standard error."""


def measure(
    round_number: int,
    workload: str,
    system: str,
    results: Results,
    record: Callable[[Measurement], None],
) -> None:
    """Runs a workload, and calls `record` as soon as each of its phases has finished."""
    timing = results.timing
    command = [*results.conditions.command_prefix(), *SYSTEMS[system].launcher]
    command += [sys.executable, "-m", "comparison.driver"]
    command += [str(round_number), workload, system, json.dumps(asdict(timing))]
    backlog_s = timing.backlog_duration_s + timing.drain_limit_s
    load_s = backlog_s if workload == BACKLOG.name else timing.duration_s
    timeout_s = (timing.warm_up_s + load_s) * parse_workload(workload).series + TIMEOUT_MARGIN_S
    with subprocess.Popen(command, stdout=subprocess.PIPE, start_new_session=True) as process:
        assert process.stdout is not None
        watchdog = threading.Timer(timeout_s, terminate_group, [process.pid])
        watchdog.start()
        try:
            for line in process.stdout:
                record(Measurement(**json.loads(line)))
        except BaseException:
            terminate_group(process.pid)
            process.wait()
            raise
        finally:
            watchdog.cancel()
    if process.returncode == -signal.SIGTERM:
        raise MeasurementError(f"timed out after {timeout_s} s")
    if process.returncode != 0:
        raise MeasurementError(f"failed with exit code {process.returncode}")


def terminate_group(launcher_pid: int) -> None:
    """Stops the launcher, the servers and the load generator, which share a process group."""
    with contextlib.suppress(ProcessLookupError):
        os.killpg(launcher_pid, signal.SIGTERM)
