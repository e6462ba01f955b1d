"""Files that Squorum did not write are ignored, and are never deleted."""

import os
import shutil

import pytest

from squorum_tests.backup import backlog
from squorum_tests.backup.bucket import PREFIX
from squorum_tests.backup.repository import Directory, Repository
from squorum_tests.backup.services import S3
from squorum_tests.variants import long_variant

DIGEST = "ab" * 32
LOCK = "prune-0123456789abcdef"
OTHER_ID = "20990101T000000000Z-0123abcd"
NAMES = (
    *(f"{folder}.DS_Store" for folder in ("", "backups/", "chunks/", "chunks/ab/", "locks/")),
    f"backups/._{OTHER_ID}.manifest",
    f"backups/old/{OTHER_ID}.manifest",
    f"backups/@eaDir/{OTHER_ID}.manifest/SYNOINDEX_MEDIA_INFO",
    f"backups/{OTHER_ID} (conflicted copy).manifest",
    "backups/100% of a#b?.txt",
    "backups/Icon\r",
    "chunks/ab/bell\x07",
    "chunks/ab/.nfs000000000123456700000001",
    f"chunks/ab/._{DIGEST}",
    f"chunks/ab/{DIGEST}#notes",
    f"chunks/old/{DIGEST}",
    f"chunks/old/{DIGEST}#1",
    f"locks/._{LOCK}",
    f"locks/old/{LOCK}",
    "locks/prune-notes.txt",
)
# These keys cannot be the names of files.
KEYS = (
    *("", "backups/", "chunks/", "chunks/ab/", "locks/", f"backups/{OTHER_ID}.manifest/"),
    *(f"backups//{OTHER_ID}.manifest", "backups/../notes", f"chunks/ab/{DIGEST}/"),
)
WITHOUT_ROOT_ACCESS = ("setpriv", "--bounding-set=-dac_override,-dac_read_search")


def assert_usable(repository, old, source, target):
    assert repository.ids() == [old]
    created = repository.run("create", node=source)
    assert (created.returncode, created.stderr) == (0, "")
    _, new = repository.verify()
    pruned = repository.prune("--keep", "1")
    assert (pruned["deleted"], pruned["kept"]) == ([old], [new])
    assert repository.restore(target)["backup"]["id"] == new
    backlog.consume(target, range(10))


def test_in_a_directory(repository, ten_messages, start_node):
    old = repository.create_id(ten_messages)
    not_utf8 = [os.fsdecode(b"%s/caf\xe9" % it) for it in (b"backups", b"chunks", b"locks")]
    paths = [repository.path / name for name in (*NAMES, *not_utf8)]
    for path in paths:
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text("foreign")
    for folder in ("", "backups", "chunks", "chunks/ab", "locks"):
        paths += [repository.path / folder / name for name in ("lost+found", "dangling", "loop")]
        paths[-3].mkdir(mode=0)
        paths[-2].symlink_to("absent")
        paths[-1].symlink_to(".")
    paths.append(repository.manifest("folder"))
    paths[-1].mkdir()
    paths.append(repository.manifest("latest"))
    paths[-1].symlink_to("absent.manifest")
    repository.under = WITHOUT_ROOT_ACCESS if os.geteuid() == 0 else ()
    assert_usable(repository, old, ten_messages, start_node())
    assert [path for path in paths if not os.path.lexists(path)] == []


def test_a_copy_of_a_manifest_keeps_its_chunks_under_any_name(repository, start_node):
    backlog.send(node := start_node(), range(10))
    old = repository.create_id(node)
    copy = shutil.copy(repository.manifest(old), repository.manifest("vor der Änderung"))
    backlog.consume(node, range(10))
    new = repository.create_id(node)
    assert "vor der Änderung" in repository.run("prune", "--keep", "1").stderr
    copy.rename(repository.manifest("before"))
    assert repository.verify() == ["before", new]


def test_in_a_bucket(bucket, ten_messages, start_node):
    old = bucket.create_id(ten_messages)
    keys = {f"{PREFIX}/{name}" for name in (*NAMES, *KEYS)}
    for key in keys:
        bucket.s3.put(key)
    assert_usable(bucket, old, ten_messages, start_node())
    bucket.s3.age(130)
    bucket.prune()
    assert keys - bucket.s3.keys("") == set()


def test_a_copy_of_the_manifests_is_not_a_backup(repository, ten_messages):
    old = repository.create_id(ten_messages)
    copy = shutil.copytree(repository.path / "backups", repository.path / "copy")
    copy.rename(repository.path / "backups/old")
    new = repository.create_id(ten_messages)
    assert repository.prune("--keep", "1")["deleted"] == [old]
    assert repository.verify() == [new]
    assert repository.manifest(f"old/{old}").exists()


@pytest.mark.parametrize("kind", ["directory", "bucket"])
@pytest.mark.parametrize("below", ["backups", long_variant("chunks")])
def test_another_target_below_the_prefix(repository, bucket_of, ten_messages, kind, below):
    if kind == "directory":
        outer, inner = repository, Directory(repository.path / below)
    else:
        outer = bucket_of(S3)
        inner = Repository(f"{outer.location}/{below}", outer.home, **outer.environment)
    old, nested, new = (it.create_id(ten_messages) for it in (outer, inner, outer))
    assert outer.prune("--keep", "1")["deleted"] == [old]
    assert (outer.verify(), inner.verify()) == ([new], [nested])
