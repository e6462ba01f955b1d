"""The build under test opens the data directories of every release and finds all of their data."""

import pytest

from squorum_tests.nodes import keys
from squorum_tests.nodes import stored_secured as secured
from squorum_tests.nodes.exposure import reported_secrets
from squorum_tests.nodes.released import (
    AUTHENTICATION_LEVEL,
    CLUSTER_KEYS_LEVEL,
    FEATURE_LEVEL,
    NEW_IDS_ON_MOVE_LEVEL,
    PUSH_DELIVERY_LEVEL,
    RELEASES,
    TOPICS_LEVEL,
    tier_of,
)
from squorum_tests.nodes.securing import root_keys, run_secure, secure
from squorum_tests.nodes.stored import bodies, check_messages, check_queues, queue, receive_exactly
from squorum_tests.nodes.stored_cluster import stored_cluster
from squorum_tests.programs.function import Function
from squorum_tests.sqs import client, redrive
from squorum_tests.sqs.access_keys import ANY
from squorum_tests.sqs.client import ACCOUNT
from squorum_tests.sqs.mapping import Mapping, lambda_at, rejected
from squorum_tests.sqs.queue import Queue, code_of, refused
from squorum_tests.sqs.topic import RAW, Topic, queue_at, sns_at
from squorum_tests.sqs.web_subscriber import WebSubscriber, subscribe


def each_release_with(*data_sets: str, levels: range = range(FEATURE_LEVEL + 1)):
    """Selects the releases whose feature level is in `levels`."""
    cases = []
    for name in data_sets:
        releases = [it for it in RELEASES if name in it.data_sets and it.feature_level in levels]
        cases += [pytest.param(it, name, marks=tier_of(it, releases)) for it in releases]
    return pytest.mark.parametrize(("release", "data_set"), cases, ids=str)


@pytest.fixture
def stored(release, data_set, make_node, tmp_path):
    """The build under test, running on the data set at the feature level of the release."""
    with stored_cluster(release, data_set, tmp_path / "stored", make_node) as cluster:
        assert_feature_level(cluster, release.feature_level)
        yield cluster


def assert_feature_level(cluster, level: int) -> None:
    assert cluster.nodes[-1].status()["feature_level"] == level


def check_queues_and_messages(cluster, sqs) -> None:
    check_queues(sqs, cluster.manifest)
    check_messages(sqs, cluster.nodes[-1], cluster.manifest)


@each_release_with("one")
def test_data_is_intact_before_the_upgrade_is_finished(stored, release):
    check_queues_and_messages(stored, client.sqs(stored.endpoints[-1]))
    assert_feature_level(stored, release.feature_level)


@each_release_with("one", "three")
def test_data_is_intact_after_the_upgrade_is_finished(stored):
    stored.finish_upgrade()
    stored.restart()
    assert_feature_level(stored, FEATURE_LEVEL)
    check_queues_and_messages(stored, client.sqs(stored.endpoints[-1]))


@each_release_with("one")
def test_release_reads_what_this_build_wrote(stored, release):
    endpoint = stored.endpoints[-1]
    queue_at(endpoint, "new").send("written by this build")
    stored.restart(release.binary())
    sqs = client.sqs(endpoint)
    assert bodies(receive_exactly(queue(sqs, "new"), 1)) == ["written by this build"]
    check_messages(sqs, stored.nodes[-1], stored.manifest)


@each_release_with("one", "three")
def test_authentication_can_be_enabled(stored, release):
    if release.feature_level < AUTHENTICATION_LEVEL:
        result = run_secure(stored, "--prepare")
        assert result.returncode == 1
        assert "squorum upgrade finish" in result.stderr
    stored.finish_upgrade()
    root = root_keys(secure(stored))[ACCOUNT]
    node = stored.nodes[-1]
    node.proves_ownership = True
    unknown = client.of_service("sqs", node.endpoint, ANY)
    assert code_of(unknown.list_queues) == "InvalidClientTokenId"
    check_queues_and_messages(stored, client.of_service("sqs", node.endpoint, root))


@each_release_with("one")
def test_stored_queue_can_subscribe_to_a_topic(stored, release):
    sns = sns_at(stored.endpoints[0])
    if release.feature_level < TOPICS_LEVEL:
        assert code_of(lambda: Topic(sns, "t.fifo")) == "InvalidState"
    stored.finish_upgrade()
    topic, orders = Topic(sns, "t.fifo"), queue_at(stored.endpoints[0], "orders.fifo")
    topic.subscribe(orders, **RAW)
    topic.publish("from the topic", "new", "new")
    assert "from the topic" in orders.all_bodies()


@each_release_with("one", levels=range(PUSH_DELIVERY_LEVEL))
def test_push_delivery_waits_for_the_upgrade(stored, release):
    """The rejected requests store nothing, so the release can still open the data directory."""
    (node,) = stored.nodes
    api, sns, source = lambda_at(node.endpoint), sns_at(node.endpoint), queue_at(node.endpoint, "q")
    source.send("queued")
    with Function("work") as function:
        hook = function.endpoint.route("/hook")
        node.arguments = settings = ("--function", f"work={function.url}", "--push-allow", hook.url)
        stored.restart()
        with rejected("…squorum upgrade finish"):
            Mapping(api, source.arn, "work")
        if release.feature_level >= TOPICS_LEVEL:
            for endpoint in (hook.url, function.arn):
                with refused("InvalidParameter", "…squorum upgrade finish…"):
                    subscribe(Topic(sns, "t"), endpoint)

        node.arguments = ()
        stored.restart(release.binary())
        assert queue_at(node.endpoint, "q").counters() == (1, 0, 0)
        node.arguments = settings
        stored.restart()
        stored.finish_upgrade()
        topic = Topic(sns, "t")
        assert api.list_event_source_mappings()["EventSourceMappings"] == []
        assert (topic.subscriptions(), function.endpoint.connections) == ([], 0)

        Mapping(api, source.arn, "work")
        assert function.wait_for_records(1)[0]["body"] == "queued"
        subscriber = WebSubscriber(topic, hook).confirm()
        subscribe(topic, function.arn)
        topic.publish("published")
        assert subscriber.messages(1) == ["published"]
        assert function.wait_for_records(2)[1]["Sns"]["Message"] == "published"


