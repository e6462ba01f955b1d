"""`prune` never deletes the backup that a user would need most."""

import shutil

from squorum_tests.backup import backlog
from squorum_tests.faults.damage import flip


def test_a_new_cluster_does_not_displace_the_last_backup_of_a_lost_one(start_node, repository):
    backlog.send(lost := start_node(), range(10))
    oldest, *last = (repository.create_id(lost) for _ in range(3))
    replacement = start_node()
    empty = [repository.create_id(replacement) for _ in range(2)]
    pruned = repository.prune("--keep", "2")
    assert (pruned["deleted"], pruned["kept"]) == ([oldest], [*last, *empty])
    repository.restore(replacement)
    backlog.consume(replacement, range(10))


def test_a_named_backup_is_kept_and_never_counts_as_the_newest(start_node, repository):
    first = repository.create_id(node := start_node())
    shutil.copy(repository.manifest(first), repository.manifest("before_upgrade"))
    backlog.send(node, range(10))
    newest = repository.create_id(node)
    (stray := repository.path / "locks/README").touch()
    pruned = repository.prune("--keep", "1")
    assert (pruned["deleted"], pruned["kept"]) == ([first], ["before_upgrade", newest])
    assert repository.verify() == ["before_upgrade", newest]
    assert [it["id"] for it in repository.succeed("verify")["backups"]] == [newest]
    assert stray.exists()


def test_a_damaged_or_incomplete_backup_does_not_replace_intact_ones(start_node, repository):
    intact = repository.create_id(node := start_node())
    old_chunks = repository.chunks()
    backlog.send(node, range(10))
    incomplete = repository.create_id(node)
    chunk = max(repository.chunks() - old_chunks, key=lambda it: it.stat().st_size)
    for damage in (lambda: flip(chunk, chunk.stat().st_size - 1), chunk.unlink):
        damage()
        assert "nothing was deleted" in repository.fail("prune", "--keep", "1")
        assert repository.ids() == [intact, incomplete]


def test_a_target_without_backups_is_an_error(repository):
    repository.path.mkdir()
    assert "contains no backups" in repository.fail("prune", "--keep", "1")
