"""`--auto-create-queues` creates a queue on first use, within the caller's permissions and quotas."""

import json
from concurrent.futures import ThreadPoolExecutor

import pytest

from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import OTHER_ACCOUNTS, ROOT, root_of
from squorum_tests.sqs.identities import new_user
from squorum_tests.sqs.policies import allow
from squorum_tests.sqs.queue import Queue, code_of
from squorum_tests.waiting import wait_for

MISSING = "AWS.SimpleQueueService.NonExistentQueue"


def names(sqs) -> list[str]:
    return [url.rsplit("/", 1)[1] for url in sqs.list_queues().get("QueueUrls", [])]


@pytest.mark.parametrize("protocol", client.PROTOCOLS)
def test_first_use_creates_the_queue(serve, protocol):
    node = serve("--auto-create-queues")
    sqs = client.sqs(node.endpoint, protocol=protocol)
    jobs = Queue(sqs, f"{node.endpoint}/queue/jobs")
    with ThreadPoolExecutor(8) as pool:
        list(pool.map(jobs.send, "abcdefgh"))
    assert jobs.counters() == (8, 0, 0)
    orders = Queue(sqs, sqs.get_queue_url(QueueName="orders.fifo")["QueueUrl"])
    assert orders.attributes()["FifoQueue"] == "true"
    assert Queue(sqs, f"{node.endpoint}/{client.ACCOUNT}/polled").receive() == []

    assert code_of(Queue(sqs, f"{node.endpoint}/queue/never").delete_queue) == MISSING
    assert code_of(Queue(sqs, f"{node.endpoint}/{OTHER_ACCOUNTS[0]}/foreign").send) == MISSING
    assert code_of(lambda: sqs.get_queue_url(QueueName="not valid")) == MISSING
    jobs.delete_queue()
    assert code_of(jobs.send) == MISSING
    assert names(sqs) == ["orders.fifo", "polled"]
    assert names(client.sqs(node.endpoint, account=OTHER_ACCOUNTS[0])) == []


def test_permissions_quotas_and_the_audit_log_apply(serve, tmp_path):
    log = tmp_path / "audit.json"
    limits = ("--max-queues-per-account", "2", "--audit-log", str(log))
    node = serve("--auto-create-queues", *limits, closed=True)
    iam = client.of_service("iam", node.endpoint, ROOT)

    def send(key, name: str) -> str | None:
        sqs = client.of_service("sqs", node.endpoint, key)
        return code_of(Queue(sqs, f"{node.endpoint}/{client.ACCOUNT}/{name}").send)

    may_create = allow("sqs:CreateQueue", "arn:aws:sqs:*:*:team-*")
    sender = new_user(iam, "sender", allow("sqs:SendMessage"))
    creator = new_user(iam, "creator", may_create)
    both = new_user(iam, "both", may_create, allow("sqs:SendMessage"))
    assert send(sender, "team-0") == "AccessDenied"
    assert send(root_of(OTHER_ACCOUNTS[0]), "team-0") == MISSING
    assert send(both, "other") == "AccessDenied"
    assert send(both, "team-1") is None
    assert send(creator, "team-2") == "AccessDenied"
    assert send(both, "team-3") == "OverLimit"
    root = client.of_service("sqs", node.endpoint, ROOT)
    assert names(root) == ["team-1", "team-2"]
    assert Queue(root, "team-2").counters() == (0, 0, 0)

    def creations() -> list[tuple[str, bool]]:
        events = [json.loads(line) for line in log.read_text().split("\n")[:-1]]
        return [
            (event["userIdentity"]["userName"], "errorCode" not in event)
            for event in events
            if event["eventName"] == "CreateQueue"
        ]

    wait_for(lambda: len(creations()) == 5)
    assert [user for user, succeeded in creations() if succeeded] == ["both", "creator"]
