"""A failing KMS delays messages. It never drops, exposes or blocks them."""

import json
import secrets
import sys

import pytest
from botocore.exceptions import ClientError

from squorum_tests.faults.fake_kms import TRANSIENT_FAULTS, arn_of
from squorum_tests.nodes import keys
from squorum_tests.nodes.cluster import Cluster, output_of, peers_on_loopback
from squorum_tests.nodes.node import Node
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import ROOT
from squorum_tests.sqs.queue import code_of, create_queue, queue_on
from squorum_tests.sqs.redrive import redrive_policy
from squorum_tests.sqs.topic import RAW, Topic, sns_at
from squorum_tests.waiting import wait_for


@pytest.fixture
def node(kms, make_node):
    node = kms.configure(make_node())
    node.start()
    return node


def restart(node):
    """Makes the node forget its data keys."""
    node.kill()
    node.start()


def findings(node):
    return json.dumps(node.status()["findings"])


def test_transient_errors_fail_a_publish_so_that_it_is_retried(node, kms):
    topic, dead = Topic(sns_at(node.endpoint), "t"), queue_on(node, "dead")
    queue = queue_on(node, "jobs", KmsMasterKeyId="jobs")
    topic.subscribe(queue, RedrivePolicy={"deadLetterTargetArn": dead.arn}, **RAW)
    for fault in TRANSIENT_FAULTS:
        kms.faults["jobs"] = fault
        with pytest.raises(ClientError) as caught:
            topic.publish()
        response = caught.value.response
        error = (response["ResponseMetadata"]["HTTPStatusCode"], response["Error"]["Code"])
        assert error in ((400, "Throttling"), (503, "ServiceUnavailable")), fault
    kms.faults.clear()
    topic.publish("at last")
    assert (queue.all_bodies(), dead.counters()) == (["at last"], (0, 0, 0))


def test_a_rejected_key_needs_a_usable_dead_letter_queue(node, kms):
    topic, other = Topic(sns_at(node.endpoint), "t"), queue_on(node, "other")
    dead = queue_on(node, "dead", KmsMasterKeyId="dead")
    topic.subscribe(other, **RAW)
    subscription = topic.subscribe(queue_on(node, "jobs", KmsMasterKeyId="jobs"), **RAW)
    kms.faults |= {"jobs": "DisabledException", "dead": "AccessDeniedException"}
    assert code_of(topic.publish) == "KMSDisabled"
    subscription.set(RedrivePolicy={"deadLetterTargetArn": dead.arn})
    assert code_of(topic.publish) == "KMSAccessDenied"
    del kms.faults["dead"]
    topic.publish("kept")
    assert dead.bodies() == other.bodies() == ["kept"]
    assert node.metric("squorum_topic_notifications_dropped") == 0


@pytest.mark.parametrize("source", ["file", "process"])
def test_expired_credentials_are_loaded_again(kms, make_node, tmp_path, source):
    node, current = kms.configure(make_node()), tmp_path / "current"
    node.environment |= {"AWS_ACCESS_KEY_ID": "", "AWS_SECRET_ACCESS_KEY": ""}
    node.environment["AWS_SHARED_CREDENTIALS_FILE"] = str(current)
    if source == "process":
        script = f"print(open({str(current)!r}).read())"
        config = tmp_path / "config"
        config.write_text(f'[default]\ncredential_process = {sys.executable} -c "{script}"\n')
        node.environment["AWS_CONFIG_FILE"] = str(config)
        node.environment["AWS_SHARED_CREDENTIALS_FILE"] = "/dev/null"

    def issue(id):
        as_file = f"[default]\naws_access_key_id={id}\naws_secret_access_key=s\naws_session_token=t"
        as_json = {"Version": 1, "AccessKeyId": id, "SecretAccessKey": "s", "SessionToken": "t"}
        current.write_text(as_file if source == "file" else json.dumps(as_json))

    issue("first")
    node.start()
    queue = queue_on(node, "jobs", KmsMasterKeyId="jobs")
    kms.faults["first"] = "ExpiredTokenException"
    assert code_of(queue.send) == "ServiceUnavailable"
    assert "ExpiredTokenException" in findings(node)
    assert node.metric("squorum_kms_failing") == 1
    issue("second")
    wait_for(lambda: code_of(queue.send) is None)
    wait_for(lambda: node.metric("squorum_kms_failing") == 0)


def test_the_region_comes_from_the_profile_or_the_arn(kms, make_node, tmp_path):
    config = tmp_path / "config"
    config.write_text("[default]\nregion = eu-west-3\n")
    for key, region in (("master", "eu-west-3"), (arn_of("master", "ap-south-1"), "ap-south-1")):
        node = kms.configure(make_node(), key)
        node.environment["AWS_CONFIG_FILE"] = str(config)
        node.under = ("env", "-u", "AWS_REGION", "-u", "AWS_DEFAULT_REGION")
        kms.calls.clear()
        node.start()
        node.kill()
        assert {call.region for call in kms.calls} == {region}


