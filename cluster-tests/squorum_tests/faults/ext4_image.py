"""An ext4 file system in a loop device whose power can be cut.

`EXT4_IOC_SHUTDOWN` without a log flush stops the file system where it stands: what was synced is
kept, what was not is lost, every later write fails. Unmounting and mounting again is the reboot.
"""

import fcntl
import os
import re
import shutil
import struct

from squorum_tests.faults.disk_image import DiskImage
from squorum_tests.waiting import wait_for

# _IOR('X', 125, __u32), and the flag that leaves the journal unflushed.
EXT4_IOC_SHUTDOWN = 0x8004587D
EXT4_GOING_FLAGS_NOLOGFLUSH = 2
# A dead disk is an error, and saying so is right. What the log refuses after the first failure, in
# the moment before the process ends, is reported as a log that is closed.
DEAD_DISK = re.compile(
    r"input/output error|os error 5|I/O error|EIO|the log is closed", re.IGNORECASE
)


def why_not_available() -> str | None:
    if os.geteuid() != 0:
        return "mounting needs root"
    if shutil.which("mkfs.ext4", path="/usr/sbin:/sbin:" + os.environ.get("PATH", "")) is None:
        return "mkfs.ext4 is missing"
    return None


class Ext4Image(DiskImage):
    def cut_power(self) -> None:
        root = os.open(self.mount_point, os.O_RDONLY | os.O_DIRECTORY)
        try:
            flags = struct.pack("I", EXT4_GOING_FLAGS_NOLOGFLUSH)
            fcntl.ioctl(root, EXT4_IOC_SHUTDOWN, flags)
        finally:
            os.close(root)

    def reboot(self) -> None:
        """A container that starts anywhere on the machine holds a copy of each mount for a moment, and
        while it does, mounting gives the dead file system again."""

        def remount() -> bool:
            self.unmount()
            self.mount()
            return self._is_alive()

        wait_for(remount, "the last user of the dead file system to leave")

    def _is_alive(self) -> bool:
        try:
            os.close(os.open(self.mount_point, os.O_TMPFILE | os.O_RDWR, 0o600))
        except OSError:
            return False
        return True