@pytest.mark.parametrize(
    "stage",
    [
        pytest.param("unfinished", marks=pytest.mark.long("the other stages begin with this one")),
        "rolled-back",
        "finished",
    ],
)
@each_release_with("secured")
def test_secured_cluster_is_intact(stored, release, stage):
    """Checks the stored messages together with new ones that the build under test has published."""
    published = secured.STORED_MESSAGES + 4
    secured.publish(stored, range(secured.STORED_MESSAGES, published))
    if stage == "rolled-back":
        stored.restart(release.binary())
    elif stage == "finished":
        stored.finish_upgrade()
        stored.restart()
    assert_feature_level(stored, FEATURE_LEVEL if stage == "finished" else release.feature_level)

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
def test_stored_keys_are_reported_and_can_be_rotated(stored, release):
    node, sqs = stored.nodes[-1], secured.connect(stored, "sqs")
    root = stored.manifest["root"][0]
    expected = {root: "possibly", "session/1": "possibly", "sns/1": "possibly"}
    expected["receipt-handle/1"] = "yes"
    assert reported_secrets(node) == expected
    assert "squorum upgrade finish" in keys.run_keys(node, "rotate", "session").stderr
    early = new_fifo_queue(sqs, "early.fifo")
    early.send("first", group="g", id="same")
    stored.restart(release.binary())
    early.send("duplicate", group="g", id="same")
    message = early.receive_one(VisibilityTimeout=600)
    stored.restart()

    stored.finish_upgrade()
    keys.rotate(node, *keys.SIGNING_KEYS)
    assert reported_secrets(node) == expected
    identify = secured.connect(stored, "sts", "session").get_caller_identity
    assert identify()["Arn"] == secured.SESSION_ARN
    secured.check_even(stored, secured.STORED_MESSAGES)
    early.delete(message)
    early.send("duplicate", group="g", id="same")
    assert early.counters() == (0, 0, 0)
    late = new_fifo_queue(sqs, "late.fifo")
    unkeyed = keys.keys(node)["exposure"]["unkeyed_digests"]
    assert early.arn in unkeyed
    assert late.arn not in unkeyed

    keys.rotate(node, *keys.SIGNING_KEYS, "--revoke")
    assert code_of(identify) == "InvalidClientTokenId"
    assert reported_secrets(node) == {root: "possibly"}


@pytest.mark.long("the short form rotates the keys of an older release")
@each_release_with("secured", levels=range(CLUSTER_KEYS_LEVEL, FEATURE_LEVEL + 1))
def test_keys_can_be_rotated_before_a_rollback(stored, release):
    """A release that has cluster keys accepts the ones that this build has created."""
    node = stored.nodes[-1]
    assert reported_secrets(node) == {}
    keys.rotate(node, *keys.SIGNING_KEYS)
    identify = secured.connect(stored, "sts", "session").get_caller_identity
    assert identify()["Arn"] == secured.SESSION_ARN
    stored.restart(release.binary())
    assert identify()["Arn"] == secured.SESSION_ARN
    secured.check_even(stored, secured.STORED_MESSAGES)


def new_fifo_queue(sqs, name: str) -> Queue:
    return Queue(
        sqs, sqs.create_queue(QueueName=name, Attributes={"FifoQueue": "true"})["QueueUrl"]
    )


def keep_one_message(source: Queue) -> None:
    for _ in range(sum(source.counters()) - 1):
        source.delete(source.receive_one())


@each_release_with("secured", levels=range(NEW_IDS_ON_MOVE_LEVEL))
def test_stored_encrypted_copies_get_new_ids_when_moved(stored):
    stored.finish_upgrade()
    sqs = secured.connect(stored, "sqs")
    for name in ("even", "ledger.fifo"):
        attributes = {"FifoQueue": "true"} if name.endswith(".fifo") else {}
        dead = Queue(
            sqs, sqs.create_queue(QueueName=f"dead-{name}", Attributes=attributes)["QueueUrl"]
        )
        keep_one_message(source := queue(sqs, name))
        redrive.check_new_ids(source, dead)


@each_release_with("one", levels=range(NEW_IDS_ON_MOVE_LEVEL))
def test_level_5_behavior_waits_for_the_upgrade(stored):
    endpoint = stored.endpoints[-1]
    source, dead = queue_at(endpoint, "source.fifo"), queue_at(endpoint, "target.fifo")
    redrive.send_dead_letters(source, dead)
    dead.set(RedriveAllowPolicy=redrive.DENY_ALL)
    message_id = source.send(group="g", id="original")["MessageId"]
    _, buried = redrive.dead_letter(source, dead)
    assert buried["Attributes"]["MessageDeduplicationId"] == "original"
    redrive.move_back(dead)
    returned = source.receive_one(ReceiveRequestAttemptId="a")
    assert returned["MessageId"] == message_id
    source.delete(returned)
    assert source.receive(ReceiveRequestAttemptId="a") == []

    stored.finish_upgrade()
    source.send("stays", group="g", id="second")
    assert [source.bodies(VisibilityTimeout=0) for _ in range(3)] == [["stays"]] * 3
