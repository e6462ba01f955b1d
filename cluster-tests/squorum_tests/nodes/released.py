"""What was released: programs, which later ones live beside, and data directories, which they open.

The directories are kept in `cluster-tests/released`. The programs are too large for that: they are
in a folder that SQUORUM_RELEASED names, beside the project if it does not.
"""

import json
import os
import subprocess
from pathlib import Path

import pytest

from squorum_tests.repository import ROOT

FIRST_RELEASE = "f63a9f0"
# Of this version, once an update is finished.
FEATURE_LEVEL = 4
STORED = ROOT / "cluster-tests/released"


def unpack_program(directory: Path, release: str = FIRST_RELEASE) -> Path:
    """Where there is none the test is skipped, but not in CI."""
    folder = Path(os.environ.get("SQUORUM_RELEASED") or ROOT / "../shared/released")
    packed = folder / release / "squorum.zst"
    if not packed.exists():
        reason = f"no released program at {packed}; SQUORUM_RELEASED says where they are"
        if os.environ.get("CI") == "true":
            pytest.fail(reason)
        pytest.skip(reason)
    program = directory / f"squorum-{release}"
    subprocess.run(["zstd", "-dqf", str(packed), "-o", str(program)], check=True)
    program.chmod(0o755)
    return program


def unpack_stored(name: str, directory: Path, release: str = FIRST_RELEASE) -> tuple[dict, list]:
    """What is in them, and the data directories of the nodes."""
    packed = STORED / release / f"{name}.tar.zst"
    directory.mkdir(parents=True)
    unpack = ["tar", "--zstd", "--sparse", "-xf", str(packed), "-C", str(directory)]
    subprocess.run(unpack, check=True)
    contents = json.loads((STORED / release / f"{name}.json").read_text())
    return contents, sorted(directory.iterdir())
