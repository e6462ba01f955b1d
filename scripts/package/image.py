"""The image for `docker load`: the binary, its shared libraries and the public CA certificates. It has
no shell and no package manager, and building it needs neither a base image nor an engine."""

import hashlib
import io
import json
import ssl
import sys
import tarfile
from datetime import UTC, datetime
from pathlib import Path

import executable
from release import CONSOLE_LICENSES, LICENSE, Release

ARCHITECTURES = {"x86_64": "amd64", "aarch64": "arm64"}
USER = 10001
DATA = "var/lib/squorum"
CA_BUNDLE = "etc/ssl/certs/ca-certificates.crt"
PUBLIC_CAS = Path("/usr/share/ca-certificates/mozilla")
FILES = {
    "etc/passwd": f"squorum:x:{USER}:{USER}:Squorum:/{DATA}:/nonexistent\n",
    "etc/group": f"squorum:x:{USER}:\n",
    # Names of other nodes may stand in /etc/hosts or come from a name server.
    "etc/nsswitch.conf": "hosts: files dns\n",
}
# These do not allow unauthenticated clients. Whoever runs the image must decide that.
SETTINGS = {
    "User": f"{USER}:{USER}",
    "Env": [
        f"SQUORUM_DATA_DIR=/{DATA}",
        "SQUORUM_LISTEN=0.0.0.0:9324",
        "SQUORUM_ADMIN_LISTEN=0.0.0.0:9325",
    ],
    "ExposedPorts": {"9324/tcp": {}, "9325/tcp": {}},
    "Volumes": {f"/{DATA}": {}},
    "StopSignal": "SIGTERM",
    "Entrypoint": ["/usr/local/bin/squorum"],
    "Cmd": ["serve"],
    "Labels": {
        "org.opencontainers.image.title": "Squorum",
        "org.opencontainers.image.licenses": LICENSE,
    },
}


def build(release: Release, directory: Path, tag: str = "squorum:latest") -> Path:
    architecture = ARCHITECTURES[release.machine]
    path = directory / f"squorum-{release.version}-image-{architecture}.tar"
    layer = packed(release)
    layer_id = hashlib.sha256(layer).hexdigest()
    made = datetime.fromtimestamp(int(release.binary.stat().st_mtime), UTC)
    settings = {
        "created": made.isoformat().replace("+00:00", "Z"),
        "architecture": architecture,
        "os": "linux",
        "config": SETTINGS,
        "rootfs": {"type": "layers", "diff_ids": [f"sha256:{layer_id}"]},
    }
    described = json.dumps(settings).encode()
    name = f"{hashlib.sha256(described).hexdigest()}.json"
    manifest = [{"Config": name, "RepoTags": [tag], "Layers": [f"{layer_id}/layer.tar"]}]
    with tarfile.open(path, "w") as archive:
        add(archive, f"{layer_id}/layer.tar", layer)
        add(archive, name, described)
        add(archive, "manifest.json", json.dumps(manifest).encode())
    return path


def packed(release: Release) -> bytes:
    """The image's files as the only layer."""
    file = io.BytesIO()
    with tarfile.open(fileobj=file, mode="w") as layer:
        add(layer, "usr/local/bin/squorum", release.binary.read_bytes(), 0o755)
        for path, library in executable.libraries(release.binary).items():
            add(layer, str(path).lstrip("/"), library.read_bytes(), 0o755)
        for name, text in FILES.items():
            add(layer, name, text.encode())
        add(layer, f"usr/share/doc/squorum/{CONSOLE_LICENSES.name}", CONSOLE_LICENSES.read_bytes())
        add(layer, CA_BUNDLE, ca_certificates())
        data = tarfile.TarInfo(DATA)
        data.type, data.mode = tarfile.DIRTYPE, 0o700
        data.uid = data.gid = USER
        layer.addfile(data)
    return file.getvalue()


def ca_certificates() -> bytes:
    """Mozilla's root certificates, by which a node verifies a KMS.

    The build machine's own bundle is only a fallback, because it may include private CAs.
    """
    files = sorted(PUBLIC_CAS.glob("*.crt"))
    if not files and (bundle := ssl.get_default_verify_paths().cafile):
        print(f"{PUBLIC_CAS} is missing; the image gets the CAs of {bundle}", file=sys.stderr)
        files = [Path(bundle)]
    if not files:
        raise SystemExit("the image needs CA certificates: install the ca-certificates package")
    return b"".join(file.read_bytes().rstrip() + b"\n" for file in files)


def add(archive: tarfile.TarFile, name: str, content: bytes, mode: int = 0o644) -> None:
    info = tarfile.TarInfo(name)
    info.size, info.mode = len(content), mode
    archive.addfile(info, io.BytesIO(content))


if __name__ == "__main__":
    directory, tag = sys.argv[1:]
    print(build(Release.found(), Path(directory), tag if ":" in tag else f"{tag}:latest"))
