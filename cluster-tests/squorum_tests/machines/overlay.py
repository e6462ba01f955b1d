"""Installs a Debian package into a throwaway overlay of this machine's root file system.

dpkg, the maintainer scripts and Debian's helpers are real. systemd does not run: `systemctl` enables
and disables units in the overlay, and only records what it is asked to start or stop.
"""

import os
import shutil
import subprocess
from dataclasses import dataclass
from pathlib import Path

SYSTEMCTL = """\
#!/bin/sh
for word; do
    case $word in
    start | stop | try-restart) echo "$word" >>/run/requests; exit ;;
    daemon-reload) exit ;;
    is-active) exit 3 ;;
    --now) echo now >>/run/requests ;;
    esac
done
exec /usr/bin/systemctl.real --root=/ "$@"
"""
# Runs in a mount namespace of its own, so all mounts end with it.
ENTER = """\
mount -t tmpfs tmpfs layers
mkdir layers/upper layers/work layers/root
mount -t overlay -o "lowerdir=/,upperdir=$PWD/layers/upper,workdir=$PWD/layers/work" overlay layers/root
root=$PWD/layers/root
mount -t tmpfs tmpfs "$root/run"
mount -t tmpfs tmpfs "$root/dev"
mknod -m 666 "$root/dev/null" c 1 3
mkdir -p "$root/run/systemd/system"
rm -rf "$root/usr/sbin/policy-rc.d" "$root/var/lib/squorum"
mv "$root/usr/bin/systemctl" "$root/usr/bin/systemctl.real"
install systemctl "$root/usr/bin/systemctl"
cp "$1" "$root/package.deb"
exec chroot "$root" sh -ec "$2"
"""
STEP = """\
: >/run/requests
{{ {command}; }} >&2
echo $(systemctl is-enabled squorum.service) $(cat /run/requests)
"""


@dataclass(frozen=True)
class ServiceEvents:
    """The unit's state after a step, and what systemd was asked to do with it during the step."""

    state: str
    requests: list[str]


def why_no_overlay() -> str | None:
    if os.geteuid() != 0:
        return "needs root"
    if not all(map(shutil.which, ("dpkg", "systemctl", "unshare"))):
        return "needs dpkg, systemctl and unshare"
    if subprocess.run(["unshare", "--mount", "true"], capture_output=True).returncode != 0:
        return "cannot create a mount namespace"
    return None


def install_in_overlay(package: Path, commands: list[str], directory: Path) -> list[ServiceEvents]:
    """Runs shell commands in order on a system that has the package at /package.deb."""
    (directory / "layers").mkdir()
    (directory / "systemctl").write_text(SYSTEMCTL)
    script = "".join(STEP.format(command=command) for command in commands)
    done = subprocess.run(
        ["unshare", "--mount", "sh", "-ec", ENTER, "sh", str(package), script],
        cwd=directory,
        capture_output=True,
        text=True,
        timeout=240,
    )
    assert done.returncode == 0, done.stdout + done.stderr
    lines = map(str.split, done.stdout.splitlines())
    return [ServiceEvents(state, requests) for state, *requests in lines]
