"""Jobs that read or copy all of a cluster's data, both on an idle cluster and beside clients."""

import json
import random
import shutil
import signal
import subprocess
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from functools import cache
from pathlib import Path

from features.api import BATCH, BODY_BYTES
from features.figures import Bar, Baseline, Figure
from features.testbed import TIMEOUT_S, Cost, Testbed, started, wait
from features.wire import JobFailed
from squorum_tests.nodes.load import command_line
from squorum_tests.nodes.replicas import wait_until_voters

MIB = 1 << 20
# More than the largest default write buffer and log retention, so that the data is read from disk.
MESSAGES = 560_000
QUEUE = "backlog"
HALF = Bar(0.5, is_minimum=True)
P99_BAR = Bar(1.5)
WARM_UP_S = 0.7
WINDOW_S = 4.0


@dataclass(frozen=True)
class Copy:
    """The speed and the CPU time of `cp` and `sync`."""

    rate: Baseline
    cpu: Baseline


@cache
def stored_mib(bed: Testbed) -> float:
    """Fills the cluster, and returns the size of the message bodies."""
    bed.create_queues(QUEUE)
    bed.fill(QUEUE, bed.scaled(MESSAGES))
    bed.settle()
    return bed.scaled(MESSAGES) * BODY_BYTES / MIB


@cache
def copy(bed: Testbed) -> Copy:
    mib = max(1, round(stored_mib(bed)))
    original, target = bed.directory / "original", bed.directory / "copy"
    with original.open("wb") as file:
        file.writelines([random.randbytes(MIB)] * mib)
    bed.execute(["sync"])
    commands = (["cp", "--reflink=never", str(original), str(target)], ["sync", str(target)])
    cost = bed.cost(lambda: [bed.execute(command) for command in commands])
    original.unlink()
    target.unlink()
    bed.execute(["sync"])
    name = "`cp` and `sync`"
    return Copy(
        Baseline(name, mib / cost.seconds, "MiB/s"),
        Baseline(name, cost.cpu_s * 1e6 / mib, "CPU µs/MiB"),
    )


def run_scrub(bed: Testbed) -> None:
    bed.run("scrub", "--wait")


def scrub(bed: Testbed) -> Iterator[Figure]:
    """The nodes share a disk, so the bytes that they read are added up."""

    def read_mib() -> float:
        return sum(node.metric("squorum_scrub_read_bytes") for node in bed.nodes) / MIB

    baseline, before = copy(bed).rate, read_mib()
    cost = bed.cost(lambda: run_scrub(bed))
    if (mib := read_mib() - before) < stored_mib(bed) * len(bed.nodes) / 2:
        raise JobFailed(f"the scrub read only {mib:.0f} MiB")
    yield Figure("scrub", mib / cost.seconds, baseline, HALF)


def run_backup(bed: Testbed, target: Path) -> None:
    bed.run("backup", "create", target, "--new-target")


@cache
def first_backup(bed: Testbed) -> Cost:
    stored_mib(bed)
    cost = bed.cost(lambda: run_backup(bed, bed.directory / "backup"))
    bed.run("backup", "verify", "backup")
    return cost


def backup(bed: Testbed) -> Iterator[Figure]:
    baselines, mib, cost = copy(bed), stored_mib(bed), first_backup(bed)
    yield Figure("backup", mib / cost.seconds, baselines.rate, HALF)
    yield Figure("backup, CPU time", cost.cpu_s * 1e6 / mib, baselines.cpu, Bar(2))


def restore(bed: Testbed) -> Iterator[Figure]:
    """Every replica writes the data, so the CPU time is divided by the bytes of all replicas."""
    baseline, mib = copy(bed).cpu, stored_mib(bed) * len(bed.nodes)
    first_backup(bed)
    with started(bed.size_percent) as new:
        cost = new.cost(lambda: new.run("backup", "restore", bed.directory / "backup", "--yes"))
        new.expect(bed.scaled(MESSAGES), QUEUE)
    yield Figure("restore, CPU time per replica", cost.cpu_s * 1e6 / mib, baseline, Bar(2))


def lose_node(bed: Testbed) -> Callable[[], None]:
    """Wipes the last node and waits until it offers to join. Returns the step that replaces it."""
    node, index = bed.nodes[-1], len(bed.nodes) - 1
    lost = node.status()["this_node"]
    bed.cluster.kill_and_wipe(index)
    bed.execute(["sync"])
    bed.cluster.start_waiting(index, through=0)

    def run_replace() -> None:
        bed.run("node", "replace", lost)
        wait(node.is_ready, "the new node")

    return run_replace


def check_replaced(bed: Testbed) -> None:
    wait_until_voters(bed.nodes[0], {node.status()["this_node"] for node in bed.nodes})
    bed.expect(bed.scaled(MESSAGES), QUEUE)


def replace(bed: Testbed) -> Iterator[Figure]:
    baseline = copy(bed).rate
    cost = bed.cost(lose_node(bed))
    check_replaced(bed)
    yield Figure("replace", stored_mib(bed) / cost.seconds, baseline, HALF)


@cache
def half_of_capacity(bed: Testbed) -> int:
    stored_mib(bed)
    bed.create_queues("clients")
    return round(bed.pipeline.value / 2)


def p99_ms(bed: Testbed, work: Callable[[], object] | None = None) -> float:
    """Returns the p99 of sends during the first seconds of `work`, and then waits for its end.

    The clients avoid the last node, because a replacement wipes it.
    """
    options = {"rate": half_of_capacity(bed), "batch": BATCH, "duration": bed.duration(WINDOW_S)}
    command = command_line(
        "pipeline", bed.nodes[:-1], "clients", warm_up=f"{WARM_UP_S * 1000:.0f}ms", **options
    )
    with (
        ThreadPoolExecutor() as pool,
        subprocess.Popen(command, env=bed.environment, stdout=subprocess.PIPE) as clients,
    ):
        output = pool.submit(clients.communicate, timeout=TIMEOUT_S)
        if work:
            time.sleep(WARM_UP_S)
            job = pool.submit(work)
            time.sleep(0.2)
            wait(lambda: job.done() or output.done(), "the job or the clients")
            clients.send_signal(signal.SIGINT)
            job.result()
        report = json.loads(output.result()[0] or "{}")
    if not report.get("send_ms") or report["errors"] or report["violations"]:
        raise JobFailed(f"the clients failed: {report}")
    return float(report["send_ms"]["p99"])


def undisturbed(bed: Testbed) -> Baseline:
    return Baseline("the clients alone", p99_ms(bed), "p99 ms")


def scrub_busy(bed: Testbed) -> Iterator[Figure]:
    baseline = undisturbed(bed)
    yield Figure("scrub-busy", p99_ms(bed, lambda: run_scrub(bed)), baseline, P99_BAR)


def backup_busy(bed: Testbed) -> Iterator[Figure]:
    baseline, target = undisturbed(bed), bed.directory / "busy-backup"
    yield Figure("backup-busy", p99_ms(bed, lambda: run_backup(bed, target)), baseline, P99_BAR)
    shutil.rmtree(target)
    bed.execute(["sync"])


def replace_busy(bed: Testbed) -> Iterator[Figure]:
    baseline = undisturbed(bed)
    during = p99_ms(bed, lose_node(bed))
    check_replaced(bed)
    yield Figure("replace-busy", during, baseline, P99_BAR)
