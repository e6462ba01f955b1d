"""Plants bugs in a copy of the workspace.

A `mutants.toml` file lists bugs. Each has a `name`, a `file` relative to crates/, the source text to
`find` there, and the text to `replace` it with. The text must occur exactly once, ignoring
indentation, so a bug that no longer applies is an error. In the replacement, `PLANTED` is true only
while that bug is enabled. One build therefore contains all bugs of a list.
"""

import os
import re
import shutil
import sys
import tomllib
from dataclasses import dataclass
from pathlib import Path
from typing import Any

REPOSITORY = Path(__file__).resolve().parents[2]
COPIED = ["Cargo.toml", "Cargo.lock", "crates", "proto", "cluster-tests", "console/dist"]
EXCLUDED = {"target", "__pycache__"}
# The environment variable that names the enabled bug.
SWITCH = "SQUORUM_PLANTED"


@dataclass(frozen=True)
class Bug:
    name: str
    path: Path
    find: str
    replace: str
    # The remaining keys, which tell the suite how to look for this bug.
    options: dict[str, Any]


def read_bugs(path: Path) -> list[Bug]:
    return [
        Bug(
            name=entry.pop("name"),
            path=REPOSITORY / "crates" / entry.pop("file"),
            find=entry.pop("find"),
            replace=entry.pop("replace"),
            options=entry,
        )
        for entry in tomllib.loads(path.read_text())["mutant"]
    ]


def planted_sources(bugs: list[Bug]) -> dict[Path, str]:
    """Returns the new content of every file that has a bug."""
    sources: dict[Path, str] = {}
    for bug in bugs:
        sources[bug.path] = plant(sources.get(bug.path) or bug.path.read_text(), bug)
    return sources


def plant(source: str, bug: Bug) -> str:
    if "PLANTED" not in bug.replace:
        sys.exit(f"planted bug {bug.name!r}: the replacement does not use PLANTED")
    pattern = r"\s*\n\s*".join(re.escape(line.strip()) for line in bug.find.strip().splitlines())
    count = len(re.findall(pattern, source))
    if count != 1:
        sys.exit(f"planted bug {bug.name!r}: its text occurs {count} times in {bug.path}")
    is_enabled = f'std::env::var_os("{SWITCH}").is_some_and(|bug| bug == "{bug.name}")'
    return re.sub(pattern, lambda _: bug.replace.strip().replace("PLANTED", is_enabled), source)


def copy_workspace(bugs: list[Bug]) -> Path:
    """Returns a copy of the workspace that contains these bugs.

    The copy is always in the same directory, and unchanged files keep their modification times, so
    Cargo reuses earlier builds.
    """
    cache = Path(os.environ.get("XDG_CACHE_HOME", Path.home() / ".cache"))
    workspace = cache / "squorum/mutants"
    workspace.mkdir(parents=True, exist_ok=True)
    sources = planted_sources(bugs)
    for name in COPIED:
        mirror(REPOSITORY / name, workspace / name, sources)
    return workspace


def mirror(source: Path, copy: Path, replaced: dict[Path, str]) -> None:
    if not source.is_dir():
        content = replaced[source].encode() if source in replaced else source.read_bytes()
        if not copy.is_file() or copy.read_bytes() != content:
            copy.write_bytes(content)
            shutil.copymode(source, copy)
        return
    copy.mkdir(parents=True, exist_ok=True)
    names = {
        path.name
        for path in source.iterdir()
        if path.name not in EXCLUDED and not path.name.startswith(".")
    }
    for old in copy.iterdir():
        if old.name not in names:
            shutil.rmtree(old) if old.is_dir() else old.unlink()
    for name in sorted(names):
        mirror(source / name, copy / name, replaced)
