"""Damage to a repository is reported clearly, and affects only the backups that use the file."""

import random

import pytest

from squorum_tests.backup import backlog
from squorum_tests.backup.contents import connect, new_queue
from squorum_tests.backup.repository import Directory
from squorum_tests.faults import disk_image
from squorum_tests.faults.admin_proxy import admin_proxy
from squorum_tests.size import seed, size
from squorum_tests.variants import long_variant

OLD, NEW = range(20), range(40)


@pytest.fixture
def choices():
    print(f"SQUORUM_SEED={(chosen := seed())}")
    return random.Random(chosen)


class TwoBackups:
    def __init__(self, node, repository):
        self.node = node
        backlog.send(node, OLD)
        self.old = repository.create(node)["backup"]["id"]
        old_chunks = repository.chunks()
        backlog.send(node, NEW[len(OLD) :])
        self.new = repository.create(node)["backup"]["id"]
        # The largest chunk that only the new backup uses. It contains messages.
        self.chunk = max(repository.chunks() - old_chunks, key=lambda it: it.stat().st_size)


@pytest.fixture
def backups(start_node, repository):
    return TwoBackups(start_node(), repository)


def flip_bit(path, choices):
    content = bytearray(path.read_bytes())
    content[choices.randrange(len(content))] ^= 1 << choices.randrange(8)
    path.write_bytes(content)


@pytest.mark.core
def test_a_flipped_bit_in_any_file_is_found(backups, repository, choices):
    files = sorted(repository.chunks()) + [repository.manifest(it) for it in repository.ids()]
    for path in files * size(1, 10):
        original = path.read_bytes()
        flip_bit(path, choices)
        assert path.name in repository.fail("verify", "--all")
        path.write_bytes(original)
    assert repository.verify() == [backups.old, backups.new]


def restore_until_damage(backups, target, repository, choices) -> str:
    """Damages a chunk after the restore has checked it, and returns the error."""

    def damage(step):
        if '"begin"' in step:
            flip_bit(backups.chunk, choices)
        return True

    with admin_proxy(target, damage) as url:
        return repository.fail("restore", "--admin", url, node=target)


def test_a_restore_stops_at_a_damaged_chunk_and_resumes_after_a_full_backup(
    backups, start_node, repository, choices
):
    error = restore_until_damage(backups, target := start_node(), repository, choices)
    assert f"{backups.chunk}: its contents do not match its checksum" in error
    assert "Run the command again" in error
    assert "create a new backup" in repository.fail("verify")
    repository.succeed("verify", "--id", backups.old)

    repository.create(backups.node, "--full")
    assert len(repository.verify()) == 3
    restored = repository.restore(target)
    assert (restored["backup"]["id"], restored["is_resumed"]) == (backups.new, True)
    backlog.consume(target, NEW)


def test_an_unreadable_target_is_not_reported_as_damage(backups, repository):
    backups.chunk.unlink()
    backups.chunk.mkdir()
    report = repository.fail("verify")
    assert "the target could not be read" in report
    assert "create a new backup" not in report


def test_an_older_backup_replaces_a_failed_restore(backups, start_node, repository, choices):
    error = restore_until_damage(backups, target := start_node(), repository, choices)
    assert "choose another backup with --id" in error
    assert not repository.restore(target, "--id", backups.old)["is_resumed"]
    backlog.consume(target, OLD)


def test_a_missing_chunk_is_found_before_the_cluster_is_changed(backups, start_node, repository):
    backups.chunk.unlink()
    own = new_queue(target := start_node(), "own")
    assert f"{backups.chunk} is missing" in repository.fail("verify")
    assert f"{backups.chunk} is missing" in repository.fail("restore", node=target)
    assert connect(target).list_queues()["QueueUrls"] == [own.url]
    repository.succeed("verify", "--id", backups.old)

    # An ordinary backup also replaces a chunk that is missing or truncated.
    repository.create(backups.node)
    assert len(repository.verify()) == 3
    backups.chunk.write_bytes(backups.chunk.read_bytes()[:-1])
    assert backups.chunk.name in repository.fail("verify")
    repository.create(backups.node)
    assert len(repository.verify()) == 4


def test_a_damaged_manifest_stops_prune_and_is_not_skipped(backups, start_node, repository):
    manifest, chunks = repository.manifest(backups.new), repository.chunks()
    content, target = manifest.read_bytes(), start_node()
    for damaged in (b"", content[: len(content) // 2], content + b"\0"):
        manifest.write_bytes(damaged)
        listed = repository.fail("list")
        assert manifest.name in listed
        assert backups.old in listed
        assert manifest.name in repository.fail("verify")
        assert "choose an older backup with --id" in repository.fail("restore", node=target)
        assert "nothing was deleted" in repository.fail("prune", "--keep", "1")
        assert repository.chunks() == chunks
    repository.restore(target, "--id", backups.old)
    backlog.consume(target, OLD)


@pytest.mark.root
@pytest.mark.skipif(not disk_image.is_supported("ext4"), reason="needs root to mount ext4")
@pytest.mark.parametrize("free_bytes", [long_variant(0), 300_000])
def test_a_full_target_leaves_older_backups_intact(start_node, tmp_path, free_bytes):
    with disk_image.DiskImage(tmp_path / "target", 32 << 20) as disk:
        repository = Directory(disk.mount_point / "repository")
        backlog.send(node := start_node(), OLD)
        old = repository.create(node)["backup"]["id"]
        backlog.send(node, NEW[len(OLD) :])
        (reserved := disk.mount_point / "reserved").write_bytes(bytes(free_bytes))
        disk.fill()
        reserved.unlink()
        for options in ((), ("--full",)):
            error = repository.fail("create", *options, node=node)
            assert "No space left on device" in error
            assert repository.location in error
            assert repository.verify() == [old]

        disk.remove_filler()
        repository.create(node)
        assert len(repository.verify()) == 2