def test_a_new_cluster_is_not_ready_until_it_can_encrypt(kms, make_node):
    nodes = [make_node(arguments=peers) for peers in peers_on_loopback(3)]
    for node in nodes:
        node.found_closed()
    # Founders without keys must not create the cluster in plaintext, even if one of them leads.
    kms.configure(nodes[0])
    kms.faults["*"] = "AccessDeniedException"
    Cluster(nodes).spawn()
    wait_for(lambda: "AccessDeniedException for master" in Node.readiness(nodes[0]))
    wait_for(
        lambda: "cannot bootstrap the cluster with encryption at rest" in Node.readiness(nodes[2])
    )
    assert not any(node.is_ready() for node in nodes)
    kms.faults.clear()
    nodes[0].wait_until_ready()
    sqs, marker = client.of_service("sqs", nodes[0].endpoint, ROOT, 5), secrets.token_hex(16)
    create_queue(sqs, "jobs").send(marker)
    wait_for(lambda: "lacks the master key kms-1/" in Node.readiness(nodes[2]))
    for node in nodes:
        node.kill()
        for secret in (marker, ROOT.secret):
            assert keys.files_with(node.data_dir, secret.encode()) == []


def test_turning_encryption_on_is_pending_until_the_kms_works(kms, own_node):
    queue = queue_on(own_node, "jobs")
    kms.faults["*"] = "AccessDeniedException"
    restart(kms.configure(own_node))
    queue.send()
    assert "encryption is pending" in findings(own_node)
    assert own_node.metric("squorum_encryption_pending") == 1
    kms.faults.clear()
    wait_for(lambda: own_node.status()["health"] == "healthy")
    assert own_node.metric("squorum_encryption_pending") == 0


@pytest.mark.parametrize("visibility", [0, 30])
def test_one_unreadable_message_holds_up_no_other(node, kms, visibility):
    dead = queue_on(node, "dead")
    redrive = redrive_policy(dead)
    queue = queue_on(node, "jobs", KmsMasterKeyId="bad", RedrivePolicy=redrive)
    unreadable = queue.send("unreadable")["MessageId"]
    queue.set(KmsMasterKeyId="good")
    readable = {queue.send(str(n))["MessageId"] for n in range(20)}
    kms.faults["bad"] = "DisabledException"
    restart(node)

    page = json.loads(node.admin_get(f"/queues/{client.ACCOUNT}/jobs/messages?limit=50", 30)[1])
    assert {message["MessageId"] for message in page["messages"]} == readable
    assert [message["message_id"] for message in page["unreadable"]] == [unreadable]
    received = set()
    while messages := queue.receive(VisibilityTimeout=visibility):
        received |= {message["MessageId"] for message in messages}
        for message in messages:
            queue.delete(message)
    assert received == readable
    assert queue.receive(wait=3, VisibilityTimeout=visibility) == []
    assert sum(queue.counters()) == 1
    assert f"1 message in {queue.arn} cannot be decrypted: {unreadable}" in findings(node)
    assert node.metric("squorum_unreadable_messages", queue="jobs") == 1

    kms.faults.clear()
    wait_for(lambda: node.status()["health"] == "healthy")
    assert queue.receive_one(wait=10)["Attributes"]["ApproximateReceiveCount"] == "1"
    assert dead.counters() == (0, 0, 0)


def test_in_a_fifo_queue_only_the_group_of_an_unreadable_message_waits(node, kms):
    queue = queue_on(node, "jobs.fifo", FifoQueue="true", KmsMasterKeyId="bad")
    queue.send("a1", group="a", id="a1")
    queue.set(KmsMasterKeyId="good")
    for body in ("a2", "b1", "b2"):
        queue.send(body, group=body[0], id=body)
    kms.faults["bad"] = "DisabledException"
    restart(node)
    assert queue.all_bodies() == ["b1", "b2"]
    kms.faults.clear()
    assert queue.bodies(wait=10) == ["a1", "a2"]


def test_a_data_key_that_cannot_be_decrypted_is_not_used(node, kms):
    queue = queue_on(node, "jobs", KmsMasterKeyId="jobs")
    kms.faults["Decrypt"] = "AccessDeniedException"
    assert code_of(queue.send) == "KMS.AccessDeniedException"
    assert queue.counters() == (0, 0, 0)


@pytest.mark.parametrize(
    "restarts", [True, pytest.param(False, marks=pytest.mark.long("waits for the next check"))]
)
def test_an_alias_that_moves_makes_the_old_key_unnecessary(kms, make_node, restarts):
    kms.aliases["alias/squorum"] = "old"
    node = kms.configure(make_node(), "alias/squorum")
    node.start()
    plain, keyed = queue_on(node, "plain"), queue_on(node, "keyed", KmsMasterKeyId="alias/squorum")
    plain.send("a")
    keyed.send("b")
    kms.aliases["alias/squorum"] = "new"
    if restarts:
        restart(node)
    wait_for(lambda: keys.is_sealed_by(keys.keys(node), "kms-2"))
    assert json.loads(output_of(node, "keys", "--output", "json"))["kms_keys"] == [
        {"key": arn_of("new"), "master_keys": ["kms-2"], "messages": 0},
        {"key": arn_of("old"), "master_keys": [], "messages": 1},
    ]
    keyed.delete(keyed.receive_one())
    assert arn_of("old") not in output_of(node, "keys")
    kms.faults["old"] = "DisabledException"
    restart(node)
    assert plain.receive_one()["Body"] == "a"
