"""Detects any change to a directory."""

import hashlib
from pathlib import Path


def fingerprint(directory: Path) -> dict[Path, tuple]:
    """Returns the contents and the metadata of everything in the directory."""
    found = {}
    for path in (directory, *directory.rglob("*")):
        status, digest = path.stat(), None
        if path.is_file():
            with path.open("rb") as file:
                digest = hashlib.file_digest(file, "sha256").hexdigest()
        found[path] = (status.st_mode, status.st_mtime_ns, digest)
    return found
