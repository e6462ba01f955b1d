"""Every build verifies and restores the sample backups in `cluster-tests/backups`."""

import json
from unittest import mock

import pytest

from squorum_tests.backup import contents
from squorum_tests.backup.repository import Directory
from squorum_tests.backup.sample import BOUNCING_BODIES, BOUNCING_QUEUES
from squorum_tests.nodes.stored_cluster import StoredCluster
from squorum_tests.repository import ROOT
from squorum_tests.waiting import wait_for

YEAR_SECONDS = 365 * 86_400


@pytest.mark.parametrize("name", ["format-1"])
def test_a_sample_is_restored_a_year_later(make_node, secured, function, tmp_path, name):
    sample = ROOT / "cluster-tests/backups" / name
    expected = json.loads((sample / "expected.json").read_text())
    repository, backup = Directory(sample / "repository"), expected["backup"]
    assert repository.verify() == [backup["id"]]

    secured(node := make_node(arguments=("--shards", str(backup["shards"]))))
    target = StoredCluster([node], expected, tmp_path)
    target.set_age(YEAR_SECONDS)
    target.start()
    contents.assert_includes(repository.restore(node)["backup"], backup)
    with mock.patch("botocore.auth.get_current_datetime", target.now):
        contents.check(node, expected["contents"], function)
        check_pending_dead_letters(node)


def check_pending_dead_letters(node):
    queues = [contents.queue_of(node, name) for name in BOUNCING_QUEUES]
    wait_for(lambda: sum(sum(it.counters()) for it in queues) == len(BOUNCING_BODIES))
    for queue in queues:
        queue.set(RedrivePolicy="")
    assert sorted(body for it in queues for body in it.all_bodies()) == BOUNCING_BODIES
