"""The values, manifests and commands that the manual shows for the Helm chart."""

from pathlib import Path

from squorum_tests.programs.documents import blocks
from squorum_tests.repository import ROOT

CHART = ROOT / "deploy/helm/squorum"
PAGES = ("docs/deploy/kubernetes.md", "docs/deploy/kubernetes-options.md")
YAML = [block for page in PAGES for block in blocks(page, "yaml")]
# On a page, the first line of a set of values is a comment with its file name.
VALUES = {
    **{block.split()[1]: block for block in YAML if not block.startswith("apiVersion")},
    **{path.name: path.read_text() for path in sorted(ROOT.glob("deploy/helm/examples/*.yaml"))},
}
VALUE_SETS = {
    "defaults": [],
    **{name: [name] for name in VALUES},
    "backup-key.yaml": ["backup-s3.yaml", "backup-key.yaml"],
    # A backup has only one target, and several options need a root key.
    "together": [name for name in VALUES if name not in ("backup-volume.yaml", "open.yaml")],
}


def values(directory: Path, *names: str) -> list[str]:
    """Saves sets of values, and returns the flags that pass them to Helm."""
    for name in names:
        (directory / name).write_text(VALUES[name])
    return [f"--values={directory / name}" for name in names]


def block(language: str, text: str) -> str:
    """Returns the only block that contains `text`."""
    (found,) = (it for page in PAGES for it in blocks(page, language) if text in it)
    return found
