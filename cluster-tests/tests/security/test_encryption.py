"""Encryption at rest: what is on disk, and what happens without the key."""

import json
import re
import secrets
import signal
import time

import pytest
from botocore.exceptions import ClientError

from squorum_tests.nodes import keys
from squorum_tests.nodes.peer_port import refusal
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import ROOT
from squorum_tests.sqs.identities import new_user
from squorum_tests.sqs.queue import Queue, code_of, queue_on


def send_marked(queue: Queue, marker: str) -> None:
    attribute = {"DataType": "String", "StringValue": marker}
    queue.send(marker, group="g", id=marker, MessageAttributes={"secret": attribute})


@pytest.fixture
def sealed_node(make_node):
    node = make_node()
    keys.use_master_keys(node, "one")
    node.start()
    keys.wait_until_sealed(node, "one")
    return node


@pytest.mark.core
def test_nothing_of_a_message_is_readable_on_any_disk(make_cluster):
    cluster = make_cluster()
    cluster.start()
    before, after = secrets.token_hex(32), secrets.token_hex(32)
    send_marked(queue_on(cluster.nodes[0], "jobs.fifo", FifoQueue="true"), before)
    for index, node in enumerate(cluster.nodes):
        assert node.stop() == 0
        keys.use_master_keys(node, "one")
        cluster.start_node(index)
    keys.wait_until_sealed(cluster.nodes[0], "one")
    queue = queue_on(cluster.nodes[1], "jobs.fifo", FifoQueue="true")
    send_marked(queue, after)
    received = queue.receive(maximum=10, wait=5)
    assert [message["Body"] for message in received] == [before, after]
    for message in received:
        assert message["MessageAttributes"]["secret"]["StringValue"] == message["Body"]
        assert message["Attributes"]["MessageDeduplicationId"] == message["Body"]
    for node in cluster.nodes:
        assert node.stop() == 0
        # The first one shows that the search finds what is readable.
        assert keys.files_with(node.data_dir, before.encode())
        assert keys.files_with(node.data_dir, after.encode()) == []


@pytest.mark.core
def test_secrets_of_users_are_sealed_too(make_node):
    node = make_node()
    node.found_closed()
    keys.use_master_keys(node, "one")
    node.start()
    keys.wait_until_sealed(node, "one")
    iam = client.of_service("iam", node.endpoint, ROOT)
    ana = new_user(iam, "ana")
    assert client.of_service("sts", node.endpoint, ana).get_caller_identity()
    assert node.stop() == 0
    for secret in (ana.secret, ROOT.secret):
        assert keys.files_with(node.data_dir, secret.encode()) == []
    node.start()
    assert client.of_service("sts", node.endpoint, ana).get_caller_identity()
    assert node.stop() == 0
    del node.environment["SQUORUM_MASTER_KEY_FILE"]
    node.start_without_master_key()


def test_a_node_without_the_key_takes_no_message_and_loses_none(sealed_node):
    queue = queue_on(sealed_node, "jobs")
    queue.send("before")
    assert sealed_node.stop() == 0
    del sealed_node.environment["SQUORUM_MASTER_KEY_FILE"]
    sealed_node.start_without_master_key()
    for refused in (lambda: queue.send("meanwhile"), lambda: queue.receive(wait=1)):
        with pytest.raises(ClientError) as caught:
            refused()
        assert caught.value.response["ResponseMetadata"]["HTTPStatusCode"] == 503
    warnings = [finding["what"] for finding in sealed_node.status()["findings"]]
    assert any("does not have the master key one/" in what for what in warnings), warnings
    assert sealed_node.stop() == 0
    keys.use_master_keys(sealed_node, "one")
    sealed_node.start()
    assert queue.receive_one()["Body"] == "before"


def test_a_node_without_the_key_does_not_call_a_queue_empty(make_cluster):
    """Its other partitions are empty, and say so."""
    cluster = make_cluster()
    for node in cluster.nodes:
        keys.use_master_keys(node, "one")
    cluster.start()
    keys.wait_until_sealed(cluster.nodes[0], "one")
    queue = queue_on(cluster.nodes[0], "jobs")
    queue.send("a")
    keyless = cluster.nodes[2]
    assert keyless.stop() == 0
    del keyless.environment["SQUORUM_MASTER_KEY_FILE"]
    keyless.start_without_master_key()
    there = Queue(client.sqs(keyless.endpoint), queue.url)
    assert code_of(lambda: there.receive(wait=0)) == "ServiceUnavailable"
    assert queue.receive_one(wait=10)["Attributes"]["ApproximateReceiveCount"] == "1"


