"""The wheel: `pip install` puts the binary on the path, because users of SQS have pip at hand."""

import base64
import hashlib
import zipfile
from pathlib import Path

from release import CONSOLE_LICENSES, LICENSE, ROOT, SUMMARY, Release

# What the binary needs: Debian 12's and Ubuntu 22.04's glibc or a later one.
PLATFORM = "manylinux_2_35_{machine}"
EXECUTABLE = 0o100755
PLAIN = 0o100644


def build(release: Release, directory: Path) -> Path:
    tag = f"py3-none-{PLATFORM.format(machine=release.machine)}"
    version = release.python_version
    name = f"squorum-{version}"
    path = directory / f"{name}-{tag}.whl"
    metadata = (
        "Metadata-Version: 2.1\n"
        f"Name: squorum\nVersion: {version}\nSummary: {SUMMARY}\nLicense: {LICENSE}\n"
        "Description-Content-Type: text/markdown\n\n" + (ROOT / "README.md").read_text()
    )
    kind = f"Wheel-Version: 1.0\nGenerator: squorum\nRoot-Is-Purelib: false\nTag: {tag}\n"
    files = {
        f"{name}.data/scripts/squorum": (EXECUTABLE, release.binary.read_bytes()),
        f"{name}.dist-info/METADATA": (PLAIN, metadata.encode()),
        f"{name}.dist-info/WHEEL": (PLAIN, kind.encode()),
        f"{name}.dist-info/licenses/LICENSE": (PLAIN, (ROOT / "LICENSE").read_bytes()),
        f"{name}.dist-info/licenses/{CONSOLE_LICENSES.name}": (
            PLAIN,
            CONSOLE_LICENSES.read_bytes(),
        ),
    }
    for file, content in release.shell_files().items():
        files[f"{name}.data/data/{file}"] = (PLAIN, content)
    record = f"{name}.dist-info/RECORD"
    lines = [f"{file},{digest(content)},{len(content)}" for file, (_, content) in files.items()]
    files[record] = (PLAIN, "\n".join([*lines, f"{record},,", ""]).encode())
    with zipfile.ZipFile(path, "w", zipfile.ZIP_DEFLATED) as archive:
        for file, (mode, content) in files.items():
            info = zipfile.ZipInfo(file)
            info.external_attr = mode << 16
            info.compress_type = zipfile.ZIP_DEFLATED
            archive.writestr(info, content)
    return path


def digest(content: bytes) -> str:
    """As lists of installed files have it."""
    encoded = base64.urlsafe_b64encode(hashlib.sha256(content).digest())
    return "sha256=" + encoded.rstrip(b"=").decode()
