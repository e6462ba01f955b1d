"""A release's cluster with a replication factor, body files, a mapping and an HTTP subscription, and
the backup that the release took of it."""

import pytest

from squorum_tests.backup.repository import Directory
from squorum_tests.nodes import stored_placed as placed
from squorum_tests.nodes.placement import read_placement
from squorum_tests.nodes.released import FEATURE_LEVEL, RELEASES, REQUIRED_LEVEL, ROLLING_RELEASES
from squorum_tests.nodes.replicas import wait_until_equal
from squorum_tests.nodes.stored_cluster import StoredCluster, stored_cluster
from squorum_tests.programs.function import Function

PLACED = [it for it in RELEASES if "placed" in it.data_sets]


def each_of(releases):
    return pytest.mark.parametrize("release", releases, ids=str)


@pytest.fixture
def function():
    with Function(placed.FUNCTION) as running:
        yield running


@pytest.fixture
def stored(release, function, make_node, tmp_path):
    """The build under test, running on the data set before the upgrade is finished."""
    arguments = placed.arguments(release.manifest("placed"), function)
    with stored_cluster(release, "placed", tmp_path / "stored", make_node, arguments) as cluster:
        yield cluster


def check_cluster(cluster: StoredCluster, feature_level: int) -> None:
    node = cluster.nodes[-1]
    assert node.status()["feature_level"] == feature_level
    assert {len(it.voters) for it in read_placement(node).shards} == {placed.REPLICATION_FACTOR}
    wait_until_equal(node)


@pytest.mark.long("the short form finishes the upgrade first")
@each_of(PLACED)
def test_data_is_intact_before_the_upgrade_is_finished(stored, release, function):
    placed.check_everything(stored, function)
    check_cluster(stored, max(release.feature_level, REQUIRED_LEVEL))


@each_of(PLACED)
def test_data_is_intact_after_the_upgrade_is_finished(stored, function):
    stored.finish_upgrade()
    stored.restart()
    placed.check_everything(stored, function)
    check_cluster(stored, FEATURE_LEVEL)


@pytest.mark.long("the short form rolls back three nodes")
@pytest.mark.released_binary
@each_of(ROLLING_RELEASES)
def test_release_continues_after_a_rollback(stored, release, function):
    """This build has updated the mapping and delivered messages before the release starts."""
    placed.check_definitions(stored)
    placed.check_mapping(stored, function)
    placed.check_subscription(stored)
    stored.restart(release.binary())
    placed.check_mapping_runs(stored, function)
    placed.check_subscription(stored)
    placed.check_large_messages(stored)
    check_cluster(stored, release.feature_level)


@pytest.mark.long("restarts four nodes twice")
@pytest.mark.released_binary
@each_of(ROLLING_RELEASES)
def test_mapping_that_the_release_enabled_keeps_running(stored, release, function):
    stored.restart(release.binary())
    placed.check_mapping(stored, function)
    stored.restart()
    placed.check_mapping_runs(stored, function)
    stored.finish_upgrade()
    placed.check_mapping_runs(stored, function)


@each_of(PLACED)
def test_backup_is_verified_and_restored(release, function, make_node, tmp_path):
    manifest = release.manifest("placed")
    repository = Directory(release.unpack_backup(tmp_path / "stored"))
    (backup,) = repository.succeed("list")["backups"]
    assert backup["feature_level"] == release.feature_level
    assert repository.verify() == [backup["id"]]

    shards = ("--shards", str(backup["shards"]))
    node = make_node(arguments=(*shards, *placed.arguments(manifest, function)))
    target = StoredCluster([node], manifest, tmp_path)
    target.start()
    repository.restore(node)
    placed.check_everything(target, function)