def test_a_wrong_master_key_never_seals(sealed_node):
    queue = queue_on(sealed_node, "jobs")
    queue.send("before")
    assert sealed_node.stop() == 0
    keys.use_master_keys(sealed_node, "wrong")
    sealed_node.start_without_master_key()
    # The node looks for a newer key every second.
    time.sleep(3)
    shown = keys.keys(sealed_node)
    assert shown["master_key"].startswith("one/")
    assert [node["can_decrypt"] for node in shown["nodes"]] == [False]
    assert code_of(queue.send) == "ServiceUnavailable"
    keys.use_master_keys(sealed_node, "one")
    sealed_node.process.send_signal(signal.SIGHUP)
    keys.wait_until_sealed(sealed_node, "one")
    assert queue.all_bodies() == ["before"]


def test_a_reload_does_not_drop_the_key_in_use(sealed_node):
    queue = queue_on(sealed_node, "jobs")
    queue.send("before")
    # The node checks every second which keys are in use.
    time.sleep(2)
    sealed_node.expected_errors.append(re.compile("cannot reload the master keys"))
    keys.write_master_keys(sealed_node.directory / "master-keys", "other")
    sealed_node.wait_for_log("which stored data still needs")
    queue.send("after")
    assert sorted(queue.all_bodies()) == ["after", "before"]


def test_a_new_master_key_takes_the_place_of_the_old_one(sealed_node):
    queue = queue_on(sealed_node, "jobs")
    queue.send("old")
    keys.write_master_keys(sealed_node.directory / "master-keys", "one", "two")
    sealed_node.process.send_signal(signal.SIGHUP)
    keys.wait_until_sealed(sealed_node, "two")
    keys.write_master_keys(sealed_node.directory / "master-keys", "two")
    assert sealed_node.stop() == 0
    sealed_node.start()
    queue.send("new")
    assert sorted(queue.all_bodies()) == ["new", "old"]


def test_a_new_key_of_an_account_opens_what_the_old_one_sealed(sealed_node):
    queue = queue_on(sealed_node, "jobs")
    queue.send("old")
    status, text = sealed_node.admin_post("/keys", {"account": client.ACCOUNT})
    assert (status, json.loads(text)) == (200, {"account_key": f"{client.ACCOUNT}/2"})
    queue.send("new")
    assert sorted(queue.all_bodies()) == ["new", "old"]


def test_sealed_messages_go_where_others_go(sealed_node):
    dead = queue_on(sealed_node, "dead")
    policy = {"deadLetterTargetArn": dead.attributes("QueueArn")["QueueArn"], "maxReceiveCount": 1}
    queue = queue_on(sealed_node, "jobs", RedrivePolicy=json.dumps(policy))
    queue.send("poison", MessageAttributes={"a": {"DataType": "Number", "StringValue": "1"}})
    queue.receive_one(VisibilityTimeout=0)
    assert queue.bodies(wait=1) == []
    status, text = sealed_node.admin_get(f"/queues/{client.ACCOUNT}/dead/messages", 30)
    assert (status, json.loads(text)["messages"][0]["Body"]) == (200, "poison")
    queue.sqs.start_message_move_task(SourceArn=policy["deadLetterTargetArn"])
    moved = queue.receive_one(wait=10, VisibilityTimeout=0)
    assert (moved["Body"], moved["MessageAttributes"]["a"]["StringValue"]) == ("poison", "1")
    assert queue.bodies(wait=1) == []
    queue.delete_queue()
    assert dead.receive_one(wait=10)["Body"] == "poison"


def test_sealed_messages_are_deduplicated(sealed_node):
    queue = queue_on(sealed_node, "jobs.fifo", FifoQueue="true", ContentBasedDeduplication="true")
    for body in "aab":
        queue.sqs.send_message(QueueUrl=queue.url, MessageBody=body, MessageGroupId="g")
    for body in "cd":
        queue.send(body, group="g", id="same")
    assert queue.all_bodies() == ["a", "b", "c"]


@pytest.mark.parametrize(
    ("text", "told"),
    [
        ("", "contains no keys"),
        ("one:short", "line 1 of"),
        (None, "cannot read"),
    ],
)
def test_no_node_starts_with_a_file_of_no_use(make_node, text, told):
    node = make_node()
    file = node.directory / "keys"
    if text is not None:
        file.touch(0o600)
        file.write_text(text)
    node.environment["SQUORUM_MASTER_KEY_FILE"] = str(file)
    assert told in refusal(node)
