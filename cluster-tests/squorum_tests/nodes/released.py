"""Released versions: their binaries, and the data directories that they wrote.

`cluster-tests/released/releases.txt` lists the releases. The data directories are checked in beside
it. The binaries are too large for that, so `scripts/install-released` unpacks or builds them.
"""

import functools
import json
import os
import re
import subprocess
from dataclasses import dataclass
from pathlib import Path

import pytest
import zstandard

from squorum_tests.repository import ROOT
from squorum_tests.size import LONG

DIRECTORY = ROOT / "cluster-tests/released"
INSTALLER = ROOT / "scripts/install-released"
# The lowest feature level at which a node serves. Data at a lower level is converted.
REQUIRED_LEVEL = 17
# The feature level that introduced each feature.
NEW_IDS_ON_MOVE_LEVEL = 5
CLUSTER_KEYS_LEVEL = 6


@dataclass(frozen=True)
class Release:
    """One row of `releases.txt`."""

    version: str
    commit: str
    feature_level: int
    data_sets: tuple[str, ...]

    def __str__(self) -> str:
        return self.version

    @property
    def directory(self) -> Path:
        return DIRECTORY / self.commit[:7]

    def binary(self) -> Path:
        """Returns the binary, or skips the test if it is not at hand. Only the long tier builds it."""
        if not (path := _install(self.version)).exists():
            pytest.skip(f"the binary of {self} is not at hand; scripts/install-released builds it")
        return path

    def unpack(self, data_set: str, directory: Path) -> tuple[dict, list[Path]]:
        """Returns the manifest of a data set and the data directories of its nodes."""
        self._extract(data_set, directory)
        return self.manifest(data_set), sorted(directory.iterdir())

    def unpack_backup(self, directory: Path) -> Path:
        """Returns the location of the backup that the release took of the data set `placed`."""
        self._extract("backup", directory)
        return directory / "backup"

    def manifest(self, data_set: str) -> dict:
        return json.loads((self.directory / f"{data_set}.json").read_text())

    def _extract(self, name: str, directory: Path) -> None:
        directory.mkdir(parents=True)
        command = ["tar", "-xf", "-", "-C", str(directory)]
        with (
            (self.directory / f"{name}.tar.zst").open("rb") as archive,
            subprocess.Popen(command, stdin=subprocess.PIPE) as tar,
        ):
            zstandard.ZstdDecompressor().copy_stream(archive, tar.stdin)
        assert tar.returncode == 0, f"cannot unpack {archive.name}"


@functools.cache
def _install(version: str) -> Path:
    # The script locks the cache, so parallel test processes can call it.
    subprocess.run([INSTALLER, *(() if LONG else ("--no-build",)), version], check=True)
    cache = os.environ.get("SQUORUM_RELEASED_CACHE") or Path.home() / ".cache/squorum/released"
    return Path(cache).resolve() / version / "squorum"


def _read_releases() -> list[Release]:
    lines = (DIRECTORY / "releases.txt").read_text().splitlines()
    rows = [line.split() for line in lines if line.strip() and not line.startswith("#")]
    return [
        Release(version, commit, int(level), tuple(data_sets.split(",")))
        for version, commit, level, data_sets in rows
    ]


def newest_below(feature_level: int) -> Release:
    """Returns the newest release that lacks the features of this level."""
    return [release for release in RELEASES if release.feature_level < feature_level][-1]


def tier_of(release: Release, releases: list[Release]) -> list[pytest.MarkDecorator]:
    """Returns marks that limit the short form to the oldest and the newest of `releases`."""
    if release in (releases[0], releases[-1]):
        return []
    return [pytest.mark.long("the short form covers the oldest and the newest release")]


def _read_feature_level() -> int:
    source = ROOT / "crates/types/src/feature_level.rs"
    match = re.search(r"^pub const FEATURE_LEVEL: u32 = (\d+);", source.read_text(), re.MULTILINE)
    assert match, f"{source} does not define FEATURE_LEVEL"
    return int(match[1])


RELEASES = _read_releases()
FIRST_RELEASE = RELEASES[0]
# The releases whose clusters upgrade one node at a time, and can roll back.
ROLLING_RELEASES = [it for it in RELEASES if it.feature_level >= REQUIRED_LEVEL]
# The feature level of the build under test, which a cluster uses after `squorum upgrade finish`.
FEATURE_LEVEL = _read_feature_level()
