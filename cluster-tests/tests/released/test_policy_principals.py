"""Version 0.2.0 stored the principals of a queue's policy in a separate record."""

import json
import re

import pytest

from squorum_tests.nodes.released import RELEASES
from squorum_tests.nodes.upgrading import restart
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import ROOT
from squorum_tests.sqs.client import ACCOUNT
from squorum_tests.sqs.identities import new_user
from squorum_tests.sqs.policies import allow, document
from squorum_tests.sqs.queue import Queue, code_of
from squorum_tests.waiting import wait_for

pytestmark = pytest.mark.released_binary

(RELEASE,) = (release for release in RELEASES if str(release) == "0.2.0")
REJECTED = 20


@pytest.mark.long("the first sweep starts up to 30 seconds after the upgrade")
def test_only_unused_records_are_deleted_after_an_upgrade(make_node):
    node = make_node()
    node.found_closed()
    node.program = RELEASE.binary()
    node.start()
    sqs, iam = (client.of_service(it, node.endpoint, ROOT) for it in ("sqs", "iam"))
    key = new_user(iam, "ana")
    ana = {"AWS": f"arn:aws:iam::{ACCOUNT}:user/ana"}
    named = {"Policy": document(allow("sqs:SendMessage", Principal=ana))}
    url = sqs.create_queue(QueueName="kept", Attributes=named)["QueueUrl"]
    sqs.delete_queue(QueueUrl=sqs.create_queue(QueueName="deleted", Attributes=named)["QueueUrl"])
    missing = {"deadLetterTargetArn": f"arn:aws:sqs:us-east-1:{ACCOUNT}:x", "maxReceiveCount": 1}
    invalid = {**named, "RedrivePolicy": json.dumps(missing)}
    for name in (f"q{number}" for number in range(REJECTED)):
        assert code_of(lambda name=name: sqs.create_queue(QueueName=name, Attributes=invalid))

    restart(node)

    def deleted():
        counts = re.findall(r"deleted unused policy principal .* count=(\d+)", node.log_tail(1000))
        return sum(map(int, counts))

    wait_for(lambda: deleted() == REJECTED + 1)

    def send_as(key):
        return code_of(Queue(client.of_service("sqs", node.endpoint, key), url).send)

    assert send_as(key) is None
    iam = client.of_service("iam", node.endpoint, ROOT)
    iam.delete_access_key(UserName="ana", AccessKeyId=key.id)
    iam.delete_user(UserName="ana")
    assert send_as(new_user(iam, "ana")) == "AccessDenied"
