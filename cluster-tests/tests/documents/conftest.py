"""Fixtures for running the commands of the manual as printed."""

import os

import pytest

from squorum_tests.machines import network
from squorum_tests.nodes.node import without_settings
from squorum_tests.programs import clients


@pytest.fixture
def environment(tmp_path) -> dict[str, str]:
    """Puts the binary under test, the AWS CLI and a Python with boto3 on the PATH."""
    inherited = without_settings(os.environ).items()
    return {
        **{name: value for name, value in inherited if not name.startswith("AWS_")},
        "AWS_CONFIG_FILE": os.devnull,
        "AWS_SHARED_CREDENTIALS_FILE": os.devnull,
        "AWS_EC2_METADATA_DISABLED": "true",
        "PATH": f"{clients.link_programs(tmp_path / 'bin')}:{network.path()}",
        "PYTHONDONTWRITEBYTECODE": "1",
        "SQUORUM_BINARY": str(tmp_path / "bin/squorum"),
        "SQUORUM_DATA_DIR": str(tmp_path / "data"),
        "NO_COLOR": "1",
        "TMPDIR": str(tmp_path),
    }
