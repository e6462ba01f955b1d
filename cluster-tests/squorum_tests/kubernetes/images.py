"""Builds the images that the workers import, because the cluster cannot reach a registry."""

import hashlib
import io
import json
import sys
import tarfile
from pathlib import Path

from squorum_tests.kubernetes.programs import run
from squorum_tests.nodes.node import binary
from squorum_tests.repository import ROOT

# The first is the chart's default. The second is the same image, as a target for rolling upgrades.
TAGS = ["squorum:latest", "squorum:next"]
PAUSE = "#include <unistd.h>\nint main(void) { for (;;) pause(); }\n"


def build(directory: Path, others: dict[str, Path]) -> None:
    """Builds the binary under test as `TAGS`, and each of `others` under its tag."""
    directory.mkdir()
    for tag, program in others.items():
        build_squorum(directory, program, [tag])
    architecture = build_squorum(directory, binary("squorum", "SQUORUM_BINARY"), TAGS)
    build_pause(directory, architecture)


def build_squorum(directory: Path, program: str | Path, tags: list[str]) -> str:
    """Returns the image's architecture."""
    script = (sys.executable, ROOT / "scripts/package/image.py", directory, tags[0])
    image = Path(run(directory, "env", f"SQUORUM_BINARY={program}", *script).strip())
    with tarfile.open(image) as packed:
        files = {it.name: packed.extractfile(it).read() for it in packed if it.isfile()}
    image.unlink()
    (manifest,) = json.loads(files["manifest.json"])
    files["manifest.json"] = json.dumps([{**manifest, "RepoTags": tags}]).encode()
    (directory / f"{tags[0].replace(':', '-')}.tar").write_bytes(archive(files))
    return json.loads(files[manifest["Config"]])["architecture"]


def build_pause(directory: Path, architecture: str) -> None:
    """Builds the image of the process that holds a pod's namespaces."""
    run(directory, "cc", "-static", "-o", "pause", "-x", "c", "-", text=PAUSE)
    layer = archive({"pause": (directory / "pause").read_bytes()})
    settings = {
        "architecture": architecture,
        "os": "linux",
        "config": {"Entrypoint": ["/pause"]},
        "rootfs": {"type": "layers", "diff_ids": [f"sha256:{hashlib.sha256(layer).hexdigest()}"]},
    }
    manifest = [{"Config": "config.json", "RepoTags": ["pause:local"], "Layers": ["layer.tar"]}]
    files = {
        "layer.tar": layer,
        "config.json": json.dumps(settings).encode(),
        "manifest.json": json.dumps(manifest).encode(),
    }
    (directory / "pause.tar").write_bytes(archive(files))


def archive(files: dict[str, bytes]) -> bytes:
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w") as packed:
        for name, content in files.items():
            entry = tarfile.TarInfo(name)
            entry.size, entry.mode = len(content), 0o755
            packed.addfile(entry, io.BytesIO(content))
    return buffer.getvalue()
