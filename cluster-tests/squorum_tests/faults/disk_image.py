"""A file system in a loop device, and another program that fills it."""

import errno
import fcntl
import os
import struct
import subprocess
from pathlib import Path
from typing import Self

from squorum_tests.faults.damage import flip
from squorum_tests.waiting import wait_for

UNMOUNT_DEADLINE_SECONDS = 20.0
MKFS = {
    "ext4": ("/sbin/mkfs.ext4", "-q", "-F", "-E", "lazy_itable_init=0"),
    "xfs": ("/sbin/mkfs.xfs", "-q"),
    "btrfs": ("/sbin/mkfs.btrfs", "-q", "--mixed"),
}
FIBMAP, SECTOR_BYTES = 1, 512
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

        def error() -> str:
            if os.path.ismount(self.mount_point):
                done = subprocess.run(["umount", self.mount_point], capture_output=True, text=True)
                return done.stderr or "mounted until now"
            return ""

        wait_for(error, "umount", until=lambda it: not it, seconds=UNMOUNT_DEADLINE_SECONDS)

    def flip_below_cache(self, path: Path, offset: int) -> None:
        """Flips a bit of a file on the device. The page cache keeps the intact copy."""
        block_bytes = os.statvfs(path).f_bsize
        with path.open("rb") as file:
            mapped = fcntl.ioctl(file, FIBMAP, struct.pack("i", offset // block_bytes))
        (block,) = struct.unpack("i", mapped)
        assert block > 0, f"{path} has no block at offset {offset}"
        flip(self.image, block * block_bytes + offset % block_bytes)

    def read_bytes(self) -> int:
        """Returns the number of bytes that have been read from the device."""
        device = self.mount_point.stat().st_dev
        statistics = Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat")
        return int(statistics.read_text().split()[2]) * SECTOR_BYTES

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
