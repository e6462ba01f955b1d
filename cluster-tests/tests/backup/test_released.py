"""The data that released versions wrote can be salvaged or backed up, and then restored."""

from unittest import mock

import pytest

from squorum_tests.backup.fingerprint import fingerprint
from squorum_tests.nodes import stored_placed as placed
from squorum_tests.nodes import stored_secured as secured
from squorum_tests.nodes.released import FIRST_RELEASE, RELEASES
from squorum_tests.nodes.stored import check_messages, check_queues
from squorum_tests.nodes.stored_cluster import StoredCluster, stored_cluster
from squorum_tests.sqs import client

MONTH_SECONDS = 30 * 86_400
LONG = pytest.mark.long("the short form covers one data set of each release")


@pytest.fixture
def restore(make_node, repository, tmp_path):
    """Restores into a new node whose clock is `age_seconds` after the data was written."""

    def into_new_node(manifest, backup, age_seconds):
        assert repository.verify()[-1] == backup["id"]
        node = make_node(arguments=("--shards", str(backup["shards"])))
        (directory := tmp_path / "target").mkdir()
        target = StoredCluster([node], manifest, directory)
        target.set_age(age_seconds)
        target.start()
        repository.restore(node)
        return target

    return into_new_node


def check_plain(target):
    sqs = client.sqs(target.endpoints[0])
    check_queues(sqs, target.manifest)
    check_messages(sqs, target.nodes[0], target.manifest, shift_seconds_max=300)


@pytest.mark.parametrize(
    ("release", "data_set"),
    [
        pytest.param(release, name, marks=() if name == release.data_sets[-1] else LONG)
        for release in RELEASES
        for name in release.data_sets
        if name != "placed"
    ],
    ids=str,
)
def test_one_stored_data_directory_is_salvaged(repository, restore, tmp_path, release, data_set):
    manifest, data_dirs = release.unpack(data_set, tmp_path / "stored")
    before = fingerprint(data_dirs[-1])
    report = repository.salvage(data_dirs[-1])
    assert fingerprint(data_dirs[-1]) == before
    assert report["backup"]["feature_level"] == release.feature_level
    if data_set != "secured":
        # Time does not pass in a backup, except for the messages that later releases schedule.
        age_seconds = MONTH_SECONDS if release == FIRST_RELEASE else 0
        check_plain(restore(manifest, report["backup"], age_seconds))
        return
    # The stored session is valid for only an hour.
    target = restore(manifest, report["backup"], 60)
    with mock.patch("botocore.auth.get_current_datetime", target.now):
        published = secured.STORED_MESSAGES + 4
        secured.publish(target, range(secured.STORED_MESSAGES, published))
        secured.check_master_key(target)
        secured.check_authentication(target)
        secured.check_user(target)
        secured.check_topics(target)
        secured.check_deliveries(target, published)
        secured.check_role(target)
        secured.check_session_expiry(target)
    target.stop()
    secured.check_no_plaintext(target)


@pytest.mark.parametrize("release", [it for it in RELEASES if "placed" in it.data_sets], ids=str)
def test_half_of_a_cluster_with_a_replication_factor_is_salvaged(
    repository, restore, tmp_path, release
):
    """Any two of the four nodes have a replica of every shard between them."""
    manifest, data_dirs = release.unpack("placed", tmp_path / "stored")
    report = repository.salvage(*data_dirs[-2:])
    assert report["backup"]["feature_level"] == release.feature_level
    target = restore(manifest, report["backup"], 60)
    placed.check_definitions(target)
    placed.check_large_messages(target)


@pytest.mark.parametrize("is_finished", [True, pytest.param(False, marks=LONG)])
def test_an_upgraded_cluster_is_backed_up(repository, restore, make_node, tmp_path, is_finished):
    with stored_cluster(FIRST_RELEASE, "three", tmp_path / "stored", make_node) as source:
        if is_finished:
            source.finish_upgrade()
        report = repository.create(source.nodes[0])
        source.stop()
    assert report["warning"] is None
    check_plain(restore(source.manifest, report["backup"], MONTH_SECONDS))
