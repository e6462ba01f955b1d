"""Runs `squorum` commands as a user whose AWS configuration is controlled by the test."""

import functools
import os
import re
import subprocess
from pathlib import Path
from typing import IO, Any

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


def run(*words: str, **options: Any) -> subprocess.CompletedProcess[str]:
    command = [str(binary("squorum", "SQUORUM_BINARY")), *words]
    streams: dict[str, Any] = {"stdin": subprocess.DEVNULL, "capture_output": True, "text": True}
    return subprocess.run(command, timeout=TIMEOUT_SECONDS, check=False, **streams, **options)


@functools.cache
def commands(parent: str = "") -> dict[str, set[str]]:
    """Returns the flags of `parent` and of each command below it, if it can be run."""
    text = run(*parent.split(), "-h").stdout
    found = {}
    if "<COMMAND>\n" not in re.search(r"Usage: .*\n", text)[0]:
        found[parent] = set(re.findall(r"^ +(?:-\w, )?(--[\w-]+)", text, re.MULTILINE))
    listing = re.search(r"^Commands:\n(.*?)\n\n", text, re.MULTILINE | re.DOTALL)
    for name in re.findall(r"^  (\S+)", listing[1] if listing else "", re.MULTILINE):
        if name != "help":
            found |= commands(f"{parent} {name}".strip())
    return found
