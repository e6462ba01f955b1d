"""Small libraries that are preloaded into a node's process, to change what its machine tells it.
Nothing else on the machine sees them."""

import functools
import os
import subprocess
import tempfile
from pathlib import Path


@functools.cache
def library(source: Path) -> Path:
    """Compiled, once for all tests of a run."""
    directory = Path(tempfile.mkdtemp(prefix="squorum-preloaded-"))
    compiled = directory / f"{source.stem}.so"
    command = ["cc", "-O2", "-Wall", "-shared", "-fPIC", "-o", str(compiled), str(source), "-ldl"]
    subprocess.run(command, check=True)
    return compiled


def write_in_place(file: Path, content: bytes) -> None:
    """Writes without truncating, because a library may have the file mapped."""
    with open(os.open(file, os.O_WRONLY | os.O_CREAT, 0o644), "wb") as opened:
        opened.write(content)
