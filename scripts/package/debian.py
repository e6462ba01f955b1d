"""The Debian package: binary, settings, a systemd unit, completions, man pages and the manual."""

import gzip
import os
import shutil
import subprocess
import tempfile
from pathlib import Path

from release import CONSOLE_LICENSES, ROOT, SUMMARY, Release, documents

ARCHITECTURES = {"x86_64": "amd64", "aarch64": "arm64"}
SOURCES = ROOT / "packages"
CONTROL = """\
Package: squorum
Version: {version}
Architecture: {architecture}
Maintainer: The Squorum project <squorum@localhost>
Section: net
Priority: optional
Installed-Size: {kibibytes}
Depends: ca-certificates, init-system-helpers, libc6 (>= 2.35), libgcc-s1, libstdc++6 (>= 12), passwd
Description: {summary}
 Three nodes of it are one queue service that every SQS client already knows.
 Messages that were acknowledged are synced on two of three disks.
"""


def build(release: Release, directory: Path) -> Path:
    architecture = ARCHITECTURES[release.machine]
    package = directory / f"squorum_{release.debian_version}_{architecture}.deb"
    with tempfile.TemporaryDirectory() as temporary:
        root = Path(temporary) / "root"
        lay_out(release, root)
        size = sum(path.stat().st_size for path in root.rglob("*") if path.is_file())
        control = CONTROL.format(
            version=release.debian_version,
            architecture=architecture,
            kibibytes=size // 1024,
            summary=SUMMARY,
        )
        scripts = root / "DEBIAN"
        shutil.copytree(SOURCES / "debian", scripts)
        (scripts / "control").write_text(control)
        (scripts / "conffiles").write_text("/etc/squorum/squorum.toml\n")
        # Ubuntu's default is zstd, so the format is always named.
        compressor = f"-Z{os.environ.get('DPKG_DEB_COMPRESSOR_TYPE', 'xz')}"
        command = ["dpkg-deb", "--root-owner-group", compressor, "--build", str(root), str(package)]
        subprocess.run(command, check=True, stdout=subprocess.DEVNULL)
    return package


def lay_out(release: Release, root: Path) -> None:
    manual = "usr/share/doc/squorum"
    put(release.binary, root / "usr/bin/squorum", 0o755)
    put(SOURCES / "squorum.toml", root / "etc/squorum/squorum.toml")
    put(SOURCES / "squorum.service", root / "lib/systemd/system/squorum.service")
    put(ROOT / "LICENSE", root / manual / "copyright")
    put(CONSOLE_LICENSES, root / manual / CONSOLE_LICENSES.name)
    for document in documents():
        put(ROOT / document, root / manual / document)
    for name, content in release.shell_files().items():
        # Debian's zsh reads site-functions only below /usr/local.
        path = root / "usr" / name.replace("site-functions", "vendor-completions")
        if name.startswith("share/man/"):
            path, content = path.with_name(f"{path.name}.gz"), gzip.compress(content, mtime=0)
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(content)
        path.chmod(0o644)
    for path in (root, *root.rglob("*")):
        if path.is_dir():
            path.chmod(0o755)


def put(source: Path, target: Path, mode: int = 0o644) -> None:
    target.parent.mkdir(parents=True, exist_ok=True)
    shutil.copyfile(source, target)
    target.chmod(mode)
