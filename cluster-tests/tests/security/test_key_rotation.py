"""Rotation of the keys for sessions, receipt handles and SNS signatures."""

import itertools
import json
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import urlsplit

import pytest

from squorum_tests.faults.wall_clock import WallClock
from squorum_tests.nodes import keys
from squorum_tests.nodes.cluster import Cluster, peers_on_loopback
from squorum_tests.nodes.exposure import DiskCopy
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import ROOT
from squorum_tests.sqs.identities import session_of
from squorum_tests.sqs.queue import Queue, code_of, create_queue
from squorum_tests.sqs.topic import Topic, follow, queue_at, sns_at
from squorum_tests.waiting import wait_for

DAY_SECONDS = 24 * 60 * 60


def certificate_path(message):
    return urlsplit(json.loads(message["Body"])["SigningCertURL"]).path


class Tokens:
    """A session, a receipt handle and a notification from one node. Clients do not retry."""

    def __init__(self, node, topic, queue):
        sts = client.of_service("sts", node.endpoint, ROOT)
        self.session = session_of(sts.get_session_token())
        client.of_service("sns", node.endpoint, ROOT).publish(TopicArn=topic.arn, Message="m")
        self.url = queue.url
        self.message = self.queue_at(node).receive_one(wait=20, VisibilityTimeout=600)

    def queue_at(self, node):
        return Queue(client.of_service("sqs", node.endpoint, ROOT), self.url)

    def errors_at(self, node):
        return (
            code_of(client.of_service("sts", node.endpoint, self.session).get_caller_identity),
            code_of(lambda: self.queue_at(node).change(self.message, 600)),
            follow(node.endpoint + certificate_path(self.message))[0],
        )


VALID = (None, None, 200)
REVOKED = ("InvalidClientTokenId", "ReceiptHandleIsInvalid", 404)


def test_clients_notice_a_rotation_only_if_it_revokes(make_node):
    cluster = Cluster([make_node(arguments=peers) for peers in peers_on_loopback(3)])
    nodes = cluster.nodes
    for node in nodes:
        node.found_closed()
        keys.use_master_keys(node, "one")
    cluster.start()
    sqs = client.of_service("sqs", nodes[0].endpoint, ROOT)
    queue = create_queue(sqs, "inbox")
    topic = Topic(client.of_service("sns", nodes[0].endpoint, ROOT), "events")
    topic.may_send_to(queue)
    topic.subscribe(queue)
    first, stop = Tokens(nodes[0], topic, queue), threading.Event()

    def use_tokens_at_other_nodes():
        for issuer, verifier in itertools.cycle(itertools.permutations(nodes, 2)):
            assert Tokens(issuer, topic, queue).errors_at(verifier) == VALID
            if stop.is_set():
                return

    with ThreadPoolExecutor() as pool:
        load = pool.submit(use_tokens_at_other_nodes)
        try:
            for node in nodes:
                valid = keys.rotate(node, *keys.SIGNING_KEYS)
        finally:
            stop.set()
        load.result()
    assert [key["number"] for key in valid] == [4, 3, 2, 1] * 3
    hours = {
        it["kind"]: round((it["expires_at_ms"] / 1000 - time.time()) / 3600) for it in valid[1::4]
    }
    assert hours == {"session": 36, "receipt-handle": 14 * 24, "sns": 28 * 24}
    latest = Tokens(nodes[1], topic, queue)
    assert certificate_path(latest.message) != certificate_path(first.message)
    assert [first.errors_at(node) for node in nodes] == [VALID] * 3

    # A member that is down does not block a revocation, and applies it when it returns.
    assert nodes[2].stop() == 0
    keys.rotate(nodes[0], "session", "--revoke")
    assert first.errors_at(nodes[1]) == (REVOKED[0], *VALID[1:])
    cluster.start_node(2)
    assert first.errors_at(nodes[2]) == (REVOKED[0], *VALID[1:])
    valid = keys.rotate(nodes[0], *keys.SIGNING_KEYS, "--revoke")
    assert [key["is_current"] for key in valid] == [True] * 3
    for node in nodes:
        assert (first.errors_at(node), latest.errors_at(node)) == (REVOKED, REVOKED)
    assert Tokens(nodes[2], topic, queue).errors_at(nodes[0]) == VALID

    for node in nodes:
        assert node.stop() == 0
    disks = DiskCopy(*nodes)
    assert not disks.has(ROOT.secret)
    for tokens in (first, latest):
        assert not disks.has_session_key(tokens.session.token)
        assert not disks.has_receipt_handle_key(tokens.message["ReceiptHandle"])


def test_retired_keys_expire(make_node, tmp_path):
    node, clock = make_node(), WallClock(tmp_path / "clock")
    node.environment |= clock.environment
    node.start()
    queue, topic = queue_at(node.endpoint, "inbox"), Topic(sns_at(node.endpoint), "events")
    topic.subscribe(queue)
    topic.publish()
    message = queue.receive_one()
    certificate = node.endpoint + certificate_path(message)
    keys.rotate(node, "receipt-handle", "sns")
    queue.delete(message)

    clock.set(15 * DAY_SECONDS)
    wait_for(lambda: code_of(lambda: queue.delete(message)) == "ReceiptHandleIsInvalid")
    assert follow(certificate)[0] == 200
    clock.set(29 * DAY_SECONDS)
    wait_for(lambda: follow(certificate)[0] == 404)
    assert [key["number"] for key in keys.keys(node)["cluster_keys"]] == [2, 2]


@pytest.mark.parametrize(
    ("body", "status", "reason"),
    [
        ({}, 400, "exactly one of `account`"),
        ({"revoke": True}, 400, "exactly one of `account`"),
        ({"account": client.ACCOUNT, "revoke": True}, 400, "exactly one of `account`"),
        ({"account": client.ACCOUNT, "keys": ["sns"]}, 400, "exactly one of `account`"),
        ({"keys": ["master"]}, 400, "unknown variant"),
        ({"keys": ["session", "deduplication"], "revoke": True}, 400, "cannot be revoked"),
        ({"keys": ["session", "deduplication"]}, 409, "require encryption"),
    ],
)
def test_an_invalid_rotation_changes_nothing(node, body, status, reason):
    before = keys.keys(node)["cluster_keys"]
    response = node.admin_post("/keys", body)
    assert response[0] == status
    assert reason in response[1]
    assert keys.keys(node)["cluster_keys"] == before


def test_revoke_needs_a_key(node):
    done = keys.run_keys(node, "rotate", "--revoke")
    assert done.returncode == 2
    assert "<KEY>" in done.stderr


def test_a_rotation_warns_while_the_master_key_cannot_change(make_node):
    cluster = Cluster([make_node(arguments=peers) for peers in peers_on_loopback(3)])
    for node in cluster.nodes:
        keys.use_master_keys(node, "old")
    cluster.start()
    node = cluster.nodes[0]
    keys.wait_until_sealed(node, "old")
    queue_at(node.endpoint, "jobs").send()
    assert keys.run_keys(node, "rotate").stderr == ""
    assert "had no key" in keys.run_keys(node, "rotate", "--account", "9" * 12).stderr
    cluster.kill(2)
    for running in cluster.nodes[:2]:
        keys.use_master_keys(running, "old", "new")
    wait_for(lambda: keys.keys(node)["pending_master_key"])
    assert "is not in use yet" in keys.run_keys(node).stdout
    assert "repeat this rotation" in keys.run_keys(node, "rotate").stderr
