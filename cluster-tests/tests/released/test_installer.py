"""`scripts/install-released`, run in a small repository in which a stub replaces Cargo."""

import os
import shutil
import subprocess
from pathlib import Path

import pytest

from squorum_tests.nodes.released import INSTALLER

VERSIONS = ["1.0.0", "2.0.0"]
# Like Cargo, the stub rebuilds only if the source is newer than the output.
CARGO_STUB = """#!/bin/sh
set -e
echo "$*" >>"$CARGO_CALLS"
[ -z "$CARGO_FAILS" ]
output=$CARGO_TARGET_DIR/release/squorum
mkdir -p "$CARGO_TARGET_DIR/release"
if [ ! -e "$output" ] || [ ! main.sh -ot "$output" ]; then cp main.sh "$output"; fi
"""


def printing(text: str) -> str:
    return f"#!/bin/sh\necho {text}\n"


class Checkout:
    """A repository with one commit for each of `VERSIONS` and a later one that lists them."""

    def __init__(self, directory: Path):
        self.root = directory / "repository"
        self.cache = directory / "cache"
        self.prebuilt = directory / "prebuilt"
        self.cargo_calls = directory / "cargo-calls"
        self.cargo_calls.touch()
        self.environment = {
            "PATH": os.environ["PATH"],
            "HOME": str(directory),
            "SQUORUM_RELEASED": str(self.prebuilt),
            "SQUORUM_RELEASED_CACHE": str(self.cache),
            "CARGO_CALLS": str(self.cargo_calls),
            "GIT_COMMITTER_DATE": "2020-01-01T00:00:00Z",
        }
        (self.root / "scripts").mkdir(parents=True)
        self.git("init")
        self.commits = {version: self.commit(version) for version in VERSIONS}
        shutil.copy(INSTALLER, self.root / "scripts")
        for name, stub in {"cargo": CARGO_STUB, "find-rocksdb": printing("/prebuilt")}.items():
            (self.root / "scripts" / name).touch(0o755)
            (self.root / "scripts" / name).write_text(stub)
        table = self.root / "cluster-tests/released/releases.txt"
        table.parent.mkdir(parents=True)
        rows = [f"{version} {commit} 1 one\n" for version, commit in self.commits.items()]
        table.write_text("".join(["# version commit\n", *rows]))
        self.commit("unreleased")

    def git(self, *arguments: str) -> str:
        command = ["git", "-c", "user.name=Test", "-c", "user.email=test@example.com", *arguments]
        return subprocess.check_output(command, cwd=self.root, env=self.environment, text=True)

    def commit(self, version: str) -> str:
        (self.root / "main.sh").write_text(printing(f"built {version}"))
        self.git("add", ".")
        self.git("commit", "--message", version)
        return self.git("rev-parse", "HEAD").strip()

    def provide(self, version: str, content: str) -> Path:
        archive = self.prebuilt / self.commits[version][:7] / "squorum.zst"
        archive.parent.mkdir(parents=True)
        subprocess.run(["zstd", "-q", "-o", archive], input=content, text=True, check=True)
        return archive

    def spawn(self, *versions: str, **environment: str) -> subprocess.Popen:
        return subprocess.Popen(
            [self.root / "scripts/install-released", *versions],
            env=self.environment | environment,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )

    def install(self, *versions: str, status: int = 0, **environment: str) -> str:
        process = self.spawn(*versions, **environment)
        output, _ = process.communicate()
        assert process.returncode == status, output
        return output

    def installed(self) -> list[str]:
        """Returns the output of each cached binary."""
        binaries = sorted(self.cache.glob("*/squorum"))
        return [subprocess.check_output([binary], text=True).strip() for binary in binaries]

    def builds(self) -> list[str]:
        return self.cargo_calls.read_text().splitlines()


@pytest.fixture
def checkout(tmp_path):
    return Checkout(tmp_path)


def test_builds_each_release_once_from_its_own_commit(checkout):
    assert "building Squorum 1.0.0" in checkout.install()
    assert checkout.installed() == ["built 1.0.0", "built 2.0.0"]
    assert checkout.install() == ""
    build = "rustc --release --locked -p squorum-server --bin squorum"
    assert checkout.builds() == [f"{build} -- -C link-arg=-Wl,-rpath,/prebuilt"] * 2


def test_prefers_a_prebuilt_binary_that_runs(checkout):
    checkout.provide("1.0.0", printing("prebuilt"))
    checkout.provide("2.0.0", "#!/bin/sh\nexit 127\n")
    assert "does not run on this system" in checkout.install()
    assert checkout.installed() == ["prebuilt", "built 2.0.0"]


def test_no_build_installs_only_prebuilt_binaries(checkout):
    checkout.provide("2.0.0", printing("prebuilt"))
    assert "1.0.0 is neither cached" in checkout.install("--no-build")
    assert (checkout.installed(), checkout.builds()) == (["prebuilt"], [])


def test_concurrent_runs_build_once(checkout):
    for process in [checkout.spawn("1.0.0") for _ in range(4)]:
        output, _ = process.communicate()
        assert process.returncode == 0, output
    assert checkout.installed() == ["built 1.0.0"]
    assert len(checkout.builds()) == 1


def test_failed_build_caches_nothing(checkout):
    checkout.install("1.0.0")
    assert "build of Squorum 2.0.0 failed" in checkout.install(status=1, CARGO_FAILS="1")
    assert checkout.installed() == ["built 1.0.0"]


def test_truncated_archive_caches_nothing(checkout):
    archive = checkout.provide("1.0.0", printing("prebuilt"))
    archive.write_bytes(archive.read_bytes()[:-2])
    assert f"cannot unpack {archive}" in checkout.install(status=1)
    assert checkout.installed() == []


def test_shallow_clone_is_explained(checkout, tmp_path):
    checkout.git("clone", "--depth=1", checkout.root.as_uri(), str(tmp_path / "shallow"))
    checkout.root = tmp_path / "shallow"
    assert "git fetch --unshallow" in checkout.install(status=1)
    checkout.git("fetch", "--unshallow")
    checkout.install()
    assert checkout.installed() == ["built 1.0.0", "built 2.0.0"]


def test_source_tarball_is_explained(checkout):
    shutil.rmtree(checkout.root / ".git")
    output = checkout.install(status=1)
    assert "no git history" in output
    assert "SQUORUM_RELEASED" in output


def test_unknown_version_is_rejected(checkout):
    assert "version 3.0.0 is not listed" in checkout.install("3.0.0", status=1)
