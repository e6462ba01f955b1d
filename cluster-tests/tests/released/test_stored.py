"""The build under test opens the data directories of every release and finds all of their data."""

import pytest

from squorum_tests.nodes import keys
from squorum_tests.nodes import stored_secured as secured
from squorum_tests.nodes.exposure import reported_secrets
from squorum_tests.nodes.released import (
    CLUSTER_KEYS_LEVEL,
    FEATURE_LEVEL,
    NEW_IDS_ON_MOVE_LEVEL,
    RELEASES,
    REQUIRED_LEVEL,
    ROLLING_RELEASES,
    tier_of,
)
from squorum_tests.nodes.securing import root_keys, secure
from squorum_tests.nodes.stored import bodies, check_messages, check_queues, queue, receive_exactly
from squorum_tests.nodes.stored_cluster import stored_cluster
from squorum_tests.sqs import client, redrive
from squorum_tests.sqs.access_keys import ANY
from squorum_tests.sqs.client import ACCOUNT
from squorum_tests.sqs.queue import Queue, code_of, create_queue
from squorum_tests.sqs.topic import RAW, Topic, queue_at, sns_at


def each_release_with(*data_sets: str, levels: range = range(FEATURE_LEVEL + 1)):
    """Selects the releases whose feature level is in `levels`."""
    cases = []
    for name in data_sets:
        releases = [it for it in RELEASES if name in it.data_sets and it.feature_level in levels]
        cases += [pytest.param(it, name, marks=tier_of(it, releases)) for it in releases]
    return pytest.mark.parametrize(("release", "data_set"), cases, ids=str)


@pytest.fixture
def stored(release, data_set, make_node, tmp_path):
    """The build under test, running on the data set before the upgrade is finished."""
    with stored_cluster(release, data_set, tmp_path / "stored", make_node) as cluster:
        assert_feature_level(cluster, max(release.feature_level, REQUIRED_LEVEL))
        assert cluster.nodes[-1].status()["placement"]["replication_factor"] == 3
        yield cluster


def roll_back(cluster, release) -> None:
    """Restarts the cluster with the oldest release that can open its converted data."""
    cluster.restart((release if release in ROLLING_RELEASES else ROLLING_RELEASES[0]).binary())


def assert_feature_level(cluster, level: int) -> None:
    assert cluster.nodes[-1].status()["feature_level"] == level


def check_queues_and_messages(cluster, sqs) -> None:
    check_queues(sqs, cluster.manifest)
    check_messages(sqs, cluster.nodes[-1], cluster.manifest)


@pytest.mark.core
@each_release_with("one")
def test_data_is_intact_before_the_upgrade_is_finished(stored):
    check_queues_and_messages(stored, client.sqs(stored.endpoints[-1]))


@each_release_with("one", "three")
def test_data_is_intact_after_the_upgrade_is_finished(stored):
    stored.finish_upgrade()
    stored.restart()
    assert_feature_level(stored, FEATURE_LEVEL)
    check_queues_and_messages(stored, client.sqs(stored.endpoints[-1]))


@pytest.mark.released_binary
@each_release_with("one")
def test_release_reads_what_this_build_wrote(stored, release):
    endpoint = stored.endpoints[-1]
    queue_at(endpoint, "new").send("written by this build")
    roll_back(stored, release)
    sqs = client.sqs(endpoint)
    assert bodies(receive_exactly(queue(sqs, "new"), 1)) == ["written by this build"]
    check_messages(sqs, stored.nodes[-1], stored.manifest)


@each_release_with("one", "three")
def test_authentication_can_be_enabled(stored):
    stored.finish_upgrade()
    root = root_keys(secure(stored))[ACCOUNT]
    node = stored.nodes[-1]
    node.proves_ownership = True
    unknown = client.of_service("sqs", node.endpoint, ANY)
    assert code_of(unknown.list_queues) == "InvalidClientTokenId"
    check_queues_and_messages(stored, client.of_service("sqs", node.endpoint, root))


