"""`prune` keeps the chunks of every manifest in the target, and deletes nothing if it is in doubt."""

import gzip
import hashlib
import os
import shutil

import pytest

from squorum_tests.backup import backlog
from squorum_tests.backup.bucket import PREFIX
from squorum_tests.backup.repository import Directory
from squorum_tests.nodes.cluster import started
from squorum_tests.nodes.node import Node

WITHOUT_ROOT_ACCESS = ("setpriv", "--bounding-set=-dac_override,-dac_read_search")


@pytest.fixture(scope="module")
def original(tmp_path_factory):
    """A target with two backups. Only the older one contains messages."""
    target = Directory(tmp_path_factory.mktemp("original") / "repository")
    node = Node(tmp_path_factory.mktemp("source"), arguments=("--shards", "2"))
    with started(node):
        backlog.send(node, range(2))
        target.create(node)
        backlog.consume(node, range(2))
        target.create(node)
    return target


@pytest.fixture
def old(original, repository):
    """Copies the target, and returns the path of the older manifest."""
    shutil.copytree(original.path, repository.path)
    return min(repository.path.glob("backups/*"))


@pytest.fixture
def bucket(original, bucket):
    for path in (*original.chunks(), *original.path.glob("backups/*")):
        bucket.s3.put(f"{PREFIX}/{path.relative_to(original.path)}", path.read_bytes())
    return bucket


def assert_refused(repository, name: str) -> None:
    chunks = repository.chunks()
    message = repository.fail("prune", "--keep", "1")
    assert name in message
    assert "nothing was deleted" in message
    assert repository.chunks() == chunks


@pytest.mark.parametrize(
    "name",
    [
        "backups/old/{}",
        "backups/2026/12/.hidden/keep",
        "backups/{}.bak",
        "backups/linked/{}",
        "backups.old/{}",
        "{}",
    ],
)
def test_a_moved_manifest_keeps_its_chunks_until_it_is_deleted(repository, old, tmp_path, name):
    (tmp_path / "elsewhere").mkdir()
    (repository.path / "backups/linked").symlink_to(tmp_path / "elsewhere")
    (moved := repository.path / name.format(old.name)).parent.mkdir(parents=True, exist_ok=True)
    old.rename(moved)
    pruned = repository.run("prune", "--keep", "1")
    assert (pruned.returncode, str(moved) in pruned.stderr) == (0, True)
    shutil.copy(moved, old)
    assert len(repository.verify()) == 2
    moved.unlink()
    assert repository.prune("--keep", "1")["freed_bytes"] > backlog.BODY_BYTES


@pytest.mark.parametrize("folder", ["backups/old", "old"])
def test_a_moved_object_keeps_its_chunks(bucket, folder):
    key, chunks = min(bucket.keys("backups")), bucket.keys("chunks")
    moved = key.replace("/backups/", f"/{folder}/")
    bucket.s3.objects[moved] = bucket.s3.objects.pop(key)
    bucket.prune("--keep", "1")
    assert bucket.keys("chunks") == chunks
    bucket.s3.archive(moved)
    assert "nothing was deleted" in bucket.fail("prune", "--keep", "1")
    assert bucket.keys("chunks") == chunks


def in_newer_format(manifest: bytes) -> bytes:
    content = manifest[:8] + (2).to_bytes(4, "big") + manifest[12:-32]
    return content + hashlib.sha256(content).digest()


@pytest.mark.parametrize(
    ("name", "change"),
    [
        ("{}", in_newer_format),
        ("old/{}", in_newer_format),
        ("{} (copy).manifest", lambda content: content[:-1]),
        ("{}.gz", gzip.compress),
        ("old.TGZ", gzip.compress),
    ],
    ids=["expired and newer", "moved and newer", "truncated", "compressed", "in an archive"],
)
def test_a_manifest_that_cannot_be_decoded_stops_prune(repository, old, name, change):
    (moved := old.parent / name.format(old.name)).parent.mkdir(exist_ok=True)
    old.rename(moved).write_bytes(change(moved.read_bytes()))
    assert_refused(repository, moved.name)


def test_a_link_to_a_missing_volume_stops_prune(repository, old, tmp_path):
    old.unlink()
    (old.parent / "old").symlink_to(tmp_path / "unmounted")
    assert_refused(repository, "backups/old")


@pytest.mark.parametrize("closed", ["old", "old/kept.manifest"])
def test_a_manifest_without_read_permission_stops_prune(repository, old, closed):
    (old.parent / "old").mkdir()
    old.rename(old.parent / "old/kept.manifest")
    (old.parent / closed).chmod(0)
    repository.under = WITHOUT_ROOT_ACCESS if os.geteuid() == 0 else ()
    assert_refused(repository, f"backups/{closed}")
    (old.parent / closed).chmod(0o700)
