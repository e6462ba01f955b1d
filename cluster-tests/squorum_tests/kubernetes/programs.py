"""Finds and runs the programs that scripts/install-kubernetes installs."""

import os
import shutil
import subprocess
from collections.abc import Callable
from pathlib import Path

from squorum_tests.machines import network
from squorum_tests.waiting import wait_for

INSTALLED = Path.home() / ".cache/squorum/kubernetes"
CLUSTER_PROGRAMS = ("helm", "kubectl", "kubelet", "etcd", "coredns", "containerd")


def path() -> str:
    return ":".join([*map(str, sorted(INSTALLED.glob("*/bin"))), network.path()])


def why_missing(*names: str) -> str | None:
    missing = ", ".join(name for name in names if shutil.which(name, path=path()) is None)
    return f"missing: {missing}; run `scripts/install-kubernetes cluster`" if missing else None


def why_no_cluster() -> str | None:
    return network.why_not_available() or why_missing(*CLUSTER_PROGRAMS)


def environment(directory: Path) -> dict[str, str]:
    """Returns variables that keep the programs away from the user's own clusters and credentials."""
    return {
        "PATH": path(),
        "HOME": str(directory),
        "KUBECONFIG": str(directory / "kubeconfig"),
        "AWS_EC2_METADATA_DISABLED": "true",
    }


class CommandError(Exception):
    pass


def run(directory: Path, *command: str | os.PathLike, text: str = "") -> str:
    """Runs a command in `directory`, with `text` as its input, and returns its output."""
    done = subprocess.run(
        command,
        input=text,
        cwd=directory,
        env=environment(directory),
        capture_output=True,
        text=True,
        timeout=900,
    )
    if done.returncode != 0:
        raise CommandError(f"{' '.join(map(str, command))}\n{done.stdout}{done.stderr}")
    return done.stdout


def eventually(check: Callable, what: str, seconds: float = 300):
    """Returns the first true result of `check`. A failed command counts as a false result."""
    return wait_for(check, what, seconds=seconds, interval=1, ignoring=CommandError)
