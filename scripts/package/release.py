"""What is packaged."""

import functools
import os
import re
import tempfile
import tomllib
from dataclasses import dataclass
from pathlib import Path

import executable

ROOT = Path(__file__).parents[2]
TARGET = Path.home() / ".cache/squorum/target"
SUMMARY = "A replicated message queue with the Amazon SQS and SNS APIs"
LICENSE = "Apache-2.0"
CONSOLE_LICENSES = ROOT / "console/THIRD-PARTY-LICENSES"
# The place where each shell looks for completions, below a prefix such as /usr/local.
COMPLETIONS = {
    "bash": "share/bash-completion/completions/squorum",
    "zsh": "share/zsh/site-functions/_squorum",
    "fish": "share/fish/vendor_completions.d/squorum.fish",
}


@dataclass(frozen=True)
class Release:
    binary: Path
    version: str
    # As the kernel calls it: x86_64, aarch64.
    machine: str

    @staticmethod
    def found() -> "Release":
        target = Path(os.environ.get("CARGO_TARGET_DIR", TARGET))
        binary = Path(os.environ.get("SQUORUM_BINARY", target / "release/squorum"))
        manifest = tomllib.loads((ROOT / "Cargo.toml").read_text())
        version = manifest["workspace"]["package"]["version"]
        return Release(binary, version, executable.machine_of(binary))

    @property
    def debian_version(self) -> str:
        """A tilde sorts a pre-release before its release: 0.3.0~dev."""
        return self.version.replace("-", "~", 1)

    @property
    def python_version(self) -> str:
        """The normalized form of PEP 440: 0.3.0.dev0, 0.3.0rc1."""
        match = re.fullmatch(r"([\d.]+)(?:-(dev|alpha|beta|rc)\.?(\d*))?", self.version)
        if match is None:
            raise SystemExit(f"version {self.version} has no equivalent in a Python package")
        release, phase, number = match.groups()
        if phase is None:
            return release
        phases = {"dev": ".dev", "alpha": "a", "beta": "b", "rc": "rc"}
        return f"{release}{phases[phase]}{number or 0}"

    def shell_files(self) -> dict[str, bytes]:
        """The completions and man pages that the binary generates, by their paths below a prefix."""
        generate = functools.partial(executable.output, self.binary)
        files = {path: generate("completions", shell) for shell, path in COMPLETIONS.items()}
        with tempfile.TemporaryDirectory() as directory:
            generate("man-pages", directory)
            pages = sorted(Path(directory).iterdir())
            return files | {f"share/man/man1/{page.name}": page.read_bytes() for page in pages}


def documents() -> list[Path]:
    """Returns the README and the manual, relative to the repository so that their links still work."""
    pages = [page for kind in ("md", "svg", "png") for page in ROOT.glob(f"docs/**/*.{kind}")]
    pages += ROOT.glob("docs/reference/*.json")
    return [Path("README.md"), *sorted(page.relative_to(ROOT) for page in pages)]
