"""Data directories of released programs open in this build, with everything in them."""

import datetime
import time

import pytest
from botocore.compat import get_current_datetime

from squorum_tests.faults.wall_clock import WallClock
from squorum_tests.nodes.cluster import Cluster, peers_on_loopback
from squorum_tests.nodes.released import FEATURE_LEVEL, unpack_stored
from squorum_tests.nodes.securing import root_keys, run_secure, secure
from squorum_tests.nodes.stored import check_messages, check_queues
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import ANY
from squorum_tests.sqs.client import ACCOUNT
from squorum_tests.sqs.queue import code_of
from squorum_tests.sqs.topic import RAW, Topic, queue_at, sns_at

AFTER_SECONDS = 5.0


@pytest.fixture
def open_stored(make_node, tmp_path, monkeypatch):
    """Starts nodes on what was stored, soon after that by their clocks, and by those of clients."""

    def open_directories(name: str) -> tuple[dict, Cluster]:
        contents, directories = unpack_stored(name, tmp_path / name)
        ahead_seconds = contents["written_ms"] / 1000 + AFTER_SECONDS - time.time()
        clock = WallClock(tmp_path / "clock")
        clock.set(ahead_seconds)
        ahead = datetime.timedelta(seconds=ahead_seconds)
        monkeypatch.setattr(
            "botocore.auth.get_current_datetime", lambda: get_current_datetime() + ahead
        )
        alone = len(directories) == 1
        peers = [()] if alone else peers_on_loopback(len(directories))
        nodes = []
        for directory, arguments in zip(directories, peers, strict=True):
            nodes.append(make_node(data_dir=directory, arguments=arguments))
            nodes[-1].environment.update(clock.environment)
        cluster = Cluster(nodes)
        cluster.start()
        return contents, cluster

    return open_directories


def finish(cluster: Cluster) -> None:
    cluster.wait_until_well()
    upgraded = cluster.command(0, "upgrade", "finish")
    assert upgraded.returncode == 0, upgraded.stderr


@pytest.mark.parametrize(("name", "finished"), [("one", False), ("one", True), ("three", True)])
def test_everything_is_there(open_stored, name, finished):
    """Also once the update is finished, and after a start with what that has written."""
    contents, cluster = open_stored(name)
    if finished:
        finish(cluster)
        for node in cluster.nodes:
            assert node.stop() == 0
        cluster.start()
    node = cluster.nodes[-1]
    assert node.status()["feature_level"] == (FEATURE_LEVEL if finished else 1)
    sqs = client.sqs(node.endpoint)
    check_queues(sqs, contents)
    check_messages(sqs, node, contents)


@pytest.mark.parametrize("name", ["one", "three"])
def test_what_was_stored_can_be_secured(open_stored, name):
    """Once the update is finished; everything is there for the root, and for nobody else."""
    contents, cluster = open_stored(name)
    refused = run_secure(cluster, "--prepare")
    assert refused.returncode == 1
    assert "squorum upgrade finish" in refused.stderr
    finish(cluster)
    root = root_keys(secure(cluster))[ACCOUNT]
    node = cluster.nodes[-1]
    node.proves_ownership = True
    stranger = client.of_service("sqs", node.endpoint, ANY)
    assert code_of(stranger.list_queues) == "InvalidClientTokenId"
    sqs = client.of_service("sqs", node.endpoint, root)
    check_queues(sqs, contents)
    check_messages(sqs, node, contents)


def test_a_stored_queue_subscribes_once_the_update_is_finished(open_stored):
    _, cluster = open_stored("one")
    sns = sns_at(cluster.endpoints[0])
    assert code_of(lambda: Topic(sns, "t.fifo")) == "InvalidState"
    finish(cluster)
    topic, orders = Topic(sns, "t.fifo"), queue_at(cluster.endpoints[0], "orders.fifo")
    topic.subscribe(orders, **RAW)
    topic.publish("from the topic", "new", "new")
    assert "from the topic" in orders.all_bodies()
