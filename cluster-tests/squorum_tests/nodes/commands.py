"""Runs `squorum` commands as a user whose AWS configuration is controlled by the test."""

import os
import subprocess
from pathlib import Path
from typing import IO

from squorum_tests.nodes.node import binary, without_settings

TIMEOUT_SECONDS = 120


def environment_of_user(home: Path, **environment: str) -> dict[str, str]:
    inherited = without_settings(os.environ)
    inherited = {name: value for name, value in inherited.items() if not name.startswith("AWS_")}
    return {**inherited, "HOME": str(home), "AWS_EC2_METADATA_DISABLED": "true", **environment}


def run_as_user(
    home: Path, *arguments: str | Path, stdout: IO | None = None, **environment: str
) -> subprocess.CompletedProcess:
    """Runs a command in `home`, without the AWS variables of the test process."""
    return subprocess.run(
        [binary("squorum", "SQUORUM_BINARY"), *arguments],
        env=environment_of_user(home, **environment),
        cwd=home,
        stdout=stdout or subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
        timeout=TIMEOUT_SECONDS,
    )
