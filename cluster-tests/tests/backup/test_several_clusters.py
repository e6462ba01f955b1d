"""The backups of a replacement cluster never take the place of those of the lost one."""

import shutil
from dataclasses import dataclass

import pytest

from squorum_tests.backup import backlog
from squorum_tests.backup.repository import Directory
from squorum_tests.nodes.cluster import started
from squorum_tests.nodes.node import Node


@dataclass
class History:
    target: Directory
    # The descriptions of each cluster's backups, oldest first.
    lost: list[dict]
    empty: list[dict]


def ids(*backups: dict) -> list[str]:
    return [backup["id"] for backup in backups]


@pytest.fixture(scope="module")
def original(tmp_path_factory):
    target, backups = Directory(tmp_path_factory.mktemp("original") / "repository"), []
    for messages in (range(2), range(0)):
        node = Node(tmp_path_factory.mktemp("source"), arguments=("--shards", "2"))
        with started(node):
            backlog.send(node, messages)
            backups.append([target.create(node)["backup"] for _ in range(3)])
    return History(target, *backups)


@pytest.fixture
def history(original, repository):
    shutil.copytree(original.target.path, repository.path)
    return original


def test_the_operator_chooses_the_cluster_to_restore(history, repository, start_node):
    lost, empty, target = history.lost[-1], history.empty[-1], start_node()
    message = repository.fail("restore", node=target)
    assert f"--cluster {lost['cluster_id']}: backup {lost['id']} with 2 messages" in message
    assert f"--cluster {empty['cluster_id']}: backup {empty['id']} with 0 messages" in message
    assert "no readable backup" in repository.fail("restore", "--cluster", "0" * 32, node=target)
    assert repository.restore(target, "--cluster", lost["cluster_id"][:8])["backup"] == lost
    backlog.consume(target, range(2))


def test_an_unreadable_manifest_may_be_of_another_cluster(history, repository, start_node):
    for backup in history.lost:
        repository.manifest(backup["id"]).write_text("damaged")
    assert "may be of another cluster" in repository.fail("restore", node=start_node())
    assert "an older backup is ignored" in repository.run("verify").stderr


def test_verify_checks_the_newest_backup_of_each_cluster(history, repository):
    lost, empty = history.lost[-1], history.empty[-1]
    assert ids(*repository.succeed("verify")["backups"]) == ids(lost, empty)
    max(repository.chunks(), key=lambda it: it.stat().st_size).unlink()
    assert "1 backup failed" in repository.fail("verify")
    verified = repository.succeed("verify", "--cluster", empty["cluster_id"])
    assert ids(*verified["backups"]) == ids(empty)


def test_prune_counts_each_cluster_separately(history, repository):
    lost, empty = history.lost, history.empty
    assert repository.prune("--keep", "2")["deleted"] == ids(lost[0], empty[0])
    assert repository.verify() == ids(*lost[1:], *empty[1:])


def test_prune_checks_the_newest_backup_of_the_lost_cluster(history, repository):
    max(repository.chunks(), key=lambda it: it.stat().st_size).unlink()
    assert history.lost[-1]["id"] in repository.fail("prune", "--keep", "1")
    assert repository.ids() == ids(*history.lost, *history.empty)