@each_release_with("one")
def test_stored_queue_can_subscribe_to_a_topic(stored):
    sns = sns_at(stored.endpoints[0])
    topic, orders = Topic(sns, "t.fifo"), queue_at(stored.endpoints[0], "orders.fifo")
    topic.subscribe(orders, **RAW)
    topic.publish("from the topic", "new", "new")
    assert "from the topic" in orders.all_bodies()


@pytest.mark.parametrize(
    "stage",
    [
        pytest.param("unfinished", marks=pytest.mark.long("the other stages begin with this one")),
        pytest.param("rolled-back", marks=pytest.mark.released_binary),
        pytest.param("finished", marks=pytest.mark.core),
    ],
)
@each_release_with("secured")
def test_secured_cluster_is_intact(stored, release, stage):
    """Checks the stored messages together with new ones that the build under test has published."""
    published = secured.STORED_MESSAGES + 4
    secured.publish(stored, range(secured.STORED_MESSAGES, published))
    if stage == "rolled-back":
        roll_back(stored, release)
    elif stage == "finished":
        stored.finish_upgrade()
        stored.restart()
        assert_feature_level(stored, FEATURE_LEVEL)

    secured.check_master_key(stored)
    secured.check_authentication(stored)
    secured.check_user(stored)
    secured.check_topics(stored)
    secured.check_deliveries(stored, published)
    secured.check_role(stored)
    secured.check_session_expiry(stored)
    stored.stop()
    secured.check_no_plaintext(stored)


@each_release_with("secured", levels=range(CLUSTER_KEYS_LEVEL))
def test_stored_keys_are_reported_and_can_be_rotated(stored):
    node, sqs = stored.nodes[-1], secured.connect(stored, "sqs")
    root = stored.manifest["root"][0]
    expected = {root: "possibly", "session/1": "possibly", "sns/1": "possibly"}
    expected["receipt-handle/1"] = "yes"
    assert reported_secrets(node) == expected
    early = queue(sqs, "ledger.fifo")
    message = early.receive_one(VisibilityTimeout=600)

    keys.rotate(node, *keys.SIGNING_KEYS)
    assert reported_secrets(node) == expected
    identify = secured.connect(stored, "sts", "session").get_caller_identity
    assert identify()["Arn"] == secured.SESSION_ARN
    secured.check_even(stored, secured.STORED_MESSAGES)
    early.delete(message)
    early.send("duplicate", group="g0", id="e0")
    assert early.counters() == (secured.STORED_MESSAGES - 1, 0, 0)
    late = create_queue(sqs, "late.fifo")
    unkeyed = keys.keys(node)["exposure"]["unkeyed_digests"]
    assert early.arn in unkeyed
    assert late.arn not in unkeyed

    keys.rotate(node, *keys.SIGNING_KEYS, "--revoke")
    assert code_of(identify) == "InvalidClientTokenId"
    assert reported_secrets(node) == {root: "possibly"}


@pytest.mark.released_binary
@pytest.mark.long("the short form rotates the keys of an older release")
@each_release_with("secured", levels=range(CLUSTER_KEYS_LEVEL, FEATURE_LEVEL + 1))
def test_keys_can_be_rotated_before_a_rollback(stored, release):
    """A release that has cluster keys accepts the ones that this build has created."""
    node = stored.nodes[-1]
    assert reported_secrets(node) == {}
    keys.rotate(node, *keys.SIGNING_KEYS)
    identify = secured.connect(stored, "sts", "session").get_caller_identity
    assert identify()["Arn"] == secured.SESSION_ARN
    roll_back(stored, release)
    assert identify()["Arn"] == secured.SESSION_ARN
    secured.check_even(stored, secured.STORED_MESSAGES)


def keep_one_message(source: Queue) -> None:
    for _ in range(sum(source.counters()) - 1):
        source.delete(source.receive_one())


@each_release_with("secured", levels=range(NEW_IDS_ON_MOVE_LEVEL))
def test_stored_encrypted_copies_get_new_ids_when_moved(stored):
    sqs = secured.connect(stored, "sqs")
    for name in ("even", "ledger.fifo"):
        keep_one_message(source := queue(sqs, name))
        redrive.check_new_ids(source, create_queue(sqs, f"dead-{name}"))
