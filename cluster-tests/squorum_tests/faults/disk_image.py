"""A file system in a loop device, and another program that fills it."""

import errno
import os
import subprocess
import time
from pathlib import Path
from typing import Self

UNMOUNT_DEADLINE_SECONDS = 20.0
MKFS = {
    "ext4": ("/sbin/mkfs.ext4", "-q", "-F", "-E", "lazy_itable_init=0"),
    "xfs": ("/sbin/mkfs.xfs", "-q"),
    "btrfs": ("/sbin/mkfs.btrfs", "-q", "--mixed"),
}
FILL_STEPS_BYTES = (16 << 20, 1 << 20, 64 << 10, 4 << 10, 1 << 10)


def run(*command: str) -> None:
    done = subprocess.run(command, capture_output=True, text=True)
    assert done.returncode == 0, f"{' '.join(command)}: {done.stderr.strip()}"


def is_supported(file_system: str) -> bool:
    known = Path("/proc/filesystems").read_text().split()
    return os.geteuid() == 0 and file_system in known and Path(MKFS[file_system][0]).exists()


class DiskImage:
    """Use it as a context manager, which leaves neither a mount nor a loop device behind."""

    def __init__(self, directory: Path, bytes_max: int = 4 << 30, file_system: str = "ext4"):
        directory.mkdir(parents=True, exist_ok=True)
        self.image = directory / "disk.img"
        self.mount_point = directory / "disk"
        self.mount_point.mkdir()
        with self.image.open("wb") as image:
            image.truncate(bytes_max)
        run(*MKFS[file_system], str(self.image))

    def __enter__(self) -> Self:
        self.mount()
        return self

    def __exit__(self, *_failure: object) -> None:
        self.unmount()
        self.image.unlink(missing_ok=True)

    def mount(self) -> None:
        run("mount", "-o", "loop", str(self.image), str(self.mount_point))

    def unmount(self) -> None:
        """Waits for the last user of the file system to let go of it."""
        deadline = time.monotonic() + UNMOUNT_DEADLINE_SECONDS
        while os.path.ismount(self.mount_point):
            done = subprocess.run(["umount", str(self.mount_point)], capture_output=True, text=True)
            if done.returncode != 0:
                assert time.monotonic() < deadline, f"umount: {done.stderr.strip()}"
                time.sleep(0.05)

    def fill(self) -> None:
        """Grows a file until no block is left, including the blocks that are reserved for root."""
        with (self.mount_point / "filler").open("ab") as filler:
            for step in FILL_STEPS_BYTES:
                try:
                    while True:
                        end = os.fstat(filler.fileno()).st_size
                        os.posix_fallocate(filler.fileno(), end, step)
                except OSError as error:
                    if error.errno != errno.ENOSPC:
                        raise

    def remove_filler(self) -> None:
        (self.mount_point / "filler").unlink()
