"""The test suites that must catch planted bugs."""

import os
import re
import subprocess
import sys
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path

from planting import REPOSITORY, SWITCH, Bug

TIMEOUT_SECONDS = 1_800


@dataclass(frozen=True)
class Suite:
    bugs: Path
    # The Cargo arguments that build the executable.
    build: list[str]
    # Runs the executable with every bug disabled, and returns the failure, if any.
    check_clean: Callable[[Path], str | None]
    # Runs the executable with one bug enabled, and returns what caught it, if anything.
    detect: Callable[[Path, Bug], str | None]


def run(
    command: Sequence[str | Path], bug: Bug | None, timeout: int = TIMEOUT_SECONDS, **variables: str
) -> subprocess.CompletedProcess[str]:
    environment = os.environ | variables | {SWITCH: bug.name if bug else ""}
    return subprocess.run(
        command, env=environment, capture_output=True, text=True, timeout=timeout, check=False
    )


LOG_SEEDS = 1_000
LOG_DAMAGED = "campaign::nothing_synced_is_lost_unnoticed"
LOG_UNDAMAGED = "campaign::nothing_is_lost_on_an_undamaged_disk"


def log_failure(tests: Path, test: str, bug: Bug | None) -> str | None:
    result = run([tests, "--exact", test], bug, SQUORUM_SEEDS=str(LOG_SEEDS))
    if "running 1 test" not in result.stdout:
        sys.exit(f"the log has no test named {test}")
    if result.returncode == 0:
        return None
    found = re.search(r"SQUORUM_SEED=(\d+): (.*)", result.stdout + result.stderr)
    return f"seed {found[1]}: {found[2]}" if found else "a crash without a message"


def log_check_clean(tests: Path) -> str | None:
    return log_failure(tests, LOG_DAMAGED, None) or log_failure(tests, LOG_UNDAMAGED, None)


def log_detect(tests: Path, bug: Bug) -> str | None:
    test = LOG_DAMAGED if bug.options.get("on_damaged_disks") else LOG_UNDAMAGED
    return log_failure(tests, test, bug)


# Each check of the queue's randomized tests, and the filter that selects the tests which run it.
QUEUE_CHECKS = {
    "reference": "campaign::",
    "history": "campaign::",
    "replicas": "campaign::",
    "transfers": "transfers::",
}
QUEUE_TIMEOUT_SECONDS = 300


def queue_failure(tests: Path, bug: Bug | None = None) -> str | None:
    for check, selection in QUEUE_CHECKS.items():
        variables = {"SQUORUM_CHECKS": check, "SQUORUM_NO_SHRINK": "1"}
        try:
            result = run([tests, selection], bug, QUEUE_TIMEOUT_SECONDS, **variables)
        except subprocess.TimeoutExpired:
            return f"the {check} check, which timed out"
        if result.returncode != 0:
            return f"the {check} check"
    return None


CLUSTER_LAYERS = [
    "groups",
    "queues",
    "backups",
    "partial",
    "damage",
    "distance",
    "scale",
    "backlog",
    "schedules",
    "conversion",
]
CLUSTER_SEEDS = 60
CLUSTER_CLEAN_SEEDS = 5


def simulate(simulation: Path, layer: str, count: int, first: int = 0) -> list[str | Path]:
    cores = len(os.sched_getaffinity(0))
    seeds = f"{first}..{first + count}"
    return [simulation, "--parallel", str(cores), "--layer", layer, "--seeds", seeds]


def cluster_check_clean(simulation: Path) -> str | None:
    for layer in CLUSTER_LAYERS:
        result = run(simulate(simulation, layer, CLUSTER_CLEAN_SEEDS), None)
        if result.returncode != 0:
            return result.stdout + result.stderr
    return None


def cluster_detect(simulation: Path, bug: Bug) -> str | None:
    """The bug counts as caught only if the simulation reports the expected rule as violated."""
    layer, rule = bug.options["layer"], bug.options["rule"]
    count, first = bug.options.get("seeds", CLUSTER_SEEDS), bug.options.get("first", 0)
    command = simulate(simulation, layer, count, first)
    result = run([*command, "--expect", rule], bug)
    seed = re.match(r"(seed \d+) of \d+", result.stdout) if result.returncode == 0 else None
    if seed is None:
        print(result.stdout + result.stderr, file=sys.stderr)
        return None
    return f"{seed[1]} of the {layer} layer, rule {rule}"


SUITES = {
    "log": Suite(
        REPOSITORY / "crates/storage/log/mutants.toml",
        ["test", "--release", "--no-run", "-p", "squorum-log", "--lib"],
        log_check_clean,
        log_detect,
    ),
    "queue": Suite(
        REPOSITORY / "crates/state/queue/mutants.toml",
        ["test", "--release", "--no-run", "-p", "squorum-queue", "--test=it"],
        queue_failure,
        queue_failure,
    ),
    "cluster": Suite(
        REPOSITORY / "crates/tools/simulation/mutants.toml",
        ["build", "--profile", "simulation", "-p", "squorum-simulation"],
        cluster_check_clean,
        cluster_detect,
    ),
}
