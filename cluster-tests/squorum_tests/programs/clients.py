"""The programs of clients/, each in the language of its client, and how they are run.

`scripts/install-clients` installs what they need: virtual environments, a directory of node modules and
built programs below SQUORUM_CLIENTS_DIR, and packages of the system.
"""

import json
import os
import subprocess
import sys
from collections.abc import Container, Iterable
from pathlib import Path

import pytest

from squorum_tests.nodes.node import binary
from squorum_tests.repository import ROOT
from squorum_tests.sqs import access_keys, encryption
from squorum_tests.sqs.client import REGION

PROGRAMS = ROOT / "cluster-tests/clients"
INSTALLED = Path(os.environ.get("SQUORUM_CLIENTS_DIR", Path.home() / ".cache/squorum/clients"))
# Debian's, which knows Debian's packages.
SYSTEM_PYTHON = "/usr/bin/python3"
PROGRAM_SECONDS_MAX = 600.0


def cases(names: Iterable[str], common: Container[str]) -> list:
    """Returns test parameters, and marks those that are not common with `every_client`."""
    return [
        pytest.param(it, marks=() if it in common else pytest.mark.every_client) for it in names
    ]


def python(client: str) -> str:
    """The interpreter of a client's virtual environment."""
    return str(INSTALLED / client / "bin/python")


def built(name: str) -> str:
    """A program that `scripts/install-clients` compiled."""
    return str(INSTALLED / "bin" / name)


def php(*arguments: str) -> list[str]:
    """Deprecations of Debian's versions are nobody's concern here."""
    return ["/usr/bin/php", "-d", "error_reporting=E_ALL & ~E_DEPRECATED", *arguments]


def link_programs(directory: Path) -> str:
    """Links the binary under test and the AWS CLI into a new directory. Returns the start of a PATH
    that also has a Python with boto3."""
    directory.mkdir()
    (directory / "squorum").symlink_to(binary("squorum", "SQUORUM_BINARY"))
    (directory / "aws").symlink_to(INSTALLED / "awscli/bin/aws")
    return f"{directory}:{Path(sys.executable).parent}"


def airflow_connection(endpoint: str) -> str:
    patience = {"connect_timeout": 2, "read_timeout": 10}
    extra = {"region_name": REGION, "endpoint_url": endpoint, "config_kwargs": patience}
    key = access_keys.of_users()
    given = {"conn_type": "aws", "login": key.id, "password": key.secret, "extra": extra}
    return json.dumps(given)


def environment(endpoint: str, **more: str) -> dict[str, str]:
    """What users export, and nothing of this machine's own settings for AWS."""
    kept = {name: value for name, value in os.environ.items() if not name.startswith("AWS_")}
    return {
        **kept,
        # Of Node.js, where the system has none that is new enough.
        "PATH": f"{INSTALLED / 'node/bin'}:{os.environ['PATH']}",
        "AWS_ENDPOINT_URL": endpoint,
        **access_keys.of_users().environment,
        **encryption.environment(),
        "AWS_DEFAULT_REGION": REGION,
        "AWS_REGION": REGION,
        "AWS_CONFIG_FILE": os.devnull,
        "AWS_SHARED_CREDENTIALS_FILE": os.devnull,
        "AWS_EC2_METADATA_DISABLED": "true",
        "PYTHONDONTWRITEBYTECODE": "1",
        "PYTHONIOENCODING": "utf-8",
        **more,
    }


def run(command: list[str], endpoint: str, directory: Path, **more: str) -> str:
    """What the program printed; it must end with 0. It runs where its files lie."""
    done = subprocess.run(
        command,
        cwd=directory,
        env=environment(endpoint, **more),
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        timeout=PROGRAM_SECONDS_MAX,
    )
    assert done.returncode == 0, f"{command}: {done.returncode}\n{done.stdout}{done.stderr}"
    return done.stdout
