"""A file of one node that cannot be read, until its test says that it can.

Reads fail in the node's process alone: `bad_sector.c` is preloaded into it.
"""

import os
import struct
from pathlib import Path

from squorum_tests.faults.preloaded import library, write_in_place

SOURCE = Path(__file__).with_suffix(".c")


class BadSector:
    """Nowhere until it strikes. `environment` is that of the node's process."""

    def __init__(self, directory: Path):
        self._place = directory / "bad-sector"
        # Keeps the inode from being given to another file, which would be bad too.
        self._kept = directory / "bad-file"
        directory.mkdir(parents=True, exist_ok=True)
        self.heal()
        self.environment = {
            "LD_PRELOAD": str(library(SOURCE)),
            "SQUORUM_TEST_BAD_SECTOR": str(self._place),
        }

    def strike(self, file: Path) -> None:
        os.link(file, self._kept)
        status = file.stat()
        self._write(status.st_dev, status.st_ino)

    def heal(self) -> None:
        self._write(0, 0)

    def _write(self, device: int, inode: int) -> None:
        write_in_place(self._place, struct.pack("=QQ", device, inode))
